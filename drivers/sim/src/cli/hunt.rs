//! `tom-sim hunt`: many drawn scenarios, one shrunk example of each kind of failure, and what was reached.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, ensure};
use indicatif::ProgressBar;
use tom_core::error::{DropReason, TableName};
use tom_engine::api::Request;
use tom_host::duration;

use super::output::Output;
use super::{code, replay, say};
use crate::load::Loaded;
use crate::play::{PROMISES, with_effects};
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::FAULTS;
use crate::shrink::{shrink_run, signature};

const BUILT_IN: &str = include_str!("../../scenarios/hunt.toml");
const SEEDS_SHOWN: usize = 8;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// A scenario file with the table `hunt`; the default is built in
    scenario: Option<PathBuf>,
    /// The seeds, both ends included
    #[arg(long, value_parser = super::sweep::seeds, default_value = "1..300", value_name = "A..B")]
    seeds: RangeInclusive<u64>,
    /// Play each story twice, the second time with a change that must not matter, and compare the outcomes
    #[arg(long)]
    twins: bool,
    /// Let this known failure fail its runs, to get a small example of it
    #[arg(long, value_name = "NAME")]
    show: Option<String>,
    /// The time for shrinking each kind of failure; 0: none
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration::or_seconds)]
    budget: Duration,
    /// Write a .repro for each kind of failure into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Parallel runs; 0: one per core
    #[arg(long, default_value_t = 0)]
    jobs: usize,
    #[command(flatten)]
    output: Output,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let loaded = load(args)?;
    if let Some(dir) = &args.out {
        let made = std::fs::create_dir_all(dir);
        made.with_context(|| format!("{}: cannot be made", dir.display()))?;
    }
    let bar = ProgressBar::new((args.seeds.end() - args.seeds.start()).saturating_add(1));
    let play = |seed| {
        let mut outcome = loaded.run(seed, QueueKind::Wheel)?;
        // A night's outcomes have to fit in memory.
        outcome.metrics.clear();
        bar.inc(1);
        anyhow::Ok(outcome)
    };
    let outcomes = crate::parallel::each_seed(&args.seeds, args.jobs, play, |_| Ok(()))?;
    bar.finish_and_clear();
    print_coverage(&loaded, &outcomes);

    let mut kinds = BTreeMap::<String, Vec<&Outcome>>::new();
    for outcome in &outcomes {
        if let Some(kind) = signature(outcome) {
            kinds.entry(kind).or_default().push(outcome);
        }
    }
    for (kind, failed) in &kinds {
        say::line(&format!("\n{kind}; {}", list_seeds(failed)));
        if let Some(shortest) = failed.iter().min_by_key(|outcome| outcome.events) {
            show_example(args, &loaded, shortest.seed)?;
        }
    }
    let worst = outcomes.iter().map(|outcome| outcome.verdict).max();
    Ok(code(worst.unwrap_or(Verdict::Passed)))
}

fn load(args: &Args) -> anyhow::Result<Loaded> {
    let mut loaded = match &args.scenario {
        Some(path) => Loaded::new(path, None)?,
        None => Loaded::of_text(BUILT_IN, "hunt.toml", None, None)?,
    };
    let hunt = loaded.hunt.as_mut();
    let hunt = hunt.context("the scenario has no table [hunt]")?;
    hunt.twins |= args.twins;
    let known = &mut hunt.known;
    if let Some(name) = &args.show {
        let names: Vec<_> = known.iter().map(|failure| failure.name.clone()).collect();
        let listed = names.join(", ");
        ensure!(names.contains(name), "`{name}` is none of: {listed}");
        known.retain(|failure| failure.name != *name);
    }
    Ok(loaded)
}

fn show_example(args: &Args, loaded: &Loaded, seed: u64) -> anyhow::Result<()> {
    let smallest = shrink_run(loaded.prepare(seed)?, args.budget)?;
    if !args.budget.is_zero() {
        super::shrink::print(&smallest);
    }
    if let Some(dir) = &args.out
        && let Some(path) = replay::keep(dir, &smallest.run, &smallest.outcome, args.output)?
    {
        say::line(&format!("tom-sim replay {}", path.display()));
    }
    Ok(())
}

