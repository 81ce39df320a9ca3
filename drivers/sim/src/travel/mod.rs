//! Time travel within a run.
//!
//! A [`Traveller`] keeps the initial world and up to [`MOST`] snapshots, densest near the current
//! moment. To go back, it replays from the nearest one. The result depends only on the setup and the
//! moment.

mod blame;
mod show;
mod steps;

use crate::engine::{EitherQueue, Key, Queue, Wheel};
use crate::net::latency::NoTable;
use crate::suite::{Chosen, SimSuite};
use crate::time::{Span, Time};
use crate::world::{Item, Setup, World};

pub(crate) use blame::{blame, knee};
pub(crate) use show::{describe, show_message, show_node};

/// The maximum number of snapshots besides the first.
pub(crate) const MOST: usize = 16;

/// The run is divided into this many parts, with snapshots at their boundaries.
const PARTS: u64 = 128;

/// A run that can move forwards and backwards in time.
pub(crate) struct Traveller<C: SimSuite, Q = Wheel<Item>> {
    first: World<C, Q>,
    /// Worlds before the present one, in the order of time.
    kept: Vec<World<C, Q>>,
    here: World<C, Q>,
    end: Time,
    every: Span,
}

/// The traveller in a [`ChosenWorld`](crate::world::ChosenWorld).
pub(crate) type ChosenTraveller = Traveller<Chosen, EitherQueue<Item>>;

impl<C: SimSuite + Clone, Q: Queue<Item>> Traveller<C, Q> {
    /// Starts at the beginning of a run.
    ///
    /// # Errors
    /// The scenario names a latency file and there is no table.
    pub(crate) fn new(setup: &Setup) -> Result<Self, NoTable> {
        Ok(Self::starting_with(setup.build()?))
    }

    pub(crate) fn starting_with(first: World<C, Q>) -> Self {
        let end = Time(first.scenario.scenario.duration.0);
        Self {
            here: first.clone(),
            first,
            kept: Vec::new(),
            end,
            every: Span((end.0 / PARTS).max(1_000_000)),
        }
    }

    /// Goes to just after everything that happens up to and including `to`, but not past the first
    /// violation or the end.
    pub(crate) fn go(&mut self, to: Time) -> &World<C, Q> {
        let to = to.min(self.end);
        if to < self.here.now() {
            self.kept.retain(|world| world.now() <= to);
            self.here = self.kept.last().unwrap_or(&self.first).clone();
        }
        // What is due at the moment itself is played.
        let end = Time(to.0.saturating_add(1));
        while self.here.checks().broken().is_none() {
            if !self.here.change_before(end) && !self.here.step_before(end) {
                self.here.rest_until(to);
                break;
            }
            let last = self.kept.last().unwrap_or(&self.first).now();
            if self.here.now().since(last) >= self.every {
                self.keep();
            }
        }
        &self.here
    }

    /// What happens next. `None`: the run is over.
    pub(crate) fn coming(&mut self) -> Option<(Key, Item)> {
        while self.here.change_before(self.end) {}
        let next = self.here.peek()?;
        let over = next.0.time > self.end || self.here.checks().broken().is_some();
        (!over).then_some(next)
    }

    /// Plays one event; `false` when the run is over.
    pub(crate) fn step(&mut self) -> bool {
        self.coming().is_some() && self.here.step()
    }

    /// Takes a snapshot. If there are too many, evicts the one that leaves the smallest gap relative to its age.
    fn keep(&mut self) {
        self.kept.push(self.here.clone());
        if self.kept.len() <= MOST {
            return;
        }
        let now = self.here.now();
        let time = |at: usize| self.kept.get(at).map_or(now, World::now);
        let spared = (0..self.kept.len() - 1).min_by(|a, b| {
            let gap = |at: usize| {
                let before = at.checked_sub(1).map_or(Time::ZERO, time);
                let width = time(at + 1).since(before).0 as f64;
                width / (now.since(time(at)).0 as f64 + 1.0)
            };
            gap(*a).total_cmp(&gap(*b))
        });
        if let Some(spared) = spared {
            self.kept.remove(spared);
        }
    }
}

#[cfg(test)]
mod tests;
