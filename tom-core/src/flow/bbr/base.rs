//! The round trip of a path whose queues are empty. Spec BBR-2, BBR-5.
//!
//! A sender that fills its path never sees that again, and cannot tell a longer path from its own queue. So now and then
//! it *probes*: it lets its queue drain, and measures anew.

use super::round::{Mean, Summary};
use super::{Delivery, bytes_at};
use crate::time::{Instant, Span};

/// A base is measured again after this long, or after so many times itself.
const LIFETIME: Span = Span::from_secs(10);
const LIFETIME_IN_BASES: u64 = 32;
/// The window stays small for this long. Other senders at the same queue then see a new base, and next probe together.
const HOLD: Span = Span::from_millis(200);
/// In this time the window has followed any fall of the rate. A delay that is still there is not of its making.
const STUBBORN_MS: u32 = 3_000;

#[derive(Clone, Copy, Debug)]
struct Probe {
    window: u32,
    /// Since when no more than that has been in flight.
    drained_at: Option<Instant>,
    is_holding: bool,
    round_trip: Mean,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct BaseDelay {
    millis: Option<u32>,
    /// The base before the last probe.
    earlier_millis: Option<u32>,
    measured_at: Instant,
    /// For how long each round has taken longer than the window aims at.
    slow_ms: u32,
    probe: Option<Probe>,
}

impl BaseDelay {
    pub(super) const UNKNOWN: Self = Self {
        millis: None,
        earlier_millis: None,
        measured_at: Instant::ZERO,
        slow_ms: 0,
        probe: None,
    };

    pub(super) const fn millis(&self) -> Option<u32> {
        self.millis
    }

    /// A probe drains only this sender's part of a queue. The lower of two bases has less of the others' in it.
    pub(super) fn least_millis(&self) -> Option<u32> {
        let millis = self.millis?;
        Some(
            self.earlier_millis
                .map_or(millis, |earlier| earlier.min(millis)),
        )
    }

    pub(super) const fn is_probing(&self) -> bool {
        self.probe.is_some()
    }

    /// The limit that a probe puts on the window.
    pub(super) fn probe_window(&self) -> u32 {
        let probe = self.probe.filter(|probe| probe.is_holding);
        probe.map_or(u32::MAX, |probe| probe.window)
    }

    /// The mean of a round counts, and not its least sample: a window has to cover jitter and delayed ACKs too.
    pub(super) fn on_round(&mut self, now: Instant, round_trip_ms: u32) {
        if self.millis.is_none_or(|base| round_trip_ms <= base) {
            self.millis = Some(round_trip_ms);
            self.measured_at = now;
        }
    }

    /// Follows a round that the window has limited.
    pub(super) fn probe_if_due(&mut self, now: Instant, round: Summary, target_ms: u32) {
        let (Some(base_ms), Some(round_trip_ms)) = (self.millis, round.round_trip_ms) else {
            return;
        };
        let is_slow = round_trip_ms > target_ms + target_ms / 8;
        self.slow_ms = if is_slow {
            self.slow_ms + round_trip_ms
        } else {
            0
        };
        let lifetime = Span::from_millis(u64::from(base_ms) * LIFETIME_IN_BASES).max(LIFETIME);
        if self.slow_ms < STUBBORN_MS && now.since(self.measured_at) < lifetime {
            return;
        }
        self.slow_ms = 0;
        self.probe = Some(Probe {
            window: bytes_at(round.rate, base_ms) / 2,
            drained_at: None,
            is_holding: true,
            round_trip: Mean::NONE,
        });
    }

    /// Moves a probe on. `is_drained`: no more is in flight than the window allows.
    pub(super) fn on_delivery(&mut self, now: Instant, delivery: Delivery, is_drained: bool) {
        let Some(probe) = &mut self.probe else {
            return;
        };
        if is_drained {
            probe.drained_at.get_or_insert(now);
        }
        let Some(drained_at) = probe.drained_at else {
            return;
        };
        let hold_end = drained_at.plus(HOLD);
        probe.is_holding = now < hold_end;
        let Some(sent) = delivery.sent.filter(|sent| *sent >= drained_at) else {
            return;
        };
        if sent < hold_end || probe.round_trip.millis().is_none() {
            probe.round_trip.add(now, sent);
        }
        if sent >= hold_end {
            self.earlier_millis = self.millis;
            self.millis = probe.round_trip.millis();
            self.measured_at = now;
            self.probe = None;
        }
    }
}
