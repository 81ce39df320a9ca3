//! Addresses, and the NATs between them.
//!
//! A node's outer address is its number. One behind a NAT has an inner address besides, which nobody
//! outside can send to. Each packet of a handshake passes the sender's gate when it is sent and the
//! receiver's when it arrives; its two endpoints stand at the sender's end of the link. Where links
//! are kept alive, which is more often than any NAT forgets, a link that is up keeps its mapping:
//! its packets pass, and its mappings are renewed when something else asks the gate.

use std::net::SocketAddrV4;

use tom_core::identity::PublicKey;
use tom_core::wire::{Candidate, CandidateList, Candidates};

use super::drive::Follow;
use super::member::{EndState, Keep};
use super::{Item, World};
use crate::engine::Queue;
use crate::net::Why;
use crate::net::nat::{self, Endpoint, Gate};
use crate::scenario::model::{Nat, Transport};
use crate::suite::SimSuite;
use crate::time::Span;

/// The port of every simulated node.
pub(super) const PORT: u16 = 4433;

/// The bit that inner addresses have. The next one is [`Gate::new`]'s, for what stands between two
/// NATs.
const INSIDE: u32 = 1 << 30;

/// How long after one address the next one is tried: `dial_stagger` of `tom-quinn`'s defaults.
const STAGGER: Span = Span::from_millis(250);

/// Where a node is as seen from outside, if nothing between changes the port.
pub(super) const fn outer(node: u32) -> Endpoint {
    Endpoint {
        ip: node,
        port: PORT,
    }
}

/// Where a node behind a NAT sees itself.
const fn inner(node: u32, port: u16) -> Endpoint {
    Endpoint {
        ip: node | INSIDE,
        port,
    }
}

/// An endpoint as a made-up address.
fn address(at: Endpoint) -> Candidate {
    let [a, b, c, d] = at.ip.to_be_bytes();
    Candidate::V6 {
        address: [0xfd, b't', b'o', b'm', 0, 0, 0, 0, 0, 0, 0, 0, a, b, c, d],
        port: at.port,
    }
}

/// The endpoint at an address; none for one that is nobody's.
fn endpoint(candidate: Candidate) -> Option<Endpoint> {
    match candidate {
        Candidate::V6 {
            address: [0xfd, b't', b'o', b'm', 0, 0, 0, 0, 0, 0, 0, 0, a, b, c, d],
            port,
        } => {
            let ip = u32::from_be_bytes([a, b, c, d]);
            Some(Endpoint { ip, port })
        }
        Candidate::V4 { address, port } => from_ipv4(address, port),
        Candidate::V6 { .. } => None,
    }
}

/// An endpoint as traversal and the ring need it: with an IPv4 address. Inner addresses are in 10/8.
/// Outer ones are public, in 11/8 to 74/8, and four million nodes have a /24 each.
pub(super) fn ipv4(at: Endpoint) -> SocketAddrV4 {
    let [_, a, b, c] = at.ip.to_be_bytes();
    let octets = match at.ip & INSIDE {
        0 => [11 + c % 64, a % 64 * 4 + c / 64, b, a / 64],
        _ => [10, a, b, c],
    };
    SocketAddrV4::new(octets.into(), at.port)
}

/// The inverse of [`ipv4`].
pub(super) fn from_ipv4(octets: [u8; 4], port: u16) -> Option<Endpoint> {
    let ip = match octets {
        [10, a, b, c] => u32::from_be_bytes([0, a, b, c]) | INSIDE,
        [low @ 11..=74, high, b, host @ 0..4] => {
            u32::from_be_bytes([0, host * 64 + high / 4, b, high % 4 * 64 + (low - 11)])
        }
        _ => return None,
    };
    Some(Endpoint { ip, port })
}

