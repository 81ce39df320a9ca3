//! `tom-sim report`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};

use super::output::Output;
use super::say;
use crate::report::{Runs, families, markdown, read, sheet};
use crate::scenario::error::did_you_mean;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The outcomes: a file with one per line, or a directory that `sweep --out` or `run --out` wrote
    #[arg(value_name = "DIR|FILE")]
    outcomes: PathBuf,
    /// Compare with these outcomes, on the same seeds
    #[arg(long, value_name = "DIR|FILE")]
    against: Option<PathBuf>,
    /// Write Markdown for a comment instead of a page
    #[arg(long)]
    markdown: bool,
    /// The output file; the default is stdout
    #[arg(long, value_name = "FILE", required_unless_present = "markdown")]
    out: Option<PathBuf>,
    /// Skip lines that are not outcomes
    #[arg(long)]
    skip_bad: bool,
    /// Plot these metrics across the values of `sweep --set`, instead of the usual and the asserted ones
    #[arg(long = "metric", value_delimiter = ',', value_name = "NAME,..")]
    metrics: Vec<String>,
    #[command(flatten)]
    output: Output,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let runs = load(&args.outcomes, args.skip_bad)?;
    let against = args
        .against
        .as_deref()
        .map(|path| load(path, args.skip_bad));
    let against = against.transpose()?;
    check_metrics(&runs, &args.metrics)?;
    let text = if args.markdown {
        markdown(&runs, against.as_ref(), &args.metrics)
    } else {
        sheet(&runs, against.as_ref(), &args.metrics)
    };
    match &args.out {
        Some(path) => args.output.write(path, &text)?,
        None => say::line(text.trim_end()),
    }
    Ok(0)
}

fn check_metrics(runs: &Runs, metrics: &[String]) -> anyhow::Result<()> {
    ensure!(
        metrics.is_empty() || !families(runs, metrics).is_empty(),
        "--metric needs the outcomes of a sweep with --set key=a,b,c"
    );
    let outcomes = runs.by.values().flat_map(|seeds| seeds.values());
    let known: BTreeSet<&String> = outcomes
        .flat_map(|outcome| outcome.metrics.keys())
        .collect();
    if let Some(unknown) = metrics.iter().find(|metric| !known.contains(metric)) {
        let remedy = did_you_mean(unknown, known.into_iter().map(String::as_str));
        bail!("no run has the metric `{unknown}`; {remedy}");
    }
    Ok(())
}

fn load(path: &Path, skip: bool) -> anyhow::Result<Runs> {
    let (runs, skipped) =
        read(path, skip).context("nothing was written; --skip-bad goes on without such lines")?;
    for unread in skipped {
        say::error(&format!("skipped: {unread}"));
    }
    Ok(runs)
}
