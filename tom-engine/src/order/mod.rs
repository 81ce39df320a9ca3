//! One sender's messages reach the application in the order of writing. Spec: order.
//!
//! The order travels in the messages' ids, so it survives relays, custody and restarts, and other nodes need not know it.

mod arrivals;
mod numbering;
mod recalls;
mod sender;
mod skip;
#[cfg(test)]
mod tests;

use tom_core::api::DeliveryId;
use tom_core::wire::{Handle, MessageId, Reference};

pub(crate) use arrivals::Arrivals;
pub(crate) use numbering::Numbering;
pub(crate) use recalls::Recalls;
pub(crate) use sender::{Awaited, Ready};
pub(crate) use skip::Skip;

/// The last byte of an id that follows another.
const FOLLOWS: u8 = MessageId::FOLLOWS;
const NUMBER_MASK: u64 = (1 << 56) - 1;
/// Numbers that are further apart belong to different runs of messages.
const SAME_RUN: u64 = 1 << 50;
/// A message is late if one that is at most this many numbers further has been handed over.
const NEAR: u64 = 1 << 20;

/// A sender that does not know its last number skips at least this many, and a random number of `SKIP_BITS`.
const SKIP_LEAST: u64 = 1 << 24;
const SKIP_BITS: u32 = 40;
/// It skips a multiple of this: a recipient of release 0.7 reads no skip notice, and goes by the lowest byte.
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

    pub(crate) const fn is_later_than(self, other: Self) -> bool {
        self.is_after(other, SAME_RUN)
    }

    /// Unlike [`Self::is_later_than`], which holds for one in 64 of the other runs, this is no coincidence.
    pub(crate) const fn is_soon_after(self, other: Self) -> bool {
        self.is_after(other, NEAR)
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
