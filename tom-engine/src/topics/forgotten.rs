//! Tells a replay from a new publication whose publisher's clock is behind. Both look expired. Spec TOP-6.

use tom_core::identity::PublicKey;

use crate::sorted::SortedMap;

const MAX_PUBLISHERS: usize = 64;

/// The latest expiry among the publications that are no longer kept.
#[derive(Debug, Default)]
pub(super) struct Forgotten {
    by_publisher: SortedMap<PublicKey, u32>,
    /// That of the publishers that have lost their entry. It counts for everybody.
    of_others: u32,
}

impl Forgotten {
    pub(super) fn note(&mut self, publisher: PublicKey, expiry: u32) {
        let latest = self.by_publisher.entry(publisher).or_default();
        *latest = expiry.max(*latest);
        if self.by_publisher.len() > MAX_PUBLISHERS {
            let oldest = self.by_publisher.values().copied().min();
            self.of_others = self.of_others.max(oldest.unwrap_or(0));
            self.by_publisher.retain(|_, it| *it > self.of_others);
        }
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
        for number in 1..=100 {
            forgotten.note(key(number), number.into());
        }
        assert_eq!(forgotten.by_publisher.len(), MAX_PUBLISHERS);
        assert!((1..=100).all(|number| forgotten.may_include(&key(number), number.into())));
        assert!(!forgotten.may_include(&key(50), 51));
    }
}
