//! Whether this node is a member of the ring, and where. Spec: ring, "Members".

use crate::context::Context;
use crate::open::peers::{PackedAddresses, own_addresses, pack};
use crate::wire::Candidates;
use crate::wire::open::{address_block, position_of};

/// In a ring with fewer members than this, each is in the leaf set of all others. Spec RNG-6.
pub(super) const SMALL: u64 = 6;

#[derive(Clone, Debug, Default)]
pub(crate) struct Place {
    /// `None`: it is not a member.
    pub(crate) position: Option<u64>,
    /// The estimated number of members.
    pub(crate) size: u64,
    /// Where others are told to dial it.
    addresses: PackedAddresses,
}

impl Place {
    pub(super) const fn is_small(&self) -> bool {
        self.size < SMALL
    }

    /// The mean distance between adjacent members.
    pub(super) fn spacing(&self) -> u64 {
        u64::MAX / self.size.max(SMALL)
    }

    /// Whether even a phone or a small device has to be a member. The two limits differ, so that it does not come
    /// and go. Spec RNG-4.
    pub(super) const fn needs_weak_members(&self) -> bool {
        match self.position {
            None => self.size < SMALL,
            Some(_) => self.size < 4 * SMALL,
        }
    }

    /// Joins or leaves the ring, and follows the node's addresses. Returns whether the neighbours have to be told.
    pub(super) fn update(&mut self, cx: &Context<'_>, is_member: bool) -> bool {
        let all = own_addresses(cx);
        let first_public = |family| {
            let is_public =
                |address: &_| address_block(*address).is_some_and(|[of, ..]| of == family);
            all.iter().copied().find(is_public)
        };
        // A locator travels in many frames, so it is short. Private addresses serve only a ring in a local network.
        let addresses = match [first_public(4), first_public(6)] {
            [None, None] => pack(all.iter().copied()),
            public => pack(public.into_iter().flatten()),
        };
        // It follows from the address, since keys are free and would let a node choose its neighbours.
        let position = is_member.then(|| position_of(cx.me, all.iter().copied()));
        let has_moved = position != self.position;
        let has_new_addresses = is_member && addresses != self.addresses;
        self.position = position;
        self.addresses = addresses;
        has_moved || has_new_addresses
    }

    /// The addresses for its locator. A node that is no member names none.
    pub(super) fn candidates(&self) -> Option<Candidates<'_>> {
        let packed = match self.position {
            Some(_) => self.addresses.as_slice(),
            None => &[0],
        };
        Candidates::parse(packed).ok()
    }
}
