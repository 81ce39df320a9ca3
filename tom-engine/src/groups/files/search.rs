//! When a fetch asks the next member for an offer, and when it gives up. Spec GRP-28.

use alloc::vec::{IntoIter, Vec};

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Answer;
use super::sources::Sources;

/// Without an answer, the next member is asked after this long.
const ANSWER_WAIT: Span = Span::from_secs(1);
/// An offer that is announced takes this long, and the time to hash the file.
const OFFER_WAIT: Span = Span::from_secs(3);
const HASHED_BYTES_PER_SECOND: u64 = 50_000_000;
/// Between rounds it pauses for a part of the time that it has searched, within these bounds.
const PAUSE_DIVISOR: u64 = 16;
const MIN_PAUSE: Span = Span::from_secs(1);
const MAX_PAUSE: Span = Span::from_secs(60);
/// Once all members are ruled out it goes on for this long, since frames may have been lost.
const LAST_WAIT: Span = Span::from_secs(20);
/// A member that always says BUSY can keep the user waiting for this long, and for the time of a very slow transfer.
const BUSY_WAIT: Span = Span::from_secs(3_600);
const SLOW_BYTES_PER_SECOND: u64 = 10_000;

#[derive(Debug)]
pub(super) struct Search {
    /// Of the file, in bytes.
    size: u64,
    began: Instant,
    /// Those who are still to be asked in this round. `None` between rounds.
    round: Option<IntoIter<PublicKey>>,
    /// The member that was asked last, and whether it has announced an offer.
    awaited: Option<PublicKey>,
    is_offer_announced: bool,
    ruled_out_since: Option<Instant>,
    /// When the next member is asked.
    pub(super) due: Instant,
}

impl Search {
    /// `first` has a round to itself.
    pub(super) fn new(now: Instant, size: u64, first: Option<PublicKey>) -> Self {
        Self {
            size,
            began: now,
            round: first.map(|first| Vec::from([first]).into_iter()),
            awaited: None,
            is_offer_announced: false,
            ruled_out_since: None,
            due: now,
        }
    }

    pub(super) fn on_answer(&mut self, now: Instant, member: &PublicKey, answer: Answer) {
        if answer != Answer::Gone {
            self.ruled_out_since = None;
        }
        if self.awaited != Some(*member) {
            return;
        }
        if answer != Answer::Soon {
            self.awaited = None;
            self.due = now;
        } else if !self.is_offer_announced {
            self.is_offer_announced = true;
            let hashing = Span::from_secs(self.size / HASHED_BYTES_PER_SECOND);
            self.due = now.plus(OFFER_WAIT).plus(hashing);
        }
    }

    /// Whom to ask now, if anybody. `speed` is that of the transfer that runs meanwhile.
    pub(super) fn next(
        &mut self,
        now: Instant,
        sources: &mut Sources,
        speed: Option<u64>,
    ) -> Option<PublicKey> {
        let new_round = || sources.next_round(speed).into_iter();
        self.awaited = self.round.get_or_insert_with(new_round).next();
        self.is_offer_announced = false;
        if self.awaited.is_some() {
            self.due = now.plus(ANSWER_WAIT);
        } else {
            self.round = None;
            self.due = now.plus(self.pause(now, speed.is_some() || sources.does_any_have_it()));
        }
        self.awaited
    }

    /// A crowd that waits for a large file must not keep its sources busy with questions.
    fn pause(&self, now: Instant, knows_a_source: bool) -> Span {
        if !knows_a_source {
            return MIN_PAUSE;
        }
        let part = Span::from_millis(now.since(self.began).as_millis() / PAUSE_DIVISOR);
        part.clamp(MIN_PAUSE, MAX_PAUSE)
    }

    /// Fails with a reason for the user once asking is of no more use.
    pub(super) fn check_hope(
        &mut self,
        now: Instant,
        sources: &Sources,
    ) -> Result<(), &'static str> {
        if !sources.are_all_ruled_out() {
            let slow_transfer = Span::from_secs(self.size / SLOW_BYTES_PER_SECOND);
            let is_overdue = now >= self.began.plus(BUSY_WAIT).plus(slow_transfer);
            if is_overdue && sources.does_any_have_it() {
                return Err("the members that have it stay busy; try again later");
            }
            return Ok(());
        }
        let why = if sources.has_author_lost_it() {
            "its author has moved or changed it, and no member that has it unchanged is online; ask the author to \
             post it again"
        } else {
            "no member that has it unchanged is online; try again later"
        };
        let since = *self.ruled_out_since.get_or_insert(now);
        if sources.do_all_lack_it() || now.since(since) >= LAST_WAIT {
            return Err(why);
        }
        Ok(())
    }
}
