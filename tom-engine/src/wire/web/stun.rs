//! As much of STUN as tells a browser its outside address. Spec WEB-6.

use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

const COOKIE: [u8; 4] = [0x21, 0x12, 0xa4, 0x42];

/// Whether this is a Binding request.
#[must_use]
pub fn is_request(bytes: &[u8]) -> bool {
    matches!(bytes.split_first_chunk::<20>(), Some(([0, 1, high, low, rest @ ..], attributes))
        if rest.starts_with(&COOKIE) && usize::from(u16::from_be_bytes([*high, *low])) == attributes.len())
}

/// The answer, if this is a request.
#[must_use]
pub fn answer(request: &[u8], source: SocketAddr) -> Option<Vec<u8>> {
    // The cookie and the transaction's id.
    let mask = request.get(4..20).filter(|_| is_request(request))?;
    let masked = |bytes: &[u8]| bytes.iter().zip(mask).map(|(a, b)| a ^ b).collect();
    let (family, ip): (u8, Vec<u8>) = match source.ip().to_canonical() {
        IpAddr::V4(ip) => (1, masked(&ip.octets())),
        IpAddr::V6(ip) => (2, masked(&ip.octets())),
    };
    let (len, port) = (ip.len() as u8 + 4, masked(&source.port().to_be_bytes()));
    let attribute = [0, 0x20, 0, len, 0, family];
    Some([&[1, 1, 0, len + 4], mask, &attribute, &port, &ip].concat())
}
