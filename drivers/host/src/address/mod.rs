//! Checks, classifies and translates IP addresses.

mod kind;
mod nat64;
#[cfg(test)]
mod tests;
mod translator;

use std::net::{IpAddr, SocketAddr};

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
