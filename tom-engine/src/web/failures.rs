//! The limit on dials that fail. Spec WEB-5.
//!
//! Chromium delays every WebTransport dial by about 10 ms, doubled for each failure of the last five minutes.

use alloc::collections::VecDeque;

use tom_core::time::{Instant, Span};

const COUNTS_FOR: Span = Span::from_secs(300);
/// After this many failures only urgent dials begin, and after this many more only one in each pause.
const FEW: usize = 3;
const MANY: usize = 5;
/// With this many, Chromium's delay is still under a second.
pub(super) const TOLERATED: usize = 7;
/// With more, its delay is longer than a dial may take.
pub(super) const MOST_FOR_A_NEW_NETWORK: usize = 11;
const PAUSE: Span = Span::from_secs(30);
/// The pause from [`TOLERATED`] failures on, and while the browser says that it is offline.
const LONG_PAUSE: Span = Span::from_secs(60);
/// Enough to try each address of one node.
const ALLOWANCE: usize = super::dials::MAX_PLACES;

#[derive(Debug, Default)]
pub(super) struct Failures {
    /// The newest first.
    times: VecDeque<Instant>,
    /// How many more urgent dials may fail without a pause.
    allowance: usize,
    /// What the browser says, which may be wrong.
    pub(super) is_offline: bool,
}

impl Failures {
    pub(super) fn note(&mut self, now: Instant) {
        self.times.push_front(now);
        self.times.truncate(MOST_FOR_A_NEW_NETWORK);
        self.allowance = self.allowance.saturating_sub(1);
    }

    /// Lets a few urgent dials begin at once, until `most` failures count.
    pub(super) fn allow_more(&mut self, now: Instant, most: usize) {
        let room = most.saturating_sub(self.within(now, COUNTS_FOR));
        self.allowance = self.allowance.max(room.min(ALLOWANCE));
    }

    /// `needs_network` is false if a dial may succeed although the browser says that it is offline.
    pub(super) fn may_risk_one(&self, now: Instant, is_urgent: bool, needs_network: bool) -> bool {
        let failures = self.within(now, COUNTS_FOR);
        if self.is_offline && needs_network {
            return is_urgent && self.within(now, LONG_PAUSE) == 0;
        }
        if !is_urgent {
            return failures < FEW;
        }
        let pause = if failures < TOLERATED {
            PAUSE
        } else {
            LONG_PAUSE
        };
        failures < MANY || self.allowance > 0 || self.within(now, pause) == 0
    }

    fn within(&self, now: Instant, span: Span) -> usize {
        let times = self.times.iter();
        times.filter(|at| now.since(**at) < span).count()
    }
}
