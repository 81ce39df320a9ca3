//! Shrinks a failure: fewer events, fewer nodes, simpler models and rounder numbers. Each step must
//! preserve the failure.
//!
//! A removed node is only marked absent. A link's draws depend on the numbers of its ends, so the other
//! nodes behave as before, and hundreds can be removed at once. Nodes are renumbered at the very end,
//! if the failure survives that.

mod cone;
mod edit;
mod hunt;
mod models;
mod nodes;
mod numbers;
mod plan;
mod predicate;
mod story;
mod units;

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::repro::{moment, normal};
use crate::run::Outcome;
use crate::scenario::{Deed, External, Scenario};
use crate::time::{Span, Time};
use crate::world::Setup;
pub(crate) use edit::with_externals;
use edit::{until, whole_second, with_scenario, with_schedule};
use hunt::Hunt;
pub(crate) use plan::{Smallest, shrink_run, signature};
pub(crate) use predicate::Predicate;
pub(crate) use predicate::compare_with_heap;
pub(crate) use units::nodes_of;
use units::{Grouping, groups};

/// With this few external events, each is tried singly from the start, and the failure may come at any time.
const FEW: usize = 16;
/// The maximum number of rounds.
const ROUNDS: usize = 4;

/// A callback for a smaller setup and its outcome.
pub(crate) type Better<'a> = dyn Fn(&Setup, &Outcome) + Sync + 'a;
/// A callback for progress.
pub(crate) type Watch<'a> = dyn Fn(&Progress) + Sync + 'a;

/// A callback that says whether a setup fails for an unrelated reason.
pub(crate) type Another<'a> = dyn Fn(&Setup) -> bool + Sync + 'a;

/// How to shrink.
pub(crate) struct Options<'a> {
    /// The time limit, in real time.
    pub budget: Duration,
    /// The number of parallel runs. It does not affect the result unless time runs out.
    pub jobs: usize,
    /// The failure to preserve. `None` means the setup's own failure.
    pub predicate: Option<Predicate>,
    /// Rejects a setup that fails the same way for another reason, for example even without the bug. It
    /// is never called while a probe runs.
    pub another: Option<&'a Another<'a>>,
    /// Set this flag to stop early.
    pub stop: Option<&'a AtomicBool>,
    /// Called after each probe.
    pub progress: Option<&'a Watch<'a>>,
    /// Called for each new smallest setup.
    pub better: Option<&'a Better<'a>>,
}

impl Default for Options<'_> {
    fn default() -> Self {
        Self {
            budget: Duration::from_secs(600),
            jobs: crate::parallel::threads(0),
            predicate: None,
            another: None,
            stop: None,
            progress: None,
            better: None,
        }
    }
}

impl std::fmt::Debug for Options<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Options")
            .field("budget", &self.budget)
            .field("jobs", &self.jobs)
            .field("predicate", &self.predicate)
            .finish_non_exhaustive()
    }
}

/// The progress of shrinking.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    /// The current stage of shrinking.
    pub stage: &'static str,
    /// Completed runs.
    pub probes: u64,
    /// External events of the smallest failure so far.
    pub externals: usize,
    /// The number of nodes in the smallest failure so far.
    pub nodes: usize,
    /// Real seconds so far.
    pub seconds: f64,
}

/// The result of shrinking.
#[derive(Clone, Debug)]
pub(crate) struct Shrunk {
    /// The smallest setup that fails the same way.
    pub setup: Setup,
    /// The result of the run.
    pub outcome: Outcome,
    /// The external events of the smallest setup.
    pub externals: Vec<External>,
    /// Nodes that take part.
    pub nodes: usize,
    /// The number of runs that shrinking took.
    pub probes: u64,
    /// The real time that shrinking took, in seconds.
    pub seconds: f64,
    /// True if nothing more could be removed, false if time ran out.
    pub done: bool,
}

/// There is nothing to shrink.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NoFailure {
    /// The run passes.
    #[error("the run passes: there is nothing to shrink")]
    Passed,
    /// The run fails, but not in the expected way.
    #[error("the run does not fail in the way that was asked for, but {0}")]
    Other(String),
}

/// Shrinks a failure.
///
/// # Errors
/// The setup's run does not fail, or not in the way the options ask for.
pub(crate) fn shrink(setup: &Setup, options: &Options<'_>) -> Result<Shrunk, NoFailure> {
    let setup = normal(setup);
    let predicate = options.predicate.clone();
    let twice = predicate.clone().unwrap_or(Predicate::Parting);
    let outcome = match predicate {
        Some(_) => twice.play(&setup),
        None => crate::run::run(&setup, crate::run::QueueKind::Wheel),
    };
    let found = Predicate::of(&outcome);
    let predicate = predicate
        .or_else(|| found.clone())
        .ok_or(NoFailure::Passed)?;
    if !predicate.holds(&outcome) {
        return Err(match outcome.wrong.first() {
            Some(wrong) => NoFailure::Other(format!("in `{}`: {}", wrong.what, wrong.detail)),
            None => NoFailure::Passed,
        });
    }
    let mut hunt = Hunt::new(setup, outcome, predicate, options);
    hunt.all();
    let mut setup = normal(&hunt.best);
    setup.trace = None;
    Ok(Shrunk {
        externals: setup.schedule.externals.clone(),
        nodes: setup.scenario.topology.nodes as usize - setup.absent.len(),
        outcome: hunt.outcome.clone(),
        probes: hunt.probes,
        seconds: hunt.seconds(),
        done: !hunt.over(),
        setup,
    })
}

