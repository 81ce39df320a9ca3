//! The congestion controller of streams and of QUIC links. Spec: congestion.
//!
//! It keeps BBR's model of a path: the highest rate at which bytes were delivered lately, and the least round trip. The
//! window is what that path holds, and a short queue. Unlike BBR it steers by the window alone, since a QUIC stack paces
//! by that, and it backs off as CUBIC does when a queue overflows.

mod base;
mod outages;
mod round;
#[cfg(test)]
mod tests;

use core::ops::RangeInclusive;

use crate::time::{Instant, Span};
use base::BaseDelay;
use outages::Outages;
use round::{Round, Summary};

const INITIAL_WINDOW: u32 = 16_384;
const MAX_WINDOW: u32 = 64 << 20;
/// The queue that a sender may keep, beyond a quarter of the path's own round trip.
const QUEUE_MS: u32 = 25;
/// The highest rate is that of the last one or two periods of so many rounds.
const ROUNDS_PER_PERIOD: u8 = 4;
/// What an overflow leaves of the window, in percent: at least what CUBIC leaves.
const PERCENT_LEFT: RangeInclusive<u32> = 70..=80;
/// After an overflow the window grows by this much in a round, or by as much times the cube of the seconds since.
const CAREFUL_STEP: u64 = 750;
/// In a longer round the step grows with the square of its length, as in TCP Hybla.
const USUAL_ROUND_MS: u64 = 80;
/// By then it has passed any window.
const LONGEST_CARE_MS: u64 = 60_000;

/// Bytes whose arrival the other end has confirmed.
#[derive(Clone, Copy, Debug)]
pub struct Delivery {
    /// How many they are.
    pub bytes: u32,
    /// When they left, unless they were sent more than once.
    pub sent: Option<Instant>,
    /// The bytes that are still in flight.
    pub in_flight: u32,
    /// Whether the sender had more to send than the window or its pace allowed.
    pub is_limited: bool,
}

/// How many bytes may be in flight on one path.
#[derive(Clone, Copy, Debug)]
pub struct Bbr {
    window: u32,
    least_window: u32,
    round: Round,
    /// The round before it.
    last: Summary,
    base: BaseDelay,
    outages: Outages,
    /// The highest rates of this period and of the one before, in bytes per second.
    rates: [u32; 2],
    rounds_in_period: u8,
    /// The last round has raised the highest rate by a quarter, or met no queue.
    is_growing: bool,
    /// The last round that was judged has started a probe.
    follows_probe: bool,
    /// When the window was last cut for an overflow, until it is back at its target.
    cut_at: Option<Instant>,
}

/// The bytes that pass in this time at this rate.
fn bytes_at(rate: u32, millis: u32) -> u32 {
    let bytes = u64::from(rate) * u64::from(millis) / 1_000;
    u32::try_from(bytes).unwrap_or(u32::MAX)
}

const fn usual_queue_ms(base_ms: u32) -> u32 {
    base_ms / 4 + QUEUE_MS
}

impl Bbr {
    /// A controller that knows nothing of its path.
    #[must_use]
    pub const fn new(least_window: u32) -> Self {
        Self {
            window: INITIAL_WINDOW,
            least_window,
            round: Round::NONE,
            last: Summary::NONE,
            base: BaseDelay::UNKNOWN,
            outages: Outages::NONE,
            rates: [0; 2],
            rounds_in_period: 0,
            is_growing: true,
            follows_probe: false,
            cut_at: None,
        }
    }

    /// The most bytes in flight.
    #[must_use]
    pub fn window(&self) -> u32 {
        let window = self.window.min(self.base.probe_window());
        window.max(self.least_window)
    }

    /// The same without the short dips in which the round trip is measured.
    pub(super) fn usual_window(&self) -> u32 {
        self.window.max(self.least_window)
    }

    /// The round trip that the window aims at.
    pub(super) fn target_round_trip(&self) -> Option<Span> {
        let millis = self.target_ms(self.base.millis()?);
        Some(Span::from_millis(millis.into()))
    }

    /// The time that these bytes take at five quarters of a window for each round trip. Spec BBR-9.
    pub(super) fn pause_micros(&self, bytes: u32) -> u64 {
        let last = self.last.round_trip_ms.map(u64::from);
        // The delay of an outage must not slow down what follows it.
        let millis = last.min(self.target_round_trip().map(Span::as_millis));
        800 * millis.unwrap_or(0) * u64::from(bytes) / u64::from(self.window().max(1))
    }

    /// Spec BBR-1, BBR-3.
    pub fn on_delivery(&mut self, now: Instant, delivery: Delivery) {
        if let Some(summary) = self.round.count(now, delivery) {
            self.end_round(now, summary);
        }
        if let Some(base_ms) = self.base.millis() {
            self.outages.on_delivery(now, delivery, base_ms);
        }
        let is_drained = delivery.in_flight <= self.window();
        self.base.on_delivery(now, delivery, is_drained);
        if delivery.is_limited && !self.base.is_probing() {
            self.grow(now, delivery.bytes);
        }
    }

    /// Bytes that left at `sent` were lost. Spec BBR-6.
    pub fn on_loss(&mut self, now: Instant, sent: Instant, bytes: u32) {
        self.round.count_loss(bytes);
        if self.has_queue() || self.last.has_heavy_loss {
            self.on_overflow(now, sent);
        }
    }

