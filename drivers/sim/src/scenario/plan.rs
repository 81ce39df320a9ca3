//! The open scenario types. [`Scenario`] and [`Deed`] cannot grow without breaking their users, so new tables go
//! into [`Plan`] and new events into [`Action`].

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::{Bandwidth, Priority, Scenario};
use super::{Behaviour, Deed, defaults};
use crate::draw::Chance;
use crate::time::Span;

/// Everything that a scenario file says.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Plan {
    /// The network, the nodes, what is drawn from the seed, and the assertions.
    pub scenario: Scenario,
    /// The table `[engine]`. With it, each node is a whole [`tom_engine::Engine`] and not only a core.
    pub engine: Option<EngineOptions>,
    /// The tables `[[event]]`. Those of the same moment happen in this order.
    pub events: Vec<Event>,
}

impl From<Scenario> for Plan {
    fn from(scenario: Scenario) -> Self {
        Self {
            scenario,
            engine: None,
            events: Vec::new(),
        }
    }
}

/// How the engines of a run are set up. Their cores follow the scenario's profiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct EngineOptions {
    /// Nodes remember where their contacts are. Only durable ones still know after a restart.
    pub contact_memory: bool,
    /// Links carry frames that are longer than a packet.
    pub fragments: bool,
    /// The share of nodes that know no ports, like those of release 0.2. It is taken from those that run no application.
    pub old: Chance,
    /// The access link of the nodes that run no application, if not their profile's.
    pub relay_bandwidth: Option<Bandwidth>,
}

impl Default for EngineOptions {
    fn default() -> Self {
        Self {
            contact_memory: true,
            fragments: true,
            old: Chance::NEVER,
            relay_bandwidth: None,
        }
    }
}

/// Something that happens at a fixed time, whatever the seed.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Event {
    /// When it happens.
    pub at: Span,
    /// What happens.
    #[serde(rename = "kind")]
    pub action: Action,
    /// How often it happens in all, if more than once. Its node may then be down.
    pub times: Option<u32>,
    /// The time between those; by default a second.
    pub apart: Option<Span>,
}