impl Hunt<'_> {
    fn all(&mut self) {
        self.stage = "head";
        self.bare();
        self.cut_end();
        if self.predicate.bears_open_faults() {
            // A failure that needs a long fault becomes certain if the fault never ends.
            self.stage = "open";
            self.events_by(Grouping::Word);
            self.cut_end();
        }
        self.stage = "focus";
        self.focus();
        self.cut_end();
        self.stage = "story";
        self.stories();
        self.cut_end();
        self.stage = "cone";
        self.slice();
        for round in 0..ROUNDS {
            let before = self.size();
            self.stage = "events";
            self.fewer_events();
            self.cut_end();
            self.stage = "nodes";
            self.fewer_nodes();
            self.cut_end();
            self.stage = "models";
            self.simpler_models();
            self.stage = "numbers";
            self.rounder_numbers();
            self.cut_end();
            if self.over() || (round > 0 && self.size() == before) {
                break;
            }
        }
        self.stage = "names";
        self.new_names();
        if let (true, Some(at)) = (
            self.predicate.stops(),
            self.outcome.wrong.first().and_then(moment),
        ) {
            self.one(until(&self.best, at, whole_second(at)));
        }
    }

    /// What is made smaller.
    fn size(&self) -> (usize, usize, usize) {
        let best = &self.best;
        let nodes = best.scenario.topology.nodes as usize - best.absent.len();
        (
            best.schedule.externals.len(),
            nodes,
            best.schedule.links.len(),
        )
    }

    /// The scenario without its generators, since the schedule already exists.
    fn bare(&mut self) {
        let mut scenario = (*self.best.scenario).clone();
        scenario.churn.clear();
        scenario.fault.clear();
        scenario.adversary.clear();
        scenario.scenario.xfail = None;
        if !matches!(self.predicate, Predicate::Assertion { .. }) {
            scenario.assert.clear();
            scenario.scenario.warmup = Span::ZERO;
        }
        let mut less = scenario.clone();
        less.traffic.clear();
        // An assertion may be about a class of traffic.
        for scenario in [less, scenario] {
            if self.one(self.with_scenario(scenario)) {
                break;
            }
        }
    }

    /// Bold first guesses. They keep only the failing message, or the failing node's messages, plus the events that
    /// affect their ends or all nodes.
    fn focus(&mut self) {
        let Some(wrong) = self.outcome.wrong.first() else {
            return;
        };
        let all = self.best.schedule.externals.clone();
        let about = |deed: &Deed| matches!(deed, Deed::Send { number, .. } if Some(*number) == wrong.message);
        let mut ends: BTreeSet<u32> = wrong.node.into_iter().collect();
        for external in all.iter().filter(|external| about(&external.deed)) {
            ends.extend(nodes_of(&external.deed));
        }
        let near = |deed: &Deed| {
            let nodes = nodes_of(deed);
            nodes.is_empty() || nodes.iter().any(|node| ends.contains(node))
        };
        let sends = |deed: &Deed| matches!(deed, Deed::Send { .. });
        let guesses: [&dyn Fn(&Deed) -> bool; 4] = [
            &|deed| about(deed) || (!sends(deed) && near(deed)),
            &|deed| near(deed),
            &|deed| about(deed) || !sends(deed),
            &|deed| near(deed) || !sends(deed),
        ];
        let kept: Vec<Vec<External>> = guesses
            .iter()
            .map(|keeps| all.iter().filter(|e| keeps(&e.deed)).cloned().collect())
            .collect();
        for externals in kept {
            if externals.len() < all.len() && self.one(Some(with_externals(&self.best, externals)))
            {
                break;
            }
        }
    }

    /// The best setup with another scenario, if that can be written and read.
    fn with_scenario(&self, scenario: Scenario) -> Option<Setup> {
        with_scenario(&self.best, scenario)
    }

    /// Ends the run at the failure. For a metric, ends it as early as it still fails.
    fn cut_end(&mut self) {
        if self.predicate.stops() {
            let Some(at) = self.outcome.wrong.first().and_then(moment) else {
                return;
            };
            // A smaller run may fail later. While many events remain, allow for the next retry, whose wait is as long
            // as all earlier ones.
            let less = self.best.schedule.externals.len() <= FEW;
            let slack = Span((if less { at.0 / 8 } else { at.0 }).max(5_000_000_000));
            let end = whole_second(at.plus(slack));
            self.one(until(&self.best, at, end));
            return;
        }
        let mut step = self.best.scenario.scenario.duration.0 / 2;
        while step >= 1_000_000_000 && !self.over() {
            let end = Time(self.best.scenario.scenario.duration.0.saturating_sub(step));
            if !self.one(until(&self.best, end, end)) {
                step /= 2;
            }
        }
    }

    /// Takes away external events: first in large groups, then one by one.
    fn fewer_events(&mut self) {
        let coarse = [Grouping::Kind, Grouping::Node, Grouping::Time(64)];
        for by in coarse {
            if self.best.schedule.externals.len() > FEW {
                self.events_by(by);
            }
        }
        self.events_by(Grouping::Unit);
        if self.predicate.bears_open_faults() {
            self.events_by(Grouping::Single);
        }
    }

    fn events_by(&mut self, by: Grouping) {
        let base = self.best.clone();
        let items = groups(&base.schedule.externals, by);
        self.ddmin(items, &|kept| {
            let mut places: Vec<usize> = kept.concat();
            places.sort_unstable();
            let all = &base.schedule.externals;
            let externals = places.iter().filter_map(|at| all.get(*at).cloned());
            Some(with_externals(&base, externals.collect()))
        });
    }
}

#[cfg(test)]
mod tests;
