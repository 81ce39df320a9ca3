//! Many names in the directory, offered and looked for by nodes that the seed chooses.

use tom_engine::api::{reply, request};

use super::samples::Sample;
use super::{Asked, Task};
use crate::draw::Stream;
use crate::hosts::Hosts;
use crate::time::Span;

fn name(number: u32) -> String {
    format!("name-{number}")
}

impl Hosts<'_> {
    fn draw_new_nodes(&self, count: u32) -> Result<(Vec<u32>, Stream), String> {
        let new: Vec<_> = (0..)
            .zip(&self.hosts)
            .filter(|(_, host)| !host.is_old)
            .map(|(node, _)| node)
            .collect();
        let mut draws = Stream::new(self.setup.seed, &format!("names {}", self.sequence));
        let nodes = (0..count).map(|_| {
            new.get(draws.below(new.len().max(1) as u64) as usize)
                .copied()
        });
        Ok((
            nodes.collect::<Option<_>>().ok_or("all nodes are old")?,
            draws,
        ))
    }

    pub(super) fn offer_names(&mut self, count: u32) -> Result<(), String> {
        for node in self.draw_new_nodes(count)?.0 {
            let serve = request::Serve::new(name(self.apps.names.len() as u32)).list(true);
            self.apps.names.push(node);
            self.ask(node, serve, Asked::Surely)?;
        }
        Ok(())
    }

    pub(super) fn find_names(&mut self, count: u32, over: Span) -> Result<(), String> {
        let (nodes, mut draws) = self.draw_new_nodes(count)?;
        if self.apps.names.is_empty() {
            return Err("no name is offered".into());
        }
        for node in nodes {
            let name = draws.below(self.apps.names.len() as u64) as u32;
            self.later(Span(draws.below(over.0.max(1))), node, Task::Find(name));
        }
        Ok(())
    }

    pub(super) fn find(&mut self, node: u32, number: u32) -> Result<(), String> {
        self.engine(node)?;
        let sample = self
            .apps
            .samples
            .begin("find_time", self.now, self.for_ever());
        self.ask(
            node,
            request::Find::new(name(number)),
            Asked::Find(number, sample),
        )
    }

    pub(super) fn on_found(&mut self, number: u32, sample: Sample, found: &[reply::Provider]) {
        let provider = self.address(self.apps.names[number as usize]);
        if found.iter().any(|found| found.address == provider) {
            self.apps.samples.stop(sample, self.now);
        }
    }
}
