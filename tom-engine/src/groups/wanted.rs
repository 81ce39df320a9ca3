//! Whom to ask for a missing post, so that several offers do not bring several copies. Spec GRP-11.

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;
use crate::wire::roster::ShortId;

/// Once a member has been asked for a post, nobody is for this long.
const TURN_LEN: Span = Span::from_secs(3);
/// Longer than the longest interval between a keeper's offers.
const REMEMBERED_FOR: Span = Span::from_secs(2 * 3_600);
/// Members can offer any ids, so the table is bounded. For a post that does not fit, everybody is asked.
const MAX_WANTED: usize = 2_048;

/// A member's chance to send a post.
#[derive(Debug)]
struct Turn {
    member: PublicKey,
    began: Instant,
}

/// The last turn for each missing post.
#[derive(Debug, Default)]
pub(super) struct Wanted(SortedMap<ShortId, Turn>);

impl Wanted {
    pub(super) fn keep_only(&mut self, now: Instant, is_missing: impl Fn(&ShortId) -> bool) {
        self.0
            .retain(|id, turn| now < turn.began.plus(REMEMBERED_FOR) && is_missing(id));
    }

    /// Whether to ask a member that offers a post. If so, its turn begins, unless it has had the last one: it could
    /// otherwise withhold a post, by offering it again and again.
    pub(super) fn should_ask(&mut self, now: Instant, id: ShortId, member: PublicKey) -> bool {
        let gets_turn = match self.0.get(&id) {
            Some(last) if now < last.began.plus(TURN_LEN) => return false,
            Some(last) => last.member != member,
            None => self.0.len() < MAX_WANTED,
        };
        if gets_turn {
            self.0.insert(id, Turn { member, began: now });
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
