//! The table `[[node]]`: one node that differs from its profile for its whole life.

use serde::{Deserialize, Serialize};

use super::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeEntry {
    pub(crate) node: u32,
    pub(crate) settings: Settings,
}
