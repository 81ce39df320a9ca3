//! A failure, as the outcome of a run lists it.

use serde::{Deserialize, Serialize};

use super::{Judged, Violation};

/// A violation, a failed assertion or a panic.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Wrong {
    /// The invariant, or the assertion.
    pub what: String,
    /// When it went wrong, in simulated seconds, if that was at a particular moment.
    pub at_s: Option<f64>,
    /// The node.
    pub node: Option<u32>,
    /// A description of the failure.
    pub detail: String,
    /// The number of the message concerned, if any.
    pub message: Option<u32>,
}

impl From<&Violation> for Wrong {
    fn from(violation: &Violation) -> Self {
        Self {
            what: violation.invariant.name().to_owned(),
            at_s: Some(violation.at.0 as f64 / 1e9),
            node: Some(violation.node),
            detail: violation.what.clone(),
            message: violation.number,
        }
    }
}

impl From<&Judged> for Wrong {
    fn from(failed: &Judged) -> Self {
        let detail = failed.measured.map_or_else(
            || "there was nothing to measure".to_owned(),
            |measured| format!("measured {measured:.6}"),
        );
        Self {
            what: failed.assert.clone(),
            at_s: None,
            node: None,
            detail,
            message: None,
        }
    }
}
