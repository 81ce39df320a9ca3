//! The table of peer records: insertion, eviction and selection.

use super::{PHONE, Peers};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, MAX_BEAT, MAX_BEATS, PeersWriter, address_block, is_fresh};
use crate::wire::{Candidate, CandidateList, Handle, TooShort};

/// The most peer records per address block in one part of the table. Spec OVL-9.
const PER_BLOCK: usize = 2;
/// A node with fewer peer records than this asks for more whenever it can.
pub(crate) const FEW: u32 = 16;
/// So the moves of a few members take at most half of a neighbour's budget for peer records. Spec OVL-44.
const MOVE_PAUSE: Span = Span::from_secs(8);
/// A peer that could not be dialled is left alone for this long.
pub(crate) const TRY_AGAIN: Span = Span::from_secs(60);

/// A node whose peer record is stored here.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct PeerInfo {
    /// The peer's public key.
    pub key: PublicKey,
    /// The peer's display name. Any node can claim any name.
    pub name: Option<alloc::string::String>,
    /// When the peer signed its peer record, in Unix seconds.
    pub time: u32,
    /// The peer's service class, 0 to 4. Spec OVL-4.
    pub service: u8,
    /// Whether strangers can dial the peer.
    pub serves: bool,
    /// Whether the peer is a neighbour of this node.
    pub near: bool,
    /// The addresses at which the peer says that it can be dialled.
    pub addresses: CandidateList,
}

/// A node whose peer record is stored here.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub(crate) handle: Handle,
    pub(crate) key: PublicKey,
    /// When the peer record was signed, in Unix seconds.
    pub(crate) time: u32,
    pub(crate) serves: bool,
    /// When a dial last failed.
    pub(crate) failed: Option<Instant>,
    /// Until then no further move of it is passed on. Spec OVL-44.
    next_move_at: Instant,
    /// The block its first public address is in; 0 for none.
    block: u64,
    pub(crate) peer_record: heapless::Vec<u8, MAX_BEAT>,
}

keyed! { Peer, |peer| -> [u8; 8] { peer.handle.0 } }

impl Peer {
    pub(crate) fn peer_record(&self) -> Option<Beat<'_>> {
        Beat::parse(&self.peer_record).ok()
    }

    /// What an application may see of it.
    pub(crate) fn info(&self, near: bool) -> Option<PeerInfo> {
        let peer_record = self.peer_record()?;
        Some(PeerInfo {
            key: self.key,
            name: peer_record.name.map(Into::into),
            time: self.time,
            service: peer_record.head.service,
            serves: self.serves,
            near,
            addresses: peer_record
                .addresses
                .map_or_else(CandidateList::new, |list| list.to_list()),
        })
    }

    pub(crate) fn is_worth_a_dial(&self, now: Instant) -> bool {
        self.failed.is_none_or(|at| now.since(at) >= TRY_AGAIN)
    }
}

/// The XOR distance between two handles. Spec OVL-16.
pub(super) const fn distance(a: Handle, b: Handle) -> u64 {
    u64::from_be_bytes(a.0) ^ u64::from_be_bytes(b.0)
}