/// What happens in an [`Event`].
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize, strum::IntoStaticStr)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Action {
    /// A node that is down starts.
    #[non_exhaustive]
    Start {
        /// The node.
        node: u32,
        /// It has a new IP address.
        #[serde(default)]
        moves: bool,
        /// Its disk is empty. It keeps its identity.
        #[serde(default)]
        forget: bool,
    },
    /// A node finishes its writes and stops.
    #[non_exhaustive]
    Stop {
        /// The node.
        node: u32,
    },
    /// A node stops and loses the writes that are under way.
    #[non_exhaustive]
    Crash {
        /// The node.
        node: u32,
    },
    /// A node stops, and starts again at once.
    #[non_exhaustive]
    Restart {
        /// The node.
        node: u32,
        /// It has a new IP address.
        #[serde(default)]
        moves: bool,
    },
    /// A node uses the invite that another made when it last started.
    #[non_exhaustive]
    Join {
        /// The node that joins.
        node: u32,
        /// The maker of the invite, which may be down.
        inviter: u32,
    },
    /// An application sends a message.
    #[non_exhaustive]
    Send {
        /// The sender.
        from: u32,
        /// The recipient.
        to: u32,
        /// Bytes of payload. A shorter one grows to 16.
        #[serde(default = "defaults::int::<200>", with = "values::bytes")]
        size: u32,
        /// How long it may live; `None`: the longest.
        lifetime: Option<Span>,
        /// Its priority.
        #[serde(default)]
        priority: Priority,
        /// The number of the recipient's port, if not the default.
        port: Option<u32>,
    },
    /// Every node but the first joins an earlier one, which the seed chooses.
    #[non_exhaustive]
    JoinAll {
        /// The time that this is spread over.
        over: Span,
    },
    /// From now on no packet passes between two nodes, so they need a relay.
    #[non_exhaustive]
    Cut {
        /// One node.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// A node opens a port.
    #[non_exhaustive]
    OpenPort {
        /// The node.
        node: u32,
        /// Any number.
        port: u32,
        /// The one node that may write to it; by default all may.
        only: Option<u32>,
    },
    /// A node blocks another.
    #[non_exhaustive]
    Block {
        /// The node that blocks.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// It lifts that block.
    #[non_exhaustive]
    Unblock {
        /// The node that has blocked.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// A node offers a file, which its recipient accepts.
    #[non_exhaustive]
    SendFile {
        /// The sender.
        from: u32,
        /// The recipient.
        to: u32,
        /// Its bytes.
        #[serde(with = "values::bytes")]
        size: u32,
    },
    /// A node lists a service that echoes calls, and does so again whenever it starts.
    #[non_exhaustive]
    Serve {
        /// The provider.
        node: u32,
        /// Any number.
        service: u32,
        /// It needs no grant.
        #[serde(default)]
        public: bool,
        /// The time that it needs for a reply.
        takes: Option<Span>,
    },
    /// A node calls a service, with its last grant for that.
    #[non_exhaustive]
    Call {
        /// The caller.
        from: u32,
        /// The service.
        service: u32,
        /// The provider; by default those in the directory.
        to: Option<u32>,
        /// It may run more than once.
        #[serde(default)]
        idempotent: bool,
        /// It shows this node's grant instead.
        grant_of: Option<u32>,
    },
    /// A node gives a grant, or passes on its own. Its engine may refuse that.
    #[non_exhaustive]
    Grant {
        /// The signer.
        node: u32,
        /// Who gets it.
        holder: u32,
        /// The service.
        service: u32,
        /// A set of bits.
        rights: u32,
        /// How long it holds.
        life: Span,
    },
    /// A node revokes the last grant that another has got.
    #[non_exhaustive]
    Revoke {
        /// The signer.
        node: u32,
        /// Who has it.
        holder: u32,
        /// The service.
        service: u32,
    },
    /// Nodes that the seed chooses list new names in the directory.
    #[non_exhaustive]
    OfferNames {
        /// How many names.
        count: u32,
    },
    /// Nodes that the seed chooses look for those names.
    #[non_exhaustive]
    FindNames {
        /// How many searches.
        count: u32,
        /// The time that they are spread over.
        over: Span,
    },
    /// The run fails unless each of two nodes has a link to the other.
    #[non_exhaustive]
    ExpectLink {
        /// One node.
        node: u32,
        /// The other node.
        peer: u32,
    },
    /// Durable nodes continue from older backups of their disks.
    #[non_exhaustive]
    Restore {
        /// The age of the backups.
        age: Span,
        /// The share of all nodes that is affected. The seed chooses them.
        fraction: Chance,
        /// It repeats at this interval with newly chosen nodes, until faults end.
        every: Option<Span>,
    },
    /// A node turns into an adversary, or back (`None`).
    #[non_exhaustive]
    Turn {
        /// The node.
        node: u32,
        /// What it does from now on.
        into: Option<Behaviour>,
    },
}

impl Action {
    /// The nodes whose applications it uses above plain messages, each with its key.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others need no ports")]
    pub(crate) fn users(self) -> Vec<(&'static str, u32)> {
        let nodes = match self {
            Self::OpenPort { node, only, .. } => vec![("node", Some(node)), ("only", only)],
            Self::Block { node, peer } | Self::Unblock { node, peer } => {
                vec![("node", Some(node)), ("peer", Some(peer))]
            }
            Self::Send {
                from,
                to,
                port: Some(_),
                ..
            }
            | Self::SendFile { from, to, .. } => vec![("from", Some(from)), ("to", Some(to))],
            Self::Serve { node, .. } => vec![("node", Some(node))],
            Self::Call {
                from, to, grant_of, ..
            } => vec![("from", Some(from)), ("to", to), ("grant_of", grant_of)],
            Self::Grant { node, holder, .. } | Self::Revoke { node, holder, .. } => {
                vec![("node", Some(node)), ("holder", Some(holder))]
            }
            _ => Vec::new(),
        };
        nodes
            .into_iter()
            .filter_map(|(key, node)| Some((key, node?)))
            .collect()
    }

    /// Whether it belongs to runs of whole engines. The others belong to runs of cores.
    pub(super) const fn needs_engines(self) -> bool {
        !matches!(self, Self::Restore { .. } | Self::Turn { .. })
    }
}

impl TryFrom<Deed> for Action {
    /// A deed that has no action, such as a fault of the network, is given back.
    type Error = Deed;

    #[expect(clippy::wildcard_enum_match_arm, reason = "`Deed` does not grow")]
    fn try_from(deed: Deed) -> Result<Self, Deed> {
        Ok(match deed {
            Deed::Start { node, forget } => Self::Start {
                node,
                moves: false,
                forget,
            },
            Deed::Crash { node } => Self::Crash { node },
            Deed::Send {
                from,
                to,
                len,
                lifetime,
                priority,
                ..
            } => Self::Send {
                from,
                to,
                size: len,
                lifetime,
                priority,
                port: None,
            },
            Deed::Turn { node, into } => Self::Turn {
                node,
                into: into.map(Behaviour::from),
            },
            other => return Err(other),
        })
    }
}
