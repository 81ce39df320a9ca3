//! Reports the messages that have neither a proof nor a holder after a timeout. Spec FLW-27.
//!
//! The timers are coalesced: one covers all messages of an interval, and scans the outbox once a second at most.

use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use crate::api::Event;
use crate::base::Base;

/// By this age a message has found its holders, if it finds any.
const KEPT_WITHIN: Span = Span::from_secs(8);
const SCAN_INTERVAL: Span = Span::from_secs(1);

/// The times between which some messages were accepted.
#[derive(Clone, Copy, Debug)]
struct Interval {
    from: Instant,
    newest: Instant,
}

#[derive(Debug, Default)]
pub(super) struct UnkeptTimer {
    unchecked: Option<Interval>,
}

impl UnkeptTimer {
    /// The core has taken a message.
    pub(super) fn on_sent(&mut self, now: Instant) {
        let from = self.unchecked.map_or(now, |known| known.from);
        self.unchecked = Some(Interval { from, newest: now });
    }

    #[inline]
    pub(super) fn deadline(&self) -> Option<Instant> {
        Some(self.unchecked?.from.plus(KEPT_WITHIN).plus(SCAN_INTERVAL))
    }

    #[inline]
    pub(super) fn is_due(&self, now: Instant) -> bool {
        self.deadline().is_some_and(|at| at <= now)
    }

    /// Call it only when it [is due](Self::is_due).
    pub(super) fn report<K: Keys>(&mut self, base: &mut Base<K>) {
        let Some(Interval { from, newest }) = self.unchecked else {
            return;
        };
        let now = base.now;
        for message in base.node.unsettled() {
            let has_reached_age = message.age > KEPT_WITHIN && message.age <= now.since(from);
            if has_reached_age && message.holders == 0 {
                base.outputs.emit(Event::NotKept { id: message.id });
            }
        }
        let from = Instant::from_millis(now.as_millis() - KEPT_WITHIN.as_millis());
        self.unchecked = (from <= newest).then_some(Interval { from, newest });
    }
}
