//! The door to the open network: all that the rest of the node tells it or asks it.
//!
//! The default methods are the stand-in for builds without the feature `open`.

use crate::api::{Check, LinkId, Record, RecordKey};
use crate::bounded::Idx;
use crate::context::{Arrival, BAD, Fault, Step, Trace};
use crate::delivery::{Message, Receipt, Settled};
use crate::egress::{Encoded, EncounterJob, Link, LinkRef, Prepared, Queue, RoutingJob};
use crate::error::{DropReason, Misuse, Refusal};
use crate::identity::PublicKey;
use crate::routing::{Guide, Wish};
use crate::session::{Contact, ContactRef, Decrypted, SealRequest, Sealed};
use crate::time::Instant;
use crate::wire::open::GossipId;
use crate::wire::{Candidates, Handle, Hello, MessageId, NackCode, Ping, Proof, Reference};

pub(super) const NOT_OPEN: Step = Err(Fault::Refused(Refusal::Misuse(Misuse::NotOpen)));

#[cfg(not(feature = "open"))]
impl<K, C> Door for super::World<'_, K, C> {}

#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Door {
    /// The application looks for the nodes near a handle.
    fn look_up(&mut self, handle: Handle) -> Step {
        NOT_OPEN
    }
    /// The application sends a broadcast.
    fn broadcast(&mut self, payload: &[u8]) -> Step {
        NOT_OPEN
    }
    /// The application takes a message back. Spec CUS-13.
    fn recall(&mut self, id: MessageId) -> Step {
        NOT_OPEN
    }
    fn set_anchor(&mut self, state: [u8; 32]) -> Step {
        NOT_OPEN
    }
    fn read_anchor(&mut self, of: PublicKey) -> Step {
        NOT_OPEN
    }

    /// A frame of a type that the rest of the node does not know.
    fn open_frame(&mut self, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        Err(DropReason::UnknownFrame.into())
    }
    fn open_tick(&mut self) {}
    fn open_restored(&mut self, record: Record<'_>) -> Step {
        Err(BAD.into())
    }
    fn open_persisted(&mut self, key: RecordKey, version: u32) {}
    fn prepare_visit(&mut self, handle: Handle, buf: &mut [u8]) -> Option<Prepared> {
        None
    }
    fn prepare_heard(&mut self, id: GossipId, buf: &mut [u8]) -> Option<Prepared> {
        None
    }

    /// The table of links is full, and another link has come up.
    fn make_room_for_link(&mut self) {}
    fn open_link_up(&mut self, at: LinkRef) {}
    /// A link is gone. `successor` is another link to the same peer.
    fn open_link_down(&mut self, gone: &Link, successor: Option<LinkRef>) {}
    /// A link came up and found no room.
    fn link_refused(&mut self, handle: Handle) {}
    fn open_dial_failed(&mut self, peer: &PublicKey) {}
    /// A peer has dialled again while its older link is up.
    fn second_link(&mut self, peer: &PublicKey) {}
    fn twins_deadline(&self) -> Option<Instant> {
        None
    }
    /// The feature bits of this node's HELLO on a link.
    fn features(&self, at: LinkRef) -> u32 {
        0
    }
    fn open_hello(&mut self, at: LinkRef, hello: &Hello, first: bool) {}
    /// `None`: its subject is gone.
    fn encode_encounter(
        &mut self,
        at: LinkRef,
        job: EncounterJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        None
    }
    fn on_pong(&mut self, at: LinkRef, ping: Ping) {}
    /// The driver has given this node's candidates.
    fn candidates_set(&mut self) {}
    /// A neighbour has said where it sees this node.
    fn candidate_seen(&mut self) {}
    /// The driver has given the time.
    fn clock_fed(&mut self) {}
    /// A neighbour has said the time.
    fn clock_heard(&mut self, at: LinkRef, hello: &Hello) {}

    /// The next hop of a message of this node. Spec RNG-21.
    fn guide_own(&mut self, idx: Idx, wish: Wish) -> Guide {
        Guide::Open
    }
    /// A copy of this length has come for another node. Spec ACC-3.
    fn copy_arrived(&mut self, from: LinkRef, dst: Handle, len: usize) {}
    /// Encodes a job of routing. `None`: the accounts have no say in it. Spec ACC-12.
    fn encode_copy(
        &mut self,
        at: LinkRef,
        queue: Queue,
        job: RoutingJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        None
    }
    /// The next hop of a copy for another node.
    fn guide_copy(&mut self, arrival: &Arrival, wish: Wish, len: usize) -> Guide {
        Guide::Open
    }
    /// Whether an envelope is the probe of this link. Spec RNG-27.
    fn is_probe(&mut self, at: LinkRef, reference: Reference) -> bool {
        false
    }
    /// A datagram has come over a link.
    fn link_heard(&mut self, at: LinkRef) {}
    /// A proof of an envelope that this node sent or forwarded has come over a link. Spec RNG-30.
    fn link_proved(&mut self, at: LinkRef, reference: Reference) {}
    /// A message was proven over a relay. False: it is too early for an introduction. Spec RNG-23.
    fn proven_over_relay(&mut self, settled: &Settled, at: LinkRef) -> bool {
        true
    }
    /// Whether a reachability probe is allowed. Spec OVL-24.
    fn may_probe(&mut self, dst: Handle) -> bool {
        true
    }

    /// The inbox has a new message.
    fn message_received(&mut self, receipt: &Receipt, body: &[u8], trace: &Trace) {}
    fn on_pad(&mut self, receipt: &Receipt, pad: &[u8]) {}
    /// The outbox has a new message.
    fn message_accepted(&mut self) {}
    fn message_settled(&mut self, id: MessageId) {}
    /// A proof for none of this node's envelopes. True: it is for custody or a probe. Spec CUS-8.
    fn custody_proof(&mut self, link: LinkRef, proof: Proof) -> Result<bool, DropReason> {
        Ok(false)
    }
    /// A NACK. True: it was for an envelope in custody.
    fn custody_nack(&mut self, link: LinkRef, reference: Reference, code: NackCode) -> bool {
        false
    }

    /// Adds the recipient's prekey, if one is known. Spec PRE-5.
    fn with_prekey(&mut self, request: SealRequest) -> SealRequest {
        request
    }
    /// Tells the application if a prekey could not be used. Spec PRE-7.
    fn note_sealed(&mut self, request: &SealRequest, sealed: &Sealed) {}
    /// A contact could not decrypt a 0-RTT message. Spec PRE-6.
    fn prekey_lost(&mut self, idx: Idx, at: ContactRef) {}
    /// Decrypts a 0-RTT message. `None`: it names no prekey.
    fn decrypt_by_prekey(
        &mut self,
        bytes: &mut [u8],
        arrival: &Arrival,
        evicted: &mut Option<Contact>,
    ) -> Option<Result<Decrypted, DropReason>> {
        None
    }
}

