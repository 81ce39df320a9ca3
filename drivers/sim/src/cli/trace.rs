//! Exports a run for viewing: `run --html FILE` and `run --perfetto FILE`.

use std::path::PathBuf;

use super::output::Output;
use super::say;
use crate::play::{Played, Run};
use crate::report::{Film, page, perfetto, watch_run};
use crate::run::{Progress, QueueKind};

#[derive(Debug, clap::Args)]
pub(super) struct Look {
    /// Write the run as a self-contained HTML page
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Write the run for ui.perfetto.dev and chrome://tracing
    #[arg(long, value_name = "FILE")]
    perfetto: Option<PathBuf>,
    /// Keep at most this many trace entries for these exports; early packets make room first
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
    ) -> (Played, Option<Film>) {
        if self.html.is_none() && self.perfetto.is_none() {
            return (run.play_and_keep(queue, progress), None);
        }
        let (played, film) = watch_run(run, queue, self.trace_limit, progress);
        if film.is_none() {
            say::error("the run did not begin: there is nothing to look at");
        }
        (played, film)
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
