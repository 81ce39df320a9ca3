//! What the table of kinds says about a node. Spec DRV-46.

use tom_engine::kinds::{Cell, Kind, Promise};

use super::Scene;
use crate::play::runs::NodeRun;
use crate::time::Time;

/// A refusal by any of its kinds comes before what another gives up.
fn cell_of(run: &NodeRun, promise: Promise) -> Cell {
    let mut cells = run.kinds.iter().map(|kind| kind.cell(promise));
    let refused = cells.clone().find(|cell| matches!(cell, Cell::Refused(..)));
    let declined = refused.or_else(|| cells.find(|cell| *cell != Cell::Kept));
    declined.unwrap_or(Cell::Kept)
}

impl Scene<'_> {
    /// In its current run, or in its last one if it is down.
    pub(in crate::play) fn is_of(&self, node: u32, kind: Kind) -> bool {
        self.faults.runs.last(node).is_some_and(|run| run.is(kind))
    }

    pub(in crate::play) fn was_of(&self, node: u32, kind: Kind, since: Time) -> bool {
        self.faults.runs.since(node, since).any(|run| run.is(kind))
    }

    pub(in crate::play) fn cell(&self, node: u32, promise: Promise) -> Cell {
        let run = self.faults.runs.last(node);
        run.map_or(Cell::Kept, |run| cell_of(run, promise))
    }

    pub(in crate::play) fn keeps(&self, node: u32, promise: Promise) -> bool {
        self.cell(node, promise) == Cell::Kept
    }

    /// When a run that declines a promise has last ended. [`Time::NEVER`] if one lasts.
    pub(in crate::play) fn declined_until(&self, node: u32, promise: Promise) -> Option<Time> {
        let mut runs = self.faults.runs.since(node, Time::ZERO);
        Some(runs.find(|run| cell_of(run, promise) != Cell::Kept)?.until)
    }

    /// When the first such run has begun.
    pub(in crate::play) fn declined_from(&self, node: u32, promise: Promise) -> Option<Time> {
        let runs = self.faults.runs.since(node, Time::ZERO);
        let declining = runs.filter(|run| cell_of(run, promise) != Cell::Kept);
        declining.map(|run| run.from).min()
    }

    /// Whether all runs of two nodes have kept a promise since then.
    pub(in crate::play) fn have_kept(&self, ends: [u32; 2], promise: Promise, since: Time) -> bool {
        let runs = ends.map(|node| self.faults.runs.since(node, since));
        let mut runs = runs.into_iter().flatten();
        runs.all(|run| cell_of(run, promise) == Cell::Kept)
    }

    /// A closed node talks only to its peers, and a leaf does nothing for others.
    pub(in crate::play) fn serves_others(&self, node: u32) -> bool {
        !self.is_of(node, Kind::Closed) && !self.is_of(node, Kind::Leaf)
    }
}