/// The address block that one operator is likely to control: a /24 of IPv4 or a /48 of IPv6.
/// Private addresses are ignored. Spec OVL-9.
fn block(candidates: impl Iterator<Item = Candidate>) -> u64 {
    let mut public = candidates.filter(|address| address_block(*address).is_some());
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

impl Peers<'_> {
    pub(crate) fn get(&self, handle: Handle) -> Option<&Peer> {
        self.table.by_key(&handle.0)
    }

    /// Whether a move of this peer may be passed on now. If so, its pause begins.
    pub(crate) fn admit_move(&mut self, handle: Handle, now: Instant) -> bool {
        let peer = self.table.by_key_mut(&handle.0);
        let Some(peer) = peer.filter(|peer| peer.next_move_at <= now) else {
            return false;
        };
        peer.next_move_at = now.plus(MOVE_PAUSE);
        true
    }

    /// When the stored peer record of a handle was signed, or 0 if there is none.
    pub(crate) fn signed_at(&self, handle: Handle) -> u32 {
        self.get(handle).map_or(0, |peer| peer.time)
    }

    /// Stores a peer record if it is new. `me` is this node's handle. Spec OVL-6, OVL-7.
    pub(crate) fn insert(
        &mut self,
        peer_record: &Beat<'_>,
        me: Handle,
        unix: u64,
        skew: Span,
        verify: impl FnOnce(&Beat<'_>) -> Result<PublicKey, DropReason>,
    ) -> Result<Option<Handle>, DropReason> {
        if !is_fresh(peer_record.head.time, unix, self.rules.epoch, skew) {
            return Err(DropReason::StaleBeat);
        }
        let handle = crate::identity::handle_of(&peer_record.key);
        if handle == me {
            return Ok(None);
        }
        if let Some(idx) = self.table.find(&handle.0) {
            let Some(peer) = self.table.get_mut(idx) else {
                return Ok(None);
            };
            if peer.time >= peer_record.head.time || *peer.key.as_bytes() != peer_record.key {
                return Ok(Some(handle));
            }
            verify(peer_record)?;
            peer.time = peer_record.head.time;
            peer.serves = peer_record.head.serves;
            peer.failed = None;
            peer.block = block(peer_record.addresses.into_iter().flatten());
            peer.peer_record.clear();
            let _bounded = peer.peer_record.extend_from_slice(peer_record.as_bytes());
            self.table.touch(idx);
            return Ok(Some(handle));
        }
        let key = verify(peer_record)?;
        let block = block(peer_record.addresses.into_iter().flatten());
        if !self.make_room(me, handle, block) {
            return Ok(None);
        }
        let peer = Peer {
            handle,
            key,
            time: peer_record.head.time,
            serves: peer_record.head.serves,
            failed: None,
            next_move_at: Instant::ZERO,
            block,
            peer_record: peer_record.as_bytes().try_into().unwrap_or_default(),
        };
        let _full = self.table.insert(peer);
        Ok(Some(handle))
    }

    /// Makes room for `new`. The fullest part of the table loses its least recently heard record,
    /// so the few near handles stay. One address block gets at most two entries per part. Spec
    /// OVL-9.
    pub(crate) fn make_room(&mut self, me: Handle, new: Handle, block: u64) -> bool {
        let part = |handle: Handle| distance(me, handle).leading_zeros() as usize;
        let mut sizes = [0u32; 65];
        let (mut of_block, mut first) = (0, None);
        for (idx, peer) in self.table.iter() {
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
            return first.is_some_and(|idx| self.table.discard(idx));
        }
        if !self.table.is_full() {
            return true;
        }
        // In a tie the first part wins, which is the farthest.
        let (mut fullest, mut most) = (0, 0);
        for (at, size) in sizes.into_iter().enumerate() {
            if size > most {
                (fullest, most) = (at, size);
            }
        }
        let oldest = self.table.position(|peer| part(peer.handle) == fullest);
        oldest.is_some_and(|idx| self.table.discard(idx))
    }

    /// The `N` peers nearest to `target` that satisfy `which`, nearest first.
    pub(crate) fn nearest<const N: usize>(
        &self,
        target: Handle,
        mut which: impl FnMut(&Peer) -> bool,
    ) -> heapless::Vec<&Peer, N> {
        let mut best: heapless::Vec<(u64, &Peer), N> = heapless::Vec::new();
        for peer in self.table.values() {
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
            let _room = best.insert(at, (away, peer));
        }
        best.into_iter().map(|(_, peer)| peer).collect()
    }

    /// A random peer: the one nearest to a handle derived from `salt`.
    fn pick(&self, salt: u64, which: impl FnMut(&Peer) -> bool) -> Option<&Peer> {
        let target = Handle(scatter(salt).to_be_bytes());
        self.nearest::<1>(target, which).first().copied()
    }

    /// Removes expired peer records. Spec OVL-7.
    pub(crate) fn purge(&mut self, unix: u64, skew: Span) {
        let epoch = self.rules.epoch;
        self.table
            .retain(|peer| is_fresh(peer.time, unix, epoch, skew));
    }

    /// The peer record of a known node, or of this one.
    pub(crate) fn peer_record_of(&self, me: Handle, who: Handle) -> Option<&[u8]> {
        if who == me {
            return Some(self.state.own.as_slice()).filter(|own| !own.is_empty());
        }
        Some(&self.get(who)?.peer_record)
    }

    /// Encodes PEERS with our peer record and a sample chosen by `salt`. Spec OVL-8.
    pub(crate) fn peers_frame(
        &self,
        to: Handle,
        wanted: bool,
        salt: u32,
        space: &mut [u8],
    ) -> Result<usize, TooShort> {
        let mut frame = PeersWriter::start(space, wanted)?;
        if !self.state.own.is_empty() {
            let _first_fits = frame.push(&self.state.own);
        }
        let mut told: heapless::Vec<Handle, MAX_BEATS> = heapless::Vec::new();
        for n in 1..=MAX_BEATS as u64 {
            let new = |handle: Handle| handle != to && !told.contains(&handle);
            let Some(peer) = self.pick(u64::from(salt) << 8 | n, |peer| new(peer.handle)) else {
                break;
            };

            if !frame.push(&peer.peer_record) {
                break;
            }
            let _bounded = told.push(peer.handle);
        }
        frame.finish()
    }

    pub(crate) fn knows_few(&self) -> bool {
        self.table.len() < FEW
    }

    pub(crate) fn can_hold_mail(&self, handle: Handle) -> bool {
        !matches!(self.service_of(handle), None | Some(0 | PHONE))
    }

    pub(crate) fn service_of(&self, handle: Handle) -> Option<u8> {
        Some(self.get(handle)?.peer_record()?.head.service)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &Peer> {
        self.table.values()
    }

    pub(crate) fn len(&self) -> u32 {
        self.table.len()
    }
}

/// Mixes the bits of a number (the finaliser of SplitMix64).
pub(crate) const fn scatter(n: u64) -> u64 {
    let n = n.wrapping_add(0x9E37_79B9_7F4A_7C15);
    let n = (n ^ n >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let n = (n ^ n >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    n ^ n >> 31
}
