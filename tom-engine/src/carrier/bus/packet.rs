//! The packets of a bus. Spec: carriers, "A bus".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_framing::encoded;

use crate::wire::{hash, prefix};

const CHECKSUM_LEN: usize = 4;
/// The checksum, COBS's count, and a zero at each end.
pub(super) const FRAME_OVERHEAD: u8 = CHECKSUM_LEN as u8 + 3;
pub(super) const HEADER_LEN: u8 = 9;

const MAGIC: u8 = 0xA8;
const HAS_MORE: u8 = 1;
const FROM_GATEWAY: u8 = 2;

pub(in crate::carrier) type Checksum = [u8; CHECKSUM_LEN];

/// The first bytes of a node's handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Name([u8; 4]);

impl Name {
    pub(super) const ALL: Self = Self([0xFF; 4]);

    pub(super) fn of(key: &PublicKey) -> Self {
        match key.handle().0 {
            [0xFF, 0xFF, 0xFF, 0xFF, ..] => Self([0xFF, 0xFF, 0xFF, 0xFE]),
            [a, b, c, d, ..] => Self([a, b, c, d]),
        }
    }
}

/// What precedes a packet of a line. Spec CAR-30.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::carrier) struct Header {
    pub(super) has_more: bool,
    pub(super) is_from_gateway: bool,
    pub(super) from: Name,
    pub(super) to: Name,
}

impl Header {
    /// Also returns the rest. `None`: the packet is not a line's.
    pub(in crate::carrier) fn parse(packet: &[u8]) -> Option<(Self, &[u8])> {
        let (&[first, a, b, c, d, e, f, g, h], rest) = packet.split_first_chunk()?;
        let header = Self {
            has_more: first & HAS_MORE != 0,
            is_from_gateway: first & FROM_GATEWAY != 0,
            from: Name([a, b, c, d]),
            to: Name([e, f, g, h]),
        };
        (first & !(HAS_MORE | FROM_GATEWAY) == MAGIC).then_some((header, rest))
    }

    pub(super) fn before(self, rest: &[u8]) -> Vec<u8> {
        let more = if self.has_more { HAS_MORE } else { 0 };
        let gateway = if self.is_from_gateway {
            FROM_GATEWAY
        } else {
            0
        };
        [
            &[MAGIC | more | gateway][..],
            &self.from.0,
            &self.to.0,
            rest,
        ]
        .concat()
    }
}

/// Whether a packet of the mesh begins with a CALL or a JOIN. Spec RAD-39, RAD-41.
pub(super) fn is_for_joining(packet: &[u8]) -> bool {
    const FIRST_TAG: usize = 6;
    matches!(packet.get(FIRST_TAG), Some(0x41 | 0x43))
}

fn checksum(packet: &[u8]) -> Checksum {
    prefix(&hash(&[packet]))
}

/// The packet in a frame, unless that is damaged. Spec CAR-28.
pub(in crate::carrier) fn unframe(frame: &[u8]) -> Option<(&[u8], Checksum)> {
    let (packet, sum) = frame.split_last_chunk()?;
    (*sum == checksum(packet)).then_some((packet, *sum))
}

/// The bytes on the medium. Spec CAR-28.
pub(super) fn frame(packet: &[u8]) -> (Vec<u8>, Checksum) {
    let sum = checksum(packet);
    let checked = [packet, &sum].concat();
    ([0].into_iter().chain(encoded(&checked)).collect(), sum)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example in carriers, "A bus".
    // Covers: CAR-30
    #[test]
    fn the_example_of_the_specification_is_read_and_written() {
        let header = Header {
            has_more: true,
            is_from_gateway: true,
            from: Name([1, 2, 3, 4]),
            to: Name([5, 6, 7, 8]),
        };
        let packet = b"\xab\x01\x02\x03\x04\x05\x06\x07\x08\xc0\xa7ToM";
        assert_eq!(header.before(b"\xc0\xa7ToM"), packet);
        assert_eq!(Header::parse(packet), Some((header, &b"\xc0\xa7ToM"[..])));
        assert_eq!(Header::parse(b"\xa6\x01\x02\x03\x04\x05\x06\x07\x08"), None);
    }
}
