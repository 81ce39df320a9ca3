//! IPv4 addresses embedded in IPv6 addresses (RFC 6052).

use std::fmt;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};

/// The prefix lengths of RFC 6052, in bits.
const LENGTHS: [u8; 6] = [96, 64, 56, 48, 40, 32];
/// The addresses of `ipv4only.arpa` (RFC 7050).
const IPV4_ONLY: [Ipv4Addr; 2] = [Ipv4Addr::new(192, 0, 0, 170), Ipv4Addr::new(192, 0, 0, 171)];

/// The IPv6 prefix under which a NAT64 gateway offers the IPv4 internet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Nat64Prefix {
    network: Ipv6Addr,
    bits: u8,
}

impl Nat64Prefix {
    /// `64:ff9b::/96`.
    pub const WELL_KNOWN: Self = Self {
        network: Ipv6Addr::new(0x64, 0xff9b, 0, 0, 0, 0, 0, 0),
        bits: 96,
    };

    /// The first `bits` of `ip`. `None` unless `bits` is 32, 40, 48, 56, 64 or 96.
    #[must_use]
    pub fn new(ip: Ipv6Addr, bits: u8) -> Option<Self> {
        LENGTHS.contains(&bits).then(|| Self {
            network: ip & Ipv6Addr::from_bits(u128::MAX << (128 - bits)),
            bits,
        })
    }

    /// The prefix of an AAAA record of `ipv4only.arpa` (RFC 7050). `None` if no DNS64 server made the record.
    #[must_use]
    pub fn discover(answer: Ipv6Addr) -> Option<Self> {
        if answer.to_ipv4().is_some() || answer.is_multicast() {
            return None;
        }
        // Only one length fits, even if the prefix contains the same bytes: the suffix must be zero.
        let mut prefixes = LENGTHS.iter().filter_map(|bits| Self::new(answer, *bits));
        prefixes.find(|prefix| IPV4_ONLY.iter().any(|ip| prefix.embed(*ip) == answer))
    }

    /// Asks the system's resolver for this network's prefix (RFC 7050). This blocks.
    #[must_use]
    pub fn look_up() -> Option<Self> {
        let mut answers = ("ipv4only.arpa", 0).to_socket_addrs().ok()?;
        answers.find_map(|answer| match answer {
            SocketAddr::V6(answer) => Self::discover(*answer.ip()),
            SocketAddr::V4(_) => None,
        })
    }

    /// The IPv6 address that stands for `ip`.
    #[must_use]
    pub fn embed(self, ip: Ipv4Addr) -> Ipv6Addr {
        let mut bytes = self.network.octets();
        for (at, byte) in self.positions().into_iter().zip(ip.octets()) {
            bytes[at] = byte;
        }
        bytes.into()
    }

    /// The IPv4 address that `ip` stands for, if any.
    #[must_use]
    pub fn extract(self, ip: Ipv6Addr) -> Option<Ipv4Addr> {
        let inner = self.positions().map(|at| ip.octets()[at]).into();
        (self.embed(inner) == ip).then_some(inner)
    }

    /// Where the four bytes go. Byte 8 is reserved.
    fn positions(self) -> [usize; 4] {
        let first = usize::from(self.bits / 8);
        std::array::from_fn(|n| first + n + usize::from((first..=first + n).contains(&8)))
    }
}

impl fmt::Display for Nat64Prefix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.network, self.bits)
    }
}
