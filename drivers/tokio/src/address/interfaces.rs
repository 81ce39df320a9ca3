//! This machine's addresses and routes. Nothing here sends a packet.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use if_addrs::Interface;
use tom_host::{AddressKind, source_address};

#[derive(Debug, Default)]
pub(super) struct Interfaces {
    /// The source address of the default IPv4 route.
    pub(super) ipv4: Option<IpAddr>,
    /// The source address of the default IPv6 route.
    pub(super) ipv6: Option<IpAddr>,
    /// The addresses of all interfaces, except loopback and link-local ones.
    pub(super) all: Vec<IpAddr>,
}

impl Interfaces {
    pub(super) fn read(all: &[IpAddr]) -> Self {
        // Only a default route leads to the documentation ranges.
        let towards = |ip: IpAddr| {
            source_address((ip, 9).into()).filter(|ip| !is_link_local(ip) && !ip.is_loopback())
        };
        Self {
            ipv4: towards(Ipv4Addr::new(192, 0, 2, 1).into()),
            ipv6: towards(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1).into()),
            all: all.to_vec(),
        }
    }

    /// `table` is Linux's list of IPv6 addresses. Without it, the default source counts as temporary if its network
    /// has another address, since systems prefer a temporary one (RFC 6724).
    pub(super) fn temporary(&self, table: Option<&str>) -> Vec<(IpAddr, Option<IpAddr>)> {
        const TEMPORARY: u32 = 0x01;
        let siblings = |ip: IpAddr| {
            let all = self.all.iter().copied();
            all.filter(move |other| *other != ip && is_same_path(*other, ip))
        };
        let Some(table) = table else {
            let source = self.ipv6.filter(|ip| siblings(*ip).next().is_some());
            return source.map(|ip| (ip, None)).into_iter().collect();
        };
        let flagged = table.lines().filter_map(|line| {
            let mut fields = line.split_whitespace();
            let ip = Ipv6Addr::from_bits(u128::from_str_radix(fields.next()?, 16).ok()?);
            let flags = u32::from_str_radix(fields.nth(3)?, 16).ok()?;
            (flags & TEMPORARY != 0).then_some(IpAddr::from(ip))
        });
        let temporary: Vec<_> = flagged.collect();
        let stable = |ip| siblings(ip).find(|other| !temporary.contains(other));
        temporary.iter().map(|ip| (*ip, stable(*ip))).collect()
    }

    /// The addresses that others might reach, the best first. A default route's address leads its kind.
    pub(super) fn worth_advertising(&self, neighbours: &[IpAddr]) -> Vec<IpAddr> {
        let mut own = Vec::new();
        // A public address beside the default routes may be the one that a VPN is meant to hide.
        let routed = self.ipv4.or(self.ipv6).is_some();
        let is_global = |kind: AddressKind| kind.is_public() || kind.is_tunnel();
        let others = self
            .all
            .iter()
            .filter(|ip| !(routed && is_global(AddressKind::of(**ip))));
        for ip in self.ipv6.iter().chain(&self.ipv4).chain(others) {
            if AddressKind::of(*ip) != AddressKind::DsLite
                && !own.iter().any(|known| is_same_path(*known, *ip))
            {
                own.push(*ip);
            }
        }
        // A link-local address can reveal the hardware address, so it is advertised only where it is needed.
        if own.is_empty() || neighbours.iter().any(is_link_local) {
            own.extend(link_local().map(|it| it.ip()));
        }
        own.sort_by_key(|ip| AddressKind::of(*ip));
        own
    }
}

/// The source addresses of the default routes, which are known even where the interfaces cannot be listed.
pub(crate) fn default_sources() -> Vec<IpAddr> {
    let Interfaces { ipv4, ipv6, .. } = Interfaces::read(&[]);
    ipv4.into_iter().chain(ipv6).collect()
}

/// A second address in one /64 adds no path, and would tie a temporary address to the permanent one (RFC 8981).
pub(super) fn is_same_path(a: IpAddr, b: IpAddr) -> bool {
    match (a, b) {
        (IpAddr::V6(a), IpAddr::V6(b)) => a.to_bits() >> 64 == b.to_bits() >> 64,
        _ => a == b,
    }
}

fn is_link_local(ip: &IpAddr) -> bool {
    AddressKind::of(*ip) == AddressKind::LinkLocal
}

fn link_local() -> impl Iterator<Item = Interface> {
    let all = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    all.filter(|it| it.is_oper_up() && is_link_local(&it.ip()))
}

/// The indices of the interfaces on which a link-local IPv6 peer may be.
pub(super) fn scopes() -> Vec<u32> {
    let usable = link_local().filter(|it| it.ip().is_ipv6());
    usable.filter_map(|it| it.index).collect()
}
