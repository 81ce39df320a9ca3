//! The table `[[path]]`: what lies between a whole engine and the rest of the network.

use serde::{Deserialize, Serialize};

use super::defaults;
use super::format::values;
use crate::time::Span;

/// A node's path from the time `at` until the node's next entry.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PathEntry {
    pub(crate) node: u32,
    #[serde(default)]
    pub(crate) at: Span,
    /// The capacity towards the network.
    #[serde(default)]
    pub(crate) up: CapacityModel,
    /// The capacity towards the node.
    #[serde(default)]
    pub(crate) down: CapacityModel,
    /// How many packets may wait in each direction. Further ones are dropped.
    #[serde(default = "defaults::int::<1_000>")]
    pub(crate) queue_packets: u32,
    /// The delay in each direction.
    #[serde(default)]
    pub(crate) delay: Span,
    /// The greatest random addition to `delay`. No packet overtakes another.
    #[serde(default)]
    pub(crate) delay_spread: Span,
    /// What the node sends is held back and released at this interval.
    #[serde(default)]
    pub(crate) burst_interval: Span,
}

/// The capacity of one direction.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum CapacityModel {
    Constant {
        /// Bits per second; 0 is unlimited.
        #[serde(with = "values::speed")]
        speed: u64,
    },
    /// A trace with fades and outages, drawn from the seed.
    Mobile {
        /// Bits per second, in the long run.
        #[serde(with = "values::speed")]
        mean: u64,
    },
    /// A recorded trace.
    Trace { file: String },
}

impl Default for CapacityModel {
    fn default() -> Self {
        Self::Constant { speed: 0 }
    }
}

impl PathEntry {
    /// Each direction's key and capacity.
    pub(crate) const fn capacities(&self) -> [(&'static str, &CapacityModel); 2] {
        [("up", &self.up), ("down", &self.down)]
    }
}
