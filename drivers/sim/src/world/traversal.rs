//! The driver's part of NAT traversal: extra sockets, and checks that pass the NAT models.
//! Spec: traversal.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tom_core::api::{Check, Input, SocketId};
use tom_core::config::TraversalSettings;
use tom_core::identity::PublicKey;
use tom_core::wire::punch::CHECK_LEN;

use super::flight::micros;
use super::item::Flight;
use super::nat::{self, PORT};
use super::{By, Item, What, World};
use crate::draw::mix;
use crate::engine::Queue;
use crate::net::disorder::Damage;
use crate::net::nat::Endpoint;
use crate::net::{Why, cost};
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// The link of a [`Flight`] that carries a check. Links are numbered from 1. Its payload is the
/// source port, the destination port and the check.
pub(crate) const NO_LINK: u32 = 0;

/// The size of a check with its IP and UDP headers, in bytes.
pub(super) const CHECK_WIRE: u32 = cost::IP_UDP + CHECK_LEN as u32;

/// An extra socket without a link is closed this long after its last check.
const LINGER: Span = Span::from_secs(10);

/// How the nodes of a run traverse NATs. See [`Setup::build_with`](super::Setup::build_with).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub(crate) struct Traversal {
    /// The settings of every node.
    pub settings: TraversalSettings,
    /// Whether symmetric NATs allocate ports sequentially. Otherwise they choose them at random.
    pub sequential: bool,
}

/// The extra sockets of each node, by id: at most [`SocketId::MAX`] for a node.
#[derive(Clone, Debug, Default)]
pub(super) struct Sockets(BTreeMap<u32, BTreeMap<u16, Socket>>);

#[derive(Clone, Copy, Debug)]
struct Socket {
    port: u16,
    used: Time,
}

impl Sockets {
    pub(super) fn close_all(&mut self, node: u32) {
        self.0.remove(&node);
    }
}

fn endpoint(address: SocketAddr) -> Option<Endpoint> {
    match address {
        SocketAddr::V4(address) => nat::from_ipv4(address.ip().octets(), address.port()),
        SocketAddr::V6(_) => None,
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    fn is_open(&self, node: u32, socket: &Socket) -> bool {
        let mut ends = self.members[node as usize].ends.iter();
        self.now.since(socket.used) < LINGER || ends.any(|end| end.port == socket.port)
    }

    /// The socket that is open on a local port.
    pub(super) fn socket_at(&self, node: u32, port: u16) -> Option<SocketId> {
        if port == PORT {
            return Some(SocketId::LISTENER);
        }
        let mut sockets = self.sockets.0.get(&node)?.iter();
        let (id, _) = sockets.find(|(_, it)| it.port == port && self.is_open(node, it))?;
        Some(SocketId(*id))
    }

    /// The local port of a socket. A closed socket is opened on a random free port.
    fn bind(&mut self, node: u32, id: SocketId) -> Option<u16> {
        if id == SocketId::LISTENER {
            return Some(PORT);
        }
        let known = self.sockets.0.get(&node).and_then(|all| all.get(&id.0));
        let open = known.filter(|socket| self.is_open(node, socket));
        let port = open.map(|socket| socket.port).or_else(|| {
            let ports = if id.is_low() {
                SocketId::LOW_PORTS
            } else {
                32_768..=60_999
            };
            let bits = mix(mix(self.seed ^ self.now.0) ^ u64::from(node) << 16 ^ u64::from(id.0));
            let first = ports.start() + (bits % ports.len() as u64) as u16;
            let mut ports = (first..=*ports.end()).chain(ports);
            ports.find(|port| self.socket_at(node, *port).is_none())
        })?;
        let socket = Socket {
            port,
            used: self.now,
        };
        self.sockets.0.entry(node).or_default().insert(id.0, socket);
        Some(port)
    }

    /// Sends a check through the node's NAT and the network. Its bytes count as those of dials.
    pub(super) fn send_check(&mut self, node: u32, check: &Check<'_>) {
        // No two nodes share a private network, so an inner address leads nowhere.
        let goal =
            endpoint(check.remote).filter(|it| it.ip < self.nodes() && self.may_meet(node, it.ip));
        let (Some(goal), Some(port)) = (goal, self.bind(node, check.socket)) else {
            return;
        };
        self.hold_open(node);
        let Some(seen) = self.outbound(node, port, goal) else {
            return;
        };
        self.count_link(node, CHECK_WIRE);
        let packet = [
            &seen.port.to_le_bytes(),
            &goal.port.to_le_bytes(),
            check.bytes,
        ]
        .concat();
        let flown = self.launch(node, goal.ip, CHECK_WIRE);
        for arrival in flown.arrivals.into_iter().flatten() {
            let flight = Flight {
                link: NO_LINK,
                payload: self.payloads.put(&packet),
                damage: arrival.damage,
                landed: false,
                under_way: micros(arrival.at.since(self.now)),
            };
            self.due(By::Node(node), arrival.at, goal.ip, What::Datagram(flight));
        }
    }

    /// A check reaches the node's NAT. Nothing authenticates it, so the core also gets damaged ones.
    pub(super) fn check_arrives(&mut self, from: u32, node: u32, flight: Flight) {
        let mut packet = self.payloads.get(flight.payload).to_vec();
        self.payloads.free(flight.payload);
        let Some((&mut [a, b, c, d], bytes)) = packet.split_first_chunk_mut() else {
            return;
        };
        if !self.members[node as usize].runs(self.now) {
            return self.air.count(Why::Asleep);
        }
        let at = |ip, port| Endpoint {
            ip,
            port: u16::from_le_bytes(port),
        };
        let (seen, goal) = (at(from, [a, b]), at(node, [c, d]));
        self.hold_open(node);
        let port = self.inbound(node, seen, goal);
        let Some(socket) = port.and_then(|port| self.socket_at(node, port)) else {
            return self.air.count(Why::Nat);
        };
        if flight.damage != Damage::None {
            flight.damage.apply(bytes);
        }
        let remote = nat::ipv4(seen).into();
        self.feed(
            node,
            Input::Check(Check {
                socket,
                remote,
                bytes,
            }),
        );
    }

    /// Dials the address that a check came from. The core is not told of a failure.
    pub(super) fn connect(
        &mut self,
        node: u32,
        peer: &PublicKey,
        socket: SocketId,
        remote: SocketAddr,
    ) {
        let goal = endpoint(remote).filter(|goal| Some(goal.ip) == self.phone_book.by_key(peer));
        if let (Some(goal), Some(port)) = (goal, self.bind(node, socket)) {
            self.dial_at((node, port), goal.ip, goal, false, Span::ZERO);
        }
    }
}

#[cfg(test)]
#[path = "traversal_test.rs"]
mod tests;
