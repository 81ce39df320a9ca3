//! What an address says about who can reach it.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The kind of an IP address. Kinds are ordered by how useful they are as candidates, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum AddressKind {
    /// Routed on the internet. This includes the ranges for documentation and benchmarks, since test networks use them.
    Public,
    /// Private IPv4 (RFC 1918).
    Private,
    /// Unique local IPv6, `fc00::/7` (RFC 4193), or its predecessor `fec0::/10`.
    UniqueLocal,
    /// Behind a carrier-grade NAT, `100.64.0.0/10` (RFC 6598). Some VPNs use this range too.
    CarrierNat,
    /// An IPv4 host seen through NAT64: `64:ff9b::/96` (RFC 6052) or `64:ff9b:1::/48` (RFC 8215).
    Nat64,
    /// A 6to4 tunnel, `2002::/16` (RFC 3056).
    SixToFour,
    /// A Teredo tunnel, `2001::/32` (RFC 4380).
    Teredo,
    /// Valid on one network segment: `fe80::/10` or `169.254.0.0/16`.
    LinkLocal,
    /// The inner end of DS-Lite or 464XLAT, `192.0.0.0/29` (RFC 7335). No other machine can reach it.
    DsLite,
    /// This machine.
    Loopback,
    /// Unspecified, multicast or reserved.
    Reserved,
}

impl AddressKind {
    /// The kind of `ip`. An IPv4-mapped address counts as IPv4.
    #[must_use]
    pub const fn of(ip: IpAddr) -> Self {
        match ip.to_canonical() {
            IpAddr::V4(ip) => Self::of_v4(ip),
            IpAddr::V6(ip) => Self::of_v6(ip),
        }
    }

    const fn of_v4(ip: Ipv4Addr) -> Self {
        match ip.octets() {
            [127, ..] => Self::Loopback,
            [10, ..] | [172, 16..=31, ..] | [192, 168, ..] => Self::Private,
            [100, 64..=127, ..] => Self::CarrierNat,
            [169, 254, ..] => Self::LinkLocal,
            [192, 0, 0, 0..=7] => Self::DsLite,
            [0 | 224.., ..] | [192, 0, 0, _] => Self::Reserved,
            _ => Self::Public,
        }
    }

    const fn of_v6(ip: Ipv6Addr) -> Self {
        match ip.segments() {
            [0, 0, 0, 0, 0, 0, 0, 1] => Self::Loopback,
            [0x64, 0xff9b, 0, 0, 0, 0, ..] | [0x64, 0xff9b, 1, ..] => Self::Nat64,
            [0x2001, 0, ..] => Self::Teredo,
            [0x2002, ..] => Self::SixToFour,
            [0x2000..=0x3fff, ..] => Self::Public,
            [0xfc00..=0xfdff | 0xfec0..=0xfeff, ..] => Self::UniqueLocal,
            [0xfe80..=0xfebf, ..] => Self::LinkLocal,
            _ => Self::Reserved,
        }
    }

    /// Whether this kind is [`Public`](Self::Public).
    #[must_use]
    pub const fn is_public(self) -> bool {
        matches!(self, Self::Public)
    }

    /// Whether this kind is 6to4 or Teredo, whose packets pass through relays of unknown operators.
    #[must_use]
    pub const fn is_tunnel(self) -> bool {
        matches!(self, Self::SixToFour | Self::Teredo)
    }

    /// The kind's stable name, as `tom --json status` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Private => "private",
            Self::UniqueLocal => "unique-local",
            Self::CarrierNat => "carrier-nat",
            Self::Nat64 => "nat64",
            Self::SixToFour => "6to4",
            Self::Teredo => "teredo",
            Self::LinkLocal => "link-local",
            Self::DsLite => "ds-lite",
            Self::Loopback => "loopback",
            Self::Reserved => "reserved",
        }
    }
}