/// A node's gateway, if it has one.
pub(super) fn gate(kind: Nat, transport: Transport, node: u32) -> Option<Box<Gate>> {
    let spoken = matches!(transport, Transport::Quic | Transport::Noise);
    let gate = || Box::new(Gate::new(kind, node, nat::TIMEOUT, false));
    (spoken && kind != Nat::None).then(gate)
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Writes a candidate list of this one endpoint, and returns its length.
    pub(super) fn address_list(&self, at: Endpoint, out: &mut [u8; 24]) -> usize {
        let mut list = CandidateList::new();
        let public = self.traversal.is_some() || self.scenario.open().is_some();
        let _room = list.push(if let Some(moved) = self.script.address(at) {
            moved
        } else if public {
            Candidate::V4 {
                address: ipv4(at).ip().octets(),
                port: at.port,
            }
        } else {
            address(at)
        });
        list.emit(out).unwrap_or(0)
    }

    /// Whether a node is behind a NAT.
    pub(super) fn behind(&self, node: u32) -> bool {
        let member = self.members.get(node as usize);
        member.is_some_and(|member| member.nat.is_some())
    }

    /// Where a node sees itself.
    pub(super) fn own_endpoint(&self, node: u32) -> Endpoint {
        if self.behind(node) {
            inner(node, PORT)
        } else {
            outer(node)
        }
    }

    /// The links of the shape: each is kept by its dialler, or by the one behind a NAT, since nobody
    /// can dial that. Between two such both dial, and have a link if that gets through.
    pub(super) fn keep_links(&mut self) {
        for (dialler, peer) in self.schedule.links.clone() {
            let there = |node: u32| self.members.get(node as usize).is_some_and(|m| !m.absent);
            if !there(dialler) || !there(peer) {
                continue;
            }
            let swaps = self.behind(peer);
            let stays = !swaps || self.behind(dialler);
            for (one, other, keeps) in [(dialler, peer, stays), (peer, dialler, swaps)] {
                if let (Some(member), true) = (self.members.get_mut(one as usize), keeps) {
                    member.keep.push(Keep {
                        peer: other,
                        failures: 0,
                        waiting: false,
                    });
                }
            }
        }
    }

    /// Whether these are two nodes that can exchange packets now, as far as a contact trace says.
    pub(super) fn may_meet(&self, a: u32, b: u32) -> bool {
        let meeting = self.meeting.as_ref();
        a != b && meeting.is_none_or(|all| all.contains(&(a.min(b), a.max(b))))
    }

    /// The core wants a link to somebody it was told addresses of: all of them, one after the other.
    pub(super) fn dial_candidates(&mut self, node: u32, peer: PublicKey, candidates: &[u8]) {
        let reached = |it: &u32| self.may_meet(node, *it);
        let target = self.phone_book.by_key(&peer).filter(reached);
        let mut goals: Vec<Endpoint> = Vec::new();
        let list = Candidates::parse(candidates).ok().into_iter().flatten();
        for goal in list.filter_map(|it| self.script.endpoint(it).or_else(|| endpoint(it))) {
            // The node at that address must prove the key, which a wrong node cannot.
            if Some(goal.ip & !INSIDE) == target && !goals.contains(&goal) {
                goals.push(goal);
            }
        }
        let Some(target) = target.filter(|_| !goals.is_empty()) else {
            return self.follow.push(Follow::DialFailed(peer));
        };
        let mut after = Span::ZERO;
        for goal in goals {
            self.dial_at((node, PORT), target, goal, true, after);
            after = Span(after.0 + STAGGER.0);
        }
    }

    /// Sends a packet through the gateway and records its outer source address at this link end. `false`: it is
    /// blocked.
    pub(super) fn lets_out(&mut self, node: u32, link: u32) -> bool {
        self.hold_open(node);
        let end = self.members.get(node as usize).and_then(|it| it.end(link));
        let Some((port, goal)) = end.map(|end| (end.port, end.goal)) else {
            return false;
        };
        let seen = self.outbound(node, port, goal);
        if let (Some(end), Some(seen)) = (self.members[node as usize].end_mut(link), seen) {
            end.seen_as = seen;
        }
        seen.is_some()
    }

    /// Sends a packet from a local port through the node's gate. Returns its source as others see it.
    pub(super) fn outbound(&mut self, node: u32, port: u16, goal: Endpoint) -> Option<Endpoint> {
        let seen = match &mut self.members.get_mut(node as usize)?.nat {
            Some(gate) => gate.outbound(self.now, inner(node, port), goal),
            None => Some(Endpoint { ip: node, port }),
        };
        if seen.is_none() {
            self.air.count(Why::Nat);
        }
        seen
    }

    /// The local port that a packet reaches, if the gate lets it in and a socket is open there.
    pub(super) fn inbound(&self, node: u32, seen: Endpoint, goal: Endpoint) -> Option<u16> {
        let port = match &self.members.get(node as usize)?.nat {
            Some(gate) => gate.inbound(self.now, seen, goal)?.port,
            None => goal.port,
        };
        let open = self.traversal.is_none() || self.socket_at(node, port).is_some();
        (goal.ip == node && open).then_some(port)
    }

    /// A packet arrives from the sender's end `link`: whether it is let in.
    pub(super) fn lets_in(&mut self, from: u32, link: u32, node: u32) -> bool {
        self.port_reached(from, link, node).is_some()
    }

    /// A packet arrives from the sender's end `link`: the local port that it reaches.
    pub(super) fn port_reached(&mut self, from: u32, link: u32, node: u32) -> Option<u16> {
        if !self.natted {
            return Some(PORT);
        }
        self.hold_open(node);
        let port = match self.members.get(from as usize).and_then(|it| it.end(link)) {
            Some(end) => self.inbound(node, end.seen_as, end.goal),
            // Its sender has given up. Without a NAT it still arrives.
            None => (!self.behind(node)).then_some(PORT),
        };
        if port.is_none() {
            self.air.count(Why::Nat);
        }
        port
    }

    /// What the sender of a packet that is let in looks like from here.
    pub(super) fn seen_from(&self, from: u32, link: u32) -> Endpoint {
        let end = self.members.get(from as usize).and_then(|it| it.end(link));
        end.filter(|_| self.natted)
            .map_or(outer(from), |end| end.seen_as)
    }

    /// Whether a packet of a link that is up has to pass gates of its own: nothing keeps the link's
    /// mappings.
    pub(super) fn gated(&self) -> bool {
        self.natted && self.costs.transport == Transport::Noise
    }

    /// The links of a node that are kept alive have kept their mappings.
    pub(super) fn hold_open(&mut self, node: u32) {
        let now = self.now;
        if self.gated() {
            return;
        }
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let Some(gate) = &mut member.nat else {
            return;
        };
        for end in member.ends.iter().filter(|end| end.state == EndState::Up) {
            gate.outbound(now, inner(node, end.port), end.goal);
        }
    }
}

#[cfg(test)]
#[path = "nat_test.rs"]
mod tests;
