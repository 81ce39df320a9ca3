//! A keeper's table of pointers, and who gets room in it. Spec: guests, "The keeper".
//!
//! Keys and the addresses in a peer record cost nothing, and anybody can replay a peer record. So room is shared by the
//! address block at which a gateway was seen, and a claim that came along the ring gets only room that is plentiful.

use super::Guests;
use crate::bounded::Idx;
use crate::open::peers::{PackedAddresses, pack, scatter};
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::Beat;

/// The most pointers for one guest.
pub(super) const SLOTS: u8 = 8;
/// Address blocks are counted in so many groups.
const GROUPS: usize = 64;

/// The name of an address block.
pub(super) type Block = [u8; 8];

/// A node that leads to a gateway's guests: the gateway, or a relay that sees them in its list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entrance {
    pub(super) key: [u8; 32],
    pub(super) addresses: PackedAddresses,
}

pub(super) type Entrances = heapless::Vec<Entrance, 2>;

/// The nodes that a stranger dials to reach the owner of a peer record. Spec OVL-23.
pub(super) fn entrances_of(peer_record: &Beat<'_>) -> Entrances {
    let relays = peer_record.relays.into_iter().flatten();
    let relays = relays.map(|relay| Entrance {
        key: relay.key,
        addresses: pack(relay.candidates),
    });
    let mut entrances = Entrances::new();
    if !peer_record.head.serves {
        entrances.extend(relays.take(entrances.capacity()));
    }
    if entrances.is_empty() {
        let _is_empty = entrances.push(Entrance {
            key: peer_record.key,
            addresses: pack(peer_record.addresses.into_iter().flatten()),
        });
    }
    entrances
}

/// A gateway's word that a node is its guest.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub(super) guest: Handle,
    pub(super) gateway: Handle,
    pub(super) entrances: Entrances,
    /// Where the gateway was seen. `None`: only other nodes have passed its word on.
    pub(super) block: Option<Block>,
    pub(super) until: Instant,
}

#[derive(Clone, Debug)]
pub(crate) struct Pointer {
    pub(super) claim: Claim,
    slot: u8,
    /// A proof has come back this way.
    pub(super) is_proven: bool,
    /// Of a guest's pointers, the one with the lowest turn is tried next.
    pub(super) turn: u64,
    /// The dials since its last proof, and the earliest moment of the next.
    pub(super) dials: u32,
    pub(super) dial_at: Instant,
}

keyed! { Pointer, |pointer| -> [u8; 9] { key(pointer.claim.guest, pointer.slot) } }

const fn key(guest: Handle, slot: u8) -> [u8; 9] {
    let [a, b, c, d, e, f, g, h] = guest.0;
    [a, b, c, d, e, f, g, h, slot]
}

