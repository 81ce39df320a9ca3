//! How a transfer ends although neither user has ended it: by a block, a retirement or its age. Spec FIL-15, FIL-16.

use tom_core::identity::PublicKey;
use tom_core::time::{Span, UnixTime};

use super::cause::Cause;
use super::round::{MAX_ENDED, Round};
use super::{Transfer, Transfers};
use crate::api::{Code, TransferState as State};
use crate::context::Context;

/// A transfer expires this long after it last moved.
pub(super) const LIFE: Span = Span::from_secs(24 * 3_600);
/// Its outcome waits this long for a program that may be away.
pub(super) const OUTCOME_KEPT_FOR: Span = LIFE.times(30);

/// The times by which transfers are judged. Each leaves out the jumps of the clock that matter for it.
#[derive(Clone, Copy)]
struct Times {
    for_life: UnixTime,
    for_outcomes: UnixTime,
}

impl Transfer {
    /// Nothing that it had queued leaves any more.
    fn cut_short(&mut self, code: Code, why: &str) {
        self.notice.clear();
        self.enter(State::Cancelled);
        self.error = Some(Cause::new(code, why));
    }

    fn expire(&mut self) {
        self.cut_short(Code::Expired, "it has expired after a day without progress");
    }

    pub(super) fn has_lapsed(&self) -> bool {
        matches!(self.code(), Some(Code::Expired | Code::Blocked))
    }

    /// Whether it is under way, or its recipient can resume it.
    fn may_go_on(&self) -> bool {
        let can_resume = self.state == State::Failed
            && !self.is_outgoing()
            && self.code() != Some(Code::SourceChanged);
        !self.has_ended() || can_resume
    }

    /// One that has just changed gets a new time when it is reported.
    fn is_older_than(&self, age: Span, time: UnixTime) -> bool {
        !self.is_changed && self.moved.plus(age) <= time
    }

    /// Returns whether it has to end now. Spec RET-6.
    fn end_if_due(&mut self, cx: &dyn Context, times: Times) -> bool {
        if self.may_go_on() && cx.contacts().is_retired(&self.peer) {
            self.cut_short(Code::Retired, "the other end's key is retired");
        } else if self.may_go_on() && self.is_older_than(LIFE, times.for_life) {
            self.expire();
        } else {
            return false;
        }
        true
    }

    fn is_to_be_forgotten(&self, own: &PublicKey, times: Times) -> bool {
        // Neither a file that has arrived nor that of an own post has an outcome to wait for.
        let has_arrived = self.state == State::Done && !self.is_outgoing();
        if has_arrived || self.peer == *own {
            self.is_older_than(LIFE, times.for_life)
        } else {
            !self.may_go_on() && self.is_older_than(OUTCOME_KEPT_FOR, times.for_outcomes)
        }
    }

    fn forget(&mut self, round: &mut Round<'_>) {
        self.stop(round);
        self.unstore(round.cx);
        round.watchers.answer(round.cx, self);
        round.has_changes = true;
    }
}

impl Transfers {
    /// Ends the transfers that cannot go on, and forgets the outcomes that are too old.
    pub(super) fn sweep(&mut self, round: &mut Round<'_>) {
        let times = Times {
            for_life: round.cx.steady_time(LIFE),
            for_outcomes: round.cx.steady_time(OUTCOME_KEPT_FOR),
        };
        self.archive.trim(round.cx, times.for_outcomes);
        self.all.retain(|_, transfer| {
            if transfer.is_to_be_forgotten(&self.own, times) {
                transfer.forget(round);
                return false;
            }
            transfer.end_if_due(round.cx, times);
            true
        });
        if self.swept.replace(times.for_life) != Some(times.for_life) {
            self.sweep_backlog(round, times);
        }
    }

    fn sweep_backlog(&mut self, round: &mut Round<'_>, times: Times) {
        for at in (0..self.backlog.entries().len()).rev() {
            if !self.backlog.get_mut(at).end_if_due(round.cx, times) {
                continue;
            }
            let mut transfer = self.backlog.take(at);
            transfer.report(round);
            // Thousands may end at once, and the list has no room for them.
            if self.all.len() < MAX_ENDED {
                self.all.insert(transfer.id, transfer);
            } else {
                self.archive.add(&transfer);
            }
        }
    }

    /// The next round ends the transfers with a key that is retired, also those in the backlog.
    pub(crate) const fn on_retired(&mut self) {
        self.swept = None;
    }

    /// Sets the peer's unanswered offers aside. It is told nothing, or it could detect the block.
    pub(crate) fn on_blocked(&mut self, peer: &PublicKey) {
        for offer in self.all.values_mut() {
            if offer.peer == *peer && offer.is_unanswered() {
                offer.cut_short(Code::Blocked, "its sender is blocked");
            }
        }
    }

    /// Brings back the offers that their sender still has.
    pub(crate) fn on_unblocked(&mut self, cx: &mut dyn Context, peer: &PublicKey) {
        for offer in self.all.values_mut() {
            if offer.peer != *peer || offer.code() != Some(Code::Blocked) {
                continue;
            }
            if cx.steady_time(LIFE) < offer.sent.plus(LIFE) {
                offer.enter(State::Offered);
            } else {
                offer.expire();
            }
            cx.wake();
        }
    }
}
