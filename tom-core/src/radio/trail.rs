//! What the mesh remembers of the items that it has seen. Spec: radio, "Finding the way".

use core::ops::{Deref, DerefMut};

use super::hop::Hop;
use super::notice::Notice;
use super::packet::{Id, Mark, Short, digest, tag};
use super::queue::NEVER;
use crate::api::LinkId;
use crate::config::MAX_LIFE;
use crate::crypto::{Suite, verify_proof};
use crate::error::DropReason;
use crate::time::{Instant, Span};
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
            routed.dst = Notice::parse(item)?.dst();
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
    /// The start of its reference, by which answers name it.
    pub(super) const fn name(&self) -> [u8; 2] {
        let [a, b, ..] = self.reference.0;
        [a, b]
    }

    /// Spec RAD-26.
    pub(super) fn is_proven_by<C: Suite>(&self, secret: &Secret) -> bool {
        self.commit
            .is_some_and(|commit| verify_proof::<C>(&commit.0, self.expiry, &self.dst, &secret.0))
    }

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

/// The trails, the oldest first. They can be read and changed as a slice, but only `note` adds one.
#[derive(Clone, Debug)]
pub(super) struct Trails<const N: usize>(heapless::Vec<Trail, N>);

impl<const N: usize> Deref for Trails<N> {
    type Target = [Trail];

    fn deref(&self) -> &[Trail] {
        &self.0
    }
}

impl<const N: usize> DerefMut for Trails<N> {
    fn deref_mut(&mut self) -> &mut [Trail] {
        &mut self.0
    }
}

impl<const N: usize> Trails<N> {
    pub(super) const fn new() -> Self {
        Self(heapless::Vec::new())
    }

    pub(super) fn find(&self, reference: Reference) -> Option<usize> {
        self.iter().position(|trail| trail.reference == reference)
    }

    pub(super) fn of_copy(&mut self, id: Id) -> Option<&mut Trail> {
        self.iter_mut().rfind(|trail| trail.id == id)
    }

    /// Spec RAD-35.
    pub(super) fn expire(&mut self, now: Instant) {
        self.0.retain(|trail| now.since(trail.at) < MAX_LIFE);
    }

    /// When the next trail ends.
    pub(super) fn deadline(&self) -> Instant {
        self.iter()
            .map(|trail| trail.at.plus(MAX_LIFE))
            .fold(NEVER, Instant::min)
    }

    /// Records a new copy. An older one that still waits for the air is dropped. Spec RAD-38.
    pub(super) fn note<const BYTES: usize>(
        &mut self,
        hop: &mut Hop<N, BYTES>,
        routed: &Routed,
        back: Back,
        carried: bool,
    ) {
        let old = self.find(routed.reference).map(|at| self.0.remove(at));
        if let Some(old) = &old {
            hop.cancel(old.id);
        }
        if self.0.is_full() {
            let worth = |trail: &Trail| {
                (
                    hop.queue.outgoing(trail.id).is_some(),
                    trail.carried && trail.commit.is_some() && trail.secret.is_none(),
                )
            };
            let least = self
                .0
                .iter()
                .enumerate()
                .min_by_key(|(_, trail)| worth(trail));
            if let Some((at, _)) = least {
                self.0.remove(at);
            }
        }
        let _has_room = self.0.push(Trail {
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
            at: hop.air.now,
        });
    }

    /// A neighbour has an item of this node's. It counts as a relay's TAKEN, unless it is the recipient. Spec RAD-32.
    pub(super) fn taken(&mut self, id: Id, by: Short) {
        if let Some(trail) = self.of_copy(id) {
            trail.tell_taken = matches!(trail.back, Back::Node(_))
                && trail.commit.is_some()
                && Short::of(trail.dst) != by;
        }
    }

    /// The neighbour that has brought an item of this guest within `span`. A relay has no room for the ways to all.
    /// Spec SLP-2.
    pub(super) fn way_to_awake(&self, dst: Handle, now: Instant, span: Span) -> Option<Short> {
        let trail = self
            .iter()
            .rfind(|trail| trail.origin == Some(Short::of(dst)))?;
        match trail.back {
            Back::Air(via) if now.since(trail.at) < span => Some(via),
            Back::Air(_) | Back::Node(_) => None,
        }
    }
}
