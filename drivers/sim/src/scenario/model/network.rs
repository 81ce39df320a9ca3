//! The network: its shape, its links and its clocks.

use serde::{Deserialize, Serialize};

use super::Dist;
use crate::draw::Chance;
use crate::scenario::defaults;
use crate::scenario::format::values;
use crate::time::Span;

/// The size, shape and link properties of the network.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Topology {
    /// The number of nodes.
    pub nodes: u32,
    /// Which nodes keep a link to each other.
    pub shape: Shape,
    /// The links of the shape are dialled within this time from the start.
    pub dial_within: Span,
    /// What carries the links.
    pub transport: Transport,
    /// One-way delay.
    pub latency: Latency,
    /// A random factor on each packet's delay.
    pub jitter: Jitter,
    /// Which packets are lost.
    pub loss: Loss,
    /// The chance that a packet is held back so that later ones overtake it.
    pub reorder: Chance,
    /// The longest time for which a reordered packet is held back.
    pub reorder_by: Span,
    /// The chance that a packet comes twice.
    pub duplicate: Chance,
    /// The chance that a packet is damaged. Links that authenticate drop it; a cable delivers it.
    pub corrupt: Chance,
    /// The largest packet a path carries, in bytes.
    #[serde(with = "values::bytes")]
    pub mtu: u32,
    /// The most by which one direction of a link is slower than the other, in percent. The factor is drawn per link,
    /// and 100 means symmetric.
    #[serde(with = "values::factor")]
    pub asymmetry: u32,
    /// Access links, unless a profile says otherwise.
    pub bandwidth: Bandwidth,
    /// Clocks, unless a profile says otherwise.
    pub clock: ClockModel,
}

/// How nodes take part in an open network, in which they find each other. Spec: overlay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Open {
    /// The number of neighbours that a node aims for.
    pub wanted: u32,
    /// The most neighbours that a node accepts.
    pub most: u32,
    /// The number of peer records that a node stores.
    pub peers: u32,
    /// Half the lifetime of a peer record.
    pub epoch: Span,
}

/// Which nodes keep a link to each other.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Shape {
    /// No links at first: a contact trace or introductions make them.
    None,
    /// A chain of nodes: 0-1-2-...-n.
    Line,
    /// A line whose ends meet.
    Ring,
    /// Every node is linked to node 0.
    Star,
    /// A tree in which every node has this many children.
    Tree {
        /// Children per node, at least 1.
        #[serde(default = "defaults::int::<2>")]
        children: u32,
    },
    /// Rows of this width, each node linked to its up to four neighbours.
    Grid {
        /// Nodes per row, at least 1.
        #[serde(default = "defaults::int::<10>")]
        width: u32,
    },
    /// Every node is linked to every other.
    Complete,
    /// A random graph in which every node has this many links.
    Regular {
        /// Links per node, at least 2; nodes * degree is even.
        #[serde(default = "defaults::int::<8>")]
        degree: u32,
    },
    /// Relays form a regular graph, and each leaf keeps links to some of them.
    Core {
        /// The number of relays. They are numbered from 0.
        #[serde(default = "defaults::int::<8>")]
        relays: u32,
        /// The number of links from each relay to other relays.
        #[serde(default = "defaults::int::<4>")]
        degree: u32,
        /// The number of relays that each leaf is linked to.
        #[serde(default = "defaults::int::<2>")]
        uplinks: u32,
    },
    /// Listed pairs.
    #[serde(with = "values::pairs")]
    Pairs(Vec<(u32, u32)>),
    /// No fixed links. A node without links dials a seed node or a peer it knew before. The open
    /// network does the rest.
    Open {
        /// The number of seed nodes. They are numbered from 0, and every node knows their addresses.
        #[serde(default = "defaults::int::<3>")]
        seeds: u32,
    },
    /// Links follow a contact trace in the ONE's external event format (`T CONN a b up|down`).
    Contacts {
        /// The file, plain or gzip.
        file: String,
    },
}

/// The transport. It decides the cost of a dial and the handling of lost and damaged packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Transport {
    /// QUIC as `tom-quinn` uses it: bundles as datagrams, longer frames reliable on streams.
    #[default]
    Quic,
    /// The Noise link over UDP: datagrams only.
    Noise,
    /// A private cable without handshake or authentication. Damaged packets are delivered.
    Cable,
    /// One shared radio channel, with the core's mesh, and no other links.
    Radio,
}

/// One-way delay between two nodes.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Latency {
    /// The same delay for all pairs of nodes.
    #[serde(with = "values::constant_latency")]
    Constant(Span),
    /// A delay between these bounds, drawn once per pair and equal in both directions.
    #[serde(with = "values::uniform_latency")]
    Uniform(Span, Span),
    /// The distance between two random points in a square, scaled so that its diagonal takes
    /// `across`; at least `least`.
    Plane {
        /// The delay along the diagonal.
        #[serde(default = "defaults::millis::<150>")]
        across: Span,
        /// The minimum delay.
        #[serde(default = "defaults::millis::<1>")]
        least: Span,
    },
    /// A file of coordinates, with `x,y` on each line, whose distances are one-way delays in milliseconds. Each node is
    /// given a random line. Plain or gzip.
    Coordinates {
        /// The file.
        file: String,
    },
    /// A square matrix of round-trip times in milliseconds. Each node is given a random row. Plain or gzip.
    Matrix {
        /// The file.
        file: String,
    },
}

/// A random factor on each packet's delay.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Jitter {
    /// No jitter.
    None,
    /// Adds a uniform delay up to this bound.
    #[serde(with = "values::uniform_jitter")]
    Uniform(Span),
    /// The delay times a lognormal factor of median 1.
    Lognormal {
        /// The standard deviation of the factor's logarithm.
        #[serde(default = "defaults::sigma")]
        sigma: f64,
    },
}

/// Which packets are lost.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Loss {
    /// Each packet is lost independently, with this chance.
    #[serde(with = "values::bernoulli")]
    Bernoulli(Chance),
    /// The Gilbert-Elliott model: good and bad spells of exponential length, each with its own loss.
    Burst {
        /// Loss in a good spell.
        #[serde(default = "defaults::per_mille::<1>")]
        good: Chance,
        /// Loss in a bad spell.
        #[serde(default = "defaults::per_mille::<200>")]
        bad: Chance,
        /// The mean length of a good spell.
        #[serde(default = "defaults::secs::<5>")]
        good_for: Span,
        /// The mean length of a bad spell.
        #[serde(default = "defaults::millis::<500>")]
        bad_for: Span,
    },
}

/// An access link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Bandwidth {
    /// Bits per second towards the network; 0 is unlimited.
    #[serde(with = "values::speed")]
    pub up: u64,
    /// Bits per second from the network; 0 is unlimited.
    #[serde(with = "values::speed")]
    pub down: u64,
    /// The queue size in bytes. A full downlink drops packets, and a full uplink blocks.
    #[serde(with = "values::bytes")]
    pub queue: u32,
}

/// The errors of a node's clocks.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockModel {
    /// Wall time's offset at the start, in milliseconds.
    #[serde(rename = "offset", with = "values::dist_ms")]
    pub offset_ms: Dist,
    /// How much faster the monotonic clock runs than true time, in parts per million.
    #[serde(with = "values::dist")]
    pub drift_ppm: Dist,
    /// The share of nodes that have no wall time of their own.
    pub without: Chance,
}
