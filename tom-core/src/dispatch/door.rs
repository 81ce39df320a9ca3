//! The door to the open network: what the rest of the node asks it, or needs done across several concerns.
//!
//! The default methods are the stand-in for builds without the feature `open`. What a concern only needs to be told
//! belongs in [`Inputs`](crate::concern::Inputs) instead.

use crate::api::{Check, LinkId};
use crate::bounded::Idx;
use crate::context::{Arrival, Fault, Step, Trace};
use crate::delivery::{Message, Receipt, Settled};
use crate::egress::{Encoded, EncounterJob, LinkRef, Queue, RoutingJob};
use crate::error::{DropReason, Misuse, Refusal};
use crate::identity::PublicKey;
use crate::routing::{RouteHint, RouteQuery};
use crate::session::{Contact, ContactRef, Decrypted, SealRequest, Sealed};
use crate::time::Instant;
use crate::wire::{Acks, Handle, Head, Hello, MessageId, NackCode, Proof, Reference};

pub(super) const NOT_OPEN: Step = Err(Fault::Refused(Refusal::Misuse(Misuse::NotOpen)));

#[cfg(not(feature = "open"))]
const _: () = {
    impl<K, C> Door for super::World<'_, K, C> {}
    impl<K, C> Relaying for super::World<'_, K, C> {}
    impl<K, C> Prekeys for super::World<'_, K, C> {}
    impl<K, C> Traversal for super::World<'_, K, C> {}
};

#[cfg(not(feature = "hybrid"))]
impl<K, C> Hybrid for super::World<'_, K, C> {}

#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Door {
    /// The application takes a message back. Spec CUS-13.
    fn recall(&mut self, id: MessageId) -> Step {
        NOT_OPEN
    }
    /// The table of links is full, and another link has come up.
    fn make_room_for_link(&mut self) {}
    fn twins_deadline(&self) -> Option<Instant> {
        None
    }
    /// The feature bits of this node's HELLO on a link.
    fn features(&self, at: LinkRef) -> u32 {
        0
    }
    /// Decides whether a link is an encounter or the overlay's. `first`: it is the link's first HELLO.
    fn greet(&mut self, at: LinkRef, hello: &Hello, first: bool) {}
    /// The link to a gateway that holds a message, and over which no copy is to follow it. Spec GWY-5.
    fn left_to_gateway(&mut self, idx: Idx) -> Option<LinkRef> {
        None
    }
    /// `None`: its subject is gone.
    fn encode_encounter(
        &mut self,
        at: LinkRef,
        job: EncounterJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        None
    }
    /// An ACK. `Some`: it is marked as a recall, and custody has taken it. Spec CUS-23.
    fn takes_recall(&mut self, link: LinkRef, acks: Acks<'_>) -> Option<Step> {
        None
    }
    /// A proof for none of this node's envelopes. True: it is for custody or a probe. Spec CUS-8.
    fn claims_proof(&mut self, link: LinkRef, proof: Proof) -> Result<bool, DropReason> {
        Ok(false)
    }
    /// A NACK. True: it was for an envelope in custody.
    fn claims_nack(
        &mut self,
        link: LinkRef,
        reference: Reference,
        code: NackCode,
        arg: u32,
    ) -> bool {
        false
    }
}

/// The part of the door that leads to the ring and the accounts.
#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Relaying {
    /// The next hop of a message of this node. Spec RNG-21.
    fn route_own(&mut self, idx: Idx, query: RouteQuery) -> Option<LinkRef> {
        None
    }
    /// The next hop of a copy for another node. A copy that leaps gets its hop back. Spec RNG-36.
    fn route_copy(&mut self, arrival: &Arrival, query: RouteQuery, bytes: &mut [u8]) -> RouteHint {
        RouteHint::None
    }
    /// Whether a RESP for another node keeps its hop. Spec RNG-37.
    fn leaps_back(&mut self, head: &Head, reference: Reference) -> bool {
        false
    }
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
    /// Whether an envelope is the probe of this link. Spec RNG-27.
    fn is_relay_probe(&mut self, at: LinkRef, reference: Reference) -> bool {
        false
    }
    /// The inbox has taken so many bytes, perhaps from a relay.
    fn note_received(&mut self, receipt: &Receipt, len: usize) {}
    /// A quiet message was proven over a relay. Spec MRT-6.
    fn proven_quietly(&mut self, settled: &Settled, at: LinkRef) {}
    /// A message was proven over a relay. False: it is too early for an introduction. Spec RNG-23.
    fn proven_over_relay(&mut self, settled: &Settled, at: LinkRef) -> bool {
        true
    }
    /// Whether a reachability probe is allowed. Spec OVL-24.
    fn may_probe_reach(&mut self, dst: Handle) -> bool {
        true
    }
}

