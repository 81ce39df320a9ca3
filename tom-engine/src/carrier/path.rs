//! What is known of a carrier's speed, delay and losses, and what follows from that. Spec: carriers, "Pace".

use tom_core::time::{Instant, Span};

use super::description::LONGEST_ROUND_TRIP;
use super::framing::LONGEST_CELL;
use super::lanes::REACH;
use super::record::Terms;

/// About what a round trip of the handshake carries.
const HANDSHAKE_BYTES: u64 = 200;
/// About what a cell takes beside its piece.
const CELL_COST: u64 = 30;
const SHORTEST_CELL: u64 = 56;
/// Up to this length, a cell may take more than its share of the time.
const CHEAP_CELL: u64 = 256;
/// Losses count for half as much after so many bytes, or so many losses.
const LOSS_MEMORY: u64 = 16 << 10;
const LOSSES_REMEMBERED: u64 = 16;
/// Losses are counted in parts of this size.
const ONE_LOSS: u64 = 256;
/// The speed is judged no more often than this.
const SHORTEST_ROUND: Span = Span::from_secs(4);
/// A receipt waits for as long as so many bytes take, and no longer than this.
const DELAY_BYTES: usize = 96;
const LONGEST_DELAY: Span = Span::from_millis(200);
/// Timers and drivers may be late by this much.
const SLACK: Span = Span::from_millis(100);

/// The highest speed that was seen in one round.
#[derive(Debug)]
struct Round {
    ends: Instant,
    best: u64,
    /// The sender had too little to send, so `best` may be too low.
    was_idle: bool,
}

#[derive(Debug)]
pub(super) struct Path {
    declared_speed: Option<u32>,
    declared_round_trip: Span,
    pub(super) is_metered: bool,
    /// Nothing is sent to show that the link is alive.
    pub(super) is_silent_at_rest: bool,
    /// The bytes that arrive in a second.
    speed: u64,
    round: Round,
    /// In milliseconds.
    least_round_trip: u64,
    mean_round_trip: u64,
    deviation: u64,
    recent_bytes: u64,
    recent_losses: u64,
}

impl Path {
    /// Takes the worse of what the two ends say. `handshake` is a round trip, or more. Spec CAR-7.
    pub(super) fn new(own: &Terms, peers: &Terms, handshake: Span, now: Instant) -> Self {
        let speeds = own
            .bytes_per_second
            .into_iter()
            .chain(peers.bytes_per_second);
        let declared_speed = speeds.min();
        let declared_round_trip = own.round_trip.max(peers.round_trip).min(LONGEST_ROUND_TRIP);
        let handshake = handshake.min(LONGEST_ROUND_TRIP).as_millis().max(1);
        let measured = (1_000 * HANDSHAKE_BYTES / handshake).max(1);
        let round_trip = handshake.max(declared_round_trip.as_millis());
        Self {
            declared_speed,
            declared_round_trip,
            is_metered: own.is_metered || peers.is_metered,
            is_silent_at_rest: own.is_metered || peers.is_metered,
            speed: declared_speed.map_or(measured, u64::from),
            round: Round {
                ends: now,
                best: 0,
                was_idle: true,
            },
            least_round_trip: round_trip,
            mean_round_trip: round_trip,
            deviation: round_trip / 8,
            recent_bytes: 0,
            recent_losses: 0,
        }
    }

    pub(super) const fn declared_speed(&self) -> Option<u32> {
        self.declared_speed
    }

    pub(super) fn speed(&self) -> u32 {
        u32::try_from(self.speed).unwrap_or(u32::MAX)
    }

    pub(super) const fn declared_round_trip(&self) -> Span {
        self.declared_round_trip
    }

    /// While no queue is in the way.
    pub(super) fn round_trip(&self) -> Span {
        Span::from_millis(self.least_round_trip.max(1)).max(self.declared_round_trip)
    }

    pub(super) const fn time_for(&self, bytes: usize) -> Span {
        Span::from_millis(1_000 * bytes as u64 / self.speed)
    }

