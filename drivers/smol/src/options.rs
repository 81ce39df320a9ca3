//! How a node is set up.

use std::net::{Ipv6Addr, SocketAddr};

use tom_core::Settings;
use tom_core::identity::PublicKey;
use tom_core::storage::Capacities;

use crate::endpoint;

/// How a node is set up; the defaults suit a computer.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// The address to bind the socket to. Default: any port, on IPv6 and IPv4.
    pub listen: SocketAddr,
    /// The peers to stay linked with, and their addresses.
    pub peers: Vec<(PublicKey, Vec<SocketAddr>)>,
    /// The addresses advertised to contacts for direct links. With `None`, the node detects them, and punches
    /// holes through NATs.
    pub advertise: Option<Vec<SocketAddr>>,
    /// The core's settings. Records are not stored, so `durable` must be off. Without a policy in `hybrid`, the node
    /// prefers hybrid encryption.
    pub engine: Settings,
    /// The sizes of the core's tables.
    pub limits: Capacities,
    /// The settings of the Noise links.
    pub links: endpoint::Config,
    /// Whether the node carries messages of up to 65 kB, in fragments. Default: no, a message must fit in a packet.
    pub long_messages: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            listen: (Ipv6Addr::UNSPECIFIED, 0).into(),
            peers: Vec::new(),
            advertise: None,
            engine: Settings::default(),
            limits: Capacities::desktop(),
            links: endpoint::Config::default(),
            long_messages: false,
        }
    }
}

impl Options {
    /// Sets the address to bind the socket to.
    #[must_use]
    pub fn listen(self, listen: SocketAddr) -> Self {
        Self { listen, ..self }
    }

    /// Sets the peers to stay linked with, and their addresses.
    #[must_use]
    pub fn peers(self, peers: Vec<(PublicKey, Vec<SocketAddr>)>) -> Self {
        Self { peers, ..self }
    }

    /// Sets the addresses advertised to contacts. With `None`, the node detects them.
    #[must_use]
    pub fn advertise(self, advertise: Option<Vec<SocketAddr>>) -> Self {
        Self { advertise, ..self }
    }

    /// Sets the core's settings, in which `durable` must be off.
    #[must_use]
    pub fn engine(self, engine: Settings) -> Self {
        Self { engine, ..self }
    }

    /// Sets the sizes of the core's tables.
    #[must_use]
    pub fn limits(self, limits: Capacities) -> Self {
        Self { limits, ..self }
    }

    /// Sets the settings of the Noise links.
    #[must_use]
    pub fn links(self, links: endpoint::Config) -> Self {
        Self { links, ..self }
    }

    /// Sets whether the node carries messages of up to 65 kB, in fragments.
    #[must_use]
    pub fn long_messages(self, long_messages: bool) -> Self {
        Self {
            long_messages,
            ..self
        }
    }
}
