//! The order of Happy Eyeballs (RFC 8305, section 4).

use std::net::{SocketAddr, SocketAddrV6};

use tom_host::{AddressKind, Translator};

use super::interfaces;

/// The most interfaces on which one link-local address is tried.
pub(super) const MAX_SCOPES: usize = 4;

/// Orders a peer's addresses for dialling. Those without a route come last. They stay in the list, since a peer
/// that is kept connected is dialled again in other networks.
pub(crate) fn dial_order(addrs: Vec<SocketAddr>, translator: &Translator) -> Vec<SocketAddr> {
    // Answers from an address that DNS64 made up will seem to come from the IPv4 address.
    let plain = addrs
        .into_iter()
        .map(|addr| translator.inbound(addr).unwrap_or(addr));
    let scoped = plain.flat_map(|addr| with_scopes(addr, interfaces::scopes));
    let has_route = |addr: &SocketAddr| {
        translator
            .outbound(*addr)
            .and_then(tom_host::source_address)
            .is_some()
    };
    let (routed, others) = scoped.partition(has_route);
    [interleave(routed), interleave(others)].concat()
}

/// The wire carries no scope, so a link-local address without one is tried on each interface.
pub(super) fn with_scopes(addr: SocketAddr, scopes: impl FnOnce() -> Vec<u32>) -> Vec<SocketAddr> {
    match addr {
        SocketAddr::V6(v6) if v6.ip().is_unicast_link_local() && v6.scope_id() == 0 => {
            let on = |scope| SocketAddrV6::new(*v6.ip(), v6.port(), 0, scope).into();
            scopes().into_iter().take(MAX_SCOPES).map(on).collect()
        }
        SocketAddr::V4(_) | SocketAddr::V6(_) => vec![addr],
    }
}

/// Sorts by kind, with IPv6 first among equals, and then alternates the families. Loopback goes before all else.
pub(super) fn interleave(mut addrs: Vec<SocketAddr>) -> Vec<SocketAddr> {
    let mut order: Vec<_> = addrs
        .extract_if(.., |addr| addr.ip().is_loopback())
        .collect();
    addrs.sort_by_key(|addr| (AddressKind::of(addr.ip()), addr.is_ipv4()));
    let ipv6_leads = addrs.first().is_some_and(SocketAddr::is_ipv6);
    let mut following = addrs.iter().filter(|addr| addr.is_ipv6() != ipv6_leads);
    for addr in addrs.iter().filter(|addr| addr.is_ipv6() == ipv6_leads) {
        order.push(*addr);
        order.extend(following.next());
    }
    order.extend(following);
    order
}
