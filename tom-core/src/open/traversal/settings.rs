//! What the application chooses.

/// How a node gets direct links through NATs. Spec: traversal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TraversalSettings {
    /// Whether to search for a port if a NAT gives each destination a different one. A search takes up to 258 sockets
    /// and 2,000 small packets, and a firewall may mistake it for a port scan.
    pub search: bool,
    /// Whether the driver can bind [`SocketId::LOW_PORTS`](crate::api::SocketId::LOW_PORTS).
    pub low_ports: bool,
    /// Whether relays and holders may carry the application's messages. If not, they wait for a direct link.
    pub relayed: bool,
}

impl Default for TraversalSettings {
    fn default() -> Self {
        Self {
            search: true,
            low_ports: false,
            relayed: true,
        }
    }
}

impl TraversalSettings {
    setters! {
        search: bool,
        low_ports: bool,
        relayed: bool,
    }
}
