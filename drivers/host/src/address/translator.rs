//! Translates and filters addresses at a node's sockets.

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, PoisonError, RwLock};

use super::{AddressKind, Nat64Prefix};

/// Translates between the addresses that a node uses and those on the wire, so that only its sockets know about
/// NAT64. Clones share the prefix. The default changes nothing.
#[derive(Clone, Debug, Default)]
pub struct Translator {
    prefix: Arc<RwLock<Option<Nat64Prefix>>>,
    no_ipv4: bool,
    no_tunnels: bool,
}

impl Translator {
    /// Sets whether IPv4 packets pass. Default: yes.
    #[must_use]
    pub const fn ipv4(mut self, allowed: bool) -> Self {
        self.no_ipv4 = !allowed;
        self
    }

    /// Sets whether packets to and from 6to4 and Teredo addresses pass. Default: yes.
    #[must_use]
    pub const fn tunnels(mut self, allowed: bool) -> Self {
        self.no_tunnels = !allowed;
        self
    }

    /// The NAT64 prefix in use.
    #[must_use]
    pub fn prefix(&self) -> Option<Nat64Prefix> {
        *self.prefix.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the prefix through which public IPv4 addresses are reached. With `None` they are reached directly.
    pub fn set_prefix(&self, prefix: Option<Nat64Prefix>) {
        *self.prefix.write().unwrap_or_else(PoisonError::into_inner) = prefix;
    }

    /// Whether this address may appear on the wire.
    #[must_use]
    pub const fn allows(&self, ip: IpAddr) -> bool {
        match ip.to_canonical() {
            IpAddr::V4(_) => !self.no_ipv4,
            IpAddr::V6(_) => !(self.no_tunnels && AddressKind::of(ip).is_tunnel()),
        }
    }

    /// Where to send a packet that is meant for `to`. `None` means that it must be dropped.
    #[must_use]
    pub fn outbound(&self, to: SocketAddr) -> Option<SocketAddr> {
        // A peer's private address means nothing behind the gateway (RFC 6052, section 3.1).
        if let IpAddr::V4(ip) = to.ip().to_canonical()
            && AddressKind::of(to.ip()).is_public()
            && let Some(prefix) = self.prefix()
        {
            return Some((prefix.embed(ip), to.port()).into());
        }
        self.allows(to.ip()).then_some(to)
    }

    /// The real sender of a packet whose source is `from`. `None` means that the packet must be dropped.
    #[must_use]
    pub fn inbound(&self, from: SocketAddr) -> Option<SocketAddr> {
        if let IpAddr::V6(ip) = from.ip().to_canonical()
            && let Some(inner) = self.prefix().and_then(|prefix| prefix.extract(ip))
            && AddressKind::of(inner.into()).is_public()
        {
            return Some((inner, from.port()).into());
        }
        self.allows(from.ip()).then_some(from)
    }
}
