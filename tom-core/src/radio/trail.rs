//! What the mesh remembers of the items that it has seen, and the next hops that it has learned.

use super::Mesh;
use super::packet::{Id, Mark, Short, digest, tag};
use crate::api::LinkId;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::time::Instant;
use crate::wire::{Commit, Envelope, Handle, MAX_HOPS, Reference, Secret, message_id};

/// The header of a routed item.
#[derive(Clone, Copy, Debug)]
pub(super) struct Routed {
    pub(super) id: Id,
    pub(super) reference: Reference,
    /// [`Handle::NONE`] if it is for everybody.
    pub(super) dst: Handle,
    /// `None` unless it is an envelope.
    pub(super) expiry: Option<u32>,
    pub(super) commit: Option<Commit>,
    pub(super) attempt: u8,
    pub(super) hop: u8,
}

impl Routed {
    /// Spec RAD-6.
    pub(super) fn parse(item: &[u8]) -> Result<Self, DropReason> {
        let &[first, _, path, ..] = item else {
            return Err(DropReason::Truncated);
        };
        let [a, b, c, d, e, f, g, h, ..] = digest(item);
        let mut routed = Self {
            id: [a, b],
            reference: Reference([a, b, c, d, e, f, g, h]),
            dst: Handle::NONE,
            expiry: None,
            commit: None,
            attempt: path >> 4,
            hop: path & 0x0F,
        };
        if matches!(first, tag::SEAL | tag::DATA) {
            let Envelope { head, body } = Envelope::parse(item)?;
            routed.reference = message_id(item).ok_or(DropReason::Truncated)?.reference();
            (routed.dst, routed.expiry, routed.commit) =
                (head.dst, Some(head.expiry), body.commit());
        } else {
            routed.dst = super::join::Notice::parse(item)?.dst();
        }
        if routed.hop > MAX_HOPS {
            return Err(DropReason::BadHop);
        }
        Ok(routed)
    }
}

/// Where an item came from, and so where its answers go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Back {
    /// From this node, over this link.
    Node(LinkId),
    Air(Short),
}

/// The trail of an item: it detects duplicates, checks proofs and leads answers back. It holds no payload.
#[derive(Clone, Copy, Debug)]
pub(super) struct Trail {
    /// Of the newest copy.
    pub(super) id: Id,
    pub(super) reference: Reference,
    pub(super) dst: Handle,
    pub(super) expiry: u32,
    pub(super) commit: Option<Commit>,
    /// The proof, once it has been seen.
    pub(super) secret: Option<Secret>,
    /// The attempts seen, one bit each.
    pub(super) attempts: u16,
    pub(super) back: Back,
    /// The guest that its AWAKE has named.
    pub(super) origin: Option<Short>,
    /// What follows its ACK or TIME.
    pub(super) mark: Option<Mark>,
    /// This node has sent it on, or given it to its node. So answers are its business.
    pub(super) carried: bool,
    /// The kinds of answer passed back for the newest copy, one bit each.
    pub(super) passed: u8,
    /// What the node has yet to be told.
    pub(super) tell_taken: bool,
    pub(super) tell_proof: bool,
    /// When the newest copy came or left.
    pub(super) at: Instant,
}

impl Trail {
    /// Notes that an answer with this tag is passed back. Returns false if one has been. Spec RAD-27.
    pub(super) const fn pass(&mut self, tag: u8) -> bool {
        let bit = 1 << (tag & 7);
        let first = self.passed & bit == 0;
        self.passed |= bit;
        first
    }

    pub(super) const fn is_refused(&self) -> bool {
        self.passed & 1 << (tag::NACK & 7) != 0
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    pub(super) fn trail(&self, reference: Reference) -> Option<usize> {
        self.trails
            .iter()
            .position(|trail| trail.reference == reference)
    }

    pub(super) fn trail_of(&mut self, id: Id) -> Option<&mut Trail> {
        self.trails.iter_mut().rfind(|trail| trail.id == id)
    }

    /// Records a new copy. An older one that still waits for the air is dropped. Spec RAD-38.
    pub(super) fn note(&mut self, routed: &Routed, back: Back, carried: bool) {
        let old = self
            .trail(routed.reference)
            .map(|at| self.trails.remove(at));
        if let Some(at) = old.and_then(|old| self.queue.outgoing(old.id)) {
            self.queue.finish(at);
        }
        if self.trails.is_full() {
            let worth = |trail: &Trail| {
                (
                    self.queue.outgoing(trail.id).is_some(),
                    trail.carried && trail.commit.is_some() && trail.secret.is_none(),
                )
            };
            let least = self
                .trails
                .iter()
                .enumerate()
                .min_by_key(|(_, trail)| worth(trail));
            if let Some((at, _)) = least {
                self.trails.remove(at);
            }
        }
        let _has_room = self.trails.push(Trail {
            id: routed.id,
            reference: routed.reference,
            dst: routed.dst,
            expiry: routed.expiry.unwrap_or(0),
            commit: routed.commit,
            secret: old.and_then(|old| old.secret),
            attempts: old.map_or(0, |old| old.attempts) | 1 << routed.attempt,
            back,
            origin: None,
            mark: None,
            carried: carried || old.is_some_and(|old| old.carried),
            passed: 0,
            tell_taken: false,
            tell_proof: false,
            at: self.now,
        });
    }

    /// The neighbour that leads to a destination.
    pub(super) fn next_hop(&self, dst: Handle) -> Option<Short> {
        let route = self.routes.iter().find(|route| route.0 == dst);
        route
            .map(|route| route.1)
            .or_else(|| self.roster.get(dst)?.via)
    }

    /// The neighbour that has just brought an item of this guest. A relay has no room for the ways to all. Spec SLP-2.
    pub(super) fn way_to_awake(&self, dst: Handle) -> Option<Short> {
        let trail = self
            .trails
            .iter()
            .rfind(|trail| trail.origin == Some(Short::of(dst)))?;
        match trail.back {
            Back::Air(via) if self.now.since(trail.at).as_millis() < 2 * self.times.round_trip => {
                Some(via)
            }
            Back::Air(_) | Back::Node(_) => None,
        }
    }

    /// Spec RAD-24.
    pub(super) fn learn(&mut self, dst: Handle, via: Short) {
        self.forget(dst);
        if let Some(guest) = self.roster.get_mut(dst) {
            guest.via = Some(via);
            return;
        }
        if self.routes.is_full() {
            self.routes.remove(0);
        }
        let _has_room = self.routes.push((dst, via));
    }

    pub(super) fn forget(&mut self, dst: Handle) {
        self.routes.retain(|route| route.0 != dst);
        if let Some(guest) = self.roster.get_mut(dst) {
            guest.via = None;
        }
    }
}
