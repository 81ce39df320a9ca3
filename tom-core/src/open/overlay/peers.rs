//! The table of peer records: insertion, eviction and selection.

use super::Tables;
use crate::bounded::{Entry, Idx};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, MAX_BEAT, address_block, is_fresh};
use crate::wire::{Candidate, Handle};

/// The most peer records per address block in one part of the table. Spec OVL-9.
const PER_BLOCK: usize = 2;
/// A peer that could not be dialled is left alone for this long.
pub(super) const TRY_AGAIN: Span = Span::from_secs(60);

/// A node whose peer record is stored here.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) handle: Handle,
    pub(crate) key: PublicKey,
    /// When the peer record was signed, in Unix seconds.
    pub(crate) time: u32,
    pub(crate) serves: bool,
    pub(crate) routes: bool,
    /// When a dial last failed.
    pub(crate) failed: Option<Instant>,
    /// The block its first public address is in; 0 for none.
    block: u64,
    pub(crate) record: heapless::Vec<u8, MAX_BEAT>,
}

impl Entry for Peer {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.handle.0
    }
}

impl Peer {
    pub(crate) fn record(&self) -> Option<Beat<'_>> {
        Beat::parse(&self.record).ok()
    }

    /// Whether a dial is worth trying.
    pub(crate) fn is_worth_a_dial(&self, now: Instant) -> bool {
        self.failed.is_none_or(|at| now.since(at) >= TRY_AGAIN)
    }
}

/// The XOR distance between two handles. Spec OVL-16.
pub(crate) const fn distance(a: Handle, b: Handle) -> u64 {
    u64::from_be_bytes(a.0) ^ u64::from_be_bytes(b.0)
}

/// The address block that one operator is likely to control: a /24 of IPv4 or a /48 of IPv6.
/// Private addresses are ignored. Spec OVL-9.
fn block(candidates: impl Iterator<Item = Candidate>) -> u64 {
    let mut public = candidates.filter(|it| address_block(*it).is_some());
    u64::from_be_bytes(match public.next() {
        Some(Candidate::V4 {
            address: [a, b, c, _],
            ..
        }) => [4, 0, 0, 0, 0, a, b, c],
        Some(Candidate::V6 {
            address: [a, b, c, d, e, f, ..],
            ..
        }) => [6, 0, a, b, c, d, e, f],
        None => [0; 8],
    })
}

