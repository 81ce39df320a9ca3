//! `tom-sim planted` measures how soon each planted bug is found and how far its failure shrinks. It
//! exists only in builds with `--cfg tom_planted`.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tom_core::planted::{Bug, set};
use tom_host::duration;

use super::load::Loaded;
use super::say;
use crate::run::{Outcome, QueueKind, Verdict, run as play};
use crate::shrink::{Options, Shrunk, shrink};
use crate::world::Setup;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The scenarios to search, in turn for each seed
    #[arg(required = true)]
    scenarios: Vec<PathBuf>,
    /// How many seeds to try
    #[arg(long, default_value_t = 200)]
    seeds: u64,
    /// Only this bug
    #[arg(long, value_parser = bug)]
    bug: Option<Bug>,
    /// How many failures to shrink until one is small
    #[arg(long, default_value_t = 6)]
    tries: u32,
    /// How long to shrink each failure; 0: not at all
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration::or_seconds)]
    budget: Duration,
}

/// Reads the name of a bug.
pub(super) fn bug(name: &str) -> Result<Bug, String> {
    Bug::from_name(name).ok_or_else(|| {
        let names = Bug::ALL.map(Bug::name).join(", ");
        format!("there is no such bug; there are {names}")
    })
}

/// The size at which a failure is easy to read.
const SMALL: usize = 20;

/// A run that fails with the bug and passes without it.
#[derive(Clone)]
struct Found {
    /// Its number, from 0.
    run: u64,
    /// `None` for a scenario with events, which is not shrunk here.
    setup: Option<Setup>,
    outcome: Outcome,
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let loaded: Vec<Loaded> = args
        .scenarios
        .iter()
        .map(|path| Loaded::new(path, None))
        .collect::<Result<_, _>>()?;
    say::line("| bug | found by | scenario | seed | runs | external events | nodes |");
    say::line("|---|---|---|---:|---:|---|---|");
    let mut missed = 0;
    for bug in Bug::ALL {
        if args.bug.is_some_and(|only| only != bug) {
            continue;
        }
        match find(args, &loaded, bug, 0)? {
            Some(found) => {
                let small = smallest(args, &loaded, bug, &found)?;
                say::line(&row(bug, &found, small.as_ref()));
            }
            None => {
                missed += 1;
                let (bug, seeds) = (bug.name(), args.seeds);
                say::line(&format!("| {bug} | not found | | | {seeds} | | |"));
            }
        }
        set(None);
    }
    Ok(u8::from(missed > 0))
}

/// The next failure that occurs only with the bug, in the order of seeds and scenarios.
fn find(args: &Args, loaded: &[Loaded], bug: Bug, mut from: u64) -> anyhow::Result<Option<Found>> {
    loop {
        set(Some(bug));
        let Some(run) = first_failure(args, loaded, from) else {
            return Ok(None);
        };
        let outcome = at(loaded, run)?;
        set(None);
        let healthy = at(loaded, run)?;
        set(Some(bug));
        if !failed(&healthy) {
            let (scenario, seed) = scenario_and_seed(loaded, run)?;
            let setup = scenario.fits_setup().then(|| scenario.setup(seed));
            let setup = setup.transpose()?;
            return Ok(Some(Found {
                run,
                setup,
                outcome,
            }));
        }
        from = run + 1;
    }
}

