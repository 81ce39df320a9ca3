//! The open scenario types. [`Scenario`] and [`Deed`] cannot grow without breaking their users, so new tables go
//! into [`Plan`] and new events into [`Action`].

use serde::{Deserialize, Serialize};

use super::model::{Bandwidth, Scenario};
use super::{
    Action, CarrierEntry, Deed, Fleet, HuntOptions, HybridOptions, NodeEntry, PathEntry,
    SessionsEntry, Settings,
};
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
    /// The tables `[[event]]`. Events with the same time happen in this order.
    pub events: Vec<Event>,
    /// The tables `[[node]]`.
    pub(crate) nodes: Vec<NodeEntry>,
    /// The tables `[[path]]`.
    pub(crate) paths: Vec<PathEntry>,
    /// The tables `[[carrier]]`.
    pub(crate) carriers: Vec<CarrierEntry>,
    /// The tables `[[sessions]]`.
    pub(crate) sessions: Vec<SessionsEntry>,
    /// The table `[hybrid]`.
    pub(crate) hybrid: Option<HybridOptions>,
    /// The table `[fleet]`.
    pub(crate) fleet: Option<Fleet>,
    /// The table `[hunt]`.
    pub(crate) hunt: Option<HuntOptions>,
}

impl From<Scenario> for Plan {
    fn from(scenario: Scenario) -> Self {
        Self {
            scenario,
            engine: None,
            events: Vec::new(),
            nodes: Vec::new(),
            paths: Vec::new(),
            carriers: Vec::new(),
            sessions: Vec::new(),
            hybrid: None,
            fleet: None,
            hunt: None,
        }
    }
}

impl Plan {
    /// How a node differs from its profile for its whole life.
    pub(crate) fn settings_of(&self, node: u32) -> Settings {
        let entry = self.nodes.iter().find(|entry| entry.node == node);
        entry.map_or(Settings::Usual, |entry| entry.settings)
    }

    pub(crate) fn has_udp(&self, node: u32) -> bool {
        let mut carriers = self.carriers.iter();
        !carriers.any(|carrier| carrier.without_udp.contains(&node))
    }
}

/// How the engines of a run are set up. Their cores follow the scenario's profiles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct EngineOptions {
    /// Whether nodes remember where their contacts are. Only durable nodes remember across a restart.
    pub contact_memory: bool,
    /// Whether links carry frames that are longer than a packet.
    pub fragments: bool,
    /// Whether nodes prefer hybrid encryption, as `tom node` does. Those that know no ports are always classical.
    pub hybrid: bool,
    /// The share of nodes that know no ports. They are chosen among the nodes that run no
    /// application.
    pub old: Chance,
    /// The access link of the nodes that run no application, if it differs from their profile's.
    pub relay_bandwidth: Option<Bandwidth>,
    /// Whether nodes traverse NATs, if that differs from what the schema says.
    pub(crate) traversal: Option<bool>,
    /// How long before each message of the traffic its sender prepares the recipient, as one who types does.
    pub(crate) prepare: Option<Span>,
    /// The first nodes start from folders that this release has written.
    pub(crate) records_of: Option<crate::sim::Release>,
    /// The board of the rendezvous, and who uses it.
    pub(crate) board: Option<crate::sim::BoardOptions>,
    /// The order in which nodes restore their records. As written, they have the real store. Programs always do so by key.
    pub(crate) restores: Option<crate::sim::RestoreOrder>,
}

impl Default for EngineOptions {
    fn default() -> Self {
        Self {
            contact_memory: true,
            fragments: true,
            hybrid: true,
            old: Chance::NEVER,
            relay_bandwidth: None,
            traversal: None,
            prepare: None,
            records_of: None,
            board: None,
            restores: None,
        }
    }
}

/// Something that happens at a fixed time, whatever the seed.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Event {
    /// When the event happens.
    pub at: Span,
    /// What happens.
    #[serde(rename = "kind")]
    pub action: Action,
    /// How many times the event happens in total, if more than once. The node of a repeated event may be down.
    pub times: Option<u32>,
    /// The time between repetitions. Default: one second.
    pub apart: Option<Span>,
}

impl Action {
    pub(crate) const fn start(node: u32) -> Self {
        Self::Start {
            node,
            moves: false,
            forget: false,
        }
    }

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
            Self::Group { people, .. } | Self::Subscribe { people, .. } => (0..people.min(1 << 16))
                .map(|node| ("people", Some(node)))
                .collect(),
            Self::Invite { node, member } | Self::Remove { node, member } => {
                vec![("node", Some(node)), ("member", Some(member))]
            }
            Self::Admin { member, .. } => vec![("member", Some(member))],
            Self::Post { from, .. } | Self::Publish { from, .. } => vec![("from", from)],
            Self::PostFile { from, .. } => vec![("from", Some(from))],
            Self::FetchFile { node } => vec![("node", node)],
            Self::Ask { node, peer, .. } => vec![("node", Some(node)), ("peer", peer)],
            Self::CrashKeeper { of, .. } => vec![("of", Some(of))],
            _ => Vec::new(),
        };
        nodes
            .into_iter()
            .filter_map(|(key, node)| Some((key, node?)))
            .collect()
    }

    /// Whether it belongs to runs of whole engines. The others belong to runs of cores, and `turn` to both.
    pub(super) const fn needs_engines(self) -> bool {
        !matches!(
            self,
            Self::Restore { .. } | Self::Clone { .. } | Self::Turn { .. }
        )
    }
}

impl TryFrom<Deed> for Action {
    /// A deed that has no equivalent action, such as a network fault, is returned as the error.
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
            Deed::Turn { node, into } => Self::Turn { node, into },
            other => return Err(other),
        })
    }
}
