//! From an address to a position on the ring. Spec: ring, "Members".

use crate::crypto::sha256;
use crate::wire::{Candidate, Handle};

/// The /24 or /36 of a public address, as a family byte and five bytes of prefix. Spec RNG-3.
#[must_use]
pub fn address_block(candidate: Candidate) -> Option<[u8; 6]> {
    match candidate {
        Candidate::V4 { address, .. } => match address {
            [0 | 10 | 127 | 224.., ..]
            | [100, 64..=127, ..]
            | [169, 254, ..]
            | [172, 16..=31, ..]
            | [192, 168, ..]
            | [192, 0, 0, _] => None,
            [a, b, c, _] => Some([4, a, b, c, 0, 0]),
        },
        Candidate::V6 { address, .. } => {
            let [a, b, c, d, e, ..] = address;
            (a & 0xe0 == 0x20).then_some([6, a, b, c, d, e & 0xf0])
        }
    }
}

/// The block that decides a position: that of the first public IPv4 address, or else IPv6 address.
pub(crate) fn deciding_block(addresses: impl Iterator<Item = Candidate>) -> Option<[u8; 6]> {
    addresses
        .filter_map(address_block)
        .min_by_key(|[family, ..]| *family)
}

/// The position on the ring of a node with this handle and these addresses. Spec RNG-3.
#[must_use]
pub fn position_of(handle: Handle, addresses: impl Iterator<Item = Candidate>) -> u64 {
    let sector = deciding_block(addresses).map_or(handle.head(), |block| {
        let [a, b, c, d, ..] = sha256(&[b"tom-posn", &block]);
        [a, b, c, d]
    });
    u64::from(u32::from_be_bytes(sector).max(1)) << 32
        | u64::from(u32::from_be_bytes(handle.head()))
}
