//! Exports a run for viewing: `run --html FILE` and `run --perfetto FILE`.

use std::path::PathBuf;

use anyhow::ensure;

use super::output::Output;
use super::say;
use crate::load::Run;
use crate::report::{Film, page, perfetto, watch_with_progress};
use crate::run::{Outcome, Progress, QueueKind};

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

impl Look {
    /// Plays a run, and records it if an export is asked for.
    pub(super) fn play(
        &self,
        run: &Run,
        queue: QueueKind,
        progress: Progress<'_>,
    ) -> anyhow::Result<(Outcome, Option<Film>)> {
        if self.html.is_none() && self.perfetto.is_none() {
            return Ok((run.play(queue, progress), None));
        }
        ensure!(
            run.fits_setup(),
            "a run with [engine] or [[event]] cannot be traced; look into it with `tom-sim replay`"
        );
        let (outcome, film) = watch_with_progress(&run.setup, queue, self.trace_limit, progress);
        if film.is_none() {
            say::error("the run did not begin: there is nothing to look at");
        }
        Ok((outcome, film))
    }

    pub(super) fn export(&self, film: &Film, output: Output) -> anyhow::Result<()> {
        if film.trace.dropped > 0 {
            say::error(&format!(
                "{} facts made room for later ones: --trace-limit keeps more",
                film.trace.dropped
            ));
        }
        if let Some(path) = &self.html {
            output.write(path, &page(film)?)?;
        }
        if let Some(path) = &self.perfetto {
            output.write(path, &perfetto(film)?)?;
        }
        Ok(())
    }
}
