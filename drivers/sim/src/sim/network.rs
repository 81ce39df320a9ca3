//! The way of a packet from one engine to another.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

use slab::Slab;
use tom_core::wire::punch::is_check;

use super::driver::{Driver, Hashed};
use super::effect::Effect;
use super::lanes::{Direction, Lanes};
use super::{Due, Sim};
use crate::engine::{Key, Queue};
use crate::net::Why;
use crate::net::cost::IP_UDP;
use crate::net::path::{Arrival, Path};
use crate::time::Time;
use crate::trace::Fact;

/// Public addresses begin here, each in a /24 of its own.
const FIRST_IP: Ipv4Addr = Ipv4Addr::new(11, 0, 0, 1);

#[derive(Clone, Debug)]
pub(crate) struct Packet {
    pub(crate) sender: u32,
    pub(crate) receiver: u32,
    /// Counts its sender's packets.
    number: u64,
    sent: Time,
    from: SocketAddrV4,
    to: SocketAddrV4,
    pub(crate) bytes: Vec<u8>,
}

/// The node that has or had each public address. None is given out twice.
#[derive(Default)]
pub(super) struct Addresses(Vec<u32>);

impl Addresses {
    pub(super) fn assign(&mut self, node: u32) -> Ipv4Addr {
        let ip = Ipv4Addr::from_bits(FIRST_IP.to_bits() + ((self.0.len() as u32) << 8));
        self.0.push(node);
        ip
    }

    fn owner(&self, ip: Ipv4Addr) -> Option<u32> {
        let offset = ip.to_bits().checked_sub(FIRST_IP.to_bits())?;
        let owner = self.0.get(offset as usize >> 8).copied();
        owner.filter(|_| offset as u8 == 0)
    }
}

pub(crate) struct Network {
    pub(crate) path: Path,
    pub(crate) lanes: Lanes,
    pub(super) under_way: Slab<Packet>,
    /// The pairs of nodes between which no packet passes, both ways.
    pub(crate) cut: BTreeSet<(u32, u32)>,
    /// The packets that have left, for a test that counts them.
    #[cfg(test)]
    pub(crate) log: Option<Vec<Packet>>,
}

impl Network {
    pub(super) fn new(path: Path, lanes: Lanes) -> Self {
        Self {
            path,
            lanes,
            under_way: Slab::new(),
            cut: BTreeSet::new(),
            #[cfg(test)]
            log: None,
        }
    }
}

const fn len_on_wire(packet: &[u8]) -> u32 {
    packet.len() as u32 + IP_UDP
}

impl Driver<'_> {
    pub(super) fn transmit(&mut self, socket: u16, to: SocketAddr, bytes: &[u8]) {
        let host = &mut *self.host;
        host.packets_sent += 1;
        host.bytes_sent += u64::from(len_on_wire(bytes));
        let SocketAddr::V4(to) = to else {
            return;
        };
        let Some(receiver) = self.world.addresses.owner(*to.ip()) else {
            return;
        };
        let Some(SocketAddr::V4(from)) = host.sockets.send(self.now, socket, to.into()) else {
            return self
                .effects
                .push(Effect::Lose(host.node, receiver, Why::Nat));
        };
        self.effects.push(Effect::Transmit(Packet {
            sender: host.node,
            receiver,
            number: host.packets_sent,
            sent: self.now,
            from,
            to,
            bytes: bytes.to_vec(),
        }));
    }

    pub(super) fn receive(&mut self, key: Key, mut packet: Packet) {
        let host = &mut *self.host;
        let (from, to) = (packet.from.into(), packet.to.into());
        let lose = |why| Effect::Lose(packet.sender, packet.receiver, why);
        let is_foreign = self.world.foreign == Some(host.node);
        let listens = is_foreign || host.runs(self.now);
        if !listens || !host.sockets.is_at(to) {
            return self.effects.push(lose(Why::Asleep));
        }
        let reached = host.sockets.receive(self.now, from, to);
        let routes = &mut host.sockets.routes;
        let Some(socket) =
            reached.filter(|socket| is_check(&packet.bytes) || routes.admit(socket.0, from))
        else {
            return self.effects.push(lose(Why::Nat));
        };
        if is_foreign {
            return self.effects.push(Effect::Foreign(from, packet.bytes));
        }
        host.bytes_received += u64::from(len_on_wire(&packet.bytes));
        host.last_packet = Some((packet.sender, packet.sent));
        self.hash(key, Hashed::Packet, &packet.bytes);
        let _lost_if_refused =
            self.feed(|engine, now| engine.packet(now, socket, from.into(), &mut packet.bytes));
    }
}

impl Sim {
    /// A packet leaves its sender's machine.
    pub(super) fn launch(&mut self, packet: Packet) {
        let Packet {
            sender,
            receiver,
            number,
            ..
        } = packet;
        let len = len_on_wire(&packet.bytes);
        let network = &mut self.network;
        #[cfg(test)]
        network
            .log
            .iter_mut()
            .for_each(|log| log.push(packet.clone()));
        if network.cut.contains(&(sender, receiver)) {
            return self.lose(sender, receiver, Why::Cut);
        }
        let Some(through) = network.lanes.cross(sender, Direction::Up, self.now, len) else {
            return self.lose(sender, receiver, Why::Queue);
        };
        let flight = network.path.fly(sender, receiver, number, self.now, len);
        if let Some(why) = flight.lost {
            self.note_loss(sender, receiver, why);
        }
        // The network's model needs its calls in time order, so the lane's time is added afterwards.
        let in_lane = through.since(self.now);
        let key = |arrival: Arrival, copy| {
            Key::new(arrival.at.plus(in_lane), sender, (2 * number + copy) as u32)
        };
        let [first, second] = flight.arrivals;
        if let Some(arrival) = second {
            self.expect_arrival(key(arrival, 1), arrival, packet.clone());
        }
        if let Some(arrival) = first {
            self.expect_arrival(key(arrival, 0), arrival, packet);
        }
    }

    fn expect_arrival(&mut self, key: Key, arrival: Arrival, mut packet: Packet) {
        arrival.damage.apply(&mut packet.bytes);
        let network = &mut self.network;
        let may_wait =
            network.path.limits_downlink(packet.receiver) || network.lanes.has_any(packet.receiver);
        let number = network.under_way.insert(packet);
        let due = if may_wait {
            Due::Arrive(number)
        } else {
            Due::Receive(number)
        };
        self.queue.push(key, due);
    }

    /// A packet reaches its receiver's access link. If that is full, returns the sender and the effect for it.
    pub(super) fn arrive(&mut self, key: Key, number: usize) -> Option<(u32, Effect)> {
        let network = &mut self.network;
        let packet = &network.under_way[number];
        let (node, len) = (packet.receiver, len_on_wire(&packet.bytes));
        let landed = network.path.land(node, key.time, len);
        match landed.map(|at| network.lanes.cross(node, Direction::Down, at, len)) {
            Ok(Some(time)) => {
                self.queue.push(Key { time, ..key }, Due::Receive(number));
                return None;
            }
            Ok(None) => network.path.count(Why::Queue),
            Err(_counted) => {}
        }
        Some((
            network.under_way.remove(number).sender,
            Effect::Overflow(node),
        ))
    }

    pub(super) fn lose(&mut self, sender: u32, receiver: u32, why: Why) {
        self.network.path.count(why);
        self.note_loss(sender, receiver, why);
    }

    pub(super) fn note_loss(&mut self, sender: u32, to: u32, why: Why) {
        // The link has encrypted them.
        let frames = Vec::new();
        self.note(sender, Fact::Lost { to, why, frames });
    }
}
