//! Whom to ask for a missing post, so that several offers do not bring several copies. Spec GRP-11.

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;
use crate::wire::roster::ShortId;

/// Once a member has been asked for a post, nobody is for this long.
const TURN_LEN: Span = Span::from_secs(3);
/// Each refused copy makes that four times as long, up to this. Spec GRP-17.
const LONGEST_TURN: Span = Span::from_secs(600);
/// Longer than the longest interval between a keeper's offers.
const REMEMBERED_FOR: Span = Span::from_secs(2 * 3_600);
/// Members can offer any ids, so the table is bounded. For a post that does not fit, everybody is asked.
const MAX_WANTED: usize = 2_048;

/// A member's chance to send a post.
#[derive(Debug)]
struct Turn {
    member: PublicKey,
    began: Instant,
    /// How many copies of the post this node has refused.
    refusals: u32,
}

impl Turn {
    fn end(&self) -> Instant {
        let len = TURN_LEN.times(4_u64.saturating_pow(self.refusals));
        self.began.plus(len.min(LONGEST_TURN))
    }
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
        match self.0.get(&id) {
            Some(last) if now < last.end() => return false,
            Some(last) if last.member == member => {}
            _ => self.begin_turn(now, id, member),
        }
        true
    }

    /// A copy has come that this node cannot take for now.
    pub(super) fn note_refusal(&mut self, now: Instant, id: ShortId, sender: PublicKey) {
        self.begin_turn(now, id, sender);
        if let Some(turn) = self.0.get_mut(&id) {
            turn.refusals = turn.refusals.saturating_add(1);
        }
    }

    fn begin_turn(&mut self, now: Instant, id: ShortId, member: PublicKey) {
        let last = self.0.get(&id);
        if last.is_some() || self.0.len() < MAX_WANTED {
            let turn = Turn {
                member,
                began: now,
                refusals: last.map_or(0, |last| last.refusals),
            };
            self.0.insert(id, turn);
        }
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

    /// GRP-17.
    #[test]
    fn a_refused_post_is_asked_for_ever_more_rarely() {
        let mut wanted = Wanted::default();
        let mut asked_at = Vec::new();
        for secs in 0..1_500 {
            if wanted.should_ask(at(secs), POST, key(1 + secs as u8 % 3)) {
                wanted.note_refusal(at(secs), POST, key(1));
                asked_at.push(secs);
            }
        }
        assert_eq!(asked_at, [0, 12, 60, 252, 852, 1_452]);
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
