//! Runs one scenario with one seed and returns the outcome.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::{Deserialize, Serialize};

use crate::check::{Invariant, Metric, Situation, Violation, judge};
use crate::engine::Queue;
use crate::net::Why;
use crate::scenario::model::{Assert, SuiteKind};
use crate::scenario::{Action, Event, Plan, Scenario};
use crate::suite::{Chosen, SimSuite};
use crate::time::Time;
use crate::world::{ChosenWorld, Item, Stop, World};

pub use crate::check::wrong::Wrong;
pub use crate::engine::either::QueueKind;
pub use crate::world::{Restores, Setup};

/// The result of the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// The scenario's name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// The cryptographic suite.
    pub suite: String,
    /// The fingerprint of everything that happened, in hex: the same on every machine.
    pub hash: String,
    /// How the run ended.
    pub verdict: Verdict,
    /// What is wrong, in words; empty when nothing is.
    pub wrong: Vec<Wrong>,
    /// The number of nodes.
    pub nodes: u32,
    /// Simulated seconds.
    pub simulated_s: f64,
    /// Inputs handled.
    pub events: u64,
    /// Processor time, in seconds.
    pub cpu_s: f64,
    /// Every figure that could be measured, over the whole run less its warm-up and tail.
    /// Those that begin with `messages.` account for every message of the whole run.
    pub metrics: BTreeMap<String, f64>,
    /// How often each situation came up.
    pub situations: BTreeMap<String, u64>,
    /// Packets that did not arrive, by reason.
    pub lost: BTreeMap<String, u64>,
    /// Bytes on links, by purpose.
    #[serde(default)]
    pub spent: BTreeMap<String, u64>,
    /// External events that were played.
    pub externals: usize,
    /// What the scenario asserts, in words: `metric overhead <= 20`, `sometimes failover`.
    #[serde(default)]
    pub asserts: Vec<String>,
    /// The measured value of each metric assertion, in order.
    #[serde(default)]
    pub measured: Vec<Option<f64>>,
}

/// How a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// Everything held.
    Passed,
    /// A figure is not what the scenario asserts.
    Failed,
    /// Not every message was proven in time after the last fault.
    Liveness,
    /// An invariant did not hold.
    Safety,
    /// The program panicked.
    Crash,
}

impl Verdict {
    /// Classifies a violation as safety or liveness.
    #[must_use]
    pub fn of(violation: &Violation) -> Self {
        match violation.invariant {
            Invariant::Converges
            | Invariant::NoLivelock
            | Invariant::DeadlinesComplete
            | Invariant::EveryMessageEnds => Self::Liveness,
            Invariant::NoDuplicateDelivery
            | Invariant::NoFalseDelivered
            | Invariant::NoFalseExpired
            | Invariant::Ttl
            | Invariant::NoPlaintext
            | Invariant::TablesInCapacity
            | Invariant::NoBug
            | Invariant::RelaysForget
            | Invariant::NothingForged => Self::Safety,
        }
    }
}

/// Plays a setup to its end, with the suite the scenario names.
#[must_use]
pub fn run(setup: &Setup, queue: QueueKind) -> Outcome {
    run_under(setup, queue, setup.scenario.scenario.suite)
}

/// Plays a setup to its end, with this suite.
#[must_use]
pub fn run_under(setup: &Setup, queue: QueueKind, suite: SuiteKind) -> Outcome {
    guarded(setup, queue, suite, &plan_of(setup), &|_| {})
}

/// Like [`run`], but also restores nodes from backups. The outcome gains the metric `taken_rate`
/// and the situation `restored`.
#[must_use]
pub fn run_with_restores(setup: &Setup, queue: QueueKind, restores: &[Restores]) -> Outcome {
    let mut plan = plan_of(setup);
    plan.events = restores.iter().copied().map(Event::from).collect();
    run_plan(setup, queue, &plan, &|_| {})
}

pub(crate) fn plan_of(setup: &Setup) -> Plan {
    Scenario::clone(&setup.scenario).into()
}

/// Like [`run`], with what a plan adds to its scenario.
pub(crate) fn run_plan(
    setup: &Setup,
    queue: QueueKind,
    plan: &Plan,
    progress: Progress<'_>,
) -> Outcome {
    guarded(setup, queue, setup.scenario.scenario.suite, plan, progress)
}

