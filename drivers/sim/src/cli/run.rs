//! `tom-sim run`.

use std::path::{Path, PathBuf};

use anyhow::Context;
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};

use super::output::{Output, essence};
use super::overrides::{Overrides, warn};
use super::{code, replay, say, trace};
use crate::check::Account;
use crate::load::Run;
use crate::report::shown;
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::Head;
use crate::scenario::names::{MESSAGES, Measure, SPENT, TABLE, measure, unit};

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
    let run = loaded.prepare(args.seed)?;
    warn(&run, &loaded);
    let bar = progress_bar(&run.plan.scenario.scenario);
    let (outcome, film) = args
        .look
        .play(&run, queue, &|now| bar.set_position(now.as_secs()));
    drop(bar);
    if args.json {
        say::line(&json(&outcome));
    } else {
        print(&outcome);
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
    std::fs::create_dir_all(dir).with_context(|| format!("{}: cannot be made", dir.display()))?;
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
        "{} seed {}: {:?}, {} nodes, {:.0} simulated s in {:.2} s, {} events, hash {}",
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
