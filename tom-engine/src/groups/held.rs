//! The posts that a member holds, and the room for them. Spec: groups, "Limits".

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;
use alloc::{vec, vec::Vec};

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::Addressees;
use super::posts::Copy;
use crate::sorted::SortedMap;
use crate::wire::group::{Post, Sums};
use crate::wire::roster::{Member, ShortId};
use crate::wire::{Hash, prefix};

/// What a post costs beyond its bytes.
const OVERHEAD: usize = 512;
const MAX_HELD_BACK: usize = 32;

/// A set of members, by their numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Bits(pub(super) Vec<u8>);

impl Bits {
    pub(super) fn all_but(len: usize, numbers: &[usize]) -> Self {
        let mut bits = Self(vec![0; len.div_ceil(8)]);
        (0..len)
            .filter(|number| !numbers.contains(number))
            .for_each(|number| _ = bits.set(number, true));
        bits
    }

    pub(super) fn has(&self, number: usize) -> bool {
        self.0
            .get(number / 8)
            .is_some_and(|byte| byte >> (number % 8) & 1 == 1)
    }

    /// Returns whether that changes it.
    pub(super) fn set(&mut self, number: usize, is_in: bool) -> bool {
        let changes = self.has(number) != is_in;
        if changes {
            self.0.resize(self.0.len().max(number / 8 + 1), 0);
            self.0[number / 8] ^= 1 << (number % 8);
        }
        changes
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = usize> {
        let bytes = self.0.iter().enumerate().filter(|(_, byte)| **byte != 0);
        bytes
            .flat_map(|(at, _)| 8 * at..8 * at + 8)
            .filter(|number| self.has(*number))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|byte| *byte == 0)
    }
}

/// What a node has yet to do about a new post.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Plan {
    #[default]
    Nothing,
    /// Its author waits for the receipt of the hub with this number, after so many tries.
    HandOver {
        hub: usize,
        tries: u8,
        until: Instant,
    },
    /// It offers the post from then on.
    StandBy(Instant),
}

#[derive(Debug)]
pub(super) struct Held {
    pub(super) bytes: Vec<u8>,
    pub(super) signature: Option<[u8; 64]>,
    pub(super) hash: Hash,
    pub(super) to: Arc<Addressees>,
    /// The numbers of its author and of this node.
    pub(super) author: usize,
    pub(super) own: usize,
    pub(super) expiry: u32,
    /// Rises with each post that arrives.
    pub(super) place: u64,
    pub(super) is_durable: bool,
    /// Who gets the receipt once it is, and whether live.
    pub(super) receipt_for: Option<(PublicKey, bool)>,
    /// Whose receipts this node lacks, as the author or a keeper.
    pub(super) owed: Bits,
    /// Who is to get a copy.
    pub(super) queue: Bits,
    /// Of a hub: its shadow and its candidate.
    pub(super) standbys: Vec<usize>,
    pub(super) plan: Plan,
    cost: usize,
}

impl Held {
    /// `None`: the author or this node is no addressee.
    pub(super) fn new(
        group: &Hash,
        post: &Post<'_>,
        signature: Option<[u8; 64]>,
        to: Arc<Addressees>,
        own: &PublicKey,
    ) -> Option<Self> {
        let (bytes, author) = (post.to_bytes(), usize::from(post.author));
        (author < to.members.len()).then_some(())?;
        let reads_any =
            [planted!(hub_uses_own_roster), planted!(hub_is_no_addressee)].contains(&true);
        let own = to
            .number_of(own)
            .or(reads_any.then_some((author + 1) % to.members.len()))?;
        let owed = (author == own).then(|| Bits::all_but(to.members.len(), &[own]));
        Some(Self {
            cost: OVERHEAD + bytes.len() + to.members.len() / 4,
            bytes,
            signature,
            hash: post.hash(group),
            author,
            own,
            to,
            expiry: post.expiry,
            place: 0,
            is_durable: false,
            receipt_for: None,
            owed: owed.unwrap_or_default(),
            queue: Bits::default(),
            standbys: Vec::new(),
            plan: Plan::Nothing,
        })
    }

    pub(super) fn id(&self) -> ShortId {
        prefix(&self.hash)
    }

    pub(super) fn post(&self) -> Option<Post<'_>> {
        Post::parse(&self.bytes)
    }

    pub(super) fn key(&self, number: usize) -> PublicKey {
        self.to.members[number].key
    }

    pub(super) const fn is_own(&self) -> bool {
        self.author == self.own
    }

    pub(super) fn is_owed_to(&self, member: &PublicKey) -> bool {
        !self.owed.is_empty()
            && self
                .to
                .number_of(member)
                .is_some_and(|number| self.owed.has(number))
    }

    pub(super) const fn bucket(&self) -> usize {
        (self.expiry / 3_600 % 32) as usize
    }
}

