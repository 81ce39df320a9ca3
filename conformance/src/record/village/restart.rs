//! Restarts.

use anyhow::Result;
use serde_json::Value;

use super::Village;
use super::links::Link;
use crate::craft::*;
use crate::record::recording::answered;
use crate::transcript::{Outputs, Step, disk};

impl Village {
    /// A node restarts; its links are gone at the other ends too.
    pub(crate) fn restart(&mut self, at: usize) -> Result<()> {
        let links = std::mem::take(&mut self.houses[at].links);
        self.network.retain(|(_, (node, _))| *node != at);
        self.restore(at)?;
        for Link { peer, there, .. } in links {
            self.houses[peer].links.retain(|it| it.id != there);
            self.input(peer, input::link(there, "down"))?;
        }
        Ok(())
    }

    fn restore(&mut self, at: usize) -> Result<()> {
        let entropy = self.entropy();
        let (now, unix) = (self.now, unix_at(self.now).into());
        let house = &mut self.houses[at];
        let recorded = Step {
            now,
            entropy,
            input: None,
            unix: Some(unix),
            out: Outputs::default(),
            drops: Vec::new(),
        };
        let reset = serde_json::from_value(house.node.reset.clone())?;
        let mut no_backup = Value::Null;
        answered(disk(
            &mut house.node.player,
            &reset,
            &recorded,
            &mut no_backup,
        ))?;
        house.node.wake = Some(now);
        house.restarted = true;
        house.node.steps.push(recorded);
        Ok(())
    }

    pub(crate) fn has_restarted(&self, at: usize) -> bool {
        self.houses[at].restarted
    }
}
