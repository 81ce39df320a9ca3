//! One direction of an access link: a FIFO queue, stored as the time at which it will be empty.

use crate::time::{Span, Time};

/// There is no room for the packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Full {
    /// When there will be room, if no other packet arrives.
    pub room_at: Time,
}

/// A line's speed and queue size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rate {
    /// Bits per second; 0 is unlimited.
    pub bits_per_second: u64,
    /// The maximum number of queued bytes, including the packet being sent.
    pub queue: u32,
}

impl Rate {
    /// The transmission time of this many bytes, rounded up.
    #[must_use]
    pub const fn takes(self, bytes: u32) -> Span {
        if self.bits_per_second == 0 {
            return Span::ZERO;
        }
        let bits = bytes as u128 * 8 * 1_000_000_000;
        let ns = bits.div_ceil(self.bits_per_second as u128);
        Span(if ns > u64::MAX as u128 {
            u64::MAX
        } else {
            ns as u64
        })
    }
}

/// The state of one direction of an access link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Queue {
    /// When the queue will be empty.
    pub busy_until: Time,
}

impl Queue {
    /// Queues a packet and returns when it will have been sent. Calls must be in time order.
    pub const fn depart(&mut self, rate: Rate, now: Time, bytes: u32) -> Result<Time, Full> {
        if rate.bits_per_second == 0 {
            return Ok(now);
        }
        let room_at = self.room_at(rate, now, bytes);
        if room_at.0 > now.0 {
            return Err(Full { room_at });
        }
        let from = if self.busy_until.0 > now.0 {
            self.busy_until
        } else {
            now
        };
        self.busy_until = from.plus(rate.takes(bytes));
        Ok(self.busy_until)
    }

    /// When there is room for this many bytes: `now` or later. An idle line takes any packet, however
    /// small its queue.
    #[must_use]
    pub const fn room_at(&self, rate: Rate, now: Time, bytes: u32) -> Time {
        let before = rate.takes(rate.queue.saturating_sub(bytes));
        let at = Time(self.busy_until.0.saturating_sub(before.0));
        if at.0 > now.0 { at } else { now }
    }

    /// The number of bytes queued at `now`.
    #[must_use]
    pub const fn waiting(&self, rate: Rate, now: Time) -> u64 {
        let left = self.busy_until.since(now).0 as u128;
        (left * rate.bits_per_second as u128 / 8_000_000_000) as u64
    }
}

#[cfg(test)]
#[path = "queue_test.rs"]
mod tests;