#[cfg(not(feature = "open"))]
impl<K, C> Traversal for super::World<'_, K, C> {}

/// The part of the door that leads to hole punching. Spec: traversal.
#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Traversal {
    /// Offers a punch if one is due. False: a plain introduction applies. Spec NAT-6.
    fn offer_punch(&mut self, at: ContactRef) -> bool {
        false
    }
    /// Sends the offer or answer that waits for this contact, if its session is usable.
    fn send_signal(&mut self, at: ContactRef) {}
    /// A contact's candidates. False: a plain introduction applies.
    fn on_signal(&mut self, receipt: &Receipt, list: &[u8]) -> bool {
        false
    }
    fn on_check(&mut self, check: Check<'_>) -> Step {
        Err(DropReason::ReachUnknown.into())
    }
    fn prepare_punch(&mut self, buf: &mut [u8]) -> Option<Prepared> {
        None
    }
    /// The driver sees a neighbour at a new address.
    fn on_moved(&mut self, link: LinkId, address: &[u8]) -> Step {
        Ok(None)
    }
    fn ping_answered(&mut self, at: LinkRef) {}
    /// A neighbour has said where it sees this node.
    fn observed_at(&mut self, at: LinkRef, list: Candidates<'_>) {}
    /// Sends a message over a direct link, or tries to get one. Spec NAT-29.
    fn launch_direct(&mut self, idx: Idx, at: ContactRef) {}
    /// Whether a message's second copy avoids the direct link. Spec NAT-33.
    fn fails_over(&self, message: &Message) -> bool {
        false
    }
}
