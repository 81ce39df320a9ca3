//! Describes a run's nodes, messages and next steps in words.

use std::fmt::Write as _;

use super::network::Packet;
use super::{Due, Sim};
use crate::engine::Queue;
use crate::scenario::line::seconds;
use crate::steps::{counters, drops};
use crate::time::Time;

impl Sim {
    /// The entries of the queue in order, each with its time.
    pub(crate) fn upcoming(&self) -> impl Iterator<Item = (Time, String)> {
        let mut queue = self.queue.clone();
        std::iter::from_fn(move || queue.pop()).map(|(key, due)| (key.time, self.describe(due)))
    }

    fn describe(&self, due: Due) -> String {
        let packets = &self.network.under_way;
        match due {
            Due::Wake(node) => format!("node {node}: its deadline"),
            Due::Disk(node) => format!("node {node}: its disk has work"),
            Due::Job { node, .. } => format!("node {node}: its driver acts"),
            Due::Arrive(packet) => format!(
                "node {}: a packet reaches its line",
                packets[packet].receiver
            ),
            Due::Burst { carrier, .. } => format!("carrier {carrier}: bytes arrive"),
            Due::Receive(packet) => {
                let Packet {
                    sender,
                    receiver,
                    bytes,
                    ..
                } = &packets[packet];
                format!("node {receiver}: {} bytes from node {sender}", bytes.len())
            }
            Due::Step(_) => "a node's work takes effect".to_owned(),
        }
    }

    pub(crate) fn describe_node(&mut self, now: Time, node: u32) -> String {
        let Some(host) = self.hosts.get(node as usize) else {
            return format!("there is no node {node}\n");
        };
        let mut out = format!(
            "node {node} at {} s: {}, started {} times, {} packets sent, {} records on its disk\n",
            seconds(now),
            if host.is_up() { "up" } else { "down" },
            host.starts,
            host.packets_sent,
            host.disk.records.len(),
        );
        if host.wake_at != Time::NEVER {
            let _ = writeln!(out, "  deadline  {} s", seconds(host.wake_at));
        }
        self.describe_links(&mut out, node);
        if let Some(engine) = &mut self.host_mut(node).engine {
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
        for (number, _) in self.ledger.truth.open_of(node) {
            let _ = writeln!(out, "  {}", self.describe_message(number));
        }
        out
    }

    fn describe_links(&self, out: &mut String, node: u32) {
        let Some(engine) = self.host(node).running() else {
            return;
        };
        let _ = writeln!(out, "  links     {}", engine.links().count());
        for (id, link) in engine.links() {
            let peer = self.node_at(link.peer);
            let peer = peer.map_or("a stranger".to_owned(), |peer| format!("node {peer}"));
            let dialled = if link.dialed { ", dialled" } else { "" };
            let _ = writeln!(out, "    {} to {peer} at {}{dialled}", id.0, link.remote);
        }
    }

    pub(crate) fn describe_message(&self, number: u32) -> String {
        let Some(told) = self.ledger.truth.get(number) else {
            return format!("message {number} has not been sent");
        };
        let when = |at: Option<Time>| at.map_or("no".to_owned(), |at| format!("{} s", seconds(at)));
        format!(
            "message {number} to node {}, {} bytes, accepted {} s, ends {} s; delivered: {}, proven: {}",
            told.to,
            told.len,
            seconds(told.accepted),
            seconds(told.ends),
            when(told.delivered),
            when(told.proven),
        )
    }
}