/// Is told how far a run has come.
pub(crate) type Progress<'a> = &'a dyn Fn(Time);

/// The moments at which a run reports its progress. The last is its end.
pub(crate) fn milestones(scenario: &Scenario) -> impl Iterator<Item = Time> + use<> {
    const COUNT: u64 = 500;
    let end = scenario.scenario.duration.0;
    let earlier = (1..COUNT).map(move |part| Time(end / COUNT * part));
    earlier.chain([Time(end)])
}

/// Runs a world to the end of its scenario, or to the first violation.
pub(crate) fn run_to_end(world: &mut ChosenWorld, progress: Progress<'_>) -> Stop {
    for until in milestones(&world.scenario) {
        if let violated @ Stop::Violated(_) = world.run(until) {
            return violated;
        }
        progress(until);
    }
    Stop::Reached
}

/// A panic in a run is an outcome like any other: with its seed it can be played again.
fn guarded(
    setup: &Setup,
    queue: QueueKind,
    suite: SuiteKind,
    plan: &Plan,
    progress: Progress<'_>,
) -> Outcome {
    let started = crate::suite::cpu_ns();
    let played =
        suite.choose(|| catch_unwind(AssertUnwindSafe(|| play(setup, queue, plan, progress))));
    let mut outcome = played.unwrap_or_else(|panic| {
        let mut outcome = Outcome::blank(setup, suite);
        outcome.crashed(panic.as_ref(), None);
        outcome
    });
    outcome.cpu_s = crate::suite::cpu_ns().saturating_sub(started) as f64 / 1e9;
    outcome
}

impl Outcome {
    /// An empty outcome for a run that has not started.
    #[must_use]
    pub fn blank(setup: &Setup, suite: SuiteKind) -> Self {
        Self {
            scenario: setup.scenario.scenario.name.clone(),
            seed: setup.seed,
            suite: suite_name(suite).to_owned(),
            hash: String::new(),
            verdict: Verdict::Passed,
            wrong: Vec::new(),
            nodes: setup.scenario.topology.nodes,
            simulated_s: 0.0,
            events: 0,
            cpu_s: 0.0,
            metrics: BTreeMap::new(),
            situations: BTreeMap::new(),
            lost: BTreeMap::new(),
            spent: BTreeMap::new(),
            externals: setup.schedule.externals.len(),
            asserts: setup.scenario.assert.iter().map(words).collect(),
            measured: Vec::new(),
        }
    }

    /// Records a panic and, if known, its time.
    pub fn crashed(&mut self, panic: &(dyn std::any::Any + Send), at: Option<Time>) {
        let text = panic
            .downcast_ref::<String>()
            .cloned()
            .or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        self.verdict = Verdict::Crash;
        self.wrong.push(Wrong {
            what: "panic".to_owned(),
            at_s: at.map(|at| at.0 as f64 / 1e9),
            node: None,
            detail: text.unwrap_or_else(|| "without a message".to_owned()),
            message: None,
        });
    }
}

/// An assertion in words that begin with its kind and its name.
fn words(assert: &Assert) -> String {
    match assert {
        Assert::Always(name) => format!("always {name}"),
        Assert::Sometimes(name) => format!("sometimes {name}"),
        Assert::Metric {
            metric,
            class,
            window,
            op,
            value,
        } => {
            let class = class.as_ref().map(|class| format!(" of {class}"));
            let window =
                window.map(|(from, to)| format!(" in {}..{} s", from.as_secs(), to.as_secs()));
            let (class, window) = (class.unwrap_or_default(), window.unwrap_or_default());
            format!("metric {metric} {} {value}{class}{window}", op.sign())
        }
    }
}

/// The name of a suite in scenarios.
#[must_use]
pub const fn suite_name(kind: SuiteKind) -> &'static str {
    match kind {
        SuiteKind::Real => "real",
        SuiteKind::RealMemo => "real-memo",
        SuiteKind::SimFast => "sim-fast",
    }
}