#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Prekeys {
    /// Adds the recipient's prekey, if one is known. Spec PRE-5.
    fn with_prekey(&mut self, request: SealRequest) -> SealRequest {
        request
    }
    /// Tells the application if a prekey could not be used. Spec PRE-7.
    fn note_sealed(&mut self, request: &SealRequest, sealed: &Sealed) {}
    /// A 0-RTT message got NO_KEY. False: it was not sealed to a prekey. Spec PRE-12.
    fn prekey_refused(&mut self, idx: Idx, at: ContactRef) -> bool {
        false
    }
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

/// The part of the door that leads to pair keys. Its stand-in serves builds without the feature `hybrid`.
#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Hybrid {
    /// Adds the pair key, or says that the message waits for one. `is_mail`: the envelope is for custody. Spec HYB-9.
    fn with_pair_key(&mut self, request: SealRequest, is_mail: bool) -> SealRequest {
        request
    }
    /// Asks a message's recipient for a new key, if that is due. It uses the scratch buffer.
    fn ask_for_key_if_due(&mut self, idx: Idx) {}
    /// Checks a message against the current pair key before a copy leaves. It may let the message wait, seal it again,
    /// or end it if it is a stale question. It then returns true, and `idx` must not be used further. Spec HYB-12.
    fn apply_pair_key(&mut self, idx: Idx) -> bool {
        false
    }
    /// How long a message cannot go into custody yet. Spec HYB-16.
    #[cfg(feature = "open")]
    fn mail_waits_for(&mut self, idx: Idx) -> Option<crate::time::Span> {
        None
    }
    /// Whether an envelope for custody can be made now, and would be as secret as the message is so far. Spec CUS-27.
    #[cfg(feature = "open")]
    fn is_mail_as_secret(&mut self, idx: Idx) -> bool {
        true
    }
    /// NO_KEY has come. True: it is for mail of this node. Spec LET-5.
    #[cfg(feature = "open")]
    fn claims_no_key(&mut self, reference: Reference) -> bool {
        false
    }
    /// No key opens a SEAL. `Some`: one may be on its way, so it gets no NO_KEY now. Spec LET-4, HYB-25.
    fn defers_unreadable(&mut self, arrival: Arrival, bytes: &[u8], trace: &Trace) -> Option<Step> {
        None
    }
    /// Tries the SEALs again that have waited for a ciphertext. Only a datagram brings the admission for that.
    fn open_early_seals(&mut self, from: ContactRef) {}
    /// Whether a content is a PAD of the live exchange.
    fn is_exchange(&self, content: &[u8]) -> bool {
        false
    }
    /// Whether a peer has a key or a pin, or has proven a question. Spec HYB-28.
    fn has_answered_exchange(&mut self, peer: &PublicKey) -> bool {
        false
    }
    /// A message got NO_KEY. False: nothing more follows from that. Spec HYB-15.
    fn heeds_no_key(&mut self, idx: Idx) -> bool {
        true
    }
    /// Handles a 0-RTT message that is a PAD of the exchange, and takes its ACK away if it gets none. Spec HYB-4.
    fn on_exchange(&mut self, receipt: &mut Receipt, content: &[u8]) -> Result<(), DropReason> {
        Ok(())
    }
    /// NACK FULL explains why a contact's messages have no proof. Spec HYB-15.
    fn note_full(&mut self, at: ContactRef) {}
    /// Asks for a key, since the peer has sent classical content that this node refuses. Spec HYB-20.
    fn ask_sender(&mut self, at: ContactRef) {}
    fn on_exchange_proven(&mut self, settled: &Settled) {}
    fn set_pin(&mut self, peer: &PublicKey, is_pinned: bool) -> Step {
        NOT_OPEN
    }
}

/// The part of the door that leads to hole punching. Spec: traversal.
#[expect(unused_variables, reason = "the stand-in does nothing")]
pub(super) trait Traversal {
    /// Offers a punch if one is due. False: a plain introduction applies. Spec NAT-6.
    fn offer_punch(&mut self, at: ContactRef) -> bool {
        false
    }
    /// Sends the offer or answer that waits for this contact, if its session is usable.
    fn send_signal(&mut self, at: ContactRef) {}
    fn on_check(&mut self, check: Check<'_>) -> Step {
        Err(DropReason::ReachUnknown.into())
    }
    /// The driver sees a neighbour at a new address.
    fn on_moved(&mut self, link: LinkId, address: &[u8]) -> Step {
        Ok(None)
    }
    /// Sends a message over a direct link, or tries to get one. Spec NAT-29.
    fn launch_direct(&mut self, idx: Idx, at: ContactRef) {}
    /// Whether a message's second copy avoids the direct link. Spec NAT-33.
    fn fails_over(&self, message: &Message) -> bool {
        false
    }
}
