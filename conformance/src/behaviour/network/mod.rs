//! The node among the simulator's, which have the recipe of `tom node`. Spec: conformance, "Networks".

mod client;
mod custody;
mod geometry;
mod links;
mod mail;
mod ring;
mod roles;
mod whole;
mod wiretap;

use std::collections::BTreeSet;

use anyhow::Result;
use rand_core::Rng;
use serde_json::{Value, json};
use tom_core::time::Instant;
use tom_engine::Setup;
use tom_sim::scenario::model::Nat;
use tom_sim::sim::{Event, Fault, Sim};
use tom_sim::time::{Span, Time};

use super::{Case, MINUTE, Node, SECOND, Setting};
use crate::craft::{Draw, Peer, input, unhex, with};
use crate::profile::Profile;
use links::{Links, candidate, keys_of, link_of};
use wiretap::Wiretap;

/// The port's number among the nodes.
const PORT: u32 = 0;
const MEMBERS: u32 = 30;
const CLIENTS: u32 = 10;
/// What makes a node a member, and what keeps it a client.
const PUBLIC: Nat = Nat::None;
const BEHIND_NAT: Nat = Nat::Symmetric;
/// A network epoch, with its jitter.
const EPOCH: u64 = 13 * MINUTE;

pub(super) struct Network {
    node: Node,
    sim: Sim,
    /// `None` while the port is down.
    links: Option<Links>,
    /// What the port had stored when it last stopped.
    disk: Value,
    /// When the port last had a link, or the runner last dialled for it.
    linked_at: u64,
    wiretap: Wiretap,
    /// The real nodes that strangers can dial, and the others.
    members: Vec<u32>,
    clients: Vec<u32>,
    /// What the real nodes have told their applications.
    events: Vec<(u32, Event)>,
}

impl Setting for Network {
    const CASES: &[&[Case<Self>]] = &[
        whole::LEAF_CASES,
        client::CASES,
        ring::CASES,
        custody::CASES,
        roles::CASES,
        whole::CASES,
    ];
    const SPEC_REF: &str = "conformance.md#networks";

    fn around(mut node: Node) -> Self {
        Self {
            sim: Sim::new(node.rng.next_u64()),
            node,
            links: None,
            disk: Value::Null,
            linked_at: 0,
            wiretap: Wiretap::default(),
            members: Vec::new(),
            clients: Vec::new(),
            events: Vec::new(),
        }
    }

    fn into_node(self) -> Node {
        self.node
    }
}

/// The settings of a computer in the open network.
fn open(more: Value) -> Value {
    json!({ "open": with(json!({ "wanted": 5, "most": 16, "class": 3 }), more) })
}

fn with_custody() -> Value {
    with(
        open(json!({ "custody": 1_024, "prekeys": true })),
        json!({ "durable": true }),
    )
}

impl Network {
    /// Makes the port's node and its machine. It is down.
    fn add_port(&mut self, config: Value, nat: Nat) -> Result<()> {
        self.node.start(config)?;
        self.disk = self.node.snapshot()?;
        self.sim.add_foreign(keys_of(&self.node.identity)?, nat);
        Ok(())
    }

    /// Forms the usual network, and lets the port join it.
    fn start(&mut self, config: Value, nat: Nat) -> Result<()> {
        self.add_port(config, nat)?;
        self.grow(MEMBERS, CLIENTS)?;
        self.inject(Fault::Start(PORT))?;
        self.wait(2 * MINUTE)
    }

    fn grow(&mut self, members: u32, clients: u32) -> Result<()> {
        self.node
            .note(&format!("{members} members and {clients} clients join"));
        for count in 0..members + clients {
            let nat = if count < members { PUBLIC } else { BEHIND_NAT };
            let node = self.sim.add_node_with(Setup::native(), nat)?;
            if let Some(inviter) = self.entrance() {
                self.sim.join(node, inviter)?;
            }
            let kind = if nat == PUBLIC {
                &mut self.members
            } else {
                &mut self.clients
            };
            kind.push(node);
            self.wait(SECOND)?;
        }
        self.wait(MINUTE)
    }

    fn add_client(&mut self, identity: &Peer) -> Result<u32> {
        let node = self.sim.add_node_as(keys_of(identity)?, BEHIND_NAT)?;
        if let Some(inviter) = self.entrance() {
            self.sim.join(node, inviter)?;
        }
        self.wait(30 * SECOND)?;
        Ok(node)
    }

    fn running_members(&self) -> Vec<u32> {
        self.members
            .iter()
            .copied()
            .filter(|it| self.sim.runs(*it))
            .collect()
    }

