//! `tom-sim sweep`: many seeds, on all cores.

use std::collections::BTreeMap;
use std::io::Write;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use anyhow::Context;
use indicatif::{ProgressBar, ProgressStyle};

use super::load::{Loaded, suite};
use super::{code, say};
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::{Assert, SuiteKind};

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
    /// Override the scenarios' cryptographic suite
    #[arg(long, value_parser = suite, value_name = "real|real-memo|sim-fast")]
    suite: Option<SuiteKind>,
    /// Override the number of nodes
    #[arg(long, value_name = "N")]
    nodes: Option<u32>,
    /// Write outcomes.jsonl, outcomes.csv and a .repro for each failure into this directory, as they
    /// come
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Run each seed twice, once with the plain heap, and compare
    #[arg(long)]
    twice: bool,
    /// Fail only if an invariant breaks or a run crashes. On new seeds, rates and other goals can be
    /// missed by chance
    #[arg(long)]
    invariants_only: bool,
    /// Print only failures
    #[arg(long, short)]
    quiet: bool,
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
    let mut worst = 0;
    let mut sink = args.out.as_deref().map(Sink::open).transpose()?;
    for path in &args.scenarios {
        let loaded = match Loaded::new(path, args.suite) {
            Err(error) if is_absent(&error) && args.scenarios.len() > 1 => {
                say::line(&format!("skipped: {error}"));
                continue;
            }
            loaded => loaded?.of_size(args.nodes)?,
        };
        let outcomes = sweep(args, &loaded, sink.as_mut())?;
        worst = worst.max(judge(args, &loaded, &outcomes));
    }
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
    // Outcomes are written at once, so that they survive whatever happens later.
    let finished = |outcome: &Outcome| {
        bar.inc(1);
        sink.as_mut().map_or(Ok(()), |sink| sink.put(outcome))
    };
    let play = |seed| one(loaded, seed, args);
    let outcomes = crate::parallel::each_seed(&args.seeds, args.jobs, play, finished);
    bar.finish_and_clear();
    outcomes
}

/// Runs one seed, with both queues if requested. A failure is saved.
fn one(loaded: &Loaded, seed: u64, args: &Args) -> anyhow::Result<Outcome> {
    let mut outcome = loaded.run(seed, QueueKind::Wheel)?;
    if args.twice {
        crate::shrink::compare_with_heap(&mut outcome, &loaded.run(seed, QueueKind::Heap)?);
    }
    if let Some(dir) = &args.out
        && loaded.fits_setup()
        && !outcome.wrong.is_empty()
    {
        super::replay::keep(dir, &loaded.setup(seed)?, &outcome)?;
    }
    Ok(outcome)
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
            && loaded.fits_setup()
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
    for metric in ["proven_rate", "latency_p50", "latency_p99", "overhead"] {
        spread(&format!("{metric:<14}"), outcomes, |outcome| {
            outcome.metrics.get(metric).copied()
        });
    }
    let asserts = outcomes.iter().take(1).flat_map(|first| &first.asserts);
    for (index, assert) in asserts
        .filter(|words| words.starts_with("metric "))
        .enumerate()
    {
        spread(&format!("{assert}:"), outcomes, |outcome| {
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
fn spread(label: &str, outcomes: &[Outcome], value: impl Fn(&Outcome) -> Option<f64>) {
    let mut values: Vec<f64> = outcomes.iter().filter_map(value).collect();
    values.sort_by(f64::total_cmp);
    if let (Some(least), Some(most)) = (values.first(), values.last()) {
        let middle = values[values.len() / 2];
        say::line(&format!(
            "  {label} median {middle:.4}, {least:.4} to {most:.4}"
        ));
    }
}

/// Keeps a spreadsheet from taking a name for a formula.
fn as_text(name: &str) -> String {
    match name.trim_start().starts_with(['=', '+', '-', '@']) {
        true => format!("'{name}"),
        false => name.to_owned(),
    }
}

/// Where outcomes are written as they come.
struct Sink {
    lines: std::fs::File,
    table: csv::Writer<std::fs::File>,
    dir: PathBuf,
}

impl Sink {
    fn open(dir: &std::path::Path) -> anyhow::Result<Self> {
        std::fs::create_dir_all(dir)
            .with_context(|| format!("{}: cannot be made", dir.display()))?;
        let file = |name: &str| {
            let path = dir.join(name);
            std::fs::File::create(&path)
                .with_context(|| format!("{}: cannot be written", path.display()))
        };
        let mut sink = Self {
            lines: file("outcomes.jsonl")?,
            table: csv::Writer::from_writer(file("outcomes.csv")?),
            dir: dir.to_owned(),
        };
        let head = [
            "scenario", "seed", "suite", "hash", "verdict", "nodes", "events", "cpu_s",
        ];
        let head = head
            .into_iter()
            .chain(crate::check::Metric::ALL.iter().map(|metric| metric.name()));
        let head: Vec<_> = head.map(str::to_owned).collect();
        sink.write(&head, None)?;
        Ok(sink)
    }

    fn put(&mut self, outcome: &Outcome) -> anyhow::Result<()> {
        let line = serde_json::to_string(outcome)?;
        let mut row = vec![
            as_text(&outcome.scenario),
            outcome.seed.to_string(),
            outcome.suite.to_string(),
            outcome.hash.to_string(),
            crate::repro::verdict_word(outcome.verdict).to_owned(),
            outcome.nodes.to_string(),
            outcome.events.to_string(),
            format!("{:.3}", outcome.cpu_s),
        ];
        let values = crate::check::Metric::ALL
            .iter()
            .map(|metric| outcome.metrics.get(metric.name()));
        row.extend(values.map(|value| value.map(ToString::to_string).unwrap_or_default()));
        self.write(&row, Some(&line))
    }

    fn write(&mut self, row: &[String], line: Option<&str>) -> anyhow::Result<()> {
        let written = self
            .table
            .write_record(row)
            .map_err(std::io::Error::from)
            .and_then(|()| self.table.flush())
            .and_then(|()| line.map_or(Ok(()), |line| writeln!(self.lines, "{line}")));
        written.with_context(|| {
            format!(
                "{}: cannot be written any further; what is there is whole: free some space and sweep the seeds that are missing",
                self.dir.display()
            )
        })
    }
}
