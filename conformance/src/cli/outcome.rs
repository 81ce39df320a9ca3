//! What `run` and `watch` show in a terminal: their progress, and each failure with its timeline.

use std::collections::BTreeSet;

use super::Loaded;
use super::progress::Progress;
use crate::files::stem;
use crate::judge::Status;
use crate::process::Fault;
use crate::profile::Extension;
use crate::report::failures_with;
use crate::run::{Outcome, Plan, Results, name, run_observed};
use crate::transcript::timeline;

/// Runs the cases, and shows the progress.
pub(super) fn play(
    plan: &Plan<'_>,
    extensions: &BTreeSet<Extension>,
    (files, transcripts): &Loaded,
) -> Result<Results, Fault> {
    let mut progress = Progress::start();
    run_observed(plan, extensions, files, transcripts, |done, all| {
        progress.report(|| {
            let failed = done.iter().filter(|case| case.status == Status::Fail);
            format!("{} of {all} cases, {} failed", done.len(), failed.count())
        });
    })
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