    /// A random member that runs.
    fn entrance(&mut self) -> Option<u32> {
        let running = self.running_members();
        running
            .get(self.node.rng.below(running.len() as u32) as usize)
            .copied()
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the simulator knows all others"
    )]
    fn inject(&mut self, fault: Fault) -> Result<()> {
        let event = match fault {
            Fault::Start(node) => format!("node {node} starts"),
            Fault::Crash(node) => format!("node {node} crashes"),
            Fault::Move(node) => format!("node {node} gets another address"),
            _ => format!("the network changes: {fault:?}"),
        };
        self.node.note(&event);
        match fault {
            Fault::Crash(PORT) => {
                self.disk = self.node.snapshot()?;
                self.links = None;
            }
            Fault::Start(PORT) => self.start_port()?,
            Fault::Move(PORT) => {
                self.sim.inject(fault)?;
                self.links.iter_mut().for_each(Links::moved);
                self.tell_address()?;
            }
            _ => self.sim.inject(fault)?,
        }
        self.settle()
    }

    /// The runner dials once at each start. All other links are up to the node.
    fn start_port(&mut self) -> Result<()> {
        self.node.restore(&self.disk)?;
        self.links = Some(Links::new(&mut self.node)?);
        self.dial_entrance()?;
        self.tell_address()
    }

    /// A client has no invite to dial again, so the runner does that for it.
    fn rescue_client(&mut self) -> Result<()> {
        if self.links.as_ref().is_none_or(|it| !it.peers.is_empty()) {
            self.linked_at = self.node.now;
        }
        let is_client = self.node.profile == Profile::Client;
        if is_client && self.node.now >= self.linked_at + MINUTE {
            self.dial_entrance()?;
        }
        Ok(())
    }

    fn dial_entrance(&mut self) -> Result<()> {
        self.linked_at = self.node.now;
        if let (Some(member), Some(links)) = (self.entrance(), &mut self.links) {
            links.dial(self.sim.address(member)?.0, &[self.sim.socket(member)]);
        }
        Ok(())
    }

    fn tell_address(&mut self) -> Result<()> {
        let own = candidate(self.sim.socket(PORT));
        self.node
            .feed(json!({ "is": "candidates", "candidates": [own] }))
            .map(drop)
    }

    /// Everybody is off for a long time, which would take minutes to simulate otherwise.
    fn pause(&mut self, ms: u64) -> Result<()> {
        self.node
            .note(&format!("all real nodes sleep for {} minutes", ms / MINUTE));
        for node in 1..self.sim.node_count() {
            self.sim
                .inject(Fault::Suspend(node, Span::from_millis(ms)))?;
        }
        self.wait(ms + 2 * MINUTE)
    }

    fn wait(&mut self, ms: u64) -> Result<()> {
        let end = self.node.now + ms;
        self.settle()?;
        while self.node.now < end {
            let timers = self
                .links
                .iter()
                .flat_map(|links| [links.deadline(), self.node.wake]);
            let next = timers.flatten().fold(end, u64::min).max(self.node.now + 1);
            let packet = self
                .sim
                .receive_foreign(Time::ZERO.plus(Span::from_millis(next)));
            self.node.now = self.sim.now().as_millis();
            if let Some(links) = &mut self.links {
                links.now = Instant::from_millis(self.node.now);
                links.tick();
                if let Some((from, mut packet)) = packet {
                    links.receive(from, &mut packet);
                }
            }
            self.rescue_client()?;
            self.settle()?;
        }
        Ok(())
    }

    /// Waits until something holds, and returns whether it has within the limit.
    fn within(&mut self, limit: u64, holds: impl Fn(&Self) -> bool) -> Result<bool> {
        let end = self.node.now + limit;
        while !holds(self) && self.node.now < end {
            self.wait(100)?;
        }
        Ok(holds(self))
    }

    /// Does all that is due at this moment.
    fn settle(&mut self) -> Result<()> {
        while let Some(event) = self.sim.next_event(self.sim.now())? {
            self.events.push(event);
        }
        let Some(mut links) = self.links.take() else {
            return Ok(());
        };
        loop {
            while let Some(output) = self.node.for_links.pop_front() {
                if self.overhear(&links, &output)? {
                    links.carry_out(&output)?;
                }
            }
            links.flush(&mut self.sim);
            let is_due = self.node.wake.is_some_and(|wake| wake <= self.node.now);
            let Some(mut input) = links.next_input().or_else(|| is_due.then(input::tick)) else {
                break;
            };
            self.overhear(&links, &input)?;
            self.wiretap.replace_vitals(&mut input);
            let reply = self.node.feed(input.clone())?;
            if input["is"] == "up" && reply["verdict"] == "refused" {
                links.close(link_of(&input)?);
            }
        }
        self.links = Some(links);
        Ok(())
    }

    /// Notes an input or an output. Returns false for a datagram that is to be lost.
    fn overhear(&mut self, links: &Links, step: &Value) -> Result<bool> {
        self.wiretap.dials += u32::from(step["is"] == "dial");
        let key = link_of(step).ok().and_then(|link| links.peers.get(&link));
        let Some(peer) = key.and_then(|key| self.sim.node_at(*key)) else {
            return Ok(true);
        };
        match step["is"].as_str() {
            Some("transmit") => return Ok(self.wiretap.note_sent(peer, &unhex(&step["bytes"])?)),
            Some("datagram") => self.wiretap.note_received(peer, &unhex(&step["bytes"])?),
            Some(is @ ("up" | "close")) => self.node.note(&format!("link to node {peer}: {is}")),
            _ => {}
        }
        Ok(true)
    }

    /// The nodes to which the port has a link.
    fn linked(&self) -> BTreeSet<u32> {
        let keys = self.links.iter().flat_map(|links| links.peers.values());
        keys.filter_map(|key| self.sim.node_at(*key)).collect()
    }

    /// Those of them that are its neighbours in the open network.
    fn neighbours(&self) -> BTreeSet<u32> {
        &self.linked() & &self.wiretap.neighbours
    }
}
