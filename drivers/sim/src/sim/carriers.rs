//! Lines and buses between engines, driven through the four calls.

use std::collections::BTreeMap;

use tom_engine::CarrierId;

use super::driver::Hashed;
use super::jobs::Job;
use super::{Due, Sim};
use crate::check::Invariant;
use crate::draw::{Stream, happens};
use crate::engine::Key;
use crate::scenario::{CarrierEntry, Medium};
use crate::time::{Span, Time};

/// A driver writes so much of a byte stream at a time.
const STREAM_PIECE: u32 = 256;

/// A node's connection to a carrier.
pub(super) struct Plug {
    carrier: usize,
    /// `None` while it is not attached.
    id: Option<CarrierId>,
    /// When all that the node has written will have been sent.
    idle_at: Time,
    /// Its queue is full, and a job will ask for output again.
    is_waiting: bool,
}

/// What one output has put on a carrier.
struct Burst {
    sender: u32,
    bytes: Vec<u8>,
    begins: Time,
    ends: Time,
    has_collided: bool,
}

/// A carrier, and what is under way on it.
pub(crate) struct Wire {
    pub(crate) entry: CarrierEntry,
    pub(crate) bytes_sent: u64,
    bursts: BTreeMap<u32, Burst>,
    bursts_sent: u32,
    noise: Stream,
}

impl Wire {
    /// On a bus, bursts that overlap destroy each other. Nobody listens before sending. Returns the burst's number.
    fn put(&mut self, mut burst: Burst) -> u32 {
        self.bytes_sent += burst.bytes.len() as u64;
        if self.entry.medium == Medium::Bus {
            for other in self.bursts.values_mut() {
                let overlaps = other.begins < burst.ends && burst.begins < other.ends;
                other.has_collided |= overlaps;
                burst.has_collided |= overlaps;
            }
        }
        self.bursts_sent = self.bursts_sent.wrapping_add(1);
        self.bursts.insert(self.bursts_sent, burst);
        self.bursts_sent
    }

    /// The reads in which one listener gets a burst.
    fn hear(&mut self, burst: &Burst) -> Vec<Vec<u8>> {
        if happens(self.noise.bits(), self.entry.loss) {
            return Vec::new();
        }
        let mut bytes = burst.bytes.clone();
        if burst.has_collided {
            self.noise.fill(&mut bytes);
        }
        for bit in 0..bytes.len() * 8 {
            if happens(self.noise.bits(), self.entry.bit_errors) {
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
        }
        if self.entry.medium == Medium::Packets {
            return vec![bytes];
        }
        let rest = bytes.split_off(self.noise.below(bytes.len() as u64) as usize);
        vec![bytes, rest]
    }
}

impl Sim {
    /// Call it before its nodes start.
    pub(crate) fn add_carrier(&mut self, entry: CarrierEntry) {
        let carrier = self.wires.len();
        for node in &entry.nodes {
            self.host_mut(*node).plugs.push(Plug {
                carrier,
                id: None,
                idle_at: Time::ZERO,
                is_waiting: false,
            });
        }
        self.wires.push(Wire {
            entry,
            bytes_sent: 0,
            bursts: BTreeMap::new(),
            bursts_sent: 0,
            noise: Stream::new(self.world.seed, &format!("carrier {carrier}")),
        });
    }

    /// Attaches a node's carriers, now or once they are plugged in again. The caller drains it.
    pub(super) fn attach_carriers(&mut self, node: u32) {
        let host = &mut self.hosts[node as usize];
        if host.unplugged_until > self.now {
            let wait = host.unplugged_until.since(self.now);
            return self.later(wait, node, Job::Attach);
        }
        let now = host.instant(self.now);
        let Some(engine) = &mut host.engine else {
            return;
        };
        let mut outcome = Ok(());
        for plug in host.plugs.iter_mut().filter(|plug| plug.id.is_none()) {
            let entry = &self.wires[plug.carrier].entry;
            let uplink = host.machine.uplink.as_ref();
            let is_gateway = host.machine.has_udp || uplink.is_some_and(|it| it.carrier != *entry);
            match engine.attach(now, entry.description(is_gateway)) {
                Ok(id) => plug.id = Some(id),
                Err(why) => outcome = Err((Invariant::NoBug, format!("cannot attach: {why}"))),
            }
        }
        self.check(node, outcome);
    }

