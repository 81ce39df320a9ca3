//! Checks, classifies and translates IP addresses.

mod nat64;
#[cfg(test)]
mod tests;
mod translator;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

pub use nat64::Nat64Prefix;
pub use tom_engine::address::{AddressKind, candidate_list, may_be_dialled};
pub use translator::Translator;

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
