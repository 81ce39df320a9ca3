//! Steps through a run of whole engines. An engine cannot be copied, so going back plays the run from its start.

use std::fmt::Write as _;

use super::{Due, Hosts};
use crate::check::Violation;
use crate::engine::Queue;
use crate::load::Run;
use crate::run::QueueKind;
use crate::scenario::EngineOptions;
use crate::scenario::line::seconds;
use crate::time::{Span, Time};
use crate::travel::{Steps, counters, drops};

pub(crate) struct Replay<'a> {
    run: &'a Run,
    hosts: Hosts<'a>,
}

impl<'a> Replay<'a> {
    pub(crate) fn new(run: &'a Run, options: EngineOptions) -> Self {
        let mut hosts = Hosts::of_run(run, options, QueueKind::Wheel);
        hosts.begin();
        Self { run, hosts }
    }

    fn describe(&self, at: Time, due: Due) -> String {
        let hosts = &self.hosts;
        let what = match due {
            Due::Event(index) => format!("outside: {:?}", hosts.events[index].action),
            Due::External(index) => {
                format!("outside: {}", hosts.setup.schedule.externals[index].deed)
            }
            Due::Task(_) => "an application acts".to_owned(),
            Due::Wake(node) => format!("node {node}: its deadline"),
            Due::Written(node) => format!("node {node}: its disk is done with a write"),
            Due::Arrive(packet) => format!("node {}: a packet reaches its line", packet.node),
            Due::Receive(packet) => {
                let len = hosts.payloads.get(packet.bytes).len();
                let sender = hosts.owners[&packet.from];
                format!("node {}: {len} bytes from node {sender}", packet.node)
            }
        };
        format!("{} s  {what}", seconds(at))
    }

    fn describe_links(&self, out: &mut String, node: u32) {
        let hosts = &self.hosts.hosts;
        let Some(engine) = hosts[node as usize].running() else {
            return;
        };
        let _ = writeln!(out, "  links     {}", engine.links().count());
        for (id, link) in engine.links() {
            let peer = hosts.iter().position(|host| host.address() == link.peer);
            let peer = peer.map_or("a stranger".to_owned(), |peer| format!("node {peer}"));
            let dialled = if link.dialed { ", dialled" } else { "" };
            let _ = writeln!(out, "    {} to {peer} at {}{dialled}", id.0, link.remote);
        }
    }
}

impl Steps for Replay<'_> {
    fn now(&self) -> Time {
        self.hosts.now
    }

    fn end(&self) -> Time {
        Time(self.hosts.setup.scenario.scenario.duration.0)
    }

    fn events(&self) -> u64 {
        self.hosts.hash.events()
    }

    fn hash(&self) -> u64 {
        self.hosts.hash.total()
    }

    fn violation(&self) -> Option<&Violation> {
        self.hosts.violation.as_ref()
    }

    fn go(&mut self, to: Time) {
        let to = to.min(self.end());
        if to < self.now() {
            *self = Self::new(self.run, self.hosts.options);
        }
        self.hosts.run_before(to.plus(Span(1)).min(self.end()));
        self.hosts.now = self.hosts.now.min(to);
    }

    fn step(&mut self) -> Option<String> {
        let is_due = self.hosts.queue.next_time()? < self.end();
        if !is_due || self.violation().is_some() {
            return None;
        }
        let line = self.upcoming(1).pop();
        self.hosts.step_before(self.end());
        line
    }

    fn upcoming(&self, count: usize) -> Vec<String> {
        let mut queue = self.hosts.queue.clone();
        std::iter::from_fn(|| queue.pop_before(self.end()))
            .take(count)
            .map(|(key, due)| self.describe(key.time, due))
            .collect()
    }

    fn node(&mut self, node: u32) -> String {
        let Some(host) = self.hosts.hosts.get(node as usize) else {
            return format!("there is no node {node}\n");
        };
        let mut out = format!(
            "node {node} at {} s: {}, started {} times, {} packets sent, {} records on its disk\n",
            seconds(self.now()),
            if host.is_up() { "up" } else { "down" },
            host.starts,
            host.packets_sent,
            host.records(),
        );
        let address = host.address();
        if host.wake_at != Time::NEVER {
            let _ = writeln!(out, "  deadline  {} s", seconds(host.wake_at));
        }
        self.describe_links(&mut out, node);
        if let Ok(engine) = self.hosts.engine(node) {
            let core = engine.core();
            let _ = writeln!(out, "  tables    entries, most so far, capacity");
            for table in core.table_usage() {
                let name = table.table.name();
                let (len, most, capacity) = (table.len, table.high_water, table.capacity);
                let _ = writeln!(out, "    {name:<16} {len:>6} {most:>6} {capacity:>6}");
            }
            counters(&mut out, core.stats());
            drops(&mut out, core.stats());
        }
        for number in self.hosts.ledger.unproven(address) {
            let _ = writeln!(out, "  {}", self.hosts.ledger.describe(number));
        }
        out
    }

    fn message(&self, number: u32) -> String {
        self.hosts.ledger.describe(number as usize)
    }
}
