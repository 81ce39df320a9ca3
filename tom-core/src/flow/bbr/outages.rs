//! How long a path has paused lately. Spec BBR-4.
//!
//! When the ACKs of a mobile path pause, only what is in its queue keeps it busy. So such a path gets a longer queue.

use super::Delivery;
use crate::time::Instant;

/// The time constant with which an outage is forgotten.
const FADING_MS: u64 = 16_000;
/// The queue grows by this part of the outage, up to a limit.
const PART: u32 = 4;
const MAX_QUEUE_MS: u32 = 150;

#[derive(Clone, Copy, Debug)]
pub(super) struct Outages {
    /// That of the last delivery, if more was in flight then.
    waiting_since: Option<Instant>,
    longest_ms: u32,
}

impl Outages {
    pub(super) const NONE: Self = Self {
        waiting_since: None,
        longest_ms: 0,
    };

    /// A sender may cause a pause of one round trip itself.
    pub(super) fn on_delivery(&mut self, now: Instant, delivery: Delivery, base_ms: u32) {
        if let Some(since) = self.waiting_since {
            let pause_ms = now.since(since).as_millis().saturating_sub(base_ms.into());
            let counted_ms = pause_ms.min(u64::from(2 * PART * MAX_QUEUE_MS));
            self.longest_ms = self.longest_ms.max(counted_ms as u32);
        }
        self.waiting_since = (delivery.is_limited && delivery.in_flight > 0).then_some(now);
    }

    pub(super) fn on_round(&mut self, round_trip_ms: u32) {
        let faded = (u64::from(self.longest_ms) * u64::from(round_trip_ms)).div_ceil(FADING_MS);
        self.longest_ms = self.longest_ms.saturating_sub(faded as u32);
    }

    pub(super) fn queue_ms(&self) -> u32 {
        (self.longest_ms / PART).min(MAX_QUEUE_MS)
    }
}
