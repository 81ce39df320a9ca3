//! What `run` and `watch` share: they play the cases of a profile, and show their progress.

use super::link::{self, RealNode};
use super::progress::Progress;
use crate::judge::Status;
use crate::process::Fault;
use crate::run::vectors::Vector;
use crate::run::{Plan, Results, run_vectors};
use crate::{behaviour, soak};

/// What a plan does not say.
pub(super) struct Scope<'a> {
    pub(super) seed: u64,
    /// Whether the floods, networks and soak tests run.
    pub(super) soaks: bool,
    /// The node whose link is tested at the end.
    pub(super) node: Option<&'a RealNode>,
}

/// Runs the cases, and shows the progress.
pub(super) fn play(
    plan: &Plan<'_>,
    scope: &Scope<'_>,
    vectors: &[Vector],
) -> Result<Results, Fault> {
    let mut progress = Progress::start();
    let mut tally = run_vectors(plan, vectors, |done, all| {
        progress.report(|| {
            let failed = done.iter().filter(|case| case.status == Status::Fail);
            format!("{} of {all} cases, {} failed", done.len(), failed.count())
        });
    })?;
    behaviour::run_dialogues(&mut tally, scope.seed);
    if scope.soaks {
        behaviour::run_long_cases(&mut tally, scope.seed);
        soak::run(&mut tally, scope.seed);
    } else {
        let count = behaviour::count_long_cases(plan.profile) + soak::count(plan.profile);
        tally.leave_out("no-soak", count);
    }
    if let Some(node) = scope.node.filter(|_| plan.profile.has_node()) {
        link::test(&mut tally, node);
    }
    Ok(tally.finish())
}
