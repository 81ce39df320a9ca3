//! This node's peer record.

use super::Tables;
use crate::config::Name;
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, BeatHead, BeatWriter, MAX_BEAT, Prekey};
use crate::wire::{Candidate, TooShort};

/// The fields of a peer record.
struct Said<'a> {
    key: &'a PublicKey,
    name: Option<&'a str>,
    addresses: &'a [Candidate],
    prekey: Option<Prekey>,
    relays: &'a [Relay],
}

impl Said<'_> {
    fn write<'b>(&self, head: BeatHead, out: &'b mut [u8]) -> Result<BeatWriter<'b>, TooShort> {
        let mut record = BeatWriter::start(out, self.key, head)?;
        record.addresses(self.addresses.iter().copied())?;
        if let Some(name) = self.name {
            record.name(name)?;
        }
        if let Some(prekey) = &self.prekey {
            record.prekey(prekey)?;
        }
        // A serving node is dialled directly and needs no relays.
        if !head.serves && !self.relays.is_empty() {
            record.relays(|list| {
                for (key, packed) in self.relays {
                    if !list.push(key, packed.iter().copied()) {
                        break;
                    }
                }
            })?;
        }
        record.routes()?;
        Ok(record)
    }
}

/// A neighbour that relays to this node: its key and its candidates.
pub(crate) type Relay = ([u8; 32], heapless::Vec<Candidate, 2>);

impl Tables<'_> {
    /// Whether a stranger has dialled this node within the last two epochs. Spec OVL-12.
    pub(crate) fn serves(&self, now: Instant) -> bool {
        self.serves_until().is_some_and(|end| now < end)
    }

    /// When the last dial from a stranger stops counting, if there was one.
    pub(crate) fn serves_until(&self) -> Option<Instant> {
        let last = self.state.reached.filter(|_| self.rules.service > 0)?;
        Some(last.plus(self.rules.epoch.times(2)))
    }

    /// Signs our peer record if it has changed or is half an epoch old. Returns whether it has
    /// changed.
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
        let old_time = old.map_or(0, |record| record.head.time);
        // Two records from the same second could not be ordered.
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
        // Compare all but the time. An unchanged record is signed again only when it is old.
        let half = self.rules.epoch.as_secs() / 2;
        let is_old = u64::from(old_time) + half.max(1) <= unix;
        let before = BeatHead {
            time: old_time,
            ..head
        };
        let same = said
            .write(before, &mut bytes)
            .is_ok_and(|record| record.says(&self.state.own));
        if same && !is_old {
            return false;
        }
        let signed = said
            .write(head, &mut bytes)
            .and_then(|record| record.sign(keys));
        let Ok(len) = signed else {
            return false;
        };
        self.state.own.clear();
        let signed = bytes.get(..len).unwrap_or_default();
        self.state.own.extend_from_slice(signed).is_ok() && !same
    }

    /// The time until our peer record is half an epoch old. Spec OVL-4.
    pub(crate) fn until_old(&self, unix: u64) -> Span {
        let half = self.rules.epoch.as_secs() / 2;
        let own = Beat::parse(&self.state.own).ok();
        let age = own.map_or(0, |own| unix.saturating_sub(own.head.time.into()));
        Span::from_secs(half.saturating_sub(age).max(1))
    }
}
