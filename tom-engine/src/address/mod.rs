//! Which IP addresses may be dialled, and what they say about who can reach them.

mod kind;

use alloc::{vec, vec::Vec};
use core::net::{IpAddr, SocketAddr};

use tom_core::wire::CandidateList;

pub use kind::AddressKind;

/// Whether an address from another node is safe to dial. Multicast and broadcast addresses never are, and loopback
/// addresses only if `loopback` is set.
#[must_use]
pub fn may_be_dialled(addr: SocketAddr, loopback: bool) -> bool {
    // An IPv4 address written as IPv6 goes where it goes.
    let ip = addr.ip().to_canonical();
    let broadcast = matches!(ip, IpAddr::V4(v4) if v4.is_broadcast());
    let nobody = ip.is_unspecified() || ip.is_multicast() || broadcast || addr.port() == 0;
    !nobody && (loopback || !ip.is_loopback())
}

/// Encodes the first eight addresses as the candidate list that the core's inputs take.
#[must_use]
pub fn candidate_list(addrs: &[SocketAddr]) -> Vec<u8> {
    let mut list = CandidateList::new();
    for addr in addrs {
        let _room = list.push((*addr).into());
    }
    let mut bytes = vec![0; 256];
    let len = list.emit(&mut bytes).unwrap_or(0);
    bytes.truncate(len);
    bytes
}
