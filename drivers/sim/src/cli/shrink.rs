//! `tom-sim shrink`: the smallest run that fails in the same way.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context;
use indicatif::{ProgressBar, ProgressStyle};
use tom_host::duration;

use super::output::Output;
use super::replay::{Again, saved, told};
use super::say;
use crate::repro::Repro;
use crate::run::Outcome;
use crate::scenario::model::SuiteKind;
use crate::shrink::{Options, Predicate, Progress, Smallest, shrink, shrink_run};
use crate::world::Setup;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The .repro file, or a scenario file
    file: PathBuf,
    /// The seed, for a scenario file
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Override the file's cryptographic suite
    #[arg(long, value_parser = super::load::suite, value_name = "real|real-memo|sim-fast")]
    suite: Option<SuiteKind>,
    /// The time limit; the smallest failure found by then is written
    #[arg(long, value_name = "DURATION", default_value = "10min", value_parser = duration::or_seconds)]
    budget: Duration,
    /// Parallel runs; 0: one per core
    #[arg(long, default_value_t = 0)]
    jobs: usize,
    /// The output file; the default is a .small.repro beside the input
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Show no progress
    #[arg(long, short)]
    quiet: bool,
    #[command(flatten)]
    output: Output,
}

/// `a/b.repro` becomes `a/b.small.repro`.
fn beside(file: &Path, seed: u64) -> PathBuf {
    match file.extension() {
        Some(extension) if extension == "repro" => file.with_extension("small.repro"),
        _ => file.with_extension(format!("{seed}.small.repro")),
    }
}

/// Writes a run to a file atomically.
fn write(path: &Path, setup: &Setup, outcome: &Outcome) -> anyhow::Result<()> {
    let part = path.with_added_extension("part");
    std::fs::write(&part, Repro::of(setup, outcome).to_string())
        .and_then(|()| std::fs::rename(&part, path))
        .with_context(|| format!("{}: cannot be written", path.display()))
}

pub(super) fn print(smallest: &Smallest) {
    let Smallest { run, probes, .. } = smallest;
    say::line(&told(&smallest.outcome));
    for table in run.plan.node_lines() {
        say::line(&format!("  {table}"));
    }
    for event in &run.plan.events {
        say::line(&format!("  {},", event.to_line()));
    }
    for external in &run.setup.schedule.externals {
        say::line(&format!("  {external}"));
    }
    let events = run.plan.events.len() + run.setup.schedule.externals.len();
    let nodes = run.plan.scenario.topology.nodes;
    let ending = if smallest.is_done {
        ""
    } else {
        "; more may go with a larger --budget"
    };
    say::line(&format!(
        "{events} events and {nodes} nodes are left after {probes} probes{ending}"
    ));
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let again = Again::read(&args.file, args.seed, args.suite)?;
    let expect = again.expect.as_ref();
    let predicate = expect.and_then(|e| Predicate::new(e.verdict, &e.what, &e.detail));
    let out = args.out.clone();
    let out = out.unwrap_or_else(|| beside(&args.file, args.seed));
    args.output.ensure_free(&out)?;
    if !again.run.fits_setup() {
        let smallest = shrink_run(again.run, args.budget)?;
        print(&smallest);
        args.output
            .write(&out, &saved(&smallest.run, &smallest.outcome))?;
        say::line(&format!("tom-sim replay {}", out.display()));
        return Ok(0);
    }
    let bar = if args.quiet {
        ProgressBar::hidden()
    } else {
        ProgressBar::new(args.budget.as_secs())
    };
    if let Ok(style) = ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} s") {
        bar.set_style(style);
    }
    let failed = AtomicBool::new(false);
    let progress = |now: &Progress| {
        bar.set_position(now.seconds as u64);
        bar.set_message(format!(
            "{}: {} events, {} nodes, {} probes",
            now.stage, now.externals, now.nodes, now.probes
        ));
    };
    // If the command is interrupted, the file has the smallest failure so far.
    let better = |setup: &Setup, outcome: &Outcome| {
        if let Err(error) = write(&out, setup, outcome) {
            say::error(&format!("{error:#}"));
            failed.store(true, Ordering::Relaxed);
        }
    };
    if matches!(predicate, Some(Predicate::Panic(_))) {
        // Otherwise every probe that panics would print a message.
        std::panic::set_hook(Box::new(|_| {}));
    }
    let options = Options {
        budget: args.budget,
        jobs: crate::parallel::threads(args.jobs),
        predicate,
        another: None,
        stop: Some(&failed),
        progress: Some(&progress),
        better: Some(&better),
    };
    let before = again.run.setup.schedule.externals.len();
    let shrunk = shrink(&again.run.setup, &options)?;
    bar.finish_and_clear();
    if failed.load(Ordering::Relaxed) {
        anyhow::bail!("{}: cannot be written", out.display());
    }
    write(&out, &shrunk.setup, &shrunk.outcome)?;
    say::line(&told(&shrunk.outcome));
    for external in &shrunk.externals {
        say::line(&format!("  {external}"));
    }
    say::line(&format!(
        "{before} external events became {}, {} nodes {}; {} probes in {:.1} s{}",
        shrunk.externals.len(),
        again.run.setup.scenario.topology.nodes as usize - again.run.setup.absent.len(),
        shrunk.nodes,
        shrunk.probes,
        shrunk.seconds,
        if shrunk.done {
            ""
        } else {
            "; the budget was over before nothing more went"
        }
    ));
    say::line(&format!("tom-sim replay {}", out.display()));
    Ok(0)
}
