//! Whom to ask for a missing post, so that several offers do not bring several copies. Spec GRP-11.

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;
use crate::wire::roster::ShortId;

/// Nobody else is asked for so long.
const TURN: Span = Span::from_secs(3);
/// Longer than the longest interval between a keeper's offers.
const REMEMBERED_FOR: Span = Span::from_secs(2 * 3_600);
const MAX_WANTED: usize = 2_048;

/// For each post, whose turn it was last, and since when.
#[derive(Debug, Default)]
pub(super) struct Wanted(SortedMap<ShortId, (PublicKey, Instant)>);

impl Wanted {
    pub(super) fn keep_only(&mut self, now: Instant, is_missing: impl Fn(&ShortId) -> bool) {
        self.0
            .retain(|id, (_, since)| now < since.plus(REMEMBERED_FOR) && is_missing(id));
    }

    /// Nobody gets two turns in a row. A member could otherwise withhold a post, by offering it again and again.
    pub(super) fn should_ask(&mut self, now: Instant, id: ShortId, member: PublicKey) -> bool {
        match self.0.get(&id) {
            Some((_, since)) if now < since.plus(TURN) => return false,
            Some((last, _)) if *last == member => {}
            None if self.0.len() >= MAX_WANTED => {}
            _ => drop(self.0.insert(id, (member, now))),
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    const POST: ShortId = [1; size_of::<ShortId>()];

    fn at(secs: u64) -> Instant {
        Instant::ZERO.plus(Span::from_secs(secs))
    }

    #[test]
    fn repeated_offers_do_not_keep_others_from_being_asked() {
        let mut wanted = Wanted::default();
        assert!(wanted.should_ask(at(0), POST, key(1)));
        assert!(!wanted.should_ask(at(1), POST, key(2)));
        for secs in 1..=15 {
            wanted.keep_only(at(secs), |_| true);
            assert_eq!(wanted.should_ask(at(secs), POST, key(1)), secs >= 3);
        }
        assert!(wanted.should_ask(at(15), POST, key(2)));
        assert!(!wanted.should_ask(at(16), POST, key(3)));
    }

    #[test]
    fn a_full_table_asks_everybody() {
        let mut wanted = Wanted::default();
        for number in 0..2 * MAX_WANTED as u16 {
            let mut id = ShortId::default();
            id[..2].copy_from_slice(&number.to_le_bytes());
            assert!(wanted.should_ask(at(0), id, key(1)));
        }
        assert_eq!(wanted.0.len(), MAX_WANTED);
        assert!((1..3).all(|member| wanted.should_ask(at(0), POST, key(member))));
    }
}
