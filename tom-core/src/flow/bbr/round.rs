//! What one round trip has delivered. Spec BBR-1.

use super::Delivery;
use crate::time::Instant;

/// A shorter round would measure the clock's steps and the other end's batches.
const LEAST_MS: u64 = 20;
/// No path has a longer round trip. The limit keeps all sums small.
const LONGEST_MS: u64 = 60_000;
/// A round has heavy loss if it lost this much, and a third of what it delivered.
const HEAVY_LOSS: u32 = 32_768;

/// The mean of some round trips.
#[derive(Clone, Copy, Debug)]
pub(super) struct Mean {
    sum_ms: u32,
    count: u16,
}

impl Mean {
    pub(super) const NONE: Self = Self {
        sum_ms: 0,
        count: 0,
    };

    pub(super) fn add(&mut self, now: Instant, sent: Instant) {
        if let Some(count) = self.count.checked_add(1) {
            self.count = count;
            self.sum_ms += now.since(sent).as_millis().min(LONGEST_MS) as u32;
        }
    }

    pub(super) fn millis(self) -> Option<u32> {
        self.sum_ms.checked_div(self.count.into())
    }
}

/// A round that has ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct Summary {
    /// In bytes per second.
    pub(super) rate: u32,
    pub(super) round_trip_ms: Option<u32>,
    pub(super) was_limited: bool,
    pub(super) has_heavy_loss: bool,
}

impl Summary {
    pub(super) const NONE: Self = Self {
        rate: 0,
        round_trip_ms: None,
        was_limited: false,
        has_heavy_loss: false,
    };
}

/// The round under way. It ends with the delivery of something that left after it began.
#[derive(Clone, Copy, Debug)]
pub(super) struct Round {
    start: Option<Instant>,
    delivered: u32,
    lost: u32,
    round_trip: Mean,
    was_limited: bool,
}

fn rate_of(bytes: u64, millis: u64) -> u32 {
    u32::try_from(bytes * 1_000 / millis.max(LEAST_MS)).unwrap_or(u32::MAX)
}

impl Round {
    pub(super) const NONE: Self = Self {
        start: None,
        delivered: 0,
        lost: 0,
        round_trip: Mean::NONE,
        was_limited: false,
    };

    /// Returns the round that this delivery has ended. The delivery itself is the first of the next.
    pub(super) fn count(&mut self, now: Instant, delivery: Delivery) -> Option<Summary> {
        let start = *self.start.get_or_insert(now);
        let is_over = delivery.sent.is_some_and(|sent| sent >= start)
            && now.since(start).as_millis() >= LEAST_MS;
        let summary = is_over.then(|| self.end(now, start));
        self.delivered = self.delivered.saturating_add(delivery.bytes);
        self.was_limited |= delivery.is_limited;
        if let Some(sent) = delivery.sent {
            self.round_trip.add(now, sent);
        }
        summary
    }

    fn end(&mut self, now: Instant, start: Instant) -> Summary {
        let summary = Summary {
            rate: rate_of(self.delivered.into(), now.since(start).as_millis()),
            round_trip_ms: self.round_trip.millis(),
            was_limited: self.was_limited,
            has_heavy_loss: self.lost >= HEAVY_LOSS.max(self.delivered / 3),
        };
        *self = Self {
            start: Some(now),
            ..Self::NONE
        };
        summary
    }

    pub(super) const fn count_loss(&mut self, bytes: u32) {
        self.lost = self.lost.saturating_add(bytes);
    }

    pub(super) fn round_trip_ms(&self) -> Option<u32> {
        self.round_trip.millis()
    }

    /// The rate over the latest round trip. What this round lacks of one is filled up at the rate of the last.
    pub(super) fn rate(&self, now: Instant, last: Summary) -> u32 {
        let elapsed = self.start.map_or(0, |start| now.since(start).as_millis());
        let whole = u64::from(last.round_trip_ms.unwrap_or(0)).max(LEAST_MS);
        let earlier = u64::from(last.rate) * whole.saturating_sub(elapsed) / 1_000;
        rate_of(earlier + u64::from(self.delivered), whole.max(elapsed))
    }
}
