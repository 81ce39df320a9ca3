//! One sender's messages reach the application in the order of writing. Spec: order.
//!
//! The order travels in the messages' ids, so it survives relays, custody and restarts, and other nodes need not know it.

mod arrivals;
mod numbering;
#[cfg(test)]
mod tests;

use tom_core::api::DeliveryId;
use tom_core::wire::{Handle, MessageId, Reference};

pub(crate) use arrivals::Arrivals;
pub(crate) use numbering::Numbering;

/// The last byte of an id that follows another.
const FOLLOWS: u8 = MessageId::FOLLOWS;
const NUMBER_MASK: u64 = (1 << 56) - 1;
/// Numbers that are further apart belong to different runs of messages.
const SAME_RUN: u64 = 1 << 50;

/// A sender that does not know its last number skips at least this many, and a random number of `SKIP_BITS`.
const SKIP_LEAST: u64 = 1 << 24;
const SKIP_BITS: u32 = 40;
/// It skips a multiple of this, so that the lowest byte counts on.
const SKIP_UNIT: u64 = 256;

/// The first seven bytes of an id. They wrap around.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Number(u64);

impl Number {
    pub(crate) const fn of(id: Reference) -> Self {
        Self(u64::from_le_bytes(id.0) & NUMBER_MASK)
    }

    const fn plus(self, step: u64) -> Self {
        Self(self.0.wrapping_add(step) & NUMBER_MASK)
    }

    const fn since(self, earlier: Self) -> u64 {
        self.0.wrapping_sub(earlier.0) & NUMBER_MASK
    }

    /// Whether it comes after `other`, by less than `within`.
    const fn is_after(self, other: Self, within: u64) -> bool {
        self.0 != other.0 && self.since(other) < within
    }

    /// Whether its sender has skipped to it from `other`, or from one of the few before that. Spec ORD-11.
    const fn resumes(self, other: Self) -> bool {
        /// The sender may have forgotten so many messages because they were proven.
        const FORGOTTEN: u64 = 7;
        const FAR: u64 = SKIP_LEAST / 2;
        const WITHIN: u64 = 2 << SKIP_BITS;
        let (ahead, behind) = (self.since(other), other.since(self));
        let distance = if ahead < behind { ahead } else { behind };
        FAR < distance && distance < WITHIN && (behind + 1) % SKIP_UNIT <= FORGOTTEN
    }

    pub(crate) const fn is_later_than(self, other: Self) -> bool {
        self.is_after(other, SAME_RUN)
    }
}

/// The id that a record's key holds.
pub(crate) const fn delivery_id(id: [u8; 16]) -> DeliveryId {
    let [a, b, c, d, e, f, g, h, reference @ ..] = id;
    DeliveryId {
        sender: Handle([a, b, c, d, e, f, g, h]),
        reference: Reference(reference),
    }
}
