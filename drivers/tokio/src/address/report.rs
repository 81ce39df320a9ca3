//! How others can reach a node.

use std::net::{IpAddr, SocketAddr};

use tom_core::report::NatStatus;
use tom_host::{AddressKind, Nat64Prefix};

use crate::{Client, Error};

/// How others can reach a node: its NAT, its port mapping and its IP addresses. [`AddressKind::of`] classifies the
/// addresses.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Reachability {
    /// The IPv4 NAT, as neighbours see it.
    pub nat: NatStatus,
    /// The router's mapping for the QUIC port.
    pub mapping: PortMapping,
    /// The source of the node's IPv4 packets. `None` without a default route, or if the node uses no IPv4.
    pub ipv4: Option<IpAddr>,
    /// The source of the node's IPv6 packets. `None` without a default route, or if the node uses no IPv6.
    pub ipv6: Option<IpAddr>,
    /// The prefix through which IPv4 peers are dialled, in a network that has only IPv6.
    pub nat64: Option<Nat64Prefix>,
}

/// Whether the router forwards a port to the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PortMapping {
    /// The node's [settings](crate::Connectivity::port_mapping()) rule out port mapping.
    Off,
    /// The node has not asked: it has no private IPv4 address, or neither an invite nor a link to the internet yet.
    Idle,
    /// The first request is under way.
    Asking,
    /// The router refused or did not answer. The node will ask again.
    Unavailable,
    /// The router forwards a port.
    #[non_exhaustive]
    Mapped {
        /// The protocol by which the router was asked.
        protocol: MappingProtocol,
        /// The router's outer address. If that is not public, there is a second NAT.
        outside: SocketAddr,
    },
}

impl PortMapping {
    /// The mapped address, if it is public. Only then is it a candidate.
    #[must_use]
    pub const fn public(self) -> Option<SocketAddr> {
        match self {
            Self::Mapped { outside, .. } if AddressKind::of(outside.ip()).is_public() => {
                Some(outside)
            }
            Self::Off | Self::Idle | Self::Asking | Self::Unavailable | Self::Mapped { .. } => None,
        }
    }

    /// The variant's stable name, as `tom --json status` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Idle => "idle",
            Self::Asking => "asking",
            Self::Unavailable => "unavailable",
            Self::Mapped { .. } if self.public().is_some() => "mapped",
            Self::Mapped { .. } => "not-public",
        }
    }
}

/// A protocol for port mappings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MappingProtocol {
    /// The Port Control Protocol (RFC 6887).
    Pcp,
    /// The NAT Port Mapping Protocol (RFC 6886), which preceded PCP.
    NatPmp,
    /// UPnP's Internet Gateway Device protocol.
    Upnp,
}

impl MappingProtocol {
    /// The variant's stable name, as `tom --json status` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Pcp => "PCP",
            Self::NatPmp => "NAT-PMP",
            Self::Upnp => "UPnP",
        }
    }
}

impl Client {
    /// The NAT that the node is behind, its port mapping, and its IPv6 connectivity.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn reachability(&self) -> Result<Reachability, Error> {
        Ok(self.report().await?.reachability)
    }
}
