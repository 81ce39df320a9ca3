//! What happens during a run: churn, faults, traffic and adversaries.

use serde::{Deserialize, Serialize};

use super::{Dist, Loss};
use crate::draw::Chance;
use crate::scenario::defaults;
use crate::scenario::format::values;
use crate::time::Span;

/// Who comes and goes.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Churn {
    /// Each node is up and down in turn, from the start on.
    Sessions {
        /// How long it is up, in seconds.
        #[serde(rename = "up", default = "defaults::session", with = "values::dist_s")]
        up_s: Dist,
        /// How long it is down, in seconds.
        #[serde(
            rename = "down",
            default = "defaults::session",
            with = "values::dist_s"
        )]
        down_s: Dist,
        /// Which nodes take part.
        #[serde(default = "defaults::per_mille::<1000>")]
        share: Chance,
        /// Its state is gone when it comes back.
        #[serde(default)]
        forget: bool,
    },
    /// Each is away for the same hours of every day, and each for others: the network is the same on
    /// every day but the first.
    Daily {
        /// How long it is away.
        #[serde(default = "defaults::hours::<8>")]
        away: Span,
        /// Which nodes take part.
        #[serde(default = "defaults::per_mille::<1000>")]
        share: Chance,
    },
    /// Many at once.
    Mass {
        /// When.
        #[serde(default)]
        at: Span,
        /// How many of all.
        #[serde(default)]
        fraction: Chance,
        /// Which.
        #[serde(default)]
        pick: Pick,
        /// When they come back; `None`: never.
        back_after: Option<Span>,
        /// Their state is gone then.
        #[serde(default)]
        forget: bool,
    },
    /// Nodes that start late: this share of all, all within a span.
    FlashCrowd {
        /// When the first comes.
        #[serde(default)]
        at: Span,
        /// Over how long.
        #[serde(default = "defaults::secs::<10>")]
        within: Span,
        /// How many of all.
        #[serde(default)]
        fraction: Chance,
    },
    /// Up and down times from a file: `seconds,node,up|down` per line. Plain or gzip.
    Trace {
        /// The file.
        file: String,
    },
}

/// Which nodes.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Pick {
    /// At random.
    #[default]
    Uniform,
    /// Those with the most links first.
    ByDegree,
    /// All of a class, then at random among them.
    Class(String),
    /// These.
    Nodes(Vec<u32>),
}

/// What breaks.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Fault {
    /// No packet passes between two sides.
    Partition {
        /// When it begins.
        #[serde(default)]
        at: Span,
        /// How long it lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// The share of nodes on the first side.
        #[serde(default = "defaults::per_mille::<500>")]
        side: Chance,
        /// Which nodes are on the first side.
        #[serde(default)]
        pick: Pick,
        /// Packets still pass from the first side to the second.
        #[serde(default)]
        one_way: bool,
    },
    /// Links go and come back at random.
    Links {
        /// When it begins.
        #[serde(default)]
        at: Span,
        /// How long it goes on.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// Links that go per simulated minute, over all.
        #[serde(default = "defaults::real::<1>")]
        per_minute: f64,
        /// How long one is gone, in seconds.
        #[serde(rename = "gone", default = "defaults::outage", with = "values::dist_s")]
        gone_s: Dist,
        /// One direction only.
        #[serde(default)]
        one_way: bool,
    },
    /// Another loss for a while, on all links.
    Weather {
        /// When it begins.
        #[serde(default)]
        at: Span,
        /// How long it lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// The loss in that time.
        #[serde(default = "defaults::no_loss")]
        loss: Loss,
    },
    /// Wall clocks step.
    ClockStep {
        /// When.
        #[serde(default)]
        at: Span,
        /// How many of all nodes.
        #[serde(default)]
        fraction: Chance,
        /// By how much, in milliseconds; negative is back.
        #[serde(rename = "by", default = "defaults::zero", with = "values::dist_ms")]
        by_ms: Dist,
    },
    /// Nodes stand still, links and all, and go on.
    Suspend {
        /// When.
        #[serde(default)]
        at: Span,
        /// How many of all nodes.
        #[serde(default)]
        fraction: Chance,
        /// How long, in seconds.
        #[serde(
            rename = "lasts",
            default = "defaults::outage",
            with = "values::dist_s"
        )]
        for_s: Dist,
    },
    /// Paths carry smaller packets from now on.
    Mtu {
        /// When.
        #[serde(default)]
        at: Span,
        /// The largest packet, in bytes.
        #[serde(default = "defaults::int::<1280>", with = "values::bytes")]
        mtu: u32,
    },
    /// Storage of durable nodes fails for a while.
    Disk {
        /// When it begins.
        #[serde(default)]
        at: Span,
        /// How long it lasts.
        #[serde(default = "defaults::secs::<60>")]
        lasts: Span,
        /// How many of all nodes.
        #[serde(default)]
        fraction: Chance,
    },
    /// Storage of durable nodes is put back from an older copy, and they go on from that.
    Restored {
        /// When it is put back.
        #[serde(default)]
        at: Span,
        /// How old the copy is then; one from before the run is empty.
        #[serde(default = "defaults::secs::<60>")]
        age: Span,
        /// Again and again after this long, others each time, until faults are over; `None`: once.
        every: Option<Span>,
        /// How many of all nodes each time.
        #[serde(default)]
        fraction: Chance,
    },
}

