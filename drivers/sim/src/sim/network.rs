//! The way of a packet from one engine to another.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use tom_core::wire::punch::is_check;

use super::driver::Hashed;
use super::lanes::{Direction, Lanes};
use super::{Due, Sim};
use crate::engine::Key;
use crate::engine::payload::{Handle, Payloads};
use crate::net::Why;
use crate::net::cost::IP_UDP;
use crate::net::path::Path;
use crate::time::Time;
use crate::trace::Fact;

/// Public addresses begin here, each in a /24 of its own.
const FIRST_IP: Ipv4Addr = Ipv4Addr::new(11, 0, 0, 1);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Packet {
    pub(super) sender: u32,
    pub(super) receiver: u32,
    pub(super) sent: Time,
    from: SocketAddr,
    to: SocketAddr,
    bytes: Handle,
}

pub(crate) struct Network {
    pub(crate) path: Path,
    pub(crate) lanes: Lanes,
    payloads: Payloads,
    /// The node that has or had each address. None is given out twice.
    owners: BTreeMap<IpAddr, u32>,
    /// The pairs of nodes between which no packet passes, both ways.
    pub(crate) cut: BTreeSet<(u32, u32)>,
}

impl Network {
    pub(super) fn new(path: Path, lanes: Lanes) -> Self {
        Self {
            path,
            lanes,
            payloads: Payloads::default(),
            owners: BTreeMap::new(),
            cut: BTreeSet::new(),
        }
    }

    pub(super) fn new_address(&mut self, node: u32) -> Ipv4Addr {
        let ip = Ipv4Addr::from_bits(FIRST_IP.to_bits() + ((self.owners.len() as u32) << 8));
        self.owners.insert(ip.into(), node);
        ip
    }

    pub(crate) fn bytes_of(&self, packet: Packet) -> &[u8] {
        self.payloads.get(packet.bytes)
    }
}

const fn len_on_wire(packet: &[u8]) -> u32 {
    packet.len() as u32 + IP_UDP
}

impl Sim {
    pub(super) fn transmit(&mut self, sender: u32, socket: u16, to: SocketAddr, bytes: &[u8]) {
        let len = len_on_wire(bytes);
        let host = &mut self.hosts[sender as usize];
        host.packets_sent += 1;
        host.bytes_sent += u64::from(len);
        self.ledger.bytes_sent += u64::from(len);
        let network = &mut self.network;
        let Some(&receiver) = network.owners.get(&to.ip()) else {
            return;
        };
        let Some(from) = host.sockets.send(self.now, socket, to) else {
            return self.lose(sender, receiver, Why::Nat);
        };
        if network.cut.contains(&(sender, receiver)) {
            return self.lose(sender, receiver, Why::Cut);
        }
        let Some(through) = network.lanes.cross(sender, Direction::Up, self.now, len) else {
            return self.lose(sender, receiver, Why::Queue);
        };
        // The network's model needs its calls in time order, so the lane's time is added afterwards.
        let in_lane = through.since(self.now);
        let flight = network
            .path
            .fly(sender, receiver, host.packets_sent, self.now, len);
        if let Some(why) = flight.lost {
            self.note_loss(sender, receiver, why);
        }
        for arrival in flight.arrivals.into_iter().flatten() {
            let payloads = &mut self.network.payloads;
            let mut bytes = payloads.put(bytes);
            arrival.damage.apply(payloads.change(&mut bytes));
            let packet = Packet {
                sender,
                receiver,
                sent: self.now,
                from,
                to,
                bytes,
            };
            self.schedule(arrival.at.plus(in_lane), Due::Arrive(packet));
        }
    }

    pub(super) fn arrive(&mut self, packet: Packet) {
        let network = &mut self.network;
        let node = packet.receiver;
        let len = len_on_wire(network.bytes_of(packet));
        let landed = network.path.land(node, self.now, len);
        match landed.map(|at| network.lanes.cross(node, Direction::Down, at, len)) {
            Ok(Some(through)) => return self.schedule(through, Due::Receive(packet)),
            Ok(None) => self.lose(packet.sender, node, Why::Queue),
            Err(why) => self.note_loss(packet.sender, node, why),
        }
        self.network.payloads.free(packet.bytes);
    }

    pub(super) fn receive(&mut self, key: Key, packet: Packet) {
        let node = packet.receiver;
        let mut bytes = Vec::new();
        self.network.payloads.take(packet.bytes, &mut bytes);
        let is_foreign = self.foreign == Some(node);
        let listens = is_foreign || self.runs(node);
        if !listens || !self.host(node).sockets.is_at(packet.to) {
            return self.lose(packet.sender, node, Why::Asleep);
        }
        let sockets = &mut self.hosts[node as usize].sockets;
        let reached = sockets.receive(self.now, packet.from, packet.to);
        let Some(socket) = reached
            .filter(|socket| is_check(&bytes) || sockets.routes.admit(socket.0, packet.from))
        else {
            return self.lose(packet.sender, node, Why::Nat);
        };
        if is_foreign {
            return self.foreign_packets.push_back((packet.from, bytes));
        }
        self.hash.event(node, key, Hashed::Packet as u32, &bytes);
        self.tap.last_packet = Some(packet);
        let _lost_if_refused = self.feed(node, |engine, now| {
            engine.packet(now, socket, packet.from.into(), &mut bytes)
        });
    }

    fn lose(&mut self, sender: u32, receiver: u32, why: Why) {
        self.network.path.count(why);
        self.note_loss(sender, receiver, why);
    }

    fn note_loss(&mut self, sender: u32, to: u32, why: Why) {
        // The link has encrypted them.
        let frames = Vec::new();
        self.note(sender, Fact::Lost { to, why, frames });
    }
}
