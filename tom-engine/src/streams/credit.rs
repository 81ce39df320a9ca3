//! The window that a stream's reader needs. Spec: streams, "Credit".
//!
//! Credit cannot be taken back. So, as in TCP's receive-buffer tuning, a window follows what was read in the last round
//! trips, and a reader that stops holds little.

use tom_core::time::{Instant, Span};

use super::halves::INITIAL_CREDIT;

/// What was read is counted in periods of one round trip, within these bounds.
const SHORTEST_PERIOD: Span = Span::from_millis(100);
const LONGEST_PERIOD: Span = Span::from_secs(4);
const ASSUMED_ROUND_TRIP: Span = Span::from_secs(1);
/// A window that holds its sender back grows by this factor in each round trip.
const GROWTH: u64 = 3;

/// Credit is renewed once a quarter of the window is used, so that the sender never has to stop.
pub(super) const fn needs_renewal(left: u64, window: u64) -> bool {
    left <= window / 4 * 3
}

#[derive(Debug)]
pub(super) struct ReadRate {
    round_trip: Option<Span>,
    period_began: Instant,
    /// The bytes that were read in this period, in the one before, and in all.
    current: u64,
    previous: u64,
    total: u64,
}

impl ReadRate {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            round_trip: None,
            period_began: now,
            current: 0,
            previous: 0,
            total: 0,
        }
    }

    /// Takes the time from one of the stream's frames to its proof.
    pub(super) fn note_round_trip(&mut self, sample: Span) {
        let earlier = self.round_trip.unwrap_or(sample);
        let mean = earlier.as_millis().midpoint(sample.as_millis());
        self.round_trip = Some(Span::from_millis(mean));
    }

    /// Takes the offset up to which the application has read.
    pub(super) fn note_read(&mut self, now: Instant, total: u64) {
        let round_trip = self.round_trip.unwrap_or(ASSUMED_ROUND_TRIP);
        let period = round_trip.clamp(SHORTEST_PERIOD, LONGEST_PERIOD);
        let age = now.since(self.period_began);
        if age >= period {
            let has_paused = age >= period.times(2);
            self.previous = if has_paused { 0 } else { self.current };
            self.current = 0;
            self.period_began = now;
        }
        self.current += total - self.total;
        self.total = total;
    }

    pub(super) fn wanted_window(&self) -> u64 {
        let by_rate = GROWTH * (self.previous + self.current);
        // The limit then lies at three times what was read, so a short stream is promised little.
        let by_total = (GROWTH - 1) * self.total;
        INITIAL_CREDIT + by_rate.min(by_total)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_triples_in_each_round_trip_and_closes_after_a_pause() {
        for round_trip in [10, 150, 600].map(Span::from_millis) {
            let mut now = Instant::ZERO;
            let mut rate = ReadRate::new(now);
            rate.note_round_trip(round_trip);
            let mut read = 0;
            for _ in 0..6 {
                let window = rate.wanted_window();
                read += window;
                now = now.plus(round_trip);
                rate.note_read(now, read);
                assert!(rate.wanted_window() >= 3 * window);
            }
            rate.note_read(now.plus(Span::from_secs(2)), read);
            assert_eq!(rate.wanted_window(), INITIAL_CREDIT);
        }
    }
}
