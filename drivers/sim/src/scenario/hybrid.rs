//! The table `[hybrid]`: bare cores with hybrid encryption, and a wiretap on all their links.

use serde::{Deserialize, Serialize};
use tom_core::api::Policy;

use super::model::Profile;

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HybridOptions {
    pub(crate) policy: HybridPolicy,
    /// The classes of the profiles that stay classical.
    pub(crate) classical: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HybridPolicy {
    /// No node has a pair key, which shows what the wiretap can read.
    Off,
    #[default]
    Prefer,
    Require,
}

impl HybridOptions {
    pub(crate) fn policy_of(&self, profile: &Profile) -> Option<Policy> {
        match self.policy {
            _ if self.classical.contains(&profile.class) => None,
            HybridPolicy::Off => None,
            HybridPolicy::Prefer => Some(Policy::Prefer),
            HybridPolicy::Require => Some(Policy::Require),
        }
    }
}
