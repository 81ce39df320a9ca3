//! How many messages may be in flight to one recipient. Live ones have a window of [their own](super::live). Spec: flow, "The window".
//!
//! Proofs are the only signal that comes from the whole path, the reader included. The window follows their delay, so
//! that queues on the way stay short, and random loss costs little.

use core::num::NonZeroU32;

use crate::bounded::BLOCK;
use crate::time::Span;

#[cfg(test)]
mod tests;

const BLOCK_BYTES: u32 = BLOCK as u32;
const INITIAL_BYTES: u32 = 64 * BLOCK_BYTES;
const LEAST_BYTES: u32 = BLOCK_BYTES;
const MOST_BYTES: u32 = 4_096 * BLOCK_BYTES;
/// The delay that a sender may cause in queues, beyond half the path's own.
const QUEUE_MS: u32 = 100;
/// A lost copy takes this many times its size off the window. It then shrinks from a loss of one copy in nine.
const LOSS_FACTOR: u32 = 8;
/// The same while the path works. 5 % loss on each of two links, in both directions, loses one copy or proof in five.
const OVERTAKEN_FACTOR: u32 = 2;
/// The wait for each block of a long message while nothing is measured. It suffices for 32 kbit/s.
const ASSUMED_MICROS_PER_BLOCK: u32 = 80_000;

#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    bytes: u32,
    /// The round trip of the path while its queues are empty.
    base_ms: u32,
    wait_micros_per_block: Option<NonZeroU32>,
}

/// The round trip of a message that was sent once.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sample {
    pub(super) round_trip: Span,
    /// For a long message: the blocks of all long ones in flight when it left. Otherwise 0.
    pub(super) long_blocks: u32,
}

impl Default for Window {
    fn default() -> Self {
        Self {
            bytes: INITIAL_BYTES,
            base_ms: u32::MAX,
            wait_micros_per_block: None,
        }
    }
}

impl Window {
    pub(super) const fn blocks(self) -> u32 {
        self.bytes / BLOCK_BYTES
    }

    /// The round trip of the path while its queues are empty, or a guess.
    pub(super) fn base(self) -> Span {
        let measured = self.base_ms != u32::MAX;
        Span::from_millis(if measured { self.base_ms } else { QUEUE_MS }.into())
    }

    /// The round trip that it aims at.
    pub(super) const fn target(self) -> Span {
        Span::from_millis(self.base_ms as u64 * 3 / 2 + QUEUE_MS as u64)
    }

    /// After a pause the path may be another one.
    pub(super) fn restart(&mut self) {
        *self = Self {
            wait_micros_per_block: self.wait_micros_per_block,
            ..Self::default()
        };
    }

    pub(super) fn reopen(&mut self) {
        self.bytes = self.bytes.max(INITIAL_BYTES);
    }

    /// A message of `blocks` was proven. `limiting`: others wait for the window. Spec FLW-9.
    pub(super) fn on_proof(&mut self, blocks: u32, sample: Option<Sample>, limiting: bool) {
        let size = i64::from(blocks * BLOCK_BYTES);
        let change = sample.map_or(size, |sample| {
            let round_trip = i64::from(self.measure(sample).max(1));
            let target = self.target().as_millis().cast_signed();
            (size * (target - round_trip) / round_trip).min(size)
        });
        if limiting || change < 0 {
            let bytes =
                (i64::from(self.bytes) + change).clamp(LEAST_BYTES.into(), MOST_BYTES.into());
            self.bytes = u32::try_from(bytes).unwrap_or(LEAST_BYTES);
        }
    }

    /// Returns the round trip in milliseconds.
    pub(super) fn measure(&mut self, sample: Sample) -> u32 {
        let round_trip = u32::try_from(sample.round_trip.as_millis()).unwrap_or(u32::MAX);
        self.base_ms = self.base_ms.min(round_trip);
        match round_trip
            .saturating_mul(3_000)
            .checked_div(sample.long_blocks)
        {
            Some(wait) => {
                let old = self.wait_micros_per_block.map_or(wait, NonZeroU32::get);
                self.wait_micros_per_block =
                    NonZeroU32::new(wait.max(old - old / 4 + wait / 4).max(1));
            }
            // So small a window fills no queue: the path itself has become longer.
            None if self.bytes < LEAST_BYTES + BLOCK_BYTES => {
                self.base_ms += (round_trip - self.base_ms) / 8
            }
            None => {}
        }
        round_trip
    }

    /// A copy of `blocks` was lost or refused. Spec FLW-10.
    pub(super) fn on_loss(&mut self, blocks: u32, in_flight: u32) {
        // Room that was not used says nothing about the path.
        self.bytes = self.bytes.min(in_flight.saturating_mul(BLOCK_BYTES));
        let less = (LOSS_FACTOR * blocks * BLOCK_BYTES).min(self.bytes / 2);
        self.bytes = (self.bytes - less).max(LEAST_BYTES);
    }

    /// A copy of `blocks` was lost while later ones arrived. Spec FLW-10.
    pub(super) fn on_overtaken(&mut self, blocks: u32) {
        let less = (OVERTAKEN_FACTOR * blocks * BLOCK_BYTES).min(self.bytes / 4);
        self.bytes = (self.bytes - less).max(LEAST_BYTES);
    }

    /// A long message took longer than the measured rate allows. Spec FLW-12.
    pub(super) const fn forget_rate(&mut self) {
        self.wait_micros_per_block = None;
    }

    /// How long the path may need for long messages of so many blocks.
    pub(super) fn transfer_time(self, blocks: u32) -> Span {
        let per_block = self
            .wait_micros_per_block
            .map_or(ASSUMED_MICROS_PER_BLOCK, NonZeroU32::get);
        Span::from_millis(u64::from(blocks) * u64::from(per_block) / 1_000)
    }
}
