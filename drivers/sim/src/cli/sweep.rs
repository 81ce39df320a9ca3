//! `tom-sim sweep`: many seeds, on all cores.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use anyhow::{Context, ensure};
use indicatif::{ProgressBar, ProgressStyle};

use super::load::Loaded;
use super::output::Output;
use super::overrides::{Overrides, warn};
use super::sink::Sink;
use super::{code, say};
use crate::check::Account;
use crate::play::Played;
use crate::report::{Runs, families, shown, without_unit};
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::Assert;
use crate::tables::Tables;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The scenario files
    #[arg(required = true)]
    scenarios: Vec<PathBuf>,
    /// The seeds, both ends included
    #[arg(long, value_parser = seeds, default_value = "1..10", value_name = "A..B")]
    seeds: RangeInclusive<u64>,
    /// Parallel runs; 0: one per core
    #[arg(long, default_value_t = 0)]
    jobs: usize,
    #[command(flatten)]
    overrides: Overrides,
    /// Add to outcomes.jsonl, outcomes.csv and metrics.csv in this directory as runs end, and write a
    /// .repro for each failure
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Also add the rows of whole engines to messages.csv and nodes.csv there
    #[arg(long, requires = "out")]
    tables: bool,
    /// Run each seed again with the plain heap, whole engines also on eight threads and without the memo, and compare
    #[arg(long)]
    twice: bool,
    /// Fail only if an invariant breaks or a run crashes. On new seeds, rates and other goals can be
    /// missed by chance
    #[arg(long)]
    invariants_only: bool,
    /// Print only failures
    #[arg(long, short)]
    quiet: bool,
    #[command(flatten)]
    output: Output,
}

/// Reads `A..B`.
pub(super) fn seeds(text: &str) -> Result<RangeInclusive<u64>, String> {
    let parse = |text: &str| text.parse::<u64>().map_err(|error| error.to_string());
    let (first, last) = match text.split_once("..") {
        Some((first, last)) => (parse(first)?, parse(last.trim_start_matches('='))?),
        None => (parse(text)?, parse(text)?),
    };
    if first > last {
        return Err(format!("{first} is after {last}"));
    }
    Ok(first..=last)
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let mut scenarios = Vec::new();
    for path in &args.scenarios {
        match args.overrides.variants(path) {
            Err(error) if is_absent(&error) && args.scenarios.len() > 1 => {
                say::line(&format!("skipped: {error}"));
            }
            variants => scenarios.extend(variants?),
        }
    }
    ensure!(!scenarios.is_empty(), "all scenarios were skipped");
    // A mistake in the last scenario shows now, and not after hours.
    for loaded in &scenarios {
        warn(&loaded.prepare(*args.seeds.start())?, loaded);
    }
    let keys = args.overrides.keys();
    let open = |dir: &PathBuf| Sink::open(dir, &keys, args.tables, args.output);
    let mut sink = args.out.as_ref().map(open).transpose()?;
    let mut worst = 0;
    let mut varied = Runs::default();
    for loaded in &scenarios {
        let outcomes = sweep(args, loaded, sink.as_mut())?;
        worst = worst.max(judge(args, loaded, &outcomes));
        if !keys.is_empty() && !args.quiet {
            for outcome in outcomes {
                let key = (outcome.scenario.clone(), outcome.suite.clone());
                varied
                    .by
                    .entry(key)
                    .or_default()
                    .insert(outcome.seed, outcome);
            }
        }
    }
    across(&varied);
    Ok(worst)
}

/// An external data file is missing.
fn is_absent(error: &anyhow::Error) -> bool {
    let error = error.downcast_ref::<crate::scenario::ScenarioError>();
    error.is_some_and(|error| error.absent)
}

/// Plays one scenario with all seeds.
fn sweep(
    args: &Args,
    loaded: &Loaded,
    mut sink: Option<&mut Sink>,
) -> anyhow::Result<Vec<Outcome>> {
    let (first, last) = (*args.seeds.start(), *args.seeds.end());
    let count = last - first + 1;
    let bar = if args.quiet {
        ProgressBar::hidden()
    } else {
        ProgressBar::new(count)
    };
    if let Ok(style) = ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} {eta} left") {
        bar.set_style(style);
    }
    bar.set_message(loaded.scenario.scenario.name.clone());
    let has_settings = !args.overrides.keys().is_empty();
    // Outcomes are written at once, so that they survive whatever happens later.
    let finished = |(outcome, tables): &mut (Outcome, Option<Tables>)| {
        bar.inc(1);
        match (sink.as_mut(), tables.take()) {
            (Some(sink), Some(tables)) => sink.put(outcome, &tables, has_settings),
            _ => Ok(()),
        }
    };
    let play = |seed| one(loaded, seed, args);
    let results = crate::parallel::each_seed(&args.seeds, args.jobs, play, finished);
    bar.finish_and_clear();
    Ok(results?.into_iter().map(|(outcome, _)| outcome).collect())
}

