//! What `run` and `watch` share: they play the cases, and show their progress and each failure with its timeline.

use anyhow::Result;

use super::link::{self, RealNode};
use super::progress::Progress;
use super::{Loaded, Sources};
use crate::behaviour;
use crate::files::stem;
use crate::judge::Status;
use crate::process::Fault;
use crate::profile::Asked;
use crate::record::soak;
use crate::report::failures_with;
use crate::run::{Outcome, Plan, Results, name, run_observed, vectors_v2};
use crate::transcript::timeline;

/// What a plan does not say.
pub(super) struct Scope<'a> {
    pub(super) asked: &'a Asked,
    pub(super) seed: u64,
    /// Whether the floods, networks and soak tests run.
    pub(super) soaks: bool,
    /// The node whose link is tested at the end.
    pub(super) node: Option<&'a RealNode>,
}

/// The vectors and transcripts of the version that is asked for.
pub(super) fn load(sources: &Sources, asked: &Asked) -> Result<Loaded> {
    match asked {
        Asked::V1(_) => sources.load(),
        Asked::V2(profile, _) => Ok((vectors_v2::of(*profile, &sources.vectors()?)?, Vec::new())),
    }
}

/// Runs the cases, and shows the progress.
pub(super) fn play(
    plan: &Plan<'_>,
    scope: &Scope<'_>,
    (files, transcripts): &Loaded,
) -> Result<Results, Fault> {
    let mut progress = Progress::start();
    let mut tally = run_observed(plan, scope.asked, files, transcripts, |done, all| {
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
        let count = behaviour::count_long_cases(&tally) + soak::count(scope.asked);
        tally.leave_out("no-soak", count);
    }
    if let Some(node) = scope.node {
        link::test(&mut tally, node);
    }
    Ok(tally.finish())
}

/// Lists up to `most` failures.
pub(super) fn failures(results: &Results, loaded: &Loaded, most: usize) -> String {
    failures_with(results, most, |outcome| steps_before(outcome, loaded))
}

/// The steps that led to a failure. A single request has none.
fn steps_before(outcome: &Outcome, (files, transcripts): &Loaded) -> String {
    for (path, transcript) in transcripts {
        if stem(path) == outcome.case {
            return timeline::before(transcript, outcome.diff.as_ref(), &outcome.case);
        }
    }
    for (path, file) in files {
        if let Some(case) = file.cases().find(|case| name(path, case) == outcome.case) {
            return timeline::of_story(case, timeline::SHOWN_STEPS);
        }
    }
    String::new()
}
