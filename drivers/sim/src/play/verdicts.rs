//! What the judges have found.

use std::collections::BTreeSet;

use super::recovery::Subject;
use crate::check::Violation;

#[derive(Default)]
pub(super) struct Verdicts {
    /// The first violation that is not known, which ends the run.
    pub(super) violation: Option<Violation>,
    /// The known failures that have come up.
    pub(super) known: BTreeSet<String>,
    /// The promises that have had a verdict, each with its recipient.
    pub(super) judged: BTreeSet<(Subject, u32)>,
}
