//! This node's peer record.

use super::Peers;
use crate::config::Name;
use crate::context::Context;
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, BeatHead, BeatWriter, MAX_ADDRESSES, MAX_BEAT, Prekey};
use crate::wire::{Candidate, TooShort};

/// How long changes to our peer record are batched.
pub(crate) const SETTLE: Span = Span::from_secs(1);

struct PeerRecordFields<'a> {
    key: &'a PublicKey,
    name: Option<&'a str>,
    addresses: &'a [Candidate],
    prekey: Option<Prekey>,
    relays: &'a [Relay],
}

impl PeerRecordFields<'_> {
    pub(crate) fn write<'b>(
        &self,
        head: BeatHead,
        out: &'b mut [u8],
    ) -> Result<BeatWriter<'b>, TooShort> {
        let mut peer_record = BeatWriter::start(out, self.key, head)?;
        peer_record.addresses(self.addresses.iter().copied())?;
        if let Some(name) = self.name {
            peer_record.name(name)?;
        }
        if let Some(prekey) = &self.prekey {
            peer_record.prekey(prekey)?;
        }
        // A serving node is dialled directly and needs no relays.
        if !head.serves && !self.relays.is_empty() {
            peer_record.relays(|list| {
                for (key, packed) in self.relays {
                    if !list.push(key, packed.iter().copied()) {
                        break;
                    }
                }
            })?;
        }
        peer_record.routes()?;
        Ok(peer_record)
    }
}

/// A neighbour that relays to this node: its key and its candidates.
pub(crate) type Relay = ([u8; 32], heapless::Vec<Candidate, 2>);

impl Peers<'_> {
    /// Whether a stranger has dialled this node within the last two epochs, or is presumed to. Spec OVL-12, OVL-43.
    pub(crate) fn serves(&self, now: Instant) -> bool {
        let presumed_at = self.state.restart.and_then(|it| it.presumed_at);
        let reached = self
            .state
            .reached_at
            .max(presumed_at)
            .filter(|_| self.rules.service > 0);
        reached.is_some_and(|at| now < at.plus(self.rules.epoch.times(2)))
    }

    /// Signs our peer record if it has changed or is half an epoch old. Returns whether it has
    /// changed.
    pub(crate) fn sign(
        &mut self,
        keys: &impl Keys,
        cx: &Context<'_>,
        prekey: Option<Prekey>,
        relays: &[Relay],
    ) -> bool {
        let Some(time) = cx.unix().and_then(|unix| u32::try_from(unix).ok()) else {
            return false;
        };
        let old = Beat::parse(&self.state.own).ok();
        let old_time = old.map_or(0, |peer_record| peer_record.head.time);
        // Two records from the same second could not be ordered.
        if old_time >= time && old.is_some() {
            return false;
        }
        let head = BeatHead {
            time,
            service: self.rules.service,
            serves: self.serves(cx.now),
        };
        let name = self.rules.name.as_ref().map(Name::as_str);
        let fields = PeerRecordFields {
            key: cx.public,
            name,
            addresses: &own_addresses(cx),
            prekey,
            relays,
        };
        let mut bytes = [0; MAX_BEAT];
        // Compare all but the time. An unchanged record is signed again only when it is old.
        let half = self.rules.epoch.as_secs() / 2;
        let is_old = u64::from(old_time) + half.max(1) <= u64::from(time);
        let before = BeatHead {
            time: old_time,
            ..head
        };
        let same = fields
            .write(before, &mut bytes)
            .is_ok_and(|peer_record| peer_record.says(&self.state.own));
        if same && !is_old {
            return false;
        }
        let signed = fields
            .write(head, &mut bytes)
            .and_then(|peer_record| peer_record.sign(keys));
        let Ok(len) = signed else {
            return false;
        };
        self.state.own.clear();
        let signed = bytes.get(..len).unwrap_or_default();
        self.state.own.extend_from_slice(signed).is_ok() && !same
    }

    /// The time until our peer record is half an epoch old. Spec OVL-4.
    pub(crate) fn until_half_epoch(&self, unix: u64) -> Span {
        let half = self.rules.epoch.as_secs() / 2;
        let own = Beat::parse(&self.state.own).ok();
        let age = own.map_or(0, |own| unix.saturating_sub(own.head.time.into()));
        Span::from_secs(half.saturating_sub(age).max(1))
    }
}

/// The addresses of this node's peer record. Spec NAT-30.
pub(crate) fn own_addresses(cx: &Context<'_>) -> heapless::Vec<Candidate, MAX_ADDRESSES> {
    let all = cx.own.addresses();
    let (given, observed) = all.as_slice().split_at(cx.own.given().len());
    let reserved = usize::from(cx.config.punches() && !observed.is_empty());
    let given = given.iter().take(MAX_ADDRESSES - reserved);
    given.chain(observed).take(MAX_ADDRESSES).copied().collect()
}