    /// A queue on the way had no room for bytes that left at `sent`, or has marked them. Spec BBR-6.
    pub fn on_overflow(&mut self, now: Instant, sent: Instant) {
        // The last cut has answered for all that left before it.
        if self.cut_at.is_some_and(|cut_at| sent <= cut_at) {
            return;
        }
        self.cut_at = Some(now);
        let left = self.window / 100 * self.percent_left();
        self.window = left.max(self.least_window);
    }

    /// The part of the window that waits in no queue, within limits.
    fn percent_left(&self) -> u32 {
        let base_ms = self.base.least_millis().unwrap_or(0);
        let latest_ms = self.latest_round_trip_ms().unwrap_or(0);
        let percent = 100 * base_ms / latest_ms.max(1);
        percent.clamp(*PERCENT_LEFT.start(), *PERCENT_LEFT.end())
    }

    /// Nothing at all has arrived for several round trips. Spec BBR-7.
    pub const fn on_silence(&mut self) {
        self.window = self.least_window;
    }

    /// Whether the latest round trips show that bytes wait in a queue.
    fn has_queue(&self) -> bool {
        let both = self.latest_round_trip_ms().zip(self.base.least_millis());
        both.is_some_and(|(latest, base)| latest > base + base / 32 + 2)
    }

    fn latest_round_trip_ms(&self) -> Option<u32> {
        self.round.round_trip_ms().max(self.last.round_trip_ms)
    }

    /// The round trip that the window aims at. Spec BBR-3.
    fn target_ms(&self, base_ms: u32) -> u32 {
        let queue_ms = if self.is_growing {
            base_ms - base_ms / 4 + 2 * QUEUE_MS
        } else if self.cut_at.is_some() {
            // Whoever has filled the queue would take what this sender leaves.
            2 * usual_queue_ms(base_ms)
        } else {
            usual_queue_ms(base_ms)
        };
        base_ms + queue_ms + self.outages.queue_ms()
    }

    /// The window that the model asks for, if a round trip is known.
    fn target(&self, latest_rate: u32) -> Option<u32> {
        let rate = latest_rate.max(self.rates[0]).max(self.rates[1]);
        let target_ms = self.target_ms(self.base.millis()?);
        Some(bytes_at(rate, target_ms).min(MAX_WINDOW))
    }

    fn grow(&mut self, now: Instant, delivered: u32) {
        let latest_rate = self.round.rate(now, self.last);
        let target = self.target(latest_rate).unwrap_or(MAX_WINDOW);
        if self.window >= target {
            return;
        }
        let step = match self.cut_at {
            None => delivered,
            Some(cut_at) => self.careful_step(now.since(cut_at), delivered),
        };
        self.window = self.window.saturating_add(step).min(target);
    }

    /// About as fast as CUBIC grows, so that each keeps its part of a full queue. Spec BBR-6.
    fn careful_step(&self, since_cut: Span, delivered: u32) -> u32 {
        let millis = since_cut.as_millis().min(LONGEST_CARE_MS);
        let round_ms = u64::from(self.last.round_trip_ms.unwrap_or(0));
        let cubic = 3 * CAREFUL_STEP * millis * millis / 1_000_000 * round_ms / 1_000;
        // Deep queues make long rounds, in which a latecomer would need minutes to get its part.
        let long_ms = round_ms.max(USUAL_ROUND_MS);
        let linear = CAREFUL_STEP * long_ms * long_ms / (USUAL_ROUND_MS * USUAL_ROUND_MS);
        let window = u64::from(self.window).max(1);
        let per_round = cubic.max(linear).min(window);
        let step = (per_round * u64::from(delivered)).div_ceil(window);
        u32::try_from(step).unwrap_or(u32::MAX)
    }

    /// Spec BBR-2, BBR-3, BBR-5.
    fn end_round(&mut self, now: Instant, summary: Summary) {
        self.last = summary;
        if let Some(round_trip_ms) = summary.round_trip_ms {
            self.base.on_round(now, round_trip_ms);
            self.outages.on_round(round_trip_ms);
        }
        let highest = self.rates[0].max(self.rates[1]);
        // A sender with little to send learns nothing about what the path cannot do.
        if !summary.was_limited || self.base.is_probing() {
            self.rates[0] = self.rates[0].max(summary.rate);
            return;
        }
        // A queue that this sender has drained itself is no sign of room on the path.
        let has_room = !self.has_queue() && !self.follows_probe;
        self.is_growing = summary.rate / 5 >= highest / 4 || has_room;
        self.age_rates();
        self.rates[0] = self.rates[0].max(summary.rate);
        let (Some(target), Some(base_ms)) = (self.target(0), self.base.millis()) else {
            return;
        };
        if self.window >= target {
            self.window = target;
            self.cut_at = None;
        }
        self.base
            .probe_if_due(now, summary, self.target_ms(base_ms));
        self.follows_probe = self.base.is_probing();
    }

    /// A slow round counts as several. Otherwise a rate that has fallen would be kept the longer, the more it queues.
    fn weight_of_last_round(&self) -> u8 {
        // After an overflow the queue is likely that of other senders.
        if self.cut_at.is_some() {
            return 1;
        }
        let base_ms = self.base.millis().unwrap_or(0);
        let usual_ms = base_ms + usual_queue_ms(base_ms);
        let rounds = self.last.round_trip_ms.unwrap_or(0) / usual_ms;
        rounds.clamp(1, ROUNDS_PER_PERIOD.into()) as u8
    }

    fn age_rates(&mut self) {
        self.rounds_in_period += self.weight_of_last_round();
        if self.rounds_in_period > ROUNDS_PER_PERIOD {
            self.rounds_in_period = 1;
            self.rates = [0, self.rates[0]];
        }
    }
}