#[derive(Debug, Default)]
pub(super) struct Posts {
    pub(super) all: BTreeMap<ShortId, Held>,
    /// Those with a queue or a plan, oldest first.
    pub(super) active: BTreeSet<(u64, ShortId)>,
    /// Those whose `owed` has changed since it was stored.
    pub(super) unsaved: BTreeSet<ShortId>,
    pub(super) held_back: VecDeque<(Copy, Vec<u8>)>,
    pub(super) first_expiry: Option<u32>,
    pub(super) clock: u64,
    pub(super) last_place: u64,
    pub(super) used: usize,
    used_by: SortedMap<PublicKey, usize>,
}

impl Posts {
    /// The first post at a view also pays for its list of members.
    fn cost_of(&self, held: &Held) -> usize {
        let is_shared = self
            .all
            .values()
            .any(|other| Arc::ptr_eq(&other.to, &held.to));
        held.cost
            + if is_shared {
                0
            } else {
                held.to.members.len() * (size_of::<Member>() + size_of::<usize>())
            }
    }

    /// `others`: what the other groups leave of the budget.
    pub(super) fn has_room(&self, held: &Held, others: usize) -> bool {
        let (cost, of_author) = (
            self.cost_of(held),
            self.used_by
                .get(&held.key(held.author))
                .copied()
                .unwrap_or(0),
        );
        others
            .checked_sub(self.used + cost)
            .is_some_and(|free| of_author < free && self.used < 2 * free)
    }

    pub(super) fn insert(&mut self, mut held: Held) -> &mut Held {
        held.cost = self.cost_of(&held);
        self.used += held.cost;
        *self.used_by.entry(held.key(held.author)).or_default() += held.cost;
        self.clock = self.clock.max(held.post().map_or(0, |post| post.clock));
        self.last_place = self.last_place.max(held.place);
        self.first_expiry = Some(
            self.first_expiry
                .map_or(held.expiry, |first| first.min(held.expiry)),
        );
        self.active.insert((held.place, held.id()));
        self.all.entry(held.id()).or_insert(held)
    }

    pub(super) fn remove(&mut self, id: &ShortId) -> Option<()> {
        let held = self.all.remove(id)?;
        self.used -= held.cost;
        *self.used_by.get_mut(&held.key(held.author))? -= held.cost;
        self.used_by.retain(|_, used| *used > 0);
        self.unsaved.remove(id);
        self.active.remove(&(held.place, *id));
        Some(())
    }

    pub(super) fn has_queue(&self) -> bool {
        !self.active.is_empty()
    }

    pub(super) fn hold_back(&mut self, copy: Copy, post: &Post<'_>) {
        let bytes = post.to_bytes();
        if !self
            .held_back
            .iter()
            .any(|(known, other)| known.from == copy.from && *other == bytes)
        {
            self.held_back.push_back((copy, bytes));
        }
        if self.held_back.len() > MAX_HELD_BACK {
            let senders: Vec<_> = self.held_back.iter().map(|(copy, _)| copy.from).collect();
            self.held_back.remove(oldest_of_heaviest(&senders));
        }
    }

    /// The posts that a member can get from this node by their signatures.
    pub(super) fn signed_for<'a>(
        &'a self,
        member: &'a PublicKey,
    ) -> impl Iterator<Item = &'a Held> {
        self.all
            .values()
            .filter(|held| held.signature.is_some() && held.to.number_of(member).is_some())
    }

    /// Spec GRP-10.
    pub(super) fn sums_for(&self, member: &PublicKey) -> Sums {
        let mut sums = [0; 128];
        for held in self.signed_for(member) {
            sums[4 * held.bucket()..][..4]
                .iter_mut()
                .zip(held.hash)
                .for_each(|(sum, byte)| *sum ^= byte);
        }
        sums
    }

    /// An author believes only receipts. Spec GRP-19.
    pub(super) fn on_owed(&mut self, id: &ShortId, bits: &[u8]) -> Option<()> {
        let held = self
            .all
            .get_mut(id)
            .filter(|held| !held.is_own() || planted!(trusts_the_hub))?;
        held.owed
            .0
            .iter_mut()
            .zip(bits)
            .for_each(|(own, theirs)| *own &= theirs);
        self.unsaved.insert(*id);
        Some(())
    }
}

/// The first place of the party that has the most.
pub(super) fn oldest_of_heaviest(parties: &[PublicKey]) -> usize {
    let count = |at: &usize| {
        parties
            .iter()
            .filter(|party| **party == parties[*at])
            .count()
    };
    (0..parties.len()).rev().max_by_key(count).unwrap_or(0)
}
