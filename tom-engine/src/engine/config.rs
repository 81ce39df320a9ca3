//! How an engine is set up. The core's own settings come with its [`Node`](tom_core::Node).

use tom_core::time::Span;

use crate::{JoinConfig, SpoolLimits, TcpFallback, noise};

/// How an engine is set up. By default it speaks Noise over packets, carries messages of any length, and remembers no
/// peers. [`Setup`](crate::Setup) has the settings that most programs want.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The settings of the Noise links over packets. With `None` the node has only the links that its driver runs.
    pub noise: Option<noise::Config>,
    /// Whether Noise links over packets carry frames that are longer than a packet. Spec: link-noise, "Long frames".
    pub fragments: bool,
    /// The driver's own transport, if it has one that can dial.
    pub transport: Option<TransportConfig>,
    /// Where the node looks for its first link.
    pub join: JoinConfig,
    /// Whether the driver answers [`Output::Resolve`](crate::Output::Resolve). If not, host names are skipped.
    pub resolver: bool,
    /// Whether a node of the open network dials loopback addresses while all its neighbours are on this machine.
    /// A node that advertises a loopback address always does.
    pub loopback_when_local: bool,
    /// Whether the node remembers the ids of confirmed messages beyond the core's table. A durable node stores these
    /// ids as separate records, and its confirmed time, without which a start with a fast clock may delete mail.
    pub stores_confirmations: bool,
    /// Whether the driver stores [decisions](crate::StoreKey::is_decision) even if the node is not durable. If so, the
    /// node refuses a grant in its own name that it has no record of, since a revocation would have been lost too.
    pub stores_decisions: bool,
    /// Whether a durable node that [remembers peers](JoinConfig::contacts) stores them as a record, in place of
    /// [`Output::Contacts`](crate::Output::Contacts).
    pub stores_peers: bool,
    /// Whether a durable node sends the proof for a confirmed message only once the message's record is stored.
    pub proof_waits_for_store: bool,
    /// How much may wait in a durable node's store when the core is full. The driver then has to answer
    /// [`Output::Load`](crate::Output::Load). Default: nothing.
    pub spool: Option<SpoolLimits>,
    /// Whether the node has ports, and with them streams and services. If not, it drops messages for ports.
    pub ports: bool,
    /// Whether the driver answers [`Output::File`](crate::Output::File). If not, offers of files find a closed port.
    pub files: bool,
    /// Whether a stranger's messages are taken the more slowly, the more of them are unread. The request
    /// [`SlowStrangers`](crate::api::request::SlowStrangers) changes this. Default: no.
    pub slows_strangers: bool,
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
            stores_peers: false,
            proof_waits_for_store: false,
            spool: None,
            ports: true,
            files: false,
            slows_strangers: false,
        }
    }
}

/// A transport that the driver runs, such as QUIC. The engine prefers it to Noise.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TransportConfig {
    /// How long a peer has to answer over this transport before Noise is tried too.
    pub head_start: Span,
    /// The maximum number of peers that the transport can keep linked.
    pub max_kept: usize,
    /// The keep-alive interval of the transport's links at rest. `None` if all its links use the same interval.
    pub rest_interval: Option<Span>,
    /// Where the driver dials over TCP if UDP stays silent. Default: nowhere.
    pub tcp: TcpFallback,
    /// Whether the driver dials through a proxy. The engine then takes only public addresses from other nodes, and its
    /// invites name only relays. Spec: link-noise, "Through a proxy".
    pub proxied: bool,
}

impl Default for TransportConfig {
    fn default() -> Self {
        Self {
            head_start: Span::from_secs(1),
            max_kept: 256,
            rest_interval: None,
            tcp: TcpFallback::Off,
            proxied: false,
        }
    }
}
