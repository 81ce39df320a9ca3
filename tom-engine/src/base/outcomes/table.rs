//! The outcomes in memory. One that was seen stays until its room is needed, so that it can be asked for again.

use alloc::vec::Vec;

use tom_core::wire::Reference;

use super::record::{Ending, Outcome};
use crate::sorted::LargeMap;

/// More than the outbox and the spool hold by default, since all of those may end in one absence.
pub(super) const CAPACITY: usize = if cfg!(tom_router) { 1_024 } else { 32_768 };

/// The maps hold numbers, and so share the code of others, which a tab downloads only once.
#[derive(Debug, Default)]
pub(super) struct Table {
    slots: Vec<Outcome>,
    by_name: LargeMap<u64, u64>,
    by_rank: LargeMap<u64, u64>,
    /// The unseen outcomes without a proof, apart from recalls.
    pub(super) unseen_expired: u32,
}

const fn number(name: Reference) -> u64 {
    u64::from_le_bytes(name.0)
}

/// The lowest makes room: one that was seen, then a proof, and the oldest among those.
fn rank(outcome: &Outcome, slot: u64) -> u64 {
    let worth: u64 = match (outcome.is_seen, outcome.ending.is_proven()) {
        (true, _) => 0,
        (false, true) => 1,
        (false, false) => 2,
    };
    let secs = outcome.at.as_secs().min(u32::MAX.into());
    worth << 48 | secs << 16 | slot
}

fn is_unseen_expiry(outcome: &Outcome) -> bool {
    !outcome.is_seen && !outcome.ending.is_proven() && outcome.ending != Ending::Recalled
}

impl Table {
    #[inline]
    pub(super) fn get(&self, name: Reference) -> Option<Outcome> {
        let slot = *self.by_name.get(&number(name))?;
        Some(self.slots[slot as usize])
    }

    /// Adds or replaces a message's outcome. Returns the outcome that has made room.
    pub(super) fn put(&mut self, outcome: Outcome) -> Option<Outcome> {
        let known = self.by_name.get(&number(outcome.name)).copied();
        let is_full = self.slots.len() >= CAPACITY;
        let spare = self.by_rank.values().next().copied().filter(|_| is_full);
        let slot = known.or(spare).unwrap_or(self.slots.len() as u64);
        let old = self.slots.get(slot as usize).copied();
        if let Some(old) = &old {
            self.by_name.remove(&number(old.name));
            self.by_rank.remove(&rank(old, slot));
            self.unseen_expired -= u32::from(is_unseen_expiry(old));
            self.slots[slot as usize] = outcome;
        } else {
            self.slots.push(outcome);
        }
        self.by_name.insert(number(outcome.name), slot);
        self.by_rank.insert(rank(&outcome, slot), slot);
        self.unseen_expired += u32::from(is_unseen_expiry(&outcome));
        old.filter(|_| known.is_none())
    }

    /// The proofs and then the others, each oldest first.
    pub(super) fn unseen(&self) -> Vec<Outcome> {
        let all = self.by_rank.values().map(|slot| self.slots[*slot as usize]);
        all.filter(|outcome| !outcome.is_seen).collect()
    }
}