/// Who writes to whom.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Traffic {
    /// Its name in metrics.
    pub class: String,
    /// Which pairs, how often.
    #[serde(rename = "kind")]
    pub pattern: Pattern,
    /// From when on.
    pub from: Span,
    /// Until when; `None`: to the end of the run.
    pub until: Option<Span>,
    /// Bytes per message.
    #[serde(with = "values::dist_bytes")]
    pub size: Dist,
    /// How long a message may live; `None`: the longest.
    pub lifetime: Option<Span>,
    /// Its priority on the wire: control, interactive, normal, bulk.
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
    /// Somebody waits for it.
    Interactive,
    /// The usual one.
    #[default]
    Normal,
    /// It can wait.
    Bulk,
}

/// Which pairs write, how often.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Pattern {
    /// Each node writes to a random other one so often on average.
    Uniform {
        /// Messages per node and hour.
        #[serde(default = "defaults::real::<6>")]
        per_hour: f64,
    },
    /// Pairs drawn once that write to each other in turn.
    Conversations {
        /// How many pairs.
        #[serde(default = "defaults::int::<1>")]
        pairs: u32,
        /// Messages per pair and hour.
        #[serde(default = "defaults::real::<60>")]
        per_hour: f64,
    },
    /// Each node has so many friends, the same in every entry, and writes to one of them so often on average.
    Friends {
        /// How many, and each is one's friend in turn.
        #[serde(default = "defaults::int::<5>")]
        each: u32,
        /// Messages per node and hour.
        #[serde(default = "defaults::real::<60>")]
        per_hour: f64,
    },
    /// One node to all others, so often.
    Broadcast {
        /// Who.
        #[serde(default)]
        source: u32,
        /// Broadcasts per hour.
        #[serde(default = "defaults::real::<6>")]
        per_hour: f64,
    },
    /// Listed: when, from, to.
    #[serde(with = "values::list")]
    List(Vec<(Span, u32, u32)>),
    /// A trace of `seconds,from,to` per line, times divided by `speedup`, ids folded onto the nodes.
    Trace {
        /// The file, plain or gzip.
        file: String,
        /// How much faster than in the trace.
        #[serde(default = "defaults::real::<1>")]
        speedup: f64,
    },
}

/// Who does not play by the rules: the same core, its inputs and outputs interfered with.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Adversary {
    /// What it does.
    pub kind: AdversaryKind,
    /// How many of all nodes.
    pub fraction: Chance,
    /// Which.
    pub pick: Pick,
    /// From when on.
    pub from: Span,
    /// Until when; `None`: to the end of the run, or of the safety phase.
    pub until: Option<Span>,
}

/// What an adversary does.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[derive(strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
pub enum AdversaryKind {
    /// Takes envelopes for others, says TAKEN, hands nothing on.
    BlackHole,
    /// Hands on late.
    #[serde(with = "values::delay")]
    Delay(Span),
    /// Sends what it saw again, so often per packet.
    #[serde(with = "values::per_packet")]
    Replay(Chance),
    /// Sends well-formed rubbish to each neighbour, so many packets a second.
    #[serde(with = "values::spam")]
    Spam(u32),
    /// Damages what it hands on, with this chance.
    #[serde(with = "values::per_packet")]
    Corrupt(Chance),
    /// Claims: PASSED without handing on, REACH! for everybody, false ACKs and NACKs.
    Lie,
}
