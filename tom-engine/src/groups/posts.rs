//! The posts that a member holds in one group, and what other members may get of them.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::addressees::Addressees;
use super::agenda::Agenda;
use super::budget::Budget;
use super::held::{Held, Keeping};
use super::held_posts::HeldPosts;
use super::taking::Arrival;
use crate::wire::group::{Post, Sums};
use crate::wire::roster::ShortId;

const MAX_HELD_BACK: usize = 32;
/// A HERE has a sum of this many bytes for each hour in which posts expire. Spec GRP-10.
const SUM_LEN: usize = 4;
const SUM_COUNT: usize = size_of::<Sums>() / SUM_LEN;
const SECS_PER_SUM: u32 = 3_600;

/// A post that waits until this node knows its view.
#[derive(Debug)]
pub(super) struct HeldBack {
    pub(super) arrival: Arrival,
    pub(super) bytes: Vec<u8>,
}

#[derive(Debug, Default)]
pub(super) struct Posts {
    pub(super) all: HeldPosts,
    pub(super) agenda: Agenda,
    /// Those whose `owed` has changed since it was stored.
    pub(super) unsaved: BTreeSet<ShortId>,
    pub(super) held_back: VecDeque<HeldBack>,
    /// The highest clock and the highest place that any post has had.
    pub(super) last_clock: u64,
    pub(super) last_place: u64,
    /// When the group was read from the store, which may have lost posts that a reader has seen.
    pub(super) restored_at: Option<Instant>,
    /// Those within their day.
    pub(super) live: Budget,
    /// The unread ones that are kept until they are handled, within their day or after it.
    pub(super) unread: Budget,
    /// All unread ones, also those that have found no room there.
    pub(super) unread_count: usize,
    /// The place up to which a program has handled them.
    pub(super) handled: u64,
    /// The own posts whose day is over, by their [rank](Held::rank_as_outcome).
    pub(super) outcomes: BTreeSet<(u64, ShortId)>,
}

impl Posts {
    pub(super) fn insert(&mut self, mut held: Held) -> &mut Held {
        if self.is_unread(&held) {
            self.unread_count += 1;
            if held.keeping == Keeping::UntilHandled {
                held.unread_cost = Some(self.unread.charge(&held));
            }
        }
        if held.is_outcome() {
            self.outcomes.insert(held.rank_as_outcome());
        }
        if !held.is_over {
            held.cost = Some(self.live.charge(&held));
            self.agenda.note_change(&held);
        }
        if let Some(post) = held.post() {
            self.last_clock = self.last_clock.max(post.clock);
        }
        self.last_place = self.last_place.max(held.place);
        self.all.insert(held)
    }

    pub(super) fn remove(&mut self, id: &ShortId) -> Option<Held> {
        let mut held = self.all.remove(id)?;
        let (cost, unread_cost) = (held.cost.take(), held.unread_cost.take());
        self.live.refund(&held, cost);
        self.unread.refund(&held, unread_cost);
        self.unread_count -= usize::from(self.is_unread(&held));
        self.unsaved.remove(id);
        self.agenda.forget(&held);
        Some(held)
    }

    /// How many of the application's own posts lack the receipt of somebody who is still a member.
    pub(super) fn count_unproven(&self, current: &Addressees) -> usize {
        let is_unproven = |held: &&Held| {
            let is_member = |number| current.number_of(&held.key_of(number)).is_some();
            let is_under_way = held.is_own() && held.is_for_application() && !held.is_over;
            is_under_way && held.owed.iter().any(is_member)
        };
        self.all.iter().filter(is_unproven).count()
    }

    pub(super) fn hold_back(&mut self, arrival: Arrival, post: &Post<'_>) {
        let bytes = post.to_bytes();
        let is_same =
            |other: &HeldBack| other.arrival.sender() == arrival.sender() && other.bytes == bytes;
        if !self.held_back.iter().any(is_same) {
            self.held_back.push_back(HeldBack { arrival, bytes });
        }
        if self.held_back.len() > MAX_HELD_BACK {
            let senders: Vec<PublicKey> = self
                .held_back
                .iter()
                .map(|post| post.arrival.sender())
                .collect();
            self.held_back.remove(oldest_of_heaviest(&senders));
        }
    }

    /// The posts that any member may pass on to this one.
    fn signed_for<'a>(&'a self, member: &'a PublicKey) -> impl Iterator<Item = &'a Held> {
        self.all.iter().filter(|held| {
            !held.is_over && held.signature.is_some() && held.is_addressed_to(member)
        })
    }

    /// Spec GRP-10.
    pub(super) fn sums_for(&self, member: &PublicKey) -> Sums {
        let mut sums = [0; size_of::<Sums>()];
        for held in self.signed_for(member) {
            for (sum, byte) in sums[bytes_of_sum(held)].iter_mut().zip(held.hash) {
                *sum ^= byte;
            }
        }
        sums
    }

    /// The posts that a member may lack, since its sum for their hour differs. Spec GRP-11.
    pub(super) fn differing_from(&self, member: &PublicKey, its_sums: &Sums) -> Vec<ShortId> {
        let own_sums = self.sums_for(member);
        let differs = |held: &&Held| own_sums[bytes_of_sum(held)] != its_sums[bytes_of_sum(held)];
        self.signed_for(member)
            .filter(differs)
            .map(Held::id)
            .collect()
    }

    /// A hub says whose receipts it still lacks. Spec GRP-14.
    pub(super) fn on_owed(&mut self, id: &ShortId, bits: &[u8]) {
        let Some(held) = self.all.get_mut(id) else {
            // It has expired, or has never come.
            return;
        };
        if held.is_own() && !planted!(trusts_the_hub) {
            // An author believes only receipts. Spec GRP-19.
            return;
        }
        held.owed.narrow_to(bits);
        self.unsaved.insert(*id);
    }

    /// Queues a copy of each post that the member asks for and may have. Spec GRP-11.
    pub(super) fn on_want(&mut self, member: &PublicKey, ids: &[ShortId]) {
        for id in ids {
            let Some(held) = self.all.get_mut(id).filter(|held| !held.is_over) else {
                continue;
            };
            if held.signature.is_none() && !held.is_own() {
                // The member would take it only from its author.
                continue;
            }
            let Some(number) = held.to.number_of(member) else {
                // It is no addressee.
                continue;
            };
            held.queue.insert(number);
            if !held.is_own() && number != held.author {
                // So that its receipt is passed on to the author.
                held.owed.insert(number);
            }
            self.agenda.note_change(held);
        }
    }
}

/// Where in the sums a post counts.
const fn bytes_of_sum(held: &Held) -> core::ops::Range<usize> {
    let hour = (held.expiry / SECS_PER_SUM) as usize;
    let first = SUM_LEN * (hour % SUM_COUNT);
    first..first + SUM_LEN
}

/// The first place of the party that has the most places in a list. Of equals, the one that comes first is chosen.
pub(super) fn oldest_of_heaviest(parties: &[PublicKey]) -> usize {
    let mut oldest = 0;
    let mut most = 0;
    for (place, party) in parties.iter().enumerate() {
        let count = parties.iter().filter(|other| *other == party).count();
        if count > most {
            oldest = place;
            most = count;
        }
    }
    oldest
}