fn list_seeds(outcomes: &[&Outcome]) -> String {
    let shown = outcomes.iter().take(SEEDS_SHOWN);
    let seeds: Vec<_> = shown.map(|outcome| outcome.seed.to_string()).collect();
    match outcomes.len() {
        0 => "with no seed".to_owned(),
        1 => format!("with seed {}", seeds[0]),
        2..=SEEDS_SHOWN => format!("with seeds {}", seeds.join(", ")),
        count => format!("with {count} seeds, first {}", seeds.join(", ")),
    }
}

fn print_coverage(loaded: &Loaded, outcomes: &[Outcome]) {
    let passed = outcomes.iter().filter(|it| it.verdict == Verdict::Passed);
    let cpu_s: f64 = outcomes.iter().map(|outcome| outcome.cpu_s).sum();
    say::line(&format!(
        "{} of {} seeds found nothing new, in {cpu_s:.0} s of processor time",
        passed.count(),
        outcomes.len()
    ));
    let reaching = |kind: &str, name: &str| -> Vec<&Outcome> {
        let key = format!("{kind}.{name}");
        let all = outcomes.iter();
        all.filter(|it| it.situations.contains_key(&key)).collect()
    };
    let drops: Vec<_> = DropReason::ALL.iter().map(|reason| reason.name()).collect();
    let tables: Vec<_> = TableName::ALL.iter().map(|table| table.name()).collect();
    for (title, kind, names) in [
        ("requests that succeeded", "request", Request::NAMES),
        (
            "requests whose effect was judged",
            "effect",
            &with_effects(),
        ),
        ("faults", "fault", &FAULTS),
        ("drop reasons", "drop", &drops),
        ("tables of the core that were full", "full", &tables),
    ] {
        let mut missed = names.to_vec();
        missed.retain(|name| reaching(kind, name).is_empty());
        let mut line = format!(
            "  {title}: {} of {}",
            names.len() - missed.len(),
            names.len()
        );
        if !missed.is_empty() {
            line += &format!("; not reached: {}", missed.join(", "));
        }
        say::line(&line);
    }
    print_verdicts(outcomes);
    for known in loaded.hunt.iter().flat_map(|hunt| &hunt.known) {
        let seeds = list_seeds(&reaching("known", &known.name));
        say::line(&format!("  known failure {}: {seeds}", known.name));
    }
}

/// A promise is judged if nothing has excused it, so that the run would have failed had it been broken.
fn print_verdicts(outcomes: &[Outcome]) {
    let count = |kind: &str, name: &str| -> u64 {
        let key = format!("{kind}.{name}");
        outcomes
            .iter()
            .filter_map(|it| it.situations.get(&key))
            .sum()
    };
    let percent = |judged: u64, made: u64| 100 * judged / made.max(1);
    let (mut all_judged, mut all_made) = (0, 0);
    let mut kinds = Vec::new();
    for name in PROMISES {
        let (judged, made) = (count("promise", name), count("made", name));
        all_judged += judged;
        all_made += made;
        if made > 0 {
            kinds.push(format!("{name} {} % of {made}", percent(judged, made)));
        }
    }
    say::line(&format!(
        "  promises that were judged: {} % of {all_made}; {}",
        percent(all_judged, all_made),
        kinds.join(", ")
    ));
    say::line(&format!(
        "  times of rest whose traffic was judged: {}",
        count("check", "rest")
    ));
    say::line(&format!(
        "  promises over carriers alone that were judged: {}; times of rest on a carrier: {}",
        count("check", "guest"),
        count("check", "resting carrier")
    ));
    if count("twins", "compared") > 0 {
        say::line(&format!(
            "  outcomes of twins that were compared: {}; excused: {}",
            count("twins", "compared"),
            count("twins", "excused")
        ));
    }
    say::line(&format!(
        "  messages that had to get a holder: {}; claims that were compared with the truth: {}; refusals: {}",
        count("check", "custody"),
        count("check", "claim"),
        count("check", "refusal")
    ));
    let meetings = outcomes
        .iter()
        .filter(|it| it.situations.contains_key("check.meeting"));
    say::line(&format!(
        "  cards on the board that were judged: {}; seeds in which its users had to be linked: {}",
        count("check", "card"),
        meetings.count()
    ));
}
