//! What happens during a run: churn, faults, traffic and adversaries.

use serde::{Deserialize, Serialize};

use super::{Dist, Loss};
use crate::draw::Chance;
use crate::scenario::Behaviour;
use crate::scenario::defaults;
use crate::scenario::format::values;
use crate::time::Span;

/// How nodes go offline and return.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Churn {
    /// Each node is up and down in turn, from the start on.
    Sessions {
        /// How long a node is up, in seconds.
        #[serde(rename = "up", default = "defaults::session", with = "values::dist_s")]
        up_s: Dist,
        /// How long a node is down, in seconds.
        #[serde(
            rename = "down",
            default = "defaults::session",
            with = "values::dist_s"
        )]
        down_s: Dist,
        /// The share of all nodes that is affected.
        #[serde(default = "defaults::per_mille::<1000>")]
        share: Chance,
        /// Whether nodes come back without their state.
        #[serde(default)]
        forget: bool,
    },
    /// Each node is offline at its own fixed hours, so every day after the first is the same.
    Daily {
        /// How long a node is offline each day.
        #[serde(default = "defaults::hours::<8>")]
        away: Span,
        /// The share of all nodes that is affected.
        #[serde(default = "defaults::per_mille::<1000>")]
        share: Chance,
    },
    /// Many nodes crash at once.
    Mass {
        /// When the nodes crash.
        #[serde(default)]
        at: Span,
        /// The share of all nodes that is affected.
        #[serde(default)]
        fraction: Chance,
        /// How the nodes are chosen.
        #[serde(default)]
        pick: Pick,
        /// How long until the nodes come back. With `None` they never do.
        back_after: Option<Span>,
        /// Whether nodes come back without their state.
        #[serde(default)]
        forget: bool,
    },
    /// Many nodes join late, within a short time.
    FlashCrowd {
        /// When the first node joins.
        #[serde(default)]
        at: Span,
        /// The period over which the nodes join.
        #[serde(default = "defaults::secs::<10>")]
        within: Span,
        /// The share of all nodes that is affected.
        #[serde(default)]
        fraction: Chance,
    },
    /// Up and down times from a file: `seconds,node,up|down` per line. Plain or gzip.
    Trace {
        /// The file.
        file: String,
    },
}

/// How the nodes are chosen.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Pick {
    /// At random.
    #[default]
    Uniform,
    /// The nodes with the most links first.
    ByDegree,
    /// At random among the nodes of a class.
    Class(String),
    /// The listed nodes.
    Nodes(Vec<u32>),
}

/// A failure of the network, of clocks or of storage.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Fault {
    /// No packet passes between two sides.
    Partition {
        /// When the fault begins.
        #[serde(default)]
        at: Span,
        /// How long the fault lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// The share of nodes on the first side.
        #[serde(default = "defaults::per_mille::<500>")]
        side: Chance,
        /// Which nodes are on the first side.
        #[serde(default)]
        pick: Pick,
        /// Whether packets still pass from the first side to the second.
        #[serde(default)]
        one_way: bool,
    },
    /// Links fail and recover at random.
    Links {
        /// When the fault begins.
        #[serde(default)]
        at: Span,
        /// How long the fault lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// Link failures per simulated minute, in the whole network.
        #[serde(default = "defaults::real::<1>")]
        per_minute: f64,
        /// How long a failed link stays down, in seconds.
        #[serde(rename = "gone", default = "defaults::outage", with = "values::dist_s")]
        gone_s: Dist,
        /// Whether links fail in one direction only.
        #[serde(default)]
        one_way: bool,
    },
    /// All links have a different loss for a while.
    Weather {
        /// When the fault begins.
        #[serde(default)]
        at: Span,
        /// How long the fault lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// The packet loss while the fault lasts.
        #[serde(default = "defaults::no_loss")]
        loss: Loss,
    },
    /// Wall clocks step.
    ClockStep {
        /// When the fault happens.
        #[serde(default)]
        at: Span,
        /// The share of all nodes that is affected.
        #[serde(default)]
        fraction: Chance,
        /// The step in milliseconds. A negative step goes backwards.
        #[serde(rename = "by", default = "defaults::zero", with = "values::dist_ms")]
        by_ms: Dist,
    },
    /// Nodes and their links are suspended and later resume.
    Suspend {
        /// When the fault happens.
        #[serde(default)]
        at: Span,
        /// The share of all nodes that is affected.
        #[serde(default)]
        fraction: Chance,
        /// How long a node is suspended, in seconds.
        #[serde(
            rename = "lasts",
            default = "defaults::outage",
            with = "values::dist_s"
        )]
        for_s: Dist,
    },
    /// Paths carry smaller packets from now on.
    Mtu {
        /// When the fault happens.
        #[serde(default)]
        at: Span,
        /// The largest packet, in bytes.
        #[serde(default = "defaults::int::<1280>", with = "values::bytes")]
        mtu: u32,
    },
    /// Storage of durable nodes fails for a while.
    Disk {
        /// When the fault begins.
        #[serde(default)]
        at: Span,
        /// How long the fault lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// The share of all nodes that is affected.
        #[serde(default)]
        fraction: Chance,
    },
}

