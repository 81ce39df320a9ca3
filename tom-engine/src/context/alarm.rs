//! One deadline for many timers.

use tom_core::time::Instant;

/// When a group or a subscription runs next. Each run sets it anew, from the timers that it finds still running.
#[derive(Debug)]
pub(crate) struct Alarm {
    pub(crate) at: Instant,
}

impl Alarm {
    pub(crate) fn ring_by(&mut self, at: Instant) {
        self.at = self.at.min(at);
    }

    /// Whether a timer has run out. If not, the alarm is set for it.
    pub(crate) fn check(&mut self, now: Instant, timer: Instant) -> bool {
        if timer > now {
            self.ring_by(timer);
        }
        timer <= now
    }
}
