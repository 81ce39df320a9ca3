//! `tom-sim run`.

use std::mem::ManuallyDrop;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::Context;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use super::output::{Output, essence};
use super::overrides::{Overrides, warn};
use super::{code, replay, say, trace};
use crate::check::Account;
use crate::parallel::threads_for;
use crate::play::{Played, Run};
use crate::report::shown;
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::Head;
use crate::scenario::names::{MESSAGES, Measure, SPENT, TABLE, measure, unit};
use crate::sim::Sim;
use crate::tables::Tables;
use crate::time::Time;

const MAX_THREADS: usize = 1_024;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The scenario file
    scenario: PathBuf,
    /// The seed: the same seed gives the same run
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    overrides: Overrides,
    /// Order events with the plain heap: slower, with the same result
    #[arg(long)]
    heap: bool,
    /// Threads for whole engines, with the same result for any number; 0: one per core, in a large network
    #[arg(long, default_value_t = 0, value_name = "N", value_parser = threads)]
    threads: usize,
    /// Let each whole engine compute all its cryptography: slower, with the same result
    #[arg(long)]
    no_memo: bool,
    /// Report the progress also if standard error is no terminal
    #[arg(long)]
    progress: bool,
    /// Write metrics.csv into this directory, and for whole engines messages.csv and nodes.csv
    #[arg(long, value_name = "DIR")]
    tables: Option<PathBuf>,
    /// Write the outcome as JSON into this directory, and a failure as .repro
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Write the run as a .repro file for `tom-sim replay`, whether it fails or not
    #[arg(long, value_name = "FILE")]
    repro: Option<PathBuf>,
    /// Print the outcome as JSON
    #[arg(long)]
    json: bool,
    /// Fail unless the run's hash is this
    #[arg(long, value_name = "HEX")]
    expect_hash: Option<String>,
    /// Restore a share of the nodes from backups of this age, such as 5min,3min,10%,2min
    #[arg(long, value_name = "AT,AGE,SHARE[,EVERY]", conflicts_with_all = ["out", "html", "perfetto"])]
    restore: Vec<crate::world::Restores>,
    #[command(flatten)]
    look: trace::Look,
    #[command(flatten)]
    output: Output,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let loaded = args.overrides.only_variant(&args.scenario)?;
    let loaded = loaded.with_restores(&args.restore)?;
    let queue = if args.heap {
        QueueKind::Heap
    } else {
        QueueKind::Wheel
    };
    let mut run = loaded.prepare(args.seed)?;
    warn(&run, &loaded);
    run.has_memo = !args.no_memo;
    run.threads = match args.threads {
        0 => threads_for(run.plan.scenario.topology.nodes),
        threads => threads,
    };
    if run.plan.engine.is_none() && (args.threads > 1 || args.no_memo) {
        say::error(
            "warning: --threads and --no-memo are for whole engines, and this scenario has bare cores",
        );
    }
    if let Some(dir) = &args.tables {
        make_dir(dir)?;
    }
    #[expect(clippy::disallowed_methods, reason = "it is only printed")]
    let began = Instant::now();
    let bar = progress_bar(&run.plan.scenario.scenario);
    let (played, film) = args
        .look
        .play(&run, queue, &|now| advance(&bar, now, args.progress));
    drop(bar);
    let Played {
        outcome,
        sim,
        serial_share,
    } = played;
    // The process ends soon, and freeing thousands of nodes takes seconds.
    let mut sim = ManuallyDrop::new(sim);
    // First, since a reader that stops early ends the command.
    let written = args
        .tables
        .iter()
        .try_for_each(|dir| write_tables(dir, &outcome, sim.as_mut(), args.output));
    if args.json {
        say::line(&json(&outcome));
    } else {
        print(&outcome);
        if let Some(share) = serial_share {
            let (threads, seconds, percent) =
                (run.threads, began.elapsed().as_secs_f64(), 100.0 * share);
            say::line(&format!(
                "  {threads} threads took {seconds:.1} s; {percent:.1} % of the work was serial"
            ));
        }
    }
    if let Some(dir) = &args.out {
        save(dir, &run, &outcome, args.output)?;
    }
    if let Some(path) = &args.repro {
        args.output.write(path, &replay::saved(&run, &outcome))?;
    }
    if let Some(film) = &film {
        args.look.export(film, args.output)?;
    }
    written?;
    let xfail = loaded.scenario.scenario.xfail.as_deref();
    let mut exit = match (outcome.verdict, xfail) {
        (Verdict::Passed, Some(waits_for)) => {
            say::error(&format!(
                "it passed, though it is expected to fail until {waits_for}: remove `xfail`"
            ));
            code(Verdict::Failed)
        }
        (Verdict::Failed | Verdict::Liveness, Some(waits_for)) => {
            say::error(&format!("fails as expected until {waits_for}"));
            0
        }
        (verdict, _) => code(verdict),
    };
    if let Some(expected) = args.expect_hash.as_ref().filter(|h| **h != outcome.hash) {
        say::error(&format!("the hash is {}, not {expected}", outcome.hash));
        exit = code(Verdict::Failed);
    }
    Ok(exit)
}

fn threads(text: &str) -> Result<usize, String> {
    let count = text.parse().ok().filter(|count| *count <= MAX_THREADS);
    count.ok_or_else(|| format!("write 0 to {MAX_THREADS}"))
}

fn make_dir(dir: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(dir).with_context(|| format!("{}: cannot be made", dir.display()))
}

