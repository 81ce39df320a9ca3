//! The day's first claim cannot wait for its hourly turn, or a short visit would leave no trace. Spec MRT-3.

use super::HOUR;
use crate::policy::backoff;
use crate::time::{Instant, Span};

/// By then a new node has usually found the homes that observe it.
const FIRST_WAIT: Span = Span::from_secs(20);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Visit {
    /// The day that the other fields are about.
    day: u16,
    /// Whether an observer has shown that day's claim.
    is_recorded: bool,
    claims: u32,
    pub(super) due: Option<Instant>,
}

impl Visit {
    /// Plans a claim, unless today's is recorded or one is planned.
    pub(super) fn plan(&mut self, now: Instant, today: u16) {
        self.turn_to(today);
        if !self.is_recorded {
            let wait = backoff(FIRST_WAIT, HOUR, self.claims);
            self.due.get_or_insert(now.plus(wait));
        }
    }

    /// A claim was due. Without a home, the next one waits for a change among the neighbours.
    pub(super) fn note_claim(&mut self, now: Instant, today: u16, has_home: bool) {
        self.turn_to(today);
        self.due = None;
        if has_home {
            self.claims = self.claims.saturating_add(1);
            self.plan(now, today);
        }
    }

    pub(super) fn note_recorded(&mut self, today: u16) {
        self.turn_to(today);
        self.is_recorded = true;
        self.due = None;
    }

    fn turn_to(&mut self, day: u16) {
        if self.day != day {
            *self = Self {
                day,
                ..Self::default()
            };
        }
    }
}
