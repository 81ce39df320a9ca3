//! Records a run for display.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use crate::check::Told;
use crate::play::{Played, Run};
use crate::run::{Outcome, Progress, QueueKind, play_world, run_plan};
use crate::scenario::{Plan, Scenario, Schedule};
use crate::sim::Sim;
use crate::time::Time;
use crate::trace::Trace;
use crate::world::Setup;

/// A recorded run.
#[derive(Clone, Debug)]
pub(crate) struct Film {
    /// The result of the run.
    pub outcome: Outcome,
    /// What was simulated.
    pub scenario: Arc<Scenario>,
    /// The profiles, links and external events generated from the seed.
    pub schedule: Arc<Schedule>,
    /// The last moment of the run.
    pub end: Time,
    /// The nodes.
    pub nodes: Vec<FilmNode>,
    /// The trace of what happened.
    pub trace: Trace,
    /// The messages, in the order of their numbers.
    pub told: Vec<Told>,
}

/// One node of a film.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FilmNode {
    /// The class of the node's profile.
    pub class: String,
    /// Whether the node forwards for others.
    pub relays: bool,
    /// The node's position, if the latency model has positions.
    pub point: Option<(i64, i64)>,
}

/// Plays a run and keeps the latest facts, up to a limit. There is a film even after a panic, but not
/// if the world could not be built. Where the limit is reached, packets make room before the rest of the story does.
pub(crate) fn watch_run(
    run: &Run,
    queue: QueueKind,
    most: usize,
    progress: Progress<'_>,
) -> (Played, Option<Film>) {
    let trace = Trace::of_story(most);
    if run.plan.engine.is_none() {
        let (outcome, film) = watch_cores(&run.setup, &run.plan, queue, trace, progress);
        return (outcome.into(), film);
    }
    let played = run.play_engines(queue, Some(trace), progress);
    let film = played
        .sim
        .as_ref()
        .and_then(|sim| Film::of_engines(&run.setup, &played.outcome, sim));
    (played, film)
}

pub(super) fn watch_cores(
    setup: &Setup,
    plan: &Plan,
    queue: QueueKind,
    mut trace: Trace,
    progress: Progress<'_>,
) -> (Outcome, Option<Film>) {
    let mut setup = setup.clone();
    // It takes the first starts, which happen while the world is built.
    setup.trace = Some(usize::MAX);
    setup.scenario.scenario.suite.choose(|| {
        let started = crate::suite::cpu_ns();
        let built = catch_unwind(AssertUnwindSafe(|| setup.build_planned(queue, plan)));
        let Ok(Ok(mut world)) = built else {
            return (run_plan(&setup, queue, plan, progress), None);
        };
        for entry in world.trace.iter().flat_map(Trace::entries) {
            trace.put(entry.at, entry.node, entry.fact.clone());
        }
        world.trace = Some(trace);
        let mut outcome = play_world(&setup, &mut world, plan, progress);
        outcome.cpu_s = crate::suite::cpu_ns().saturating_sub(started) as f64 / 1e9;
        let mut film = Film::new(&setup, &outcome, world.now(), &|node| world.point(node));
        film.told = world.checks().told().cloned().collect();
        if let Some(trace) = world.into_trace() {
            film.trace = trace;
        }
        (outcome, Some(film))
    })
}

impl Film {
    /// `None` if the simulation has no trace.
    pub(crate) fn of_engines(setup: &Setup, outcome: &Outcome, sim: &Sim) -> Option<Self> {
        let node = |node| {
            let machine = &sim.host(node).machine;
            FilmNode {
                class: machine.class.clone(),
                relays: machine.setup.settings.profile != tom_core::config::Profile::Leaf,
                point: sim.network.path.point(node),
            }
        };
        Some(Self {
            trace: sim.tap.trace.clone()?,
            outcome: outcome.clone(),
            scenario: Arc::clone(&setup.scenario),
            schedule: Arc::new(Schedule {
                externals: sim.tap.externals.clone(),
                ..Schedule::clone(&setup.schedule)
            }),
            end: sim.now(),
            nodes: (0..sim.node_count()).map(node).collect(),
            told: sim.ledger.truth.all().cloned().collect(),
        })
    }

    /// A film without facts and messages.
    fn new(
        setup: &Setup,
        outcome: &Outcome,
        end: Time,
        point: &dyn Fn(u32) -> Option<(i64, i64)>,
    ) -> Self {
        let profiles = setup.scenario.profiles();
        let node = |(node, place): (u32, &u16)| {
            let profile = profiles.get(usize::from(*place));
            FilmNode {
                class: profile.map(|p| p.class.clone()).unwrap_or_default(),
                relays: profile.is_some_and(|p| p.relays),
                point: point(node),
            }
        };
        Self {
            outcome: outcome.clone(),
            scenario: Arc::clone(&setup.scenario),
            schedule: Arc::clone(&setup.schedule),
            end,
            nodes: (0..).zip(&setup.schedule.profiles).map(node).collect(),
            told: Vec::new(),
            trace: Trace::new(0),
        }
    }
}
