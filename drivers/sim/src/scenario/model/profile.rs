//! The kinds of nodes.

use serde::{Deserialize, Serialize};

use super::{Bandwidth, ClockModel, Dist};
use crate::draw::Chance;
use crate::scenario::defaults;
use crate::scenario::format::values;
use crate::time::Span;

/// A kind of node.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Profile {
    /// The profile's name in reports.
    pub class: String,
    /// The share of all nodes that have this profile. The shares of all profiles sum to 1.
    #[serde(with = "values::share")]
    pub share: f64,
    /// The capacities of the node's tables.
    pub size: Size,
    /// Whether the node forwards for others.
    pub relays: bool,
    /// The service level that the node announces in the open network, from 0 (none) to 4 (server).
    pub service: u32,
    /// Whether the node stores records and restores them after a restart.
    pub durable: bool,
    /// The kind of NAT that the node is behind.
    pub nat: Nat,
    /// The time awake and the period. Each node has its own phase.
    #[serde(with = "values::duty")]
    pub duty: Option<(Span, Span)>,
    /// The node's access link, if it differs from the topology's.
    pub bandwidth: Option<Bandwidth>,
    /// The node's clocks, if they differ from the topology's.
    pub clock: Option<ClockModel>,
    /// The time the node's application needs to confirm a message, in milliseconds.
    #[serde(rename = "takes_after", with = "values::dist_ms")]
    pub takes_after_ms: Dist,
    /// The chance that the node's application marks a message as read.
    pub reads: Chance,
    /// The node's radio. On a transport other than `radio`, a node with a radio is a gateway, unless its NAT is
    /// `blocked`.
    #[serde(deserialize_with = "values::radio")]
    pub radio: Option<Radio>,
}

/// Named capacities.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Size {
    /// A machine that relays for thousands.
    Server,
    /// A computer.
    Desktop,
    /// A phone.
    Phone,
    /// A microcontroller that relays.
    Mcu,
    /// A full simulated node: at most 16 KB when idle.
    #[default]
    SimFull,
    /// A light simulated node: at most 8 KB when idle.
    SimLight,
    /// Every table at its legal minimum.
    Starved,
}

/// A kind of NAT, by its mapping and filtering (RFC 4787).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Nat {
    /// No NAT.
    #[default]
    None,
    /// One outer port for all destinations; anybody may answer.
    FullCone,
    /// One outer port for all destinations. Only addresses that the node has sent to may answer.
    Restricted,
    /// One outer port for all destinations. Only addresses and ports that the node has sent to may answer.
    PortRestricted,
    /// One outer port per destination. Only that destination may answer.
    Symmetric,
    /// A port-restricted home NAT behind the provider's symmetric NAT.
    Cgnat,
    /// No UDP at all.
    Blocked,
}

/// A LoRa radio.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default = "defaults::radio", deny_unknown_fields)]
pub struct Radio {
    /// Spreading factor, 7 to 12.
    pub sf: u8,
    /// Bandwidth in Hz.
    pub bandwidth: u32,
    /// The coding rate's denominator, 5 to 8.
    pub coding: u8,
    /// The share of time that the radio may transmit, in parts of 2^32: 1 % in EU868.
    pub duty: Chance,
}
