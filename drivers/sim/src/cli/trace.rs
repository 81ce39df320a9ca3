//! Exports a run for viewing: `run --html FILE` and `run --perfetto FILE`.

use std::path::{Path, PathBuf};

use anyhow::Context;

use super::say;
use crate::load::Loaded;
use crate::report::{page, perfetto, watch};
use crate::run::{Outcome, QueueKind};

#[derive(Debug, clap::Args)]
pub(super) struct Look {
    /// Write the run as a self-contained HTML page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Write the run for ui.perfetto.dev and chrome://tracing
    #[arg(long, value_name = "FILE")]
    perfetto: Option<PathBuf>,
    /// Keep at most this many of the latest trace entries for these exports
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    trace_limit: usize,
}

/// Runs a scenario and writes the exports.
pub(super) fn run(
    args: &Look,
    loaded: &Loaded,
    seed: u64,
    queue: QueueKind,
) -> anyhow::Result<Outcome> {
    if args.html.is_none() && args.perfetto.is_none() {
        return Ok(loaded.run(seed, queue)?);
    }
    let (outcome, film) = watch(&loaded.setup(seed)?, queue, args.trace_limit);
    let Some(film) = film else {
        say::error("the run did not begin: there is nothing to look at");
        return Ok(outcome);
    };
    if film.trace.dropped > 0 {
        say::error(&format!(
            "{} facts made room for later ones: --trace-limit keeps more",
            film.trace.dropped
        ));
    }
    if let Some(path) = &args.html {
        write(path, &page(&film)?)?;
    }
    if let Some(path) = &args.perfetto {
        write(path, &perfetto(&film)?)?;
    }
    Ok(outcome)
}

fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    std::fs::write(path, text).with_context(|| format!("{}: cannot be written", path.display()))
}
