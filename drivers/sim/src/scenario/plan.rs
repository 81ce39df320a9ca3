//! The open scenario types. [`Scenario`] and [`Deed`] cannot grow without breaking their users, so new tables go
//! into [`Plan`] and new events into [`Action`].

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::{Priority, Scenario};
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
}

impl Default for EngineOptions {
    fn default() -> Self {
        Self {
            contact_memory: true,
            fragments: true,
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
            },
            Deed::Turn { node, into } => Self::Turn {
                node,
                into: into.map(Behaviour::from),
            },
            other => return Err(other),
        })
    }
}