    /// The bytes that are under way while the carrier is fully used.
    pub(super) fn capacity(&self) -> usize {
        let bytes = self.speed * self.round_trip().as_millis() / 1_000;
        bytes.min(REACH) as usize
    }

    /// The most bytes that may lack a receipt. It leaves room to find a higher speed, and to notice a loss.
    pub(super) fn window(&self, cell_len: usize) -> usize {
        let round_trips = 2 * self.capacity() + 4 * cell_len;
        round_trips.min(REACH as usize)
    }

    /// The length that loses least to overhead and damage together, and keeps no other cell waiting for long.
    pub(super) fn cell_len(&self) -> usize {
        let prompt = (self.speed * 5 / 4).max(self.capacity() as u64 / 4);
        let between_losses = (self.recent_bytes * ONE_LOSS).checked_div(self.recent_losses);
        let thrifty = between_losses.map_or(u64::MAX, |bytes| (CELL_COST * bytes).isqrt());
        let longest = prompt.clamp(CHEAP_CELL, LONGEST_CELL as u64);
        thrifty.clamp(SHORTEST_CELL, longest) as usize
    }

    /// How long a receipt may wait for more cells, or for an answer to leave with. Spec CAR-13.
    pub(super) fn receipt_delay(&self) -> Span {
        if self.is_metered {
            Span::from_millis(self.declared_round_trip.as_millis() / 8)
        } else {
            self.time_for(DELAY_BYTES).min(LONGEST_DELAY)
        }
    }

    /// The wait for the receipt of a cell, which may be behind one of the peer's cells.
    pub(super) fn timeout(&self, cell_len: usize) -> Span {
        let round_trip = self.mean_round_trip + 4 * self.deviation;
        let cells = self
            .time_for(2 * cell_len)
            .min(Span::from_millis(8 * round_trip));
        let waits = cells.as_millis() + self.receipt_delay().as_millis() + SLACK.as_millis();
        Span::from_millis(round_trip.max(self.declared_round_trip.as_millis()) + waits)
    }

    /// By how much packets may overtake each other.
    pub(super) const fn reordering(&self) -> Span {
        Span::from_millis(self.least_round_trip / 2)
    }

    pub(super) fn note_round_trip(&mut self, sample: Span) {
        let sample = sample.min(LONGEST_ROUND_TRIP.times(2)).as_millis();
        self.least_round_trip = self.least_round_trip.min(sample);
        self.deviation = (3 * self.deviation + self.mean_round_trip.abs_diff(sample)) / 4;
        self.mean_round_trip = (7 * self.mean_round_trip + sample) / 8;
    }

    /// So many bytes have arrived in this time. `was_idle`: more could have been sent.
    pub(super) fn note_delivery(&mut self, now: Instant, bytes: u64, took: Span, was_idle: bool) {
        if now >= self.round.ends {
            if !self.round.was_idle {
                self.speed = self.round.best.max(self.speed * 3 / 4).max(1);
            }
            let length = Span::from_millis(2 * self.mean_round_trip).max(SHORTEST_ROUND);
            self.round = Round {
                ends: now.plus(length),
                best: 0,
                was_idle: false,
            };
        }
        let most = self.declared_speed.unwrap_or(u32::MAX);
        let sample = (1_000 * bytes / took.as_millis().max(1)).min(most.into());
        self.round.best = self.round.best.max(sample);
        self.round.was_idle |= was_idle;
        self.speed = self.speed.max(sample);
    }

    pub(super) const fn note_fate(&mut self, cell_len: usize, is_lost: bool) {
        if is_lost {
            // On average the damage was in its middle.
            self.recent_bytes += cell_len as u64 / 2;
            self.recent_losses += ONE_LOSS;
        } else {
            self.recent_bytes += cell_len as u64;
        }
        if self.recent_bytes > LOSS_MEMORY || self.recent_losses > LOSSES_REMEMBERED * ONE_LOSS {
            self.recent_bytes /= 2;
            self.recent_losses /= 2;
        }
    }
}
