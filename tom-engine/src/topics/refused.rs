//! The subscribers that a full one has referred to others. One that asks again has found no room there. Spec TOP-12.

use alloc::collections::VecDeque;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

const CAPACITY: usize = 64;
/// A subscriber without a peer asks again within a minute.
const REMEMBER_FOR: Span = Span::from_secs(120);
/// Anybody can make keys, so they take the places of peers no faster than this.
const PAUSE: Span = Span::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Refused {
    /// Oldest first.
    askers: VecDeque<(PublicKey, Instant)>,
    yields_from: Instant,
}

impl Refused {
    /// Whether an asker is to get the place of a peer. If not, it is remembered.
    pub(super) fn insists(&mut self, now: Instant, asker: PublicKey) -> bool {
        self.askers.retain(|(_, at)| now.since(*at) < REMEMBER_FOR);
        let place = self.askers.iter().position(|(key, _)| *key == asker);
        let has_asked = place.and_then(|place| self.askers.remove(place)).is_some();
        if has_asked && now >= self.yields_from {
            self.yields_from = now.plus(PAUSE);
            return true;
        }
        if self.askers.len() == CAPACITY {
            self.askers.pop_front();
        }
        self.askers.push_back((asker, now));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    // Covers: TOP-12, TOP-13
    #[test]
    fn the_latest_askers_get_a_place_at_their_second_try_and_one_in_a_second() {
        let mut refused = Refused::default();
        let later = Instant::from_millis(1_000);
        for number in 1..=100 {
            assert!(!refused.insists(Instant::ZERO, key(number)));
        }
        assert_eq!(refused.askers.len(), CAPACITY);
        assert!(!refused.insists(Instant::ZERO, key(1)));
        assert!(refused.insists(Instant::ZERO, key(100)));
        assert!(!refused.insists(Instant::ZERO, key(99)));
        assert!(refused.insists(later, key(99)));
    }
}
