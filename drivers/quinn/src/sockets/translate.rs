//! Translates addresses at the socket, for NAT64.

use std::fmt::Debug;
use std::net::SocketAddr;

use super::{Sockets, canonical};

/// Maps between the addresses that links show and those on the network, as NAT64 needs (RFC 6052).
///
/// It is called for every batch of packets, and never given an IPv4-mapped address. Each method must undo the other.
pub trait Translator: Debug + Send + Sync {
    /// Where a packet for `remote` really goes. `None` drops it.
    fn outbound(&self, remote: SocketAddr) -> Option<SocketAddr>;

    /// The address to show as the sender of a packet from `source`. `None` drops the packet.
    fn inbound(&self, source: SocketAddr) -> Option<SocketAddr>;
}

impl Sockets {
    /// A destination as the system needs it.
    pub(super) fn outbound(&self, remote: SocketAddr) -> Option<SocketAddr> {
        Some(self.in_family(match self.translator.get() {
            Some(translator) => translator.outbound(canonical(remote))?,
            None => remote,
        }))
    }

    /// A source as QUIC sees it.
    pub(crate) fn inbound(&self, source: SocketAddr) -> Option<SocketAddr> {
        match self.translator.get() {
            Some(translator) => Some(self.in_family(translator.inbound(canonical(source))?)),
            None => Some(source),
        }
    }

    fn in_family(&self, addr: SocketAddr) -> SocketAddr {
        match addr {
            SocketAddr::V4(v4) if self.local.is_ipv6() => {
                (v4.ip().to_ipv6_mapped(), v4.port()).into()
            }
            SocketAddr::V4(_) | SocketAddr::V6(_) => addr,
        }
    }
}