impl Guests<'_> {
    /// A guest's pointers.
    pub(super) fn pointers_of(&self, guest: Handle) -> impl Iterator<Item = (Idx, &Pointer)> {
        let slots = if self.pointers.is_empty() { 0 } else { SLOTS };
        (0..slots).filter_map(move |slot| {
            let idx = self.pointers.find(&key(guest, slot))?;
            Some((idx, self.pointers.get(idx)?))
        })
    }

    fn find(&self, guest: Handle, which: impl Fn(&Pointer) -> bool) -> Option<Idx> {
        let found = self.pointers_of(guest).find(|(_, pointer)| which(pointer));
        found.map(|(idx, _)| idx)
    }

    /// Stores or renews a pointer. False: there is no room for it. Spec GST-6, GST-7.
    pub(super) fn store(&mut self, claim: Claim) -> bool {
        if let Some(block) = claim.block {
            self.vacate_block(&claim, block);
        }
        let known = self.find(claim.guest, |it| it.claim.gateway == claim.gateway);
        if let Some(pointer) = known.and_then(|idx| self.pointers.get_mut(idx)) {
            // A proven pointer stays with the block that it was proven in.
            let seen_at = claim.block.filter(|_| !pointer.is_proven);
            let block = seen_at.or(pointer.claim.block);
            if pointer.claim.entrances != claim.entrances {
                pointer.dial_at = Instant::ZERO;
            }
            pointer.claim = Claim { block, ..claim };
            return true;
        }
        let has_room = match claim.block {
            Some(block) => self.make_slot(claim.guest) && self.make_room(block),
            None => self.is_uncontested(claim.guest),
        };
        let is_free = |slot: &u8| self.pointers.find(&key(claim.guest, *slot)).is_none();
        let Some(slot) = (0..SLOTS).find(is_free).filter(|_| has_room) else {
            return false;
        };
        let pointer = Pointer {
            claim,
            slot,
            is_proven: false,
            turn: self.state.next_turn(),
            dials: 0,
            dial_at: Instant::ZERO,
        };
        self.pointers.insert(pointer).is_ok()
    }

    fn is_uncontested(&self, guest: Handle) -> bool {
        self.pointers_of(guest).next().is_none()
            && self.pointers.len() < self.pointers.capacity() / 2
    }

    /// An address block has one unproven pointer for a guest.
    fn vacate_block(&mut self, claim: &Claim, block: Block) {
        let rival = self.find(claim.guest, |it| {
            !it.is_proven && it.claim.block == Some(block) && it.claim.gateway != claim.gateway
        });
        if let Some(rival) = rival {
            self.pointers.discard(rival);
        }
    }

    /// If a guest's slots are taken, the unproven pointer that ends first gives way.
    fn make_slot(&mut self, guest: Handle) -> bool {
        if self.pointers_of(guest).count() < usize::from(SLOTS) {
            return true;
        }
        let unproven = self.pointers_of(guest).filter(|(_, it)| !it.is_proven);
        let stalest = unproven.min_by_key(|(_, it)| it.claim.until);
        let stalest = stalest.map(|(idx, _)| idx);
        stalest.is_some_and(|idx| self.pointers.discard(idx))
    }

    /// If the table is full, the group of blocks with the most unproven pointers loses one to a group with fewer.
    fn make_room(&mut self, block: Block) -> bool {
        if !self.pointers.is_full() {
            return true;
        }
        let salt = self.state.salt;
        let group = |block: Block| scatter(salt ^ u64::from_le_bytes(block)) as usize % GROUPS;
        let payer = |it: &Pointer| it.claim.block.filter(|_| !it.is_proven).map(group);
        let mut loads = [0u32; GROUPS];
        for payer in self.pointers.values().filter_map(payer) {
            if let Some(load) = loads.get_mut(payer) {
                *load += 1;
            }
        }
        let own = loads.get(group(block)).copied().unwrap_or(0);
        let heaviest = loads.into_iter().enumerate().max_by_key(|(_, load)| *load);
        let Some((heaviest, _)) = heaviest.filter(|(_, load)| *load > own + 1) else {
            return false;
        };
        let oldest = self.pointers.position(|it| payer(it) == Some(heaviest));
        oldest.is_some_and(|idx| self.pointers.discard(idx))
    }

    /// A proof has come back through a pointer's entrance, which is seen in this block. Spec GST-8.
    pub(super) fn prove(&mut self, idx: Idx, block: Block) -> Option<()> {
        let pointer = self.pointers.get_mut(idx)?;
        pointer.turn = 0;
        pointer.dials = 0;
        pointer.dial_at = Instant::ZERO;
        if pointer.is_proven {
            return None;
        }
        let guest = pointer.claim.guest;
        let block = pointer.claim.block.unwrap_or(block);
        // A sender can prove its own envelopes, so proven pointers are limited too.
        let rival = self.find(guest, |it| it.is_proven && it.claim.block == Some(block));
        if let Some(rival) = rival {
            self.pointers.discard(rival);
        }
        let proven = self.pointers.filter(|it| it.is_proven).count();
        if proven >= self.pointers.capacity() as usize / 4 {
            return None;
        }
        let pointer = self.pointers.get_mut(idx)?;
        pointer.is_proven = true;
        pointer.claim.block = Some(block);
        Some(())
    }

    pub(super) fn purge(&mut self, now: Instant) {
        self.pointers.retain(|pointer| now < pointer.claim.until);
    }
}