    /// Call it when a node's engine has ended. What that has written is still sent.
    pub(super) fn forget_carriers(&mut self, node: u32) {
        for plug in &mut self.host_mut(node).plugs {
            plug.id = None;
            plug.is_waiting = false;
        }
    }

    /// A running node detaches its carriers for some time. Their other ends are not told.
    pub(crate) fn unplug(&mut self, node: u32, lasts: Span) {
        let until = self.now.plus(lasts);
        let host = self.host_mut(node);
        host.unplugged_until = host.unplugged_until.max(until);
        let ids = Vec::from_iter(host.plugs.iter_mut().filter_map(|plug| plug.id.take()));
        for id in ids {
            let _runs = self.feed(node, |engine, now| engine.detach(now, id));
        }
        self.later(lasts, node, Job::Attach);
    }

    /// Sends what an engine has for its carriers, as far as their queues have room, and drains it again.
    pub(super) fn write_carriers(&mut self, node: u32) {
        let carriers = self.host(node).plugs.len();
        let mut may_have_more = carriers > 0;
        while std::mem::take(&mut may_have_more) {
            for index in 0..carriers {
                while let Some(bytes) = self.next_output(node, index) {
                    self.send_burst(node, index, bytes);
                    may_have_more = true;
                }
            }
            self.drive(node, |driver| driver.drain_without_carriers());
        }
    }

    fn next_output(&mut self, node: u32, index: usize) -> Option<Vec<u8>> {
        let host = &mut self.hosts[node as usize];
        let now = host.instant(self.now);
        let plug = &mut host.plugs[index];
        let id = plug.id.filter(|_| !plug.is_waiting)?;
        let entry = &self.wires[plug.carrier].entry;
        let backlog = plug.idle_at.since(self.now);
        let full = entry.time_for(entry.queue.into());
        if backlog > full {
            plug.is_waiting = true;
            self.later(Span(backlog.0 - full.0), node, Job::Write(index));
            return None;
        }
        let mut bytes = vec![0; entry.longest.unwrap_or(STREAM_PIECE) as usize];
        let len = host.engine.as_mut()?.carrier_output(now, id, &mut bytes)?;
        bytes.truncate(len);
        Some(bytes)
    }

    /// The queue of one of a node's carriers has room again.
    pub(super) fn resume_writing(&mut self, node: u32, index: usize) {
        self.host_mut(node).plugs[index].is_waiting = false;
        let _runs = self.feed(node, |_, _| ());
    }

    fn send_burst(&mut self, sender: u32, index: usize, bytes: Vec<u8>) {
        let len = bytes.len() as u64;
        let host = &mut self.hosts[sender as usize];
        host.bytes_sent += len;
        let plug = &mut host.plugs[index];
        let carrier = plug.carrier as u32;
        let wire = &mut self.wires[plug.carrier];
        let begins = plug.idle_at.max(self.now);
        let ends = begins.plus(wire.entry.time_for(len));
        plug.idle_at = ends;
        let burst = Burst {
            sender,
            bytes,
            begins,
            ends,
            has_collided: false,
        };
        let number = wire.put(burst);
        let arrival = ends.plus(wire.entry.delay);
        self.schedule(arrival, sender, Due::Burst { carrier, number });
    }

    /// A burst reaches the other nodes of its carrier.
    pub(super) fn land_burst(&mut self, key: Key, carrier: usize, number: u32) {
        let wire = &mut self.wires[carrier];
        let Some(burst) = wire.bursts.remove(&number) else {
            return;
        };
        for node in wire.entry.nodes.clone() {
            let mut plugs = self.host(node).plugs.iter();
            let id = plugs.find(|it| it.carrier == carrier).and_then(|it| it.id);
            let Some(id) = id.filter(|_| node != burst.sender && self.runs(node)) else {
                continue;
            };
            // The trace would take it for the source of these bytes.
            let host = self.host_mut(node);
            host.last_packet = None;
            host.bytes_received += burst.bytes.len() as u64;
            for read in self.wires[carrier].hear(&burst) {
                self.hash.event(node, key, Hashed::Burst as u32, &read);
                let _runs = self.feed(node, |engine, now| engine.carrier_input(now, id, &read));
            }
        }
    }
}
