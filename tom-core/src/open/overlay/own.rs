//! The own beat.

use super::Tables;
use crate::config::Name;
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, BeatHead, BeatWriter, MAX_BEAT, Prekey};
use crate::wire::{Candidate, TooShort};

/// What a beat says beside its head.
struct Said<'a> {
    key: &'a PublicKey,
    name: Option<&'a str>,
    addresses: &'a [Candidate],
    prekey: Option<Prekey>,
    relays: &'a [Relay],
}

impl Said<'_> {
    fn write<'b>(&self, head: BeatHead, out: &'b mut [u8]) -> Result<BeatWriter<'b>, TooShort> {
        let mut beat = BeatWriter::start(out, self.key, head)?;
        beat.addresses(self.addresses.iter().copied())?;
        if let Some(name) = self.name {
            beat.name(name)?;
        }
        if let Some(prekey) = &self.prekey {
            beat.prekey(prekey)?;
        }
        // Whoever serves is dialled itself.
        if !head.serves && !self.relays.is_empty() {
            beat.relays(|list| {
                for (key, packed) in self.relays {
                    if !list.push(key, packed.iter().copied()) {
                        break;
                    }
                }
            })?;
        }
        Ok(beat)
    }
}

/// A neighbour that hands on to this node: its key and where strangers dial it.
pub(crate) type Relay = ([u8; 32], heapless::Vec<Candidate, 2>);

impl Tables<'_> {
    /// Strangers dial this node: one did within the last two epochs. Spec OVL-12.
    pub(crate) fn serves(&self, now: Instant) -> bool {
        self.serves_until().is_some_and(|end| now < end)
    }

    /// When the last dial of a stranger is too long ago to count, if one came at all.
    pub(crate) fn serves_until(&self) -> Option<Instant> {
        let last = self.state.reached.filter(|_| self.rules.service > 0)?;
        Some(last.plus(self.rules.epoch.times(2)))
    }

    /// Signs the own beat if it says something new or is half an epoch old; true when it says something new.
    pub(crate) fn sign(
        &mut self,
        keys: &impl Keys,
        key: &PublicKey,
        (now, unix): (Instant, u64),
        addresses: &[Candidate],
        (prekey, relays): (Option<Prekey>, &[Relay]),
    ) -> bool {
        let Ok(time) = u32::try_from(unix) else {
            return false;
        };
        let old = Beat::parse(&self.state.own).ok();
        let old_time = old.map_or(0, |beat| beat.head.time);
        // Two beats of one second would be told apart by nobody.
        if old_time >= time && old.is_some() {
            return false;
        }
        let head = BeatHead {
            time,
            service: self.rules.service,
            serves: self.serves(now),
        };
        let name = self.rules.name.as_ref().map(Name::as_str);
        let said = Said {
            key,
            name,
            addresses,
            prekey,
            relays,
        };
        let mut bytes = [0; MAX_BEAT];
        // What is said but for the time: the same again is signed only when it grows old.
        let half = self.rules.epoch.as_secs() / 2;
        let is_old = u64::from(old_time) + half.max(1) <= unix;
        let before = BeatHead {
            time: old_time,
            ..head
        };
        let same = said
            .write(before, &mut bytes)
            .is_ok_and(|beat| beat.says(&self.state.own));
        if same && !is_old {
            return false;
        }
        let signed = said
            .write(head, &mut bytes)
            .and_then(|beat| beat.sign(keys));
        let Ok(len) = signed else {
            return false;
        };
        self.state.own.clear();
        let signed = bytes.get(..len).unwrap_or_default();
        self.state.own.extend_from_slice(signed).is_ok() && !same
    }

    /// How long until the own beat is half an epoch old. Spec OVL-4.
    pub(crate) fn until_old(&self, unix: u64) -> Span {
        let half = self.rules.epoch.as_secs() / 2;
        let own = Beat::parse(&self.state.own).ok();
        let age = own.map_or(0, |own| unix.saturating_sub(own.head.time.into()));
        Span::from_secs(half.saturating_sub(age).max(1))
    }
}
