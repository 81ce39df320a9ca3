//! The formats of NAT traversal, written from the book. Spec: traversal.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use serde_json::{Value, json};

use super::cat;

pub(crate) const PUNCH: u8 = 16;

pub(crate) const ANSWER: u8 = 0x01;
pub(crate) const SECOND: u8 = 0x02;
pub(crate) const SEARCH: u8 = 0x04;
pub(crate) const LOW: u8 = 0x08;
pub(crate) const STABLE: u8 = 0x10;
pub(crate) const VARYING: u8 = 0x20;

/// The outside address of a node that has none.
pub(crate) const NOWHERE: SocketAddr = v4([0; 4], 0);

pub(crate) const fn v4([a, b, c, d]: [u8; 4], port: u16) -> SocketAddr {
    SocketAddr::new(IpAddr::V4(Ipv4Addr::new(a, b, c, d)), port)
}

/// An address as requests and replies show it.
pub(crate) fn address(at: SocketAddr) -> Value {
    json!({ "ip": at.ip(), "port": at.port() })
}

fn packed(at: SocketAddr) -> Vec<u8> {
    match at.ip() {
        IpAddr::V4(ip) => cat![ip.octets(), at.port().to_le_bytes()],
        IpAddr::V6(ip) => cat![ip.octets(), at.port().to_le_bytes()],
    }
}

/// The value of a PUNCH entry.
pub(crate) fn punch(token: &[u8], flags: u8, wait: u16, outside: SocketAddr) -> Vec<u8> {
    cat![token, [flags], wait.to_le_bytes(), packed(outside)]
}

/// A candidate list of addresses, followed by PUNCH entries with these values.
pub(crate) fn list(addresses: &[SocketAddr], punches: &[&[u8]]) -> Vec<u8> {
    let entry = |kind, value: &[u8]| cat![[kind, value.len() as u8], value];
    let mut list = vec![(addresses.len() + punches.len()) as u8];
    for at in addresses {
        list.extend(entry(if at.is_ipv4() { 4 } else { 6 }, &packed(*at)));
    }
    list.extend(punches.iter().flat_map(|value| entry(PUNCH, value)));
    list
}

pub(crate) fn check(token: &[u8], from_dialler: bool) -> Vec<u8> {
    cat![b"\0ToM", [u8::from(from_dialler)], token]
}