/// Shrinks failures in turn until one is small, and returns it with its origin. A failure that depends on luck stops
/// shrinking early, but another may not.
fn smallest(
    args: &Args,
    loaded: &[Loaded],
    bug: Bug,
    first: &Found,
) -> anyhow::Result<Option<(Shrunk, Found)>> {
    let mut best: Option<(Shrunk, Found)> = None;
    if args.budget.is_zero() {
        return Ok(best);
    }
    let mut next = Some(first.clone());
    for left in (0..args.tries.max(1)).rev() {
        let Some(found) = next.take() else {
            break;
        };
        let Some(setup) = &found.setup else {
            break;
        };
        let another = |setup: &Setup| fails_without(bug, setup);
        let options = Options {
            budget: args.budget,
            another: Some(&another),
            ..Options::default()
        };
        let shrunk = shrink(setup, &options).map_err(|error| anyhow::anyhow!("{error:?}"))?;
        let (small, run) = (shrunk.externals.len() <= SMALL, found.run);
        let size = |shrunk: &Shrunk| (shrunk.externals.len(), shrunk.nodes);
        if best
            .as_ref()
            .is_none_or(|(known, _)| size(&shrunk) < size(known))
        {
            best = Some((shrunk, found));
        }
        if !small && left > 0 {
            next = find(args, loaded, bug, run + 1)?;
        }
    }
    Ok(best)
}

/// The number of the first run from `from` on that fails.
fn first_failure(args: &Args, loaded: &[Loaded], from: u64) -> Option<u64> {
    let scenarios = loaded.len() as u64;
    let total = args.seeds * scenarios;
    let next = AtomicU64::new(from);
    let first = AtomicU64::new(u64::MAX);
    let cores = crate::parallel::threads(0);
    std::thread::scope(|scope| {
        for _ in 0..cores {
            scope.spawn(|| {
                loop {
                    let run = next.fetch_add(1, Ordering::Relaxed);
                    if run >= total || run > first.load(Ordering::Relaxed) {
                        break;
                    }
                    if matches!(at(loaded, run), Ok(outcome) if failed(&outcome)) {
                        first.fetch_min(run, Ordering::Relaxed);
                    }
                }
            });
        }
    });
    Some(first.into_inner()).filter(|run| *run != u64::MAX)
}

/// Runs are numbered seed by seed, scenario by scenario.
fn scenario_and_seed(loaded: &[Loaded], run: u64) -> anyhow::Result<(&Loaded, u64)> {
    let scenarios = loaded.len() as u64;
    let place = usize::try_from(run % scenarios).unwrap_or(0);
    let Some(scenario) = loaded.get(place) else {
        anyhow::bail!("there is no scenario");
    };
    Ok((scenario, run / scenarios + 1))
}

/// Plays the run of this number.
fn at(loaded: &[Loaded], run: u64) -> anyhow::Result<Outcome> {
    let (scenario, seed) = scenario_and_seed(loaded, run)?;
    Ok(scenario.run(seed, QueueKind::Wheel)?)
}

/// Whether a run fails without the bug too. Nothing else may be played meanwhile.
pub(super) fn fails_without(bug: Bug, setup: &Setup) -> bool {
    set(None);
    let healthy = play(setup, QueueKind::Wheel);
    set(Some(bug));
    failed(&healthy)
}

fn failed(outcome: &Outcome) -> bool {
    matches!(
        outcome.verdict,
        Verdict::Safety | Verdict::Liveness | Verdict::Crash
    )
}

fn row(bug: Bug, found: &Found, small: Option<&(Shrunk, Found)>) -> String {
    let outcome = &found.outcome;
    let by = outcome.wrong.first();
    let by = by.map_or("", |wrong| wrong.what.as_str());
    let small = match small {
        None => String::from("| - | - |"),
        Some((shrunk, of)) => {
            let which = if of.run == found.run {
                String::new()
            } else {
                format!(" ({}, seed {})", of.outcome.scenario, of.outcome.seed)
            };
            format!(
                "| {} → {}{which} | {} → {} |",
                of.setup
                    .as_ref()
                    .map_or(0, |setup| setup.schedule.externals.len()),
                shrunk.externals.len(),
                of.outcome.nodes,
                shrunk.nodes
            )
        }
    };
    format!(
        "| {} | {by} | {} | {} | {} {small}",
        bug.name(),
        outcome.scenario,
        outcome.seed,
        found.run + 1
    )
}