/// Runs one seed, twice if requested. A failure is saved. There are tables if there is a folder for them.
fn one(loaded: &Loaded, seed: u64, args: &Args) -> anyhow::Result<(Outcome, Option<Tables>)> {
    let run = loaded
        .prepare(seed)
        .with_context(|| format!("seed {seed}"))?;
    let Played {
        mut outcome,
        mut sim,
        ..
    } = run.play_and_keep(QueueKind::Wheel, &|_| {});
    let engines = sim.as_mut().filter(|_| args.tables);
    let tables = args.out.is_some().then(|| Tables::new(&outcome, engines));
    drop(sim);
    if args.twice {
        crate::shrink::compare_with_heap(&mut outcome, &run.play_otherwise());
    }
    if let Some(dir) = &args.out {
        super::replay::keep(dir, &run, &outcome, args.output)?;
    }
    Ok((outcome, tables))
}

/// Prints a sweep's summary and returns the exit code.
fn judge(args: &Args, loaded: &Loaded, outcomes: &[Outcome]) -> u8 {
    let head = &loaded.scenario.scenario;
    let mut worst = Verdict::Passed;
    for outcome in outcomes {
        worst = worst.max(outcome.verdict);
        for wrong in &outcome.wrong {
            if head.xfail.is_none() || !args.quiet {
                say::line(&format!(
                    "{} seed {}: {}: {}",
                    head.name, outcome.seed, wrong.what, wrong.detail
                ));
            }
        }
        if let Some(dir) = &args.out
            && !outcome.wrong.is_empty()
        {
            let path = dir.join(crate::repro::file_name(&head.name, outcome.seed));
            if head.xfail.is_none() || !args.quiet {
                say::line(&format!(
                    "  to play it again: tom-sim replay {}",
                    path.display()
                ));
            }
        }
    }
    let situations = crate::report::came_up(outcomes);
    let missing: Vec<&str> = loaded
        .scenario
        .assert
        .iter()
        .filter_map(|assert| match assert {
            Assert::Sometimes(name) => Some(name.as_str()),
            Assert::Always(_) | Assert::Metric { .. } => None,
        })
        .filter(|name| situations.get(*name).is_none_or(|seeds| *seeds == 0))
        .collect();
    for name in &missing {
        say::line(&format!("{}: `{name}` never came up", head.name));
        worst = worst.max(Verdict::Failed);
    }
    if !args.quiet {
        table(&head.name, outcomes, &situations);
    }
    if args.invariants_only && worst <= Verdict::Failed {
        if worst == Verdict::Failed && head.xfail.is_none() {
            say::line(&format!("{}: only goals were missed", head.name));
        }
        return 0;
    }
    match (&head.xfail, worst) {
        (Some(waits_for), Verdict::Passed) => {
            let name = &head.name;
            say::error(&format!(
                "{name} passed, though it is expected to fail until {waits_for}: remove `xfail`"
            ));
            code(Verdict::Failed)
        }
        (Some(_), Verdict::Failed | Verdict::Liveness) => 0,
        (_, worst) => code(worst),
    }
}

fn table(name: &str, outcomes: &[Outcome], situations: &BTreeMap<&str, u64>) {
    let passed = outcomes
        .iter()
        .filter(|outcome| outcome.verdict == Verdict::Passed)
        .count();
    let events: u64 = outcomes.iter().map(|outcome| outcome.events).sum();
    let cpu: f64 = outcomes.iter().map(|outcome| outcome.cpu_s).sum();
    say::line(&format!(
        "{name}: {passed} of {} seeds passed; {events} events in {cpu:.1} s of processor time",
        outcomes.len()
    ));
    let account = Account::sum(outcomes.iter().map(|outcome| &outcome.metrics));
    say::line(&format!("  messages: {account}"));
    for metric in ["proven_rate", "latency_p50", "latency_p99", "overhead"] {
        spread(&format!("{metric:<14}"), metric, outcomes, |outcome| {
            outcome.metrics.get(metric).copied()
        });
    }
    let asserts = outcomes.iter().take(1).flat_map(|first| &first.asserts);
    for (index, assert) in asserts
        .filter(|words| words.starts_with("metric "))
        .enumerate()
    {
        let metric = assert.split(' ').nth(1).unwrap_or_default();
        spread(&format!("{assert}:"), metric, outcomes, |outcome| {
            *outcome.measured.get(index)?
        });
    }
    let came_up: Vec<String> = situations
        .iter()
        .map(|(name, seeds)| format!("{name} {seeds}"))
        .collect();
    if !came_up.is_empty() {
        say::line(&format!(
            "  seeds in which it came up: {}",
            came_up.join(", ")
        ));
    }
}

/// Prints the median and the range of a value over all seeds.
fn spread(
    label: &str,
    metric: &str,
    outcomes: &[Outcome],
    value: impl Fn(&Outcome) -> Option<f64>,
) {
    let mut values: Vec<f64> = outcomes.iter().filter_map(value).collect();
    values.sort_by(f64::total_cmp);
    if let (Some(least), Some(most)) = (values.first(), values.last()) {
        let middle = shown(metric, values[values.len() / 2]);
        let least = without_unit(metric, *least);
        let most = without_unit(metric, *most);
        say::line(&format!("  {label} median {middle}, {least} to {most}"));
    }
}

/// Prints the metrics of a scenario across the values of `--set`.
fn across(runs: &Runs) {
    for family in families(runs, &[]) {
        say::line(&format!("{}, means over the seeds:", family.name));
        let rows = family.table();
        let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
        for row in &rows {
            let mut line = String::new();
            for (column, cell) in row.iter().enumerate() {
                line += &format!("  {cell:>0$}", width(column).unwrap_or(0));
            }
            say::line(&line);
        }
    }
}
