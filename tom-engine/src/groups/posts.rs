//! The posts that a member holds in one group, and the room for them. Spec: groups, "Limits".

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::addressees::Addressees;
use super::agenda::Agenda;
use super::held::Held;
use super::held_posts::HeldPosts;
use super::taking::Arrival;
use super::{DAY, record};
use crate::context::{Alarm, Context};
use crate::sorted::SortedMap;
use crate::wire::group::{Post, Sums};
use crate::wire::roster::{Member, ShortId};

const MAX_HELD_BACK: usize = 32;
/// What an addressee takes in a list of members, and in its ranking.
const ADDRESSEE_COST: usize = size_of::<Member>() + size_of::<usize>();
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
    /// What the other groups leave of the budget. The table sets it whenever it hands the group out.
    pub(super) allowance: usize,
    /// What these posts take of the budget: together, and for each author.
    pub(super) used: usize,
    used_by: SortedMap<PublicKey, usize>,
    /// How many posts share each list of members, by its serial.
    list_users: BTreeMap<u64, u64>,
}

impl Posts {
    /// The first post at a view also pays for its list of members.
    fn cost_of(&self, new: &Held) -> usize {
        if self.list_users.contains_key(&new.to.serial) {
            new.cost
        } else {
            new.cost + new.to.members.len() * ADDRESSEE_COST
        }
    }

    /// An author gets no more than stays free, and a group no more than twice that. So neither can take all.
    pub(super) fn has_room(&self, new: &Held) -> bool {
        let Some(free) = self.allowance.checked_sub(self.used + self.cost_of(new)) else {
            return false;
        };
        let used_by_author = self.used_by.get(&new.author_key()).copied().unwrap_or(0);
        used_by_author < free && self.used < 2 * free
    }

    pub(super) fn insert(&mut self, mut held: Held) -> &mut Held {
        held.cost = self.cost_of(&held);
        self.used += held.cost;
        *self.used_by.entry(held.author_key()).or_default() += held.cost;
        if let Some(post) = held.post() {
            self.last_clock = self.last_clock.max(post.clock);
        }
        self.last_place = self.last_place.max(held.place);
        *self.list_users.entry(held.to.serial).or_default() += 1;
        self.agenda.note_change(&held);
        self.all.insert(held)
    }

    pub(super) fn remove(&mut self, id: &ShortId) {
        let Some(held) = self.all.remove(id) else {
            return;
        };
        self.used -= held.cost;
        if let Some(used) = self.used_by.get_mut(&held.author_key()) {
            *used -= held.cost;
        }
        self.used_by.retain(|_, used| *used > 0);
        self.unsaved.remove(id);
        self.agenda.forget(&held);
        let list = held.to.serial;
        if let Some(users) = self.list_users.get_mut(&list) {
            *users -= 1;
            if *users == 0 {
                self.list_users.remove(&list);
            }
        }
    }

    /// Erases those that have expired, and sets the alarm for the next. Spec GRP-18.
    pub(super) fn purge(&mut self, cx: &mut dyn Context, group: &ShortId, alarm: &mut Alarm) {
        let time = cx.steady_time(DAY).as_secs();
        while let Some(held) = self.all.first_to_expire()
            && u64::from(held.expiry) <= time
        {
            let id = held.id();
            self.remove(&id);
            record::unstore_post(cx, group, &id);
        }
        if let Some(held) = self.all.first_to_expire() {
            let time_ms = 1_000 * time + cx.unix_ms() % 1_000;
            let left_ms = (1_000 * u64::from(held.expiry)).saturating_sub(time_ms);
            alarm.ring_by(cx.now().plus(Span::from_millis(left_ms.max(1))));
        }
    }

    /// How many of the application's own posts lack the receipt of somebody who is still a member.
    pub(super) fn count_unproven(&self, current: &Addressees) -> usize {
        let is_unproven = |held: &&Held| {
            let is_member = |number| current.number_of(&held.key_of(number)).is_some();
            held.is_own() && held.is_for_application() && held.owed.iter().any(is_member)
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
        self.all
            .iter()
            .filter(|held| held.signature.is_some() && held.is_addressed_to(member))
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
            let Some(held) = self.all.get_mut(id) else {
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
