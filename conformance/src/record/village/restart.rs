//! Restarts and backups.

use anyhow::Result;

use super::Village;
use super::links::Link;
use crate::craft::*;
use crate::record::recording::answered;
use crate::transcript::{Disk, Outputs, Step, disk};

impl Village {
    /// A node restarts; its links are gone at the other ends too.
    pub(crate) fn restart(&mut self, at: usize) -> Result<()> {
        self.begin_again(at, None)
    }

    /// Copies a node's disk while the node keeps running.
    pub(crate) fn back_up(&mut self, at: usize) -> Result<()> {
        self.disk(at, Some(Disk::Copied))
    }

    /// A node restarts with the last copy of its disk.
    pub(crate) fn put_back(&mut self, at: usize) -> Result<()> {
        self.begin_again(at, Some(Disk::Restored))
    }

    fn begin_again(&mut self, at: usize, from: Option<Disk>) -> Result<()> {
        let links = std::mem::take(&mut self.houses[at].links);
        self.network.retain(|(_, (node, _))| *node != at);
        self.disk(at, from)?;
        for Link { peer, there, .. } in links {
            self.houses[peer].links.retain(|it| it.id != there);
            self.input(peer, input::link(there, "down"))?;
        }
        Ok(())
    }

    fn disk(&mut self, at: usize, what: Option<Disk>) -> Result<()> {
        let entropy = self.entropy();
        let (now, unix) = (self.now, unix_at(self.now).into());
        let house = &mut self.houses[at];
        let recorded = Step {
            now,
            entropy,
            input: what.map(Disk::input),
            unix: Some(unix),
            out: Outputs::default(),
            drops: Vec::new(),
        };
        let reset = serde_json::from_value(house.node.reset.clone())?;
        let restarted = disk(&mut house.node.player, &reset, &recorded, &mut house.copy);
        if answered(restarted)? {
            house.node.wake = Some(now);
            house.restarted = true;
        }
        house.node.steps.push(recorded);
        Ok(())
    }

    pub(crate) fn has_restarted(&self, at: usize) -> bool {
        self.houses[at].restarted
    }
}
