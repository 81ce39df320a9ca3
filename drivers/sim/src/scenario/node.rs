//! The table `[[node]]`: one node that differs from its profile for its whole life.

use serde::{Deserialize, Serialize};

use super::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NodeEntry {
    pub(crate) node: u32,
    pub(crate) settings: Settings,
    /// It holds only in the second play of twins, and replaces the node's other table there.
    #[serde(default)]
    pub(crate) twin: bool,
}

impl NodeEntry {
    pub(crate) const fn new(node: u32, settings: Settings) -> Self {
        Self {
            node,
            settings,
            twin: false,
        }
    }
}
