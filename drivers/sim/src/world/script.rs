//! What a scripted experiment can do to a world, beyond the events of a scenario.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use tom_core::wire::{Candidate, FRAME_HEAD_LEN};

use super::member::{EndState, Keep};
use super::{Item, World, nat};
use crate::engine::Queue;
use crate::engine::payload::Handle as Payload;
use crate::net::nat::Endpoint;
use crate::net::queue::Rate;
use crate::suite::SimSuite;
use crate::time::Time;

/// Nodes that share a block differ in their ports, which count from here.
const FIRST_PORT: u32 = 10_000;

/// Takes a sender, a receiver and a frame. Returns what arrives instead, or `None` to leave it alone.
pub(crate) type Tamper = dyn Fn(u32, u32, &[u8]) -> Option<Vec<u8>> + Send + Sync + RefUnwindSafe;

/// The default changes and records nothing.
#[derive(Clone, Default)]
pub(crate) struct Script {
    /// The /24 of each node that has none of its own. Set it before the node starts.
    pub(crate) blocks: BTreeMap<u32, [u8; 3]>,
    pub(crate) bottleneck: Option<Bottleneck>,
    pub(crate) tamper: Option<Arc<Tamper>>,
    /// Datagrams from and to this node are added to `captured` when they arrive.
    pub(crate) tap: Option<u32>,
    pub(crate) captured: Vec<Captured>,
    /// When each node first reported a role.
    pub(crate) first_roles: Option<BTreeMap<u32, Time>>,
}

/// A slow line out of one node. Links take turns on it, one datagram each.
#[derive(Clone, Copy)]
pub(crate) struct Bottleneck {
    pub(crate) from: u32,
    /// `None`: all links of the node share it.
    pub(crate) to: Option<u32>,
    pub(crate) rate: Rate,
    pub(crate) busy_until: Time,
}

#[derive(Clone)]
pub(crate) struct Captured {
    pub(crate) from: u32,
    pub(crate) to: u32,
    pub(crate) bytes: Vec<u8>,
}

/// The frames of a datagram, each with its header.
pub(crate) fn frames(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let [_, low, high] = *rest.first_chunk()?;
        rest.split_off(..FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([low, high])))
    })
}

impl Script {
    /// The address of an outer endpoint in a shared block.
    pub(super) fn address(&self, at: Endpoint) -> Option<Candidate> {
        let [a, b, c] = *self.blocks.get(&at.ip)?;
        Some(Candidate::V4 {
            address: [a, b, c, 1 + (at.ip % 254) as u8],
            port: u16::try_from(FIRST_PORT + at.ip).ok()?,
        })
    }

    /// The inverse of [`Self::address`].
    pub(super) fn endpoint(&self, candidate: Candidate) -> Option<Endpoint> {
        let Candidate::V4 { port, .. } = candidate else {
            return None;
        };
        let at = nat::outer(u32::from(port).checked_sub(FIRST_PORT)?);
        (self.address(at)? == candidate).then_some(at)
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Starts a node that was absent or down.
    pub(crate) fn admit(&mut self, node: u32) {
        self.members[node as usize].absent = false;
        self.start(node, false);
    }

    /// Makes `peer` a configured peer of `node`.
    pub(crate) fn configure(&mut self, node: u32, peer: u32) {
        self.members[node as usize].keep.push(Keep {
            peer,
            failures: 0,
            waiting: false,
        });
        self.keep_up(node, peer, false);
    }

    /// Lets every dial of a core fail, so that only configured peers have links.
    pub(crate) fn forbid_dials(&mut self) {
        self.meeting = Some(BTreeSet::new());
    }

    /// Sends bytes that the node's core did not write, if the two have a link.
    pub(crate) fn inject(&mut self, node: u32, peer: u32, bytes: &[u8]) {
        let mut ends = self.members[node as usize].ends.iter();
        if let Some(end) = ends.find(|end| end.peer == peer && end.state == EndState::Up) {
            self.send(node, end.link, bytes);
        }
    }

    /// When a datagram may leave, if its link passes the bottleneck.
    pub(super) fn book_turn(&mut self, node: u32, link: u32, wire: u32) -> Option<Time> {
        let line = self
            .script
            .bottleneck
            .as_mut()
            .filter(|it| it.from == node)?;
        let peer = self.members.get(node as usize)?.end(link)?.peer;
        line.to.is_none_or(|to| to == peer).then(|| {
            let turn = line.busy_until.max(self.now);
            line.busy_until = turn.plus(line.rate.takes(wire));
            turn
        })
    }

    /// Tampers with an arriving datagram, and captures it. `false`: nothing is left of it.
    pub(super) fn intercept(&mut self, from: u32, to: u32, payload: &mut Payload) -> bool {
        if let Some(tamper) = &self.script.tamper {
            let mut bytes = Vec::new();
            for frame in frames(self.payloads.get(*payload)) {
                bytes.extend_from_slice(tamper(from, to, frame).as_deref().unwrap_or(frame));
            }
            if bytes.is_empty() {
                return false;
            }
            self.payloads.free(*payload);
            *payload = self.payloads.put(&bytes);
        }
        if self.script.tap.is_some_and(|it| it == from || it == to) {
            let bytes = self.payloads.get(*payload).to_vec();
            self.script.captured.push(Captured { from, to, bytes });
        }
        true
    }
}
