//! The reorder buffer of one sender on one port. Spec: order, "Receiving".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::Command;
use tom_core::identity::Handle;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::Reference;

use super::{FOLLOWS, NEAR, Number, SAME_RUN, SKIP_LEAST, Skip};
use crate::Message;

/// How long a gap holds later messages back. Spec ORD-5.
const PATIENCE: Span = Span::from_secs(5);
/// A gap is reported after this long, and then at intervals that double. Spec ORD-7.
const FIRST_REPORT: Span = Span::from_millis(25);
/// The most gaps that are reported at a time.
const REPORTED_GAPS: usize = 16;
const TIPS: usize = 4;
/// The skip notices that wait for their messages. The oldest makes room.
const SKIPS: usize = 16;
/// How far a sender gets with a few restarts.
const FEW_SKIPS: u64 = 1 << 42;
/// A sender rounds its clock to seconds, so a later message may expire this much earlier.
const ROUNDING: Span = Span::from_secs(1);

/// A message whose turn it is.
#[derive(Debug)]
pub(crate) struct Ready {
    pub(crate) message: Message,
    /// The number before its own has not been handed over.
    pub(crate) is_past_gap: bool,
}

/// Whether held messages wait for one that has not come yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Awaited {
    No,
    InLaterGap,
    InFirstGap,
}

/// From the earliest time at which it may have been written.
const fn life_of(message: &Message) -> Span {
    Span::from_secs(
        message
            .ends
            .as_secs()
            .saturating_sub(message.written.as_secs()),
    )
}

#[derive(Debug)]
struct Held {
    message: Message,
    since: Instant,
    reports: u8,
    /// An earlier run has handed it over past a gap.
    was_released: bool,
}

impl Held {
    const fn number(&self) -> Number {
        Number::of(self.message.id.reference)
    }

    /// Whether it continues the run that begins with this number. Spec ORD-4.
    fn follows(&self, first: Number, written: UnixTime) -> bool {
        // One run in 64 begins that near to another by chance, so far numbers need the time as a witness.
        self.number().is_after(first, FEW_SKIPS)
            || self.number().is_later_than(first) && self.message.written > written
    }

    /// Whether it was written after this message. Spec ORD-5.
    fn is_later_than(&self, other: &Message) -> bool {
        let number = Number::of(other.id.reference);
        // A sender that has forgotten a proven message may skip less far than it did for that one.
        let is_forgotten =
            !self.number().is_after(number, SKIP_LEAST / 2) && self.came_before(other);
        self.number().is_later_than(number) && !is_forgotten
    }

    /// Whether it was here by the time that another was written.
    fn came_before(&self, other: &Message) -> bool {
        // Both nodes round their times to seconds.
        let was_here = self.since.plus(life_of(other)) <= other.expiry.plus(ROUNDING);
        self.message.written < other.written && (was_here || self.message.restored)
    }

    const fn report_at(&self) -> Instant {
        self.since.plus(FIRST_REPORT.times(1 << self.reports))
    }
}

/// The newest message that was handed over past a gap.
#[derive(Clone, Copy, Debug)]
struct Skipped {
    to: Number,
    /// How far back its run goes, with a few skips to spare.
    reach: u64,
    /// The latest expiry of the messages before it.
    ends: UnixTime,
}

#[derive(Debug)]
pub(super) struct Sender {
    pub(super) handle: Handle,
    /// The last number that was handed over in each of its latest runs, the newest first.
    tips: [Option<Number>; TIPS],
    skipped: Option<Skipped>,
    /// When the last one was handed over, or when its pause ends.
    pub(super) moved: Instant,
    /// In the order of writing, as far as that is known.
    held: VecDeque<Held>,
    /// Oldest first.
    skips: Vec<Skip>,
    pub(super) due: Option<Instant>,
}

