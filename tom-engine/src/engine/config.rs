//! How an engine is set up. The core's own settings come with its [`Node`](tom_core::Node).

use tom_core::time::Span;

use crate::{JoinConfig, SpoolLimits, TcpFallback, noise};

/// How an engine is set up. By default it speaks Noise over packets, and carries messages of any length.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The Noise links over packets. With `None` the node has only the links that its driver feeds.
    pub noise: Option<noise::Config>,
    /// Whether those links carry frames that are longer than a packet. Spec: link-noise, "Long frames".
    pub fragments: bool,
    /// The driver's own transport, if it has one that can dial.
    pub transport: Option<TransportConfig>,
    /// Where a first link may come from.
    pub join: JoinConfig,
    /// Whether the driver answers [`Output::Resolve`](crate::Output::Resolve). If not, host names are skipped.
    pub resolver: bool,
    /// Whether a node of the open network dials loopback addresses while all its neighbours are on this machine.
    /// A node that advertises a loopback address always does.
    pub loopback_when_local: bool,
    /// Whether the node remembers the ids of confirmed messages beyond the core's table. A durable one stores them
    /// as records of its own.
    pub stores_confirmations: bool,
    /// Whether the driver stores [decisions](crate::StoreKey::is_decision) even if the node is not durable. A grant in
    /// this node's name that it has no record of then stays shut, since its revocation is gone too.
    pub stores_decisions: bool,
    /// Whether the list of contacts is among the stored decisions. If not, each start rebuilds it from the sessions.
    pub stores_contacts: bool,
    /// Whether a durable node proves a confirmed message only once its record is stored.
    pub proof_waits_for_store: bool,
    /// Whether outgoing messages say which one they follow, so that their recipient can keep their order. That costs
    /// 8 bytes for each that is written while another is under way.
    pub numbers_messages: bool,
    /// How much may wait in a durable node's store when the core is full. The driver then has to answer
    /// [`Output::Load`](crate::Output::Load). Default: nothing.
    pub spool: Option<SpoolLimits>,
    /// Whether the node has ports, and with them streams and services. Without, it treats them as release 0.2 does.
    pub ports: bool,
    /// Whether the driver answers [`Output::File`](crate::Output::File). If not, offers of files find a closed port.
    pub files: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            noise: Some(noise::Config::default()),
            fragments: true,
            transport: None,
            join: JoinConfig::default(),
            resolver: false,
            loopback_when_local: true,
            stores_confirmations: true,
            stores_decisions: false,
            stores_contacts: true,
            proof_waits_for_store: false,
            numbers_messages: true,
            spool: None,
            ports: true,
            files: false,
        }
    }
}

/// A transport that the driver runs, such as QUIC. The engine prefers it to Noise.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TransportConfig {
    /// How long a peer has to answer it before Noise is tried too.
    pub head_start: Span,
    /// The most peers that it can keep linked.
    pub max_kept: usize,
    /// The keep-alive interval of its links at rest. `None`: all links have the same.
    pub rest_interval: Option<Span>,
    /// Where the driver dials over TCP if UDP stays silent. Default: nowhere.
    pub tcp: TcpFallback,
}

impl Default for TransportConfig {
    fn default() -> Self {
        Self {
            head_start: Span::from_secs(1),
            max_kept: 256,
            rest_interval: None,
            tcp: TcpFallback::Off,
        }
    }
}
