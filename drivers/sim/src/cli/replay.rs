//! `tom-sim replay` reproduces a failure and shows the state at any moment.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::ensure;

use super::load::suite;
use super::output::Output;
use super::walk::Walk;
use super::{code, say};
use crate::check::Account;
use crate::engine::EitherQueue;
use crate::load::{Loaded, read_text, table};
use crate::play::Replay;
use crate::play::Run;
use crate::repro::{Expect, MAGIC, Repro, file_name, moment, print_of};
use crate::run::{Outcome, QueueKind, Verdict, run as play};
use crate::scenario::line::seconds;
use crate::scenario::model::SuiteKind;
use crate::scenario::{Files, Plan};
use crate::shrink::Predicate;
use crate::suite::Chosen;
use crate::time::Time;
use crate::travel::{ChosenTraveller, blame, knee};
use crate::world::Item;

#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// The .repro file, a scenario file, or a tape of a real node (`tom node --tape`)
    file: PathBuf,
    /// The seed, for a scenario file
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Override the file's cryptographic suite
    #[arg(long, value_parser = suite, value_name = "real|real-memo|sim-fast")]
    suite: Option<SuiteKind>,
    /// Fail unless the run's hash is this
    #[arg(long, value_name = "HEX")]
    expect_hash: Option<String>,
    /// Stop at this moment (`12.5s`) and show what comes next
    #[arg(long, value_parser = time, value_name = "TIME")]
    at: Option<Time>,
    /// Show this node's state at that moment
    #[arg(long)]
    node: Option<u32>,
    /// Run this many further events, printing one per line
    #[arg(long, value_name = "K")]
    steps: Option<usize>,
    /// Read commands from standard input; `help` lists them
    #[arg(long, short)]
    interactive: bool,
    /// Find when the failure became inevitable: continue this many runs with other seeds from earlier moments, and
    /// count how many fail
    #[arg(long, value_name = "K")]
    blame: Option<u32>,
    /// Parallel runs for --blame; 0: one per core
    #[arg(long, default_value_t = 0)]
    jobs: usize,
}

pub(super) fn time(text: &str) -> Result<Time, String> {
    let since_start = tom_host::duration::or_seconds(text)?;
    Ok(Time(since_start.as_nanos() as u64))
}

/// A run and its expected result.
pub(super) struct Again {
    pub(super) run: Run,
    pub(super) expect: Option<Expect>,
}

impl Again {
    /// From a failure's file, or from a scenario and a seed.
    pub(super) fn read(path: &Path, seed: u64, suite: Option<SuiteKind>) -> anyhow::Result<Self> {
        let text = read_text(path)?;
        if crate::tape::is_tape(&text) {
            let setup = crate::tape::setup(path, seed)?;
            let plan = Plan::from((*setup.scenario).clone());
            return Ok(Self {
                run: Run::new(setup, plan, &Files::of(path))?,
                expect: None,
            });
        }
        if !text.starts_with("tom-sim repro") {
            return Ok(Self {
                run: Loaded::new(path, suite)?.prepare(seed)?,
                expect: None,
            });
        }
        debug_assert!(MAGIC.starts_with("tom-sim repro"), "one name");
        let (mut repro, plan) = Repro::read(&text, &path.display().to_string())?;
        if let (Some(suite), None) = (suite, plan.engine) {
            Arc::make_mut(&mut repro.scenario).scenario.suite = suite;
        }
        let table = table(&repro.scenario, &Files::of(path))?;
        if let (Some(was), Some(is)) = (repro.table, print_of(&table))
            && was != is
        {
            anyhow::bail!(
                "{}: the latency file beside it is not the one of this run (its fingerprint is {is:016x}, not {was:016x}); take the one it was played with",
                path.display()
            );
        }
        let setup = repro.setup(Arc::new(table));
        Ok(Self {
            run: Run::new(setup, plan, &Files::of(path))?,
            expect: Some(repro.expect),
        })
    }
}

/// Writes a run into this directory if it has failed, and returns the path.
pub(super) fn keep(
    dir: &Path,
    run: &Run,
    outcome: &Outcome,
    output: Output,
) -> anyhow::Result<Option<PathBuf>> {
    if outcome.verdict == Verdict::Passed {
        return Ok(None);
    }
    let path = dir.join(file_name(&outcome.scenario, outcome.seed));
    output.write(&path, &saved(run, outcome))?;
    Ok(Some(path))
}

/// The text of a run's `.repro` file.
pub(super) fn saved(run: &Run, outcome: &Outcome) -> String {
    Repro::of(&run.setup, outcome).to_text_with(&run.plan)
}

