//! The table `[hunt]`: the seed draws the network and the events, and the promises of recovery judge them.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HuntOptions {
    /// The seeds that are multiples of this draw a town. With 0 none does.
    pub(crate) town_every: u32,
    pub(crate) known: Vec<KnownFailure>,
}

impl Default for HuntOptions {
    fn default() -> Self {
        Self {
            town_every: 30,
            known: Vec::new(),
        }
    }
}

/// A fault of the product that is not mended yet. It is counted, and fails no run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnownFailure {
    pub(crate) name: String,
    /// The violation's text has one of these in it.
    says: Vec<String>,
    /// One of these kinds of fault has struck a node that it concerns, or the network. If empty, none need have.
    #[serde(default)]
    pub(crate) after: Vec<String>,
    /// This table has been full at some node.
    pub(crate) full: Option<String>,
}

impl KnownFailure {
    pub(crate) fn explains(&self, violation: &str, has_struck: impl Fn(&str) -> bool) -> bool {
        let has_cause = self.after.is_empty() || self.after.iter().any(|kind| has_struck(kind));
        has_cause && self.says.iter().any(|words| violation.contains(words))
    }
}
