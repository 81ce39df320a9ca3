//! A group's part of a budget for posts, and how its authors share that. Spec: tuning-ends, "Groups".

use alloc::collections::BTreeMap;

use tom_core::identity::PublicKey;

use super::held::Held;
use crate::sorted::SortedMap;
use crate::wire::roster::Member;

/// What an addressee takes in a list of members, and in its ranking.
const ADDRESSEE_COST: usize = size_of::<Member>() + size_of::<usize>();

#[derive(Debug, Default)]
pub(super) struct Budget {
    /// What the other groups leave. The table sets it whenever it hands the group out.
    pub(super) allowance: usize,
    /// The bytes that this group's posts take: together, and for each author.
    pub(super) used: usize,
    used_by: SortedMap<PublicKey, usize>,
    /// How many posts share each list of members, by its serial.
    list_users: BTreeMap<u64, u64>,
}

impl Budget {
    /// The first post at a view also pays for its list of members.
    fn cost_of(&self, new: &Held) -> usize {
        if self.list_users.contains_key(&new.to.serial) {
            new.size()
        } else {
            new.size() + new.to.members.len() * ADDRESSEE_COST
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

    /// Returns the cost, which [`refund`](Self::refund) has to be given.
    pub(super) fn charge(&mut self, held: &Held) -> usize {
        let cost = self.cost_of(held);
        self.used += cost;
        *self.used_by.entry(held.author_key()).or_default() += cost;
        *self.list_users.entry(held.to.serial).or_default() += 1;
        cost
    }

    /// Does nothing for a post that has not been charged.
    pub(super) fn refund(&mut self, held: &Held, cost: Option<usize>) {
        let Some(cost) = cost else {
            return;
        };
        self.used -= cost;
        if let Some(used) = self.used_by.get_mut(&held.author_key()) {
            *used -= cost;
        }
        self.used_by.retain(|_, used| *used > 0);
        let list = held.to.serial;
        if let Some(users) = self.list_users.get_mut(&list) {
            *users -= 1;
            if *users == 0 {
                self.list_users.remove(&list);
            }
        }
    }
}