/// A file that holds another result does not keep the others from being written.
fn write_tables(
    dir: &Path,
    outcome: &Outcome,
    sim: Option<&mut Sim>,
    output: Output,
) -> anyhow::Result<()> {
    let count = if sim.is_some() { 3 } else { 1 };
    if sim.is_none() {
        say::error(
            "warning: only metrics.csv is written, since messages.csv and nodes.csv need whole engines",
        );
    }
    let tables = Tables::new(outcome, sim);
    let files = tables.files().into_iter().take(count);
    let written: Vec<_> = files
        .map(|(name, table)| output.write(&dir.join(name), &table.to_csv()))
        .collect();
    written.into_iter().collect()
}

/// In place of a hidden bar, a line can mark each tenth of the run.
fn advance(bar: &ProgressBar, now: Time, prints_lines: bool) {
    let (seconds, all) = (now.as_secs(), bar.length().unwrap_or(0).max(1));
    if prints_lines && bar.is_hidden() && 10 * seconds / all > 10 * bar.position() / all {
        say::error(&format!("{seconds} of {all} simulated s"));
    }
    bar.set_position(seconds);
}

/// Only a terminal shows it.
fn progress_bar(head: &Head) -> ProgressBar {
    let bar = ProgressBar::new(head.duration.as_secs()).with_finish(ProgressFinish::AndClear);
    let template = "{wide_bar} {pos}/{len} simulated s, {eta} left";
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
    bar.tick();
    bar
}

fn save(dir: &Path, run: &Run, outcome: &Outcome, output: Output) -> anyhow::Result<()> {
    make_dir(dir)?;
    let name = outcome.scenario.replace(['/', '\\'], "_");
    let path = dir.join(format!("{name}-{}.json", outcome.seed));
    let text = json(outcome);
    let earlier = std::fs::read_to_string(&path).unwrap_or_default();
    if essence(&earlier).ok() != Some(essence(&text)?) {
        output.write(&path, &text)?;
    }
    if let Some(path) = replay::keep(dir, run, outcome, output)? {
        say::error(&format!(
            "to play it again: tom-sim replay {}",
            path.display()
        ));
    }
    Ok(())
}

/// A value as JSON has it, and its unit.
fn with_unit(metric: &str, value: f64) -> String {
    let unit = match measure(metric) {
        Measure::Ratio => format!("({})", shown(metric, value)),
        Measure::Seconds => "s".to_owned(),
        Measure::Number => unit(metric).to_owned(),
    };
    format!("{value:.6} {unit}").trim_end().to_owned()
}

/// An outcome as one JSON object.
pub(super) fn json(outcome: &Outcome) -> String {
    serde_json::to_string_pretty(outcome).unwrap_or_default()
}

fn print(outcome: &Outcome) {
    say::line(&format!(
        "{} seed {}: {:?}, {} nodes, {:.0} simulated s in {:.2} s of CPU time, {} events, hash {}",
        outcome.scenario,
        outcome.seed,
        outcome.verdict,
        outcome.nodes,
        outcome.simulated_s,
        outcome.cpu_s,
        outcome.events,
        outcome.hash,
    ));
    for wrong in &outcome.wrong {
        let at = wrong.at_s.map(|at| format!(" at {at:.3} s"));
        let node = wrong.node.map(|node| format!(" at node {node}"));
        say::line(&format!(
            "  WRONG {}{}{}: {}",
            wrong.what,
            at.unwrap_or_default(),
            node.unwrap_or_default(),
            wrong.detail
        ));
    }
    say::line(&format!("  messages: {}", Account::sum([&outcome.metrics])));
    let mut warm = Vec::new();
    for (name, value) in &outcome.metrics {
        match name.strip_prefix(SPENT) {
            Some(purpose) => warm.push(format!("{purpose} {:.1}", value / 1e3)),
            // Three for each table would bury the rest. `--json` has them.
            None if name.starts_with(TABLE) => {}
            None if name.starts_with(MESSAGES) => {}
            None => say::line(&format!("  {name:<24} {}", with_unit(name, *value))),
        }
    }
    let figures = outcome
        .asserts
        .iter()
        .filter(|words| words.starts_with("metric"));
    for (assert, measured) in figures.zip(&outcome.measured) {
        let metric = assert.split(' ').nth(1).unwrap_or_default();
        let measured =
            measured.map_or_else(|| "nothing".to_owned(), |value| with_unit(metric, value));
        say::line(&format!("  {assert}: {measured}"));
    }
    for assert in &outcome.asserts {
        let situation = assert.strip_prefix("sometimes ");
        if situation.is_some_and(|name| outcome.situations.get(name) == Some(&0)) {
            say::line(&format!(
                "  {assert}: not with this seed; only a sweep fails for that"
            ));
        }
    }
    let spent: Vec<String> = outcome
        .spent
        .iter()
        .map(|(name, bytes)| format!("{name} {:.1}", *bytes as f64 / 1e3))
        .collect();
    say::line(&format!("  kB on links: {}", spent.join(", ")));
    if !warm.is_empty() {
        say::line(&format!("  kB since the warm-up: {}", warm.join(", ")));
    }
    let came_up: Vec<String> = outcome
        .situations
        .iter()
        .filter(|(_, times)| **times > 0)
        .map(|(name, times)| format!("{name} {times}"))
        .collect();
    if !outcome.situations.is_empty() {
        say::line(&format!("  came up: {}", came_up.join(", ")));
    }
}
