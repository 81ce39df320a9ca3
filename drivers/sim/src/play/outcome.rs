//! Plays a run to its end, and says what came of it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use super::{Player, figures, twins};
use crate::check::Violation;
use crate::play::scene::{Scene, scene};
use crate::run::{Outcome, Progress, QueueKind, Verdict, milestones};
use crate::scenario::model::SuiteKind;
use crate::scenario::names::SKIPPED;
use crate::scenario::{Files, Plan, ScenarioError};
use crate::sim::{Lanes, Sim};
use crate::suite::cpu_ns;
use crate::trace::Trace;
use crate::world::Setup;

/// A plan with one seed, ready to be played.
#[derive(Clone)]
pub(crate) struct Run {
    pub(crate) setup: Setup,
    /// The source of `[engine]` and `[[event]]`, which a setup cannot hold.
    pub(crate) plan: Plan,
    pub(crate) lanes: Lanes,
    /// How many share the work of whole engines. That changes no result.
    pub(crate) threads: usize,
    /// Nor does it, if they share results.
    pub(crate) has_memo: bool,
}

/// A run that has ended.
pub(crate) struct Played {
    pub(crate) outcome: Outcome,
    /// The whole engines, as they were at the end.
    pub(crate) sim: Option<Sim>,
    /// The share of the processor time that only one thread could spend, if there were several.
    pub(crate) serial_share: Option<f64>,
}

impl From<Outcome> for Played {
    fn from(outcome: Outcome) -> Self {
        Self {
            outcome,
            sim: None,
            serial_share: None,
        }
    }
}

impl Run {
    pub(crate) fn new(setup: Setup, plan: Plan, files: &Files) -> Result<Self, ScenarioError> {
        let lanes = Lanes::new(&plan.paths, setup.seed, files)?;
        Ok(Self {
            setup,
            plan,
            lanes,
            threads: 1,
            has_memo: true,
        })
    }

    pub(crate) fn play(&self, queue: QueueKind, progress: Progress<'_>) -> Outcome {
        self.play_and_keep(queue, progress).outcome
    }

    /// Plays it with all that must make no difference: the heap, many threads and no memo.
    pub(crate) fn play_otherwise(&self) -> Outcome {
        let other = Self {
            threads: 8,
            has_memo: false,
            ..self.clone()
        };
        other.play(QueueKind::Heap, &|_| {})
    }

    pub(crate) fn play_and_keep(&self, queue: QueueKind, progress: Progress<'_>) -> Played {
        match self.plan.engine {
            Some(_) => self.play_engines(queue, None, progress),
            None => crate::run::run_plan(&self.setup, queue, &self.plan, progress).into(),
        }
    }

    pub(crate) const fn fits_setup(&self) -> bool {
        self.plan.engine.is_none()
            && self.plan.hybrid.is_none()
            && self.plan.fleet.is_none()
            && self.plan.events.is_empty()
    }

    /// Plays whole engines, to the end or to the first violation.
    pub(crate) fn play_engines(
        &self,
        queue: QueueKind,
        trace: Option<Trace>,
        progress: Progress<'_>,
    ) -> Played {
        if twins::are_compared(self) {
            return twins::play(self, queue, trace, progress);
        }
        self.play_once(queue, trace, progress, |_| ())
    }

    /// `at_end` gets a run that has reached its end.
    pub(super) fn play_once(
        &self,
        queue: QueueKind,
        trace: Option<Trace>,
        progress: Progress<'_>,
        at_end: impl FnOnce(&mut Player),
    ) -> Played {
        let started = cpu_ns();
        let mut player = None;
        let mut spent = None;
        let played = catch_unwind(AssertUnwindSafe(|| {
            let player = player.insert(Player::new(self, queue, trace));
            if let Err(why) = player.sim.start_threads(self.threads) {
                player.fail("threads", None, &why);
            }
            for end in milestones(&self.setup.scenario) {
                player.run_before(end);
                progress(player.now());
            }
            spent = player.sim.end_threads();
            if player.verdicts.violation.is_none() {
                at_end(player);
            }
            player.conclude(player.verdicts.violation.clone().as_ref())
        }));
        let mut outcome = played.unwrap_or_else(|panic| {
            let mut outcome = Outcome::blank(&self.setup, SuiteKind::Real);
            outcome.crashed(panic.as_ref(), player.as_ref().map(Player::now));
            outcome
        });
        let total = cpu_ns().saturating_sub(started) + spent.map_or(0, |spent| spent.by_helpers);
        outcome.cpu_s = total as f64 / 1e9;
        Played {
            outcome,
            sim: player.map(|player| player.sim),
            serial_share: spent.map(|spent| 1.0 - spent.side_by_side as f64 / total as f64),
        }
    }
}

impl Player {
    pub(super) fn conclude(&mut self, violation: Option<&Violation>) -> Outcome {
        let mut outcome = figures::blank(&self.sim, &self.run.setup);
        for (kind, &count) in &self.skipped {
            let name = format!("{SKIPPED}{kind}");
            outcome.metrics.insert(name, count as f64);
        }
        outcome.wrong.clone_from(&self.failures);
        let scene = scene!(self);
        self.files.sample(scene.sim, &mut self.samples);
        self.group.sample(scene, &mut self.samples);
        self.topic.sample(scene, &mut self.samples);
        self.samples.take_last_samples(scene);
        outcome.metrics.extend(self.samples.traffic_by_class(scene));
        let figure = |name: &str, window| self.samples.figure(&self.sim, &self.files, name, window);
        figures::judge(&self.sim, self.scenario(), figure, &mut outcome);
        if self.is_hunt() {
            report_coverage(scene!(self), &mut outcome);
        } else {
            outcome.wrong.extend(figures::nothing_sent(&self.sim));
        }
        if let Some(violation) = violation {
            outcome.verdict = Verdict::of(violation);
            outcome.wrong = vec![violation.into()];
        } else if !outcome.wrong.is_empty() {
            outcome.verdict = Verdict::Failed;
        }
        outcome
    }
}

fn report_coverage(scene: &mut Scene<'_>, outcome: &mut Outcome) {
    for node in 0..scene.sim.node_count() {
        scene.sim.count_drops(node);
    }
    for ((kind, name), &times) in &scene.sim.tap.reached {
        if times > 0 {
            outcome.situations.insert(format!("{kind}.{name}"), times);
        }
    }
    for name in &scene.verdicts.known {
        outcome.situations.insert(format!("known.{name}"), 1);
    }
}