pub(super) fn run(args: &Args) -> anyhow::Result<u8> {
    let again = Again::read(&args.file, args.seed, args.suite)?;
    if let Some(seeds) = args.blame {
        return date(args, &again, seeds);
    }
    if args.interactive || args.at.is_some() || args.node.is_some() || args.steps.is_some() {
        return walk(args, &again.run);
    }
    let mut outcome = again.run.play(QueueKind::Wheel, &|_| {});
    let parting = again
        .expect
        .as_ref()
        .is_some_and(|expect| expect.what == "determinism");
    if parting {
        let with_heap = again.run.play_otherwise();
        crate::shrink::compare_with_heap(&mut outcome, &with_heap);
    }
    say::line(&told(&outcome));
    let mut same = true;
    if let Some(hash) = args.expect_hash.as_ref().filter(|h| **h != outcome.hash) {
        say::error(&format!("the hash is {}, not {hash}", outcome.hash));
        same = false;
    }
    let Some(expect) = &again.expect else {
        return Ok(if same { code(outcome.verdict) } else { 1 });
    };
    let mut differences = expect.differences(&outcome);
    if args.suite.is_some() {
        // Other bytes, so another hash.
        differences.retain(|line| !line.starts_with("the hash"));
    }
    if differences.is_empty() {
        say::line("the same again: verdict, place, time and hash are as the file says");
    }
    for line in &differences {
        say::error(line);
    }
    Ok(u8::from(!same || !differences.is_empty()))
}

fn walk(args: &Args, run: &Run) -> anyhow::Result<u8> {
    let Run { setup, plan, .. } = run;
    let walk = Walk {
        at: args.at,
        node: args.node,
        steps: args.steps,
        interactive: args.interactive,
    };
    if plan.engine.is_some() {
        return walk.run(&mut Replay::new(run));
    }
    setup.scenario.scenario.suite.choose(|| {
        let world = setup.build_planned(QueueKind::Wheel, plan)?;
        walk.run(&mut ChosenTraveller::starting_with(world))
    })
}

/// Summarises an outcome in a line or two.
pub(super) fn told(outcome: &Outcome) -> String {
    let mut text = format!(
        "{} seed {}: {:?} after {} simulated s, {} events, {} externals, hash {}",
        outcome.scenario,
        outcome.seed,
        outcome.verdict,
        outcome.simulated_s,
        outcome.events,
        outcome.externals,
        outcome.hash
    );
    text += &format!("\n  messages: {}", Account::sum([&outcome.metrics]));
    for wrong in &outcome.wrong {
        let at = moment(wrong).map(|at| format!(" at {} s", seconds(at)));
        let node = wrong.node.map(|node| format!(" at node {node}"));
        text += &format!(
            "\n  {}{}{}: {}",
            wrong.what,
            at.unwrap_or_default(),
            node.unwrap_or_default(),
            wrong.detail
        );
    }
    text
}

/// Finds the time of a failure's cause.
fn date(args: &Args, again: &Again, seeds: u32) -> anyhow::Result<u8> {
    ensure!(
        again.run.fits_setup(),
        "--blame needs a run without [engine], [hybrid] and [[event]]"
    );
    let outcome = play(&again.run.setup, QueueKind::Wheel);
    let Some(predicate) = Predicate::of(&outcome) else {
        anyhow::bail!("the run passes: there is nothing to blame");
    };
    let at = outcome.wrong.first().and_then(moment);
    let at = at.unwrap_or(Time(again.run.setup.scenario.scenario.duration.0));
    let jobs = crate::parallel::threads(args.jobs);
    let suite = again.run.setup.scenario.scenario.suite;
    say::line(&told(&outcome));
    let rows = suite.choose(|| {
        blame::<Chosen, EitherQueue<Item>>(&again.run.setup, &predicate, at, seeds, jobs)
    })?;
    say::line("other draws from    before the failure    fail all the same");
    for row in &rows {
        let from = format!("{} s", seconds(row.from));
        let before = format!("{} s", seconds(Time(row.before.0)));
        let bar = "#".repeat((row.share() * 40.0) as usize);
        say::line(&format!(
            "{from:>16}    {before:>18}    {:>4} of {:<4} {bar}",
            row.failed, row.tried
        ));
    }
    match knee(&rows) {
        Some((near, far)) => say::line(&format!(
            "decided between {} s and {} s",
            seconds(far.from),
            seconds(near.from)
        )),
        None => say::line("it does not hang on what links draw: schedule and scenario decide it"),
    }
    Ok(0)
}