impl Tables<'_> {
    pub(crate) fn peer(&self, handle: Handle) -> Option<&Peer> {
        self.peers.get(self.peers.find(&handle.0)?)
    }

    /// When the stored peer record of a handle was signed, or 0 if there is none.
    pub(crate) fn time_of(&self, handle: Handle) -> u32 {
        self.peer(handle).map_or(0, |peer| peer.time)
    }

    /// Whether a peer record is neither expired nor from the future. Spec OVL-7.
    pub(crate) fn is_fresh(&self, time: u32, unix: u64, skew: Span) -> bool {
        is_fresh(time, unix, self.rules.epoch, skew)
    }

    /// Stores a peer record if it is new. `me` is this node's handle. Spec OVL-6, OVL-7.
    pub(crate) fn put(
        &mut self,
        record: &Beat<'_>,
        (me, unix, skew): (Handle, u64, Span),
        verify: impl FnOnce(&Beat<'_>) -> Result<PublicKey, DropReason>,
    ) -> Result<Option<Handle>, DropReason> {
        if !self.is_fresh(record.head.time, unix, skew) {
            return Err(DropReason::StaleBeat);
        }
        let handle = crate::identity::handle_of(&record.key);
        if handle == me {
            return Ok(None);
        }
        if let Some(idx) = self.peers.find(&handle.0) {
            let Some(peer) = self.peers.get_mut(idx) else {
                return Ok(None);
            };
            if peer.time >= record.head.time || *peer.key.as_bytes() != record.key {
                return Ok(Some(handle));
            }
            verify(record)?;
            peer.time = record.head.time;
            peer.serves = record.head.serves;
            peer.failed = None;
            peer.routes = record.routes;
            peer.block = block(record.addresses.into_iter().flatten());
            peer.record.clear();
            let _bounded = peer.record.extend_from_slice(record.as_bytes());
            self.peers.touch(idx);
            return Ok(Some(handle));
        }
        let key = verify(record)?;
        let block = block(record.addresses.into_iter().flatten());
        if !self.make_room(me, handle, block) {
            return Ok(None);
        }
        let mut peer = Peer {
            handle,
            key,
            time: record.head.time,
            serves: record.head.serves,
            failed: None,
            routes: record.routes,
            block,
            record: heapless::Vec::new(),
        };
        let _bounded = peer.record.extend_from_slice(record.as_bytes());
        let _full = self.peers.insert(peer);
        Ok(Some(handle))
    }

    /// Makes room for `new`. The fullest part of the table loses its least recently heard record,
    /// so the few near handles stay. One address block gets at most two entries per part. Spec
    /// OVL-9.
    fn make_room(&mut self, me: Handle, new: Handle, block: u64) -> bool {
        let part = |handle: Handle| distance(me, handle).leading_zeros() as usize;
        let mut sizes = [0u32; 65];
        let (mut of_block, mut first) = (0, None);
        for (idx, peer) in self.peers.iter() {
            let at = part(peer.handle);
            if let Some(size) = sizes.get_mut(at) {
                *size += 1;
            }
            if block != 0 && peer.block == block && at == part(new) {
                of_block += 1;
                first = first.or(Some(idx));
            }
        }
        if of_block >= PER_BLOCK {
            return first.is_some_and(|idx| self.peers.discard(idx));
        }
        if !self.peers.is_full() {
            return true;
        }
        // In a tie the first part wins, which is the farthest.
        let (mut fullest, mut most) = (0, 0);
        for (at, size) in sizes.into_iter().enumerate() {
            if size > most {
                (fullest, most) = (at, size);
            }
        }
        let oldest = self
            .peers
            .iter()
            .find(|(_, peer)| part(peer.handle) == fullest)
            .map(|(idx, _)| idx);
        oldest.is_some_and(|idx| self.peers.discard(idx))
    }

    /// The `N` peers nearest to `target` that satisfy `which`, nearest first.
    pub(crate) fn nearest<const N: usize>(
        &self,
        target: Handle,
        mut which: impl FnMut(&Peer) -> bool,
    ) -> heapless::Vec<Idx, N> {
        let mut best: heapless::Vec<(u64, Idx), N> = heapless::Vec::new();
        for (idx, peer) in self.peers.iter() {
            let away = distance(target, peer.handle);
            if best.is_full() && best.last().is_none_or(|(last, _)| *last <= away) {
                continue;
            }
            if !which(peer) {
                continue;
            }
            let at = best.partition_point(|(before, _)| *before < away);
            if best.is_full() {
                best.pop();
            }
            let _room = best.insert(at, (away, idx));
        }
        best.into_iter().map(|(_, idx)| idx).collect()
    }

    /// A random peer: the one nearest to a handle derived from `salt`.
    pub(crate) fn pick(&self, salt: u64, which: impl FnMut(&Peer) -> bool) -> Option<Idx> {
        let target = Handle(scatter(salt).to_be_bytes());
        self.nearest::<1>(target, which).first().copied()
    }

    /// Removes expired peer records. Spec OVL-7.
    pub(crate) fn purge(&mut self, unix: u64, skew: Span) {
        let mut next = self.peers.oldest();
        while let Some(idx) = next {
            next = self.peers.after(idx);
            let over = self
                .peers
                .get(idx)
                .is_some_and(|peer| !self.is_fresh(peer.time, unix, skew));
            if over {
                self.peers.discard(idx);
            }
        }
    }
}

/// Mixes the bits of a number (the finaliser of SplitMix64).
pub(crate) const fn scatter(n: u64) -> u64 {
    let n = n.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let n = (n ^ n >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let n = (n ^ n >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    n ^ n >> 31
}
