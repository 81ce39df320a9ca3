//! The table `[[sessions]]`: how the whole engines of a profile come and go.

use serde::{Deserialize, Serialize};

use super::format::values;
use super::model::Dist;
use crate::draw::Chance;

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SessionsEntry {
    /// The profiles of these nodes.
    pub(crate) classes: Vec<String>,
    /// How long a node is online, in seconds.
    #[serde(rename = "up", with = "values::dist_s")]
    pub(crate) up_s: Dist,
    /// How long it is away.
    #[serde(rename = "down", with = "values::dist_s")]
    pub(crate) down_s: Dist,
    /// The chance that it falls asleep without notice. Otherwise its user stops it.
    #[serde(default)]
    pub(crate) sleeps: Chance,
    /// The chance that it returns at another address.
    #[serde(default)]
    pub(crate) moves: Chance,
    /// How many times the rate of `uniform` and `friends` traffic it writes.
    #[serde(default = "once")]
    pub(crate) writes: f64,
}

const fn once() -> f64 {
    1.0
}