/// Who writes to whom.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Traffic {
    /// The name of this traffic in metrics.
    pub class: String,
    /// The senders, recipients and rate.
    #[serde(rename = "kind")]
    pub pattern: Pattern,
    /// The start time.
    pub from: Span,
    /// The end time. `None` means the end of the run.
    pub until: Option<Span>,
    /// Bytes per message.
    #[serde(with = "values::dist_bytes")]
    pub size: Dist,
    /// The lifetime of each message. `None` means the longest possible.
    pub lifetime: Option<Span>,
    /// The messages' priority on the wire: control, interactive, normal, bulk.
    pub priority: Priority,
}

/// A message's priority on the wire.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[derive(strum::Display, strum::EnumString, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
pub enum Priority {
    /// Protocol traffic.
    Control,
    /// Somebody is waiting for the message.
    Interactive,
    /// The default priority.
    #[default]
    Normal,
    /// The message can wait.
    Bulk,
}

/// The senders, recipients and rate.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Pattern {
    /// Each node writes to random nodes.
    Uniform {
        /// Messages per node and hour.
        #[serde(default = "defaults::real::<6>")]
        per_hour: f64,
    },
    /// Pairs of nodes, drawn once, write to each other in turn.
    Conversations {
        /// How many pairs.
        #[serde(default = "defaults::int::<1>")]
        pairs: u32,
        /// Messages per pair and hour.
        #[serde(default = "defaults::real::<60>")]
        per_hour: f64,
    },
    /// Each node writes to its friends, which are the same in every traffic entry.
    Friends {
        /// Friends per node. Friendship is mutual.
        #[serde(default = "defaults::int::<5>")]
        each: u32,
        /// Messages per node and hour.
        #[serde(default = "defaults::real::<60>")]
        per_hour: f64,
    },
    /// One node writes to all others.
    Broadcast {
        /// The sender.
        #[serde(default)]
        source: u32,
        /// Broadcasts per hour.
        #[serde(default = "defaults::real::<6>")]
        per_hour: f64,
    },
    /// Explicit messages: time, sender and recipient.
    #[serde(with = "values::list")]
    List(Vec<(Span, u32, u32)>),
    /// Messages from a trace with `seconds,from,to` on each line. Times are divided by `speedup`, and ids are mapped
    /// onto the nodes.
    Trace {
        /// The file, plain or gzip.
        file: String,
        /// How many times faster than in the trace the messages are sent.
        #[serde(default = "defaults::real::<1>")]
        speedup: f64,
    },
}

/// Misbehaving nodes: the normal core, with its inputs and outputs tampered with.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Adversary {
    /// What the adversaries do.
    pub kind: Behaviour,
    /// The share of all nodes that is affected.
    pub fraction: Chance,
    /// How the nodes are chosen.
    pub pick: Pick,
    /// The start time.
    pub from: Span,
    /// The end time. `None` means the end of the run, or of the safety phase.
    pub until: Option<Span>,
}
