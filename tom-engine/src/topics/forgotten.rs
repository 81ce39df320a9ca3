//! Tells a replay from a new publication whose publisher's clock is behind. Both look expired. Spec TOP-6.

use alloc::collections::VecDeque;

use tom_core::identity::PublicKey;

use crate::sorted::SortedMap;
use crate::wire::roster::ShortId;

const MAX_PUBLISHERS: usize = 64;
const MAX_IDS: usize = 1_024;

/// The latest expiry among the publications that are no longer kept.
#[derive(Debug, Default)]
pub(super) struct Forgotten {
    by_publisher: SortedMap<PublicKey, u32>,
    /// That of the publishers that have lost their entry. It counts for everybody.
    of_others: u32,
    /// Those of the latest, which look new again if this node's clock is set back.
    ids: VecDeque<ShortId>,
}

impl Forgotten {
    pub(super) fn note(&mut self, id: ShortId, publisher: PublicKey, expiry: u32) {
        self.push_id(id);
        let latest = self.by_publisher.entry(publisher).or_default();
        *latest = expiry.max(*latest);
        if self.by_publisher.len() > MAX_PUBLISHERS {
            let oldest = self.by_publisher.values().copied().min();
            self.of_others = self.of_others.max(oldest.unwrap_or(0));
            self.by_publisher.retain(|_, it| *it > self.of_others);
        }
    }

    /// Returns whether the id is new.
    pub(super) fn note_id(&mut self, id: ShortId) -> bool {
        let is_new = !self.includes(&id);
        if is_new {
            self.push_id(id);
        }
        is_new
    }

    fn push_id(&mut self, id: ShortId) {
        self.ids.truncate(MAX_IDS - 1);
        self.ids.push_front(id);
    }

    pub(super) fn includes(&self, id: &ShortId) -> bool {
        self.ids.contains(id)
    }

    pub(super) fn may_include(&self, publisher: &PublicKey, expiry: u32) -> bool {
        let latest = self.by_publisher.get(publisher).copied().unwrap_or(0);
        expiry <= latest.max(self.of_others)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    #[test]
    fn a_full_table_lets_no_replay_through() {
        let mut forgotten = Forgotten::default();
        for number in (1..=100).flat_map(|number| [number; 11]) {
            forgotten.note([number; 8], key(number), number.into());
        }
        assert_eq!(forgotten.ids.len(), MAX_IDS);
        assert_eq!(forgotten.by_publisher.len(), MAX_PUBLISHERS);
        assert!((1..=100).all(|number| forgotten.may_include(&key(number), number.into())));
        assert!(!forgotten.may_include(&key(50), 51));
    }
}
