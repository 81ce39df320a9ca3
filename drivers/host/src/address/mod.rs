//! Checks, classifies and translates IP addresses.

mod kind;
mod nat64;
#[cfg(test)]
mod tests;
mod translator;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use tom_core::wire::CandidateList;

pub use kind::AddressKind;
pub use nat64::Nat64Prefix;
pub use translator::Translator;

/// Whether an address from another node is safe to dial. Group addresses never are, and loopback addresses
/// only if `loopback` is set.
#[must_use]
pub fn may_be_dialled(addr: SocketAddr, loopback: bool) -> bool {
    // An IPv4 address written as IPv6 goes where it goes.
    let ip = addr.ip().to_canonical();
    let broadcast = matches!(ip, IpAddr::V4(v4) if v4.is_broadcast());
    let nobody = ip.is_unspecified() || ip.is_multicast() || broadcast || addr.port() == 0;
    !nobody && (loopback || !ip.is_loopback())
}

/// The source address for packets to `to`, or `None` without a route. Connecting a UDP socket reveals it.
#[must_use]
pub fn source_address(to: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = match to {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(to).ok()?;
    Some(socket.local_addr().ok()?.ip()).filter(|ip| !ip.is_unspecified())
}

/// Encodes the first eight addresses as the candidate list that the engine's inputs take.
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