impl Sender {
    pub(super) const fn new(handle: Handle, now: Instant) -> Self {
        Self {
            handle,
            tips: [None; TIPS],
            skipped: None,
            moved: now,
            held: VecDeque::new(),
            skips: Vec::new(),
            due: None,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.held.is_empty()
    }

    /// Spec FLW-4.
    pub(super) fn awaits(&self, id: Reference) -> Awaited {
        let is_later = |held: &Held| held.number().is_later_than(Number::of(id));
        if self.held.front().is_some_and(is_later) {
            Awaited::InFirstGap
        } else if self.held.back().is_some_and(is_later) {
            Awaited::InLaterGap
        } else {
            Awaited::No
        }
    }

    /// The position of the tip that this number comes right after.
    fn tip_before(&self, number: Number) -> Option<usize> {
        let is_before = |tip: Number| number.is_after(tip, 2);
        self.tips.iter().position(|tip| tip.is_some_and(is_before))
    }

    /// Whether a later one of the same life of its sender has been handed over.
    fn has_passed(&self, number: Number) -> bool {
        (self.tips.iter().flatten()).any(|tip| tip.is_after(number, NEAR))
    }

    /// Whether a later one has been handed over past a gap, also in another life of its sender.
    fn has_skipped(&self, number: Number) -> bool {
        (self.skipped).is_some_and(|skipped| skipped.to.is_after(number, FEW_SKIPS))
    }

    /// Spec ORD-6.
    fn is_late(&self, message: &Message) -> bool {
        let number = Number::of(message.id.reference);
        let is_skipped = |Skipped { to, reach, ends }| {
            if to.is_after(number, reach) {
                return message.ends <= ends.plus(ROUNDING);
            }
            // One run in 64 begins that near by chance, so the time has to say clearly that this one came first.
            let is_older = message.is_written_known && message.ends.plus(ROUNDING) < ends;
            let continues = self.tips[0].is_some_and(|newest| number.is_soon_after(newest));
            to.is_later_than(number) && is_older && !continues
        };
        self.has_passed(number) || self.skipped.is_some_and(is_skipped)
    }

    /// Makes a message the last of its run. Returns whether it is past a gap.
    fn advance(&mut self, number: Number, ends: UnixTime, follows: bool) -> bool {
        let before = self.tip_before(number);
        self.tips[..=before.unwrap_or(TIPS - 1)].rotate_right(1);
        self.tips[0] = Some(number);
        let is_past_gap = follows && before.is_none();
        // A skip notice makes no difference: a message that its sender has given up may come after all. After a
        // restart older ones are handed over again, and must not shorten the range of those that are late.
        if is_past_gap && !self.has_skipped(number) {
            let last = (self.skipped).filter(|last| number.is_after(last.to, FEW_SKIPS));
            let reach = last.map_or(FEW_SKIPS, |last| last.reach + number.since(last.to));
            self.skipped = Some(Skipped {
                to: number,
                reach: reach.min(SAME_RUN),
                ends,
            });
        }
        is_past_gap
    }

    /// Notes a message that went to the application before the last restart. Spec ORD-10.
    pub(super) fn restore(&mut self, id: Reference, ends: UnixTime) {
        let number = Number::of(id);
        if !self.has_passed(number) {
            self.advance(number, ends, id.0[7] == FOLLOWS);
        }
    }

    /// Takes an unconfirmed message of the last run, in the order of arrival. Its predecessor may be confirmed while
    /// earlier ones are not, so it waits for [`Self::end_replay`]. Spec ORD-10.
    pub(super) fn replay(
        &mut self,
        now: Instant,
        message: Message,
        (has_orig, was_released): (bool, bool),
        out: &mut VecDeque<Ready>,
    ) {
        let number = Number::of(message.id.reference);
        if has_orig && message.id.reference.0[7] == FOLLOWS {
            return self.hold(now, message, was_released);
        }
        self.release_before(now, (number, message.written), out);
        self.hand_over(now, message, false, out);
    }

    /// Hands over all up to the last message that had its turn in the last run.
    pub(super) fn end_replay(&mut self, now: Instant, out: &mut VecDeque<Ready>) {
        let had_turn = |held: &Held| {
            let number = held.number();
            let is_next = self.tip_before(number).is_some();
            held.was_released || is_next || self.has_passed(number) || self.has_skipped(number)
        };
        if let Some(last) = self.held.iter().rposition(had_turn) {
            (0..=last).for_each(|_| self.release_at(now, 0, out));
            self.release_next(now, out);
        }
    }

    /// Takes a message from the core. Returns false if it is held back.
    pub(super) fn arrive(
        &mut self,
        now: Instant,
        mut message: Message,
        has_orig: bool,
        out: &mut VecDeque<Ready>,
    ) -> bool {
        let number = Number::of(message.id.reference);
        let follows = has_orig && message.id.reference.0[7] == FOLLOWS;
        message.late |= !message.restored && self.is_late(&message);
        if message.late {
            self.hand_over(now, message, follows, out);
            return true;
        }
        if !follows {
            // Its sender has nothing earlier under way, so no gap before it will close. Spec ORD-4.
            self.skip_gaps_before(now, (number, message.written), out);
        } else if self.tip_before(number).is_none() {
            self.hold(now, message, false);
            self.release_next(now, out);
            return self.held.is_empty();
        }
        self.hand_over(now, message, follows, out);
        self.release_next(now, out);
        true
    }

    /// Spec ORD-11.
    pub(super) fn note_skip(&mut self, now: Instant, skip: Skip, out: &mut VecDeque<Ready>) {
        if self.skips.len() >= SKIPS {
            self.skips.remove(0);
        }
        self.skips.push(skip);
        self.release_next(now, out);
    }

    fn hand_over(
        &mut self,
        now: Instant,
        mut message: Message,
        follows: bool,
        out: &mut VecDeque<Ready>,
    ) {
        let number = Number::of(message.id.reference);
        // A later one of its run may have been taken for another run, or have waited in front of one. One that is
        // restored has its mark from the store, and may be older than those that were confirmed.
        message.late |= !message.restored && self.is_late(&message);
        let mut is_past_gap = false;
        if !message.late {
            // A short life says nothing of when the earlier messages expire.
            let ends = if message.is_written_known {
                message.ends
            } else {
                message.arrived.plus(life_of(&message))
            };
            is_past_gap = self.advance(number, ends, follows);
            self.moved = self.moved.max(now);
        }
        out.push_back(Ready {
            message,
            is_past_gap,
        });
    }

    fn release_at(&mut self, now: Instant, at: usize, out: &mut VecDeque<Ready>) {
        if let Some(held) = self.held.remove(at) {
            self.hand_over(now, held.message, true, out);
        }
    }

    /// Hands over the held messages that nothing is missing for. Spec ORD-3.
    fn release_next(&mut self, now: Instant, out: &mut VecDeque<Ready>) {
        while !self.held.is_empty() {
            let is_next = |held: &Held| self.tip_before(held.number()).is_some();
            if let Some(at) = self.held.iter().position(is_next) {
                self.release_at(now, at, out);
            } else if let Some(at) = self.take_reached_skip() {
                (0..=at).for_each(|_| self.release_at(now, 0, out));
            } else {
                return;
            }
        }
    }

    /// Takes a notice of a skip from a message that was handed over to one that is held, and returns where that is.
    fn take_reached_skip(&mut self) -> Option<usize> {
        let (index, at) = self.skips.iter().enumerate().find_map(|(index, skip)| {
            // The sender may have forgotten later ones, because they were proven.
            let is_past = |tip: &Number| tip.since(Number::of(skip.from)) < NEAR;
            if skip.from != skip.to && !self.tips.iter().flatten().any(is_past) {
                return None;
            }
            let is_it = |held: &Held| held.message.id.reference == skip.to;
            Some((index, self.held.iter().position(is_it)?))
        })?;
        self.skips.remove(index);
        Some(at)
    }

    /// Stops waiting for what is missing before the held messages that were not written after this one.
    pub(super) fn skip_gaps_before(
        &mut self,
        now: Instant,
        first: (Number, UnixTime),
        out: &mut VecDeque<Ready>,
    ) {
        self.release_before(now, first, out);
        self.release_next(now, out);
    }

    fn release_before(
        &mut self,
        now: Instant,
        (number, time): (Number, UnixTime),
        out: &mut VecDeque<Ready>,
    ) {
        // Runs from different lives of the sender may be mixed.
        while let Some(at) = (self.held.iter()).position(|it| !it.follows(number, time)) {
            self.release_at(now, at, out);
        }
    }

    fn hold(&mut self, now: Instant, message: Message, was_released: bool) {
        let later = (self.held.iter().rev()).take_while(|held| held.is_later_than(&message));
        let at = self.held.len() - later.count();
        let held = Held {
            message,
            since: now,
            reports: 0,
            was_released,
        };
        self.held.insert(at, held);
    }

    /// When a message that is held from now on needs a look.
    pub(super) const fn first_due(now: Instant, reports_gaps: bool) -> Instant {
        now.plus(if reports_gaps { FIRST_REPORT } else { PATIENCE })
    }

    fn gives_up_at(&self) -> Option<Instant> {
        let since = self.held.iter().map(|held| held.since).min()?;
        Some(since.max(self.moved).plus(PATIENCE))
    }

    /// Ends the waits that are over. Spec ORD-5.
    pub(super) fn give_up(&mut self, now: Instant, out: &mut VecDeque<Ready>) {
        let is_overdue = |held: &Held| held.since.plus(PATIENCE) <= now;
        if self.gives_up_at().is_some_and(|at| at <= now)
            && let Some(last) = self.held.iter().rposition(is_overdue)
        {
            (0..=last).for_each(|_| self.release_at(now, 0, out));
            self.release_next(now, out);
        }
        self.due = self.gives_up_at();
    }

    /// Adds the gap notices that are due. Spec ORD-7.
    pub(super) fn report_gaps(&mut self, now: Instant, notices: &mut Vec<Command<'static>>) {
        let mut before = self.tips[0];
        let steps = self.held.iter_mut().map(|held| {
            let before = before.replace(held.number());
            (before.map_or(u64::MAX, |it| held.number().since(it)), held)
        });
        for (step, held) in steps.filter(|(step, _)| *step > 1).take(REPORTED_GAPS) {
            if held.report_at() <= now {
                let Message { from, id, .. } = held.message;
                let missing = u8::try_from(step - 1).unwrap_or(u8::MAX);
                notices.push(Command::report_gap(from, id.reference, missing));
                while held.report_at() <= now {
                    held.reports += 1;
                }
            }
            self.due = self.due.min(Some(held.report_at()));
        }
    }
}
