//! A read or a write that is repeated.

use tom_core::time::{Instant, Span};

use super::Slot;

/// A driver that has not answered by then is asked again.
const PATIENCE: Span = Span::from_secs(60);
const SHORTEST_PAUSE: Span = Span::from_secs(1);
/// All tasks of one kind share this pace at rest. Many NATs forget a mapping after 30 s.
const PAUSE_AT_REST: Span = Span::from_secs(20);
/// Until then, a pause is this fraction of the time without news, for each of up to four tasks.
const QUIET_DIVISOR: u64 = 16;

#[derive(Clone, Copy, Debug)]
pub(super) struct Task {
    pub(super) due: Instant,
    /// The slot for which the driver owes an answer.
    running: Option<Slot>,
    is_due_again: bool,
}

impl Task {
    pub(super) const fn at(due: Instant) -> Self {
        Self {
            due,
            running: None,
            is_due_again: false,
        }
    }

    pub(super) fn start(&mut self, slot: Slot, now: Instant) {
        *self = Self::at(now.plus(PATIENCE));
        self.running = Some(slot);
    }

    pub(super) fn is_running(&self, now: Instant) -> bool {
        self.running.is_some() && now < self.due
    }

    pub(super) fn awaits(&self, slot: Slot) -> bool {
        self.running == Some(slot)
    }

    pub(super) const fn finish(&mut self, now: Instant, pause: Span) {
        *self = Self::at(if self.is_due_again {
            now
        } else {
            now.plus(pause)
        });
    }

    /// Makes it due now, or as soon as it has ended.
    pub(super) fn hasten(&mut self, now: Instant) {
        if self.is_running(now) {
            self.is_due_again = true;
        } else {
            self.due = self.due.min(now);
        }
    }
}

/// The pause of one among `count` tasks, if it has had no news for `quiet`.
pub(super) fn pause(quiet: Span, count: usize) -> Span {
    let longest = PAUSE_AT_REST.times(count.max(1) as u64);
    let pause = Span::from_millis(quiet.as_millis() / QUIET_DIVISOR);
    (pause.times(count.clamp(1, 4) as u64)).clamp(SHORTEST_PAUSE, longest)
}