fn play(setup: &Setup, queue: QueueKind, plan: &Plan, progress: Progress<'_>) -> Outcome {
    let mut outcome = Outcome::blank(setup, Chosen::kind());
    let mut world = match setup.build_planned(queue, plan) {
        Ok(world) => world,
        Err(missing) => {
            outcome.verdict = Verdict::Crash;
            outcome.wrong.push(Wrong {
                what: "latency".to_owned(),
                at_s: None,
                node: None,
                detail: format!("{missing:?}: the scenario's latency file was not read"),
                message: None,
            });
            return outcome;
        }
    };
    play_world(setup, &mut world, plan, progress)
}

/// Plays a world that was built from this setup and plan.
pub(crate) fn play_world(
    setup: &Setup,
    world: &mut ChosenWorld,
    plan: &Plan,
    progress: Progress<'_>,
) -> Outcome {
    let mut outcome = Outcome::blank(setup, Chosen::kind());
    let ran = catch_unwind(AssertUnwindSafe(|| run_to_end(world, progress)));
    let stop = match ran {
        Ok(stop) => stop,
        Err(panic) => {
            outcome.hash = format!("{:016x}", world.hash().total());
            outcome.events = world.events();
            outcome.simulated_s = world.now().0 as f64 / 1e9;
            outcome.crashed(panic.as_ref(), Some(world.now()));
            return outcome;
        }
    };
    conclude(&mut outcome, &setup.scenario, world, &stop);
    let restores =
        |event: &Event| matches!(event.action, Action::Restore { .. } | Action::Clone { .. });
    if plan.events.iter().any(restores) {
        let window = crate::check::window_of(&setup.scenario, None);
        if let Some(rate) = world.checks().taken_rate(window) {
            outcome.metrics.insert("taken_rate".to_owned(), rate);
        }
        let restored = world.restored() as u64;
        outcome.situations.insert("restored".to_owned(), restored);
    }
    outcome
}

/// Fills in the outcome from a finished world.
pub(crate) fn conclude<C: SimSuite, Q: Queue<Item>>(
    outcome: &mut Outcome,
    scenario: &Scenario,
    world: &mut World<C, Q>,
    stop: &Stop,
) {
    let figures = world.figures();
    outcome.hash = format!("{:016x}", world.hash().total());
    outcome.events = world.events();
    outcome.simulated_s = world.now().0 as f64 / 1e9;
    let checks = world.checks();
    let whole = crate::check::window_of(scenario, None);
    for metric in Metric::ALL {
        if let Some(value) = checks.figure(*metric, None, whole, &figures) {
            outcome.metrics.insert(metric.name().to_owned(), value);
        }
    }
    if scenario.open().is_some() {
        outcome
            .metrics
            .extend(checks.open_figures(None, whole, &figures));
    }
    let on_air = checks.air_figures(None, whole, &figures);
    outcome.metrics.extend(on_air);
    let account = checks.account_figures(None, whole, &figures);
    outcome.metrics.extend(account);
    outcome.metrics.extend(checks.read_figures());
    for situation in Situation::ALL {
        let times = checks.tally.seen(*situation).map_or(0, |(times, _)| times);
        outcome
            .situations
            .insert(situation.name().to_owned(), times);
    }
    for why in Why::ALL {
        let times = checks.tally.lost.of(why);
        outcome.lost.insert(why.name().to_owned(), times);
    }
    for (name, bytes) in checks.tally.spent.by_name() {
        outcome.spent.insert(name.to_owned(), bytes);
    }
    // A panic of the checks at the very end counts too.
    let violation = match stop {
        Stop::Violated(violation) => Some(violation.as_ref()),
        Stop::Reached => checks.broken(),
    };
    let judged = judge(scenario, checks, &figures);
    outcome.measured = judged.iter().map(|(judged, _)| judged.measured).collect();
    match violation {
        Some(violation) => {
            outcome.verdict = Verdict::of(violation);
            outcome.wrong.push(violation.into());
        }
        None => {
            let failed = judged.iter().filter(|(_, holds)| !holds);
            outcome
                .wrong
                .extend(failed.map(|(judged, _)| Wrong::from(judged)));
            let unsent = checks.account(whole, &figures).nothing_sent();
            outcome
                .wrong
                .extend(unsent.or_else(|| checks.unsendable_traffic()));
            if !outcome.wrong.is_empty() {
                outcome.verdict = Verdict::Failed;
            }
        }
    }
    debug_assert_eq!(figures.nodes, outcome.nodes, "figures are of this run");
}
