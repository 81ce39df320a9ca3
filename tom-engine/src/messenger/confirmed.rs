//! The ids of confirmed messages, so that they are not delivered again.
//!
//! The core knows the newest while it runs, but other senders can push those out. After a restart it knows most by their records, but not one that came in a
//! session, whose proof got lost, and that its sender has sealed again. Spec DLV-20.

use alloc::collections::{BTreeSet, VecDeque};

/// The oldest ids are evicted.
const CAPACITY: usize = 65_536;

#[derive(Debug, Default)]
pub(crate) struct Confirmed {
    /// As numbers, which compare without a call. Read as little-endian, the ids of a run are neighbours, so a
    /// search stays in the cache.
    ids: BTreeSet<u128>,
    oldest_first: VecDeque<[u8; 16]>,
}

impl Confirmed {
    /// Adds an id and returns the one it evicts.
    pub(super) fn add(&mut self, id: [u8; 16]) -> Option<[u8; 16]> {
        if self.ids.insert(u128::from_le_bytes(id)) {
            self.oldest_first.push_back(id);
        }
        let full = self.ids.len() > CAPACITY;
        let oldest = self.oldest_first.pop_front_if(|_| full)?;
        self.ids.remove(&u128::from_le_bytes(oldest));
        Some(oldest)
    }

    pub(super) fn has(&self, id: &[u8; 16]) -> bool {
        self.ids.contains(&u128::from_le_bytes(*id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_id_makes_room() {
        let (mut confirmed, id) = (Confirmed::default(), |n| (n as u128).to_le_bytes());
        assert!((0..CAPACITY).all(|n| confirmed.add(id(n)).is_none()));
        assert_eq!(confirmed.add(id(1)), None);
        assert_eq!(confirmed.add(id(CAPACITY)), Some(id(0)));
        assert!(!confirmed.has(&id(0)) && confirmed.has(&id(1)));
    }
}
