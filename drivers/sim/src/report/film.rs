//! Records a run for display.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use crate::check::Told;
use crate::run::{Outcome, Progress, QueueKind, conclude, run, run_to_end};
use crate::scenario::{Scenario, Schedule};
use crate::time::Time;
use crate::trace::Trace;
use crate::world::{ChosenWorld, Setup};

/// A recorded run.
#[derive(Clone, Debug)]
pub struct Film {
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
pub struct FilmNode {
    /// The class of the node's profile.
    pub class: String,
    /// Whether the node forwards for others.
    pub relays: bool,
    /// The node's position, if the latency model has positions.
    pub point: Option<(i64, i64)>,
}

/// Runs a setup and keeps the latest facts, up to a limit. There is a film even after a panic, but not
/// if the world could not be built.
#[must_use]
pub fn watch(setup: &Setup, queue: QueueKind, most: usize) -> (Outcome, Option<Film>) {
    watch_with_progress(setup, queue, most, &|_| {})
}

pub(crate) fn watch_with_progress(
    setup: &Setup,
    queue: QueueKind,
    most: usize,
    progress: Progress<'_>,
) -> (Outcome, Option<Film>) {
    let mut setup = setup.clone();
    setup.trace = Some(most);
    let suite = setup.scenario.scenario.suite;
    suite.choose(|| play(&setup, queue, progress))
}

fn play(setup: &Setup, queue: QueueKind, progress: Progress<'_>) -> (Outcome, Option<Film>) {
    let started = crate::suite::cpu_ns();
    let built = catch_unwind(AssertUnwindSafe(|| setup.build_chosen(queue)));
    let Ok(Ok(mut world)) = built else {
        return (run(setup, queue), None);
    };
    let mut outcome = Outcome::blank(setup, setup.scenario.scenario.suite);
    let played = catch_unwind(AssertUnwindSafe(|| {
        let stop = run_to_end(&mut world, progress);
        conclude(&mut outcome, &setup.scenario, &mut world, &stop);
    }));
    if let Err(panic) = played {
        outcome.crashed(panic.as_ref(), Some(world.now()));
        outcome.events = world.events();
        outcome.simulated_s = world.now().0 as f64 / 1e9;
    }
    outcome.cpu_s = crate::suite::cpu_ns().saturating_sub(started) as f64 / 1e9;
    let film = film(setup, &outcome, world);
    (outcome, Some(film))
}

fn film(setup: &Setup, outcome: &Outcome, world: ChosenWorld) -> Film {
    let profiles = setup.scenario.profiles();
    let node = |(node, place): (u32, &u16)| {
        let profile = profiles.get(usize::from(*place));
        FilmNode {
            class: profile.map(|p| p.class.clone()).unwrap_or_default(),
            relays: profile.is_some_and(|p| p.relays),
            point: world.point(node),
        }
    };
    Film {
        outcome: outcome.clone(),
        scenario: Arc::clone(&setup.scenario),
        schedule: Arc::clone(&setup.schedule),
        end: world.now(),
        nodes: (0..).zip(&setup.schedule.profiles).map(node).collect(),
        told: world.checks().told().cloned().collect(),
        trace: world.into_trace().unwrap_or_else(|| Trace::new(0)),
    }
}
