//! Tells a repeated message from another one with the same id. Spec HRD-7.
//!
//! A sender whose memory was rolled back can give one id to two contents. Acknowledging the second as a duplicate
//! would be a false proof.

use super::{Messages, Receipt, Seen};
use crate::api::DeliveryId;
use crate::flow::IfHeap;
use crate::wire::Reference;

/// Of a message's content, or unknown. Only the sender chooses what goes in, so it need not resist an attacker.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Checksum(IfHeap<[u8; 4]>);

/// An odd number with well-mixed bits.
const MULTIPLIER: u64 = 0x9E37_79B9_7F4A_7C15;

impl Checksum {
    #[inline]
    pub(crate) fn of(content: &[u8]) -> Self {
        if cfg!(not(feature = "heap")) {
            return Self::default();
        }
        let mix = |sum: u64, word: u64| (sum.rotate_left(29) ^ word).wrapping_mul(MULTIPLIER);
        let (words, rest) = content.as_chunks();
        let words = words.iter().map(|word| u64::from_le_bytes(*word));
        let rest = rest.iter().map(|byte| u64::from(*byte));
        let sum = words.chain(rest).fold(content.len() as u64, mix);
        let high_half = (mix(sum, 0) >> 32) as u32;
        Self(IfHeap::new(high_half.max(1).to_le_bytes()))
    }

    #[inline(always)]
    fn get(self) -> Option<u32> {
        let sum = u32::from_le_bytes(*self.0.get()?);
        (sum != 0).then_some(sum)
    }
}

impl Messages<'_> {
    /// Whether a message came before. If its id belongs to another content, it gets one of its own.
    #[inline]
    pub(crate) fn identify(&self, receipt: &mut Receipt) -> Seen {
        let sender = receipt.contact.handle;
        let seen = self.seen(sender, receipt.id);
        let Some(checksum) = receipt.checksum.get().filter(|_| seen != Seen::No) else {
            return seen;
        };
        let reference = receipt.id;
        let key = DeliveryId { sender, reference }.to_bytes();
        let waiting = self.inbox.by_key(&key).map(|entry| entry.checksum);
        let delivered = || self.delivered.by_key(&key).map(|entry| entry.checksum);
        let known = waiting.or_else(delivered).and_then(Checksum::get);
        if known.is_none_or(|known| known == checksum) {
            return seen;
        }
        // Every envelope of the message gives the same new id. Its last byte says that it follows no other.
        let id = u64::from_le_bytes(reference.0) ^ u64::from(checksum);
        receipt.id = Reference((id << 8 >> 8).to_le_bytes());
        self.seen(sender, receipt.id)
    }
}
