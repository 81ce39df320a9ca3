//! Many names in the directory, offered and looked for by nodes that the seed chooses.

use tom_engine::api::{reply, request};

use super::machines::old_nodes;
use super::samples::{Sample, for_ever};
use super::{Asked, Task};
use crate::draw::Stream;
use crate::play::{Done, Player};
use crate::time::Span;

fn name(number: u32) -> String {
    format!("name-{number}")
}

impl Player {
    fn draw_new_nodes(&self, count: u32) -> Done<(Vec<u32>, Stream)> {
        let old = old_nodes(&self.run, &self.users);
        let has_ports = |node: &u32| !old.contains(node);
        let new: Vec<_> = (0..self.sim.node_count()).filter(has_ports).collect();
        let mut draws = Stream::new(self.run.setup.seed, &format!("names {}", self.tasks_made));
        let nodes = (0..count).map(|_| {
            new.get(draws.below(new.len().max(1) as u64) as usize)
                .copied()
        });
        Ok((
            nodes.collect::<Option<_>>().ok_or("all nodes are old")?,
            draws,
        ))
    }

    pub(super) fn offer_names(&mut self, count: u32) -> Done {
        for node in self.draw_new_nodes(count)?.0 {
            let serve = request::Serve::new(name(self.names.len() as u32)).list(true);
            self.names.push(node);
            self.ask(node, serve, Asked::Surely)?;
        }
        Ok(())
    }

    pub(super) fn find_names(&mut self, count: u32, over: Span) -> Done {
        let (nodes, mut draws) = self.draw_new_nodes(count)?;
        if self.names.is_empty() {
            return Err("no name is offered".into());
        }
        for node in nodes {
            let name = draws.below(self.names.len() as u64) as u32;
            self.later(Span(draws.below(over.0.max(1))), node, Task::Find(name));
        }
        Ok(())
    }

    pub(super) fn find(&mut self, node: u32, number: u32) -> Done {
        self.ensure_runs(node)?;
        let sample = self.samples.begin(
            "find_time",
            self.sim.now(),
            for_ever(&self.run.setup.scenario),
        );
        self.ask(
            node,
            request::Find::new(name(number)),
            Asked::Find(number, sample),
        )
    }

    pub(super) fn on_found(&mut self, number: u32, sample: Sample, found: &[reply::Provider]) {
        let provider = self.address(self.names[number as usize]);
        if found.iter().any(|found| found.address == provider) {
            self.samples.stop(sample, self.sim.now());
        }
    }
}
