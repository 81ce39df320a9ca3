//! The airtime in the few bytes that a sleeper's memo has for it. Spec SLP-15.

use super::divide::div;
use crate::time::{Instant, Span};

pub(super) const PERIOD_MS: u64 = 20 * 60_000;
pub(super) const UNIT_MS: u64 = 32;

/// Airtime by periods of 20 minutes. A single sum would never grow old in a device that wakes every few minutes.
#[derive(Clone, Copy, Default)]
pub(super) struct Spent {
    /// The current period first.
    pub(super) units: [u16; 4],
    pub(super) period_ends: u64,
}

impl Spent {
    pub(super) fn advance(&mut self, now_ms: u64) {
        let Some(overdue) = now_ms.checked_sub(self.period_ends) else {
            return;
        };
        let periods = div(overdue, PERIOD_MS) + 1;
        for _ in 0..periods.min(4) {
            let [a, b, c, _] = self.units;
            self.units = [0, a, b, c];
        }
        self.period_ends = self
            .period_ends
            .saturating_add(periods.saturating_mul(PERIOD_MS));
    }

    pub(super) fn book(&mut self, end: Instant, air: Span) {
        self.advance(end.as_millis());
        self.units[0] = self.units[0].saturating_add(air.as_millis().div_ceil(UNIT_MS) as u16);
    }
}
