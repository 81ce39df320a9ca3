//! Finds queues and messages without a scan.

use crate::sorted::LargeSet;

/// A multimap from 8 bytes to numbers. Each pair is one number, so it shares the code of other sets, which a tab
/// downloads only once.
#[derive(Debug, Default)]
pub(super) struct Index(LargeSet<u128>);

/// Only the first 8 bytes of a key count.
fn pair(key: &[u8], value: u64) -> u128 {
    let key = key.first_chunk().map_or(0, |key| u64::from_le_bytes(*key));
    u128::from(key) << 64 | u128::from(value)
}

impl Index {
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn insert(&mut self, key: &[u8], value: u64) {
        self.0.insert(pair(key, value));
    }

    pub(super) fn remove(&mut self, key: &[u8], value: u64) {
        self.0.remove(&pair(key, value));
    }

    pub(super) fn get(&self, key: &[u8]) -> impl Iterator<Item = u64> + use<'_> {
        let first = pair(key, 0);
        let same = (self.0.range(first..)).take_while(move |pair| **pair >> 64 == first >> 64);
        same.map(|pair| *pair as u64)
    }

    /// The next value of a round robin, whose place is `cursor`.
    pub(super) fn next(&self, cursor: &mut u128) -> Option<u64> {
        let next = self.0.range(*cursor..).next();
        let pair = *next.or_else(|| self.0.range(0..).next())?;
        *cursor = pair.wrapping_add(1);
        Some(pair as u64)
    }
}
