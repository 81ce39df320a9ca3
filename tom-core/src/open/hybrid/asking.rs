//! When a node asks a peer for a pair key.
//!
//! An exchange costs five messages and public-key work at both ends, and anybody on the way can cause silence or
//! NO_KEY. So each reason to ask has its own pause, which counts from the last question.

use super::pair::PairKey;
use super::{LIFE, Pair, Wish};
use crate::api::Policy;
use crate::time::{Instant, Span};
use crate::wire::MessageId;

/// A key is replaced after so many seconds, which is before the session that it began. Spec HYB-13.
const RENEW_AFTER: u64 = 23 * 3_600;
const HOUR: Span = Span::from_secs(3_600);
const SILENCE_PAUSE: Span = Span::from_secs(600);
/// How long NACK FULL explains silence: longer than the longest pause between two retries.
const FULL_FOR: Span = Span::from_secs(2 * 3_600);
const FIRST_DOUBT_PAUSE: Span = Span::from_millis(500);
const MAX_DOUBLINGS: u8 = 7;

#[derive(Clone, Copy)]
enum Reason {
    /// A message waits for a key.
    Needed,
    /// The peer has proven classical, but may have been upgraded since.
    MayHaveUpgraded,
    /// NO_KEY says that the peer has lost the key.
    Doubted,
    /// A message has long had no proof, so the peer may be unable to read it.
    Silence,
    /// The key is due for renewal. It works until the new one is there.
    OldKey,
}

impl Pair {
    /// Whether a question is due for a message. `is_unproven`: that message has long had no proof.
    pub(crate) fn must_ask(&self, wish: Wish, is_unproven: bool, now: Instant, unix: u64) -> bool {
        let reason = match self.current(now) {
            Some(key) => {
                let is_silent = is_unproven && self.full_until <= now;
                self.reason_to_replace(key, wish, is_silent, unix)
            }
            None => self.reason_for_first_key(wish, is_unproven),
        };
        let Some(reason) = reason else {
            return false;
        };
        let pause = self.pause(reason, wish).max(self.slack);
        self.question.age(now).is_none_or(|age| age >= pause)
    }

    /// New keys would not help a peer that has no room, and four of them would push out that of its held mail.
    pub(crate) const fn note_full(&mut self, now: Instant) {
        self.full_until = now.plus(FULL_FOR);
    }

    fn reason_for_first_key(&self, wish: Wish, is_unproven: bool) -> Option<Reason> {
        if self.must_be_hybrid(wish) {
            return Some(Reason::Needed);
        }
        // On a slow link the exchange takes minutes of airtime, which a mere preference is not worth. Spec HYB-19.
        if wish.policy == Policy::Any || wish.is_slow {
            return None;
        }
        if self.is_classical {
            return Some(Reason::MayHaveUpgraded);
        }
        if wish.may_wait {
            return Some(Reason::Needed);
        }
        is_unproven.then_some(Reason::Silence)
    }

    /// Of several reasons, this gives the one with the shortest pause.
    fn reason_to_replace(
        &self,
        key: &PairKey,
        wish: Wish,
        is_unproven: bool,
        unix: u64,
    ) -> Option<Reason> {
        if self.is_doubted {
            return Some(Reason::Doubted);
        }
        // Silence is usual on a slow link, and an old key still works. Spec HYB-19.
        if wish.is_slow {
            return None;
        }
        if is_unproven {
            return Some(Reason::Silence);
        }
        // A key from the future counts too, since the clock may have been set back.
        let age = unix.abs_diff(key.created.into());
        (age >= RENEW_AFTER).then_some(Reason::OldKey)
    }

    fn pause(&self, reason: Reason, wish: Wish) -> Span {
        match reason {
            // The last question is itself repeated until it expires. Spec HYB-9.
            Reason::Needed => self.exchange_life(),
            // Airtime is scarce, and NO_KEY may be forged. Spec HYB-19.
            Reason::Doubted if wish.is_slow => SILENCE_PAUSE,
            // A peer that has restarted is reached at once, and a forger causes ever fewer exchanges. Spec HYB-15.
            Reason::Doubted => FIRST_DOUBT_PAUSE.times(1 << self.doubts).min(LIFE),
            // Most often the peer is only away. Spec HYB-15.
            Reason::Silence => SILENCE_PAUSE,
            // No message waits for the answer. Spec HYB-9, HYB-13.
            Reason::MayHaveUpgraded | Reason::OldKey => HOUR,
        }
    }

    /// Notes a question, or without an `id` a failed attempt at one. Returns the one that it replaces.
    pub(crate) fn note_question(
        &mut self,
        id: Option<MessageId>,
        now: Instant,
    ) -> Option<MessageId> {
        let follows_calm = self
            .question
            .age(now)
            .is_none_or(|age| age >= SILENCE_PAUSE);
        if follows_calm {
            self.doubts = 0;
        }
        if self.is_doubted {
            self.doubts = (self.doubts + 1).min(MAX_DOUBLINGS);
        }
        self.is_doubted = false;
        self.question.ask(id, now)
    }
}
