//! Messages of this node, from acceptance to proof. Spec: delivery, "States".

use super::{Evidence, Life, Messages, OnPort, Phase};
use crate::api::{MessageState, Policy};
use crate::bounded::{Chain, Idx};
use crate::config::{MAX_LIFE, Settings};
use crate::egress::LinkRef;
use crate::flow::{IfHeap, Lane, Position};
use crate::report::Transmissions;
use crate::session::{ContactRef, Cover, Recover, Sealing};
use crate::time::{Instant, Span};
use crate::wire::{Class, MessageId, Reference, Secret, Sid};

/// Who sent a message. Only the application's messages are reported to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The application's bytes.
    Application,
    /// A read receipt or our candidates. It is retried like any message, but not reported.
    Protocol,
    /// A live message of a port. Only its end is reported. Spec PRT-3.
    Live,
    /// A PAD of the exchange of a pair key. It is like the protocol's other messages, but has no record. Spec HYB-3.
    #[cfg_attr(not(feature = "hybrid"), allow(dead_code, reason = "pair keys use it"))]
    Exchange,
}

impl Purpose {
    #[inline(always)]
    pub(crate) const fn is_live(self) -> bool {
        cfg!(feature = "heap") && matches!(self, Self::Live)
    }

    #[inline(always)]
    pub(crate) const fn is_exchange(self) -> bool {
        cfg!(feature = "hybrid") && matches!(self, Self::Exchange)
    }

    /// The policy of a message that has asked for `wanted`, at a node whose policy is `own`. Spec HYB-9.
    pub(crate) fn policy(self, own: Policy, wanted: Option<Policy>) -> Policy {
        match own {
            _ if self.is_protocol() => Policy::Any,
            Policy::Require => own,
            Policy::Any | Policy::Prefer => wanted.unwrap_or(own),
        }
    }

    #[inline(always)]
    pub(crate) const fn is_protocol(self) -> bool {
        matches!(self, Self::Protocol) || self.is_exchange()
    }

    /// The protection that a new message is to get.
    #[inline(always)]
    pub(crate) fn cover(self, config: &Settings, wanted: Option<Policy>) -> IfHeap<Cover> {
        let own = config.policy();
        let sealing = if self.is_exchange() {
            Sealing::Exchange
        } else {
            Sealing::Unsealed
        };
        IfHeap::new(Cover {
            policy: own.map(|own| self.policy(own, wanted)),
            sealing,
            ..Cover::default()
        })
    }
}

/// The link that a copy was given to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutLink {
    pub(crate) at: LinkRef,
    /// Whether the neighbour has answered with TAKEN. If the copy is lost, the link is then not to blame.
    pub(crate) is_taken: bool,
}

impl OutLink {
    pub(super) const fn new(at: LinkRef) -> Self {
        Self {
            at,
            is_taken: false,
        }
    }
}

/// A message that is not settled.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    /// The id the application knows: that of the first envelope.
    pub(crate) id: MessageId,
    /// The reference of the envelope now under way.
    pub(crate) reference: Reference,
    pub(crate) contact: ContactRef,
    pub(crate) purpose: Purpose,
    pub(crate) state: MessageState,
    pub(super) phase: Phase,
    /// The envelope with its initial attempt and hops, or the plaintext until it is sealed.
    pub(crate) envelope: Chain,
    pub(crate) secret: Secret,
    pub(crate) recover: Recover,
    /// The session whose window it counts against.
    pub(crate) session: Option<Sid>,
    pub(crate) class: Class,
    pub(crate) trace: bool,
    pub(crate) expiry: u32,
    pub(crate) life: IfHeap<Life>,
    pub(crate) issued: IfHeap<crate::session::Issued>,
    /// The attempt the next transmission carries.
    pub(crate) attempt: u8,
    /// Transmissions made, over all envelopes.
    pub(crate) sends: u32,
    /// Where its latest copy is queued, or has gone.
    pub(crate) out_link: Option<OutLink>,
    /// When its last copy left.
    pub(crate) sent: Option<Instant>,
    /// Whether the next retry was brought forward.
    pub(crate) hastened: bool,
    /// Counts the first copy and the scheduled retries. Each doubles the wait. Spec DLV-9.
    pub(crate) rounds: u8,
    /// Counts the early retries since the last scheduled one. Spec RTE-36.
    pub(crate) hurried: u8,
    /// Whether a NACK has said that the recipient cannot take this envelope. Anybody can forge that, so it changes no
    /// phase: the envelope keeps its schedule until a new session or pair key can replace it. Spec HRD-8, HYB-12.
    pub(crate) wants_new_keys: bool,
    /// Whether a relay has found no way to the recipient. Spec CUS-27.
    #[cfg_attr(not(feature = "open"), allow(dead_code, reason = "custody uses it"))]
    pub(crate) had_no_route: IfHeap<bool>,
    /// Whether a read receipt arrived before the proof.
    pub(crate) read: bool,
    /// A state event is queued for the application.
    pub(crate) telling: bool,
    /// That of its record.
    pub(crate) version: u32,
    pub(crate) accepted: Instant,
    pub(crate) attempts: Transmissions,
    pub(crate) position: IfHeap<Position>,
    pub(crate) port: OnPort,
    pub(crate) cover: IfHeap<Cover>,
}

impl Message {
    #[inline(always)]
    pub(crate) fn link(&self) -> Option<LinkRef> {
        self.out_link.map(|link| link.at)
    }

    /// Its out-link, if that neighbour has answered with TAKEN.
    #[inline(always)]
    pub(crate) fn taken_by(&self) -> Option<LinkRef> {
        let taken = self.out_link.filter(|link| link.is_taken);
        taken.map(|link| link.at)
    }

    pub(super) const fn note_taken(&mut self) {
        if let Some(link) = &mut self.out_link {
            link.is_taken = true;
        }
    }

    #[inline(always)]
    pub(crate) const fn lane(&self) -> Lane {
        Lane::new(self.contact, self.purpose)
    }

    /// Whether it leaves only once its record is stored.
    #[inline(always)]
    pub(crate) const fn is_stored(purpose: Purpose, config: &crate::Settings) -> bool {
        config.keeps_records() && !purpose.is_live() && !purpose.is_exchange()
    }

    /// Counts a transmission.
    pub(crate) fn count(&mut self) {
        self.rounds = self.rounds_then();
        let others = self.hurried.saturating_add(1);
        self.hurried = if self.hastened { others } else { 0 };
        self.hastened = false;
        self.sends = self.sends.saturating_add(1);
    }

    /// The value of `rounds` after the next transmission.
    pub(crate) fn rounds_then(&self) -> u8 {
        self.rounds.saturating_add(u8::from(!self.hastened))
    }
}

keyed! { Message, |message| -> [u8; 8] { message.reference.0 } }

/// Checks late proofs for an envelope that was replaced, or whose message has ended.
#[derive(Clone, Debug)]
pub(crate) struct Proof {
    pub(crate) reference: Reference,
    pub(crate) secret: Secret,
    /// The message it carried.
    pub(crate) id: MessageId,
    pub(crate) contact: ContactRef,
    pub(crate) purpose: Purpose,
    /// The final state, or `None` if the message continues in another envelope.
    pub(crate) end: Option<MessageState>,
    /// When this entry expires, in Unix seconds. It may be evicted earlier.
    pub(crate) until: u64,
    pub(crate) took: Span,
    pub(crate) in_session: bool,
    pub(crate) cover: IfHeap<Cover>,
    pub(crate) sends: u32,
    pub(crate) accepted: Instant,
    pub(crate) attempts: Transmissions,
}

impl Proof {
    /// Whether an earlier run has left it. It then has only the message's name, its state and its recipient's handle.
    #[inline(always)]
    pub(crate) fn is_restored(&self) -> bool {
        cfg!(feature = "open") && self.contact.idx == Idx::NONE
    }

    #[inline(always)]
    pub(super) fn is_for(&self, contact: ContactRef) -> bool {
        self.contact == contact || self.is_restored() && self.contact.handle == contact.handle
    }

    /// The entry for an additional envelope of an unsettled message.
    pub(crate) fn of(message: &Message, reference: Reference, secret: Secret) -> Self {
        Self {
            reference,
            secret,
            id: message.id,
            contact: message.contact,
            purpose: message.purpose,
            end: None,
            until: keep_until(message.expiry),
            took: Span::ZERO,
            in_session: false,
            cover: message.cover,
            sends: 0,
            accepted: message.accepted,
            attempts: Transmissions::default(),
        }
    }
}

keyed! { Proof, |proof| -> [u8; 8] { proof.reference.0 } }

/// What a reference names.
pub(crate) enum Found {
    /// A message under way.
    Live(Idx),
    /// An envelope of a message that settled, ended or goes on under another envelope.
    Past(Idx),
}

impl Messages<'_> {
    /// Which of our envelopes a reference names, if any.
    pub(crate) fn find(&self, reference: Reference) -> Option<Found> {
        if let Some(idx) = self.outbox.find(&reference.0) {
            return Some(Found::Live(idx));
        }
        self.proofs.find(&reference.0).map(Found::Past)
    }

    /// Ends a message: a proof entry stays, its keys are wiped, and the caller frees the payload.
    pub(crate) fn end(&mut self, idx: Idx, evidence: Evidence, now: Instant) -> Option<Ended> {
        self.timers.clear(idx);
        let message = self.outbox.get_mut(idx)?;
        let ended = Ended {
            accepted: message.accepted,
            id: message.id,
            contact: message.contact,
            purpose: message.purpose,
            session: message.session,
            n: message.recover.n(),
            link: message.link(),
            sent: message.sent,
            sends: message.sends,
            envelope: message.envelope,
            read: message.read,
            position: message.position,
        };
        let proof = Proof {
            reference: message.reference,
            secret: message.secret,
            id: message.id,
            contact: message.contact,
            purpose: message.purpose,
            end: message.state.after(evidence),
            until: keep_until(message.expiry),
            took: now.since(message.accepted),
            in_session: message.session.is_some(),
            cover: message.cover,
            sends: message.sends,
            accepted: message.accepted,
            attempts: core::mem::take(&mut message.attempts),
        };
        // Drop it in place, so that no move leaves a copy of its keys.
        self.outbox.discard(idx);
        self.remember(proof);
        Some(ended)
    }

    /// Stores a proof entry. Evicts an old one if necessary. Spec MEM-8.
    pub(crate) fn remember(&mut self, proof: Proof) {
        self.forget_proof(proof.reference);
        if self.proofs.is_full()
            && let Some(spare) = self.proof_to_evict(&proof)
        {
            self.discard_proof(spare);
        }
        let _full = self.proofs.insert(proof);
    }

    /// The oldest entry. But the node's own traffic gives the application's messages a second chance, as in the clock
    /// algorithm, or the heartbeats of a topic would flush all that wait for a read receipt.
    fn proof_to_evict(&mut self, new: &Proof) -> Option<Idx> {
        const MOST_SPARED: usize = 16;
        let is_spared = |old: &Proof| {
            old.purpose == Purpose::Application
                && old.end == Some(MessageState::Delivered)
                && new.accepted.since(old.accepted) < MAX_LIFE
        };
        if cfg!(feature = "open") && new.purpose != Purpose::Application {
            for _ in 0..MOST_SPARED {
                let oldest = self.proofs.oldest()?;
                if !self.proofs.get(oldest).is_some_and(is_spared) {
                    break;
                }
                self.proofs.touch(oldest);
            }
        }
        self.proofs.oldest()
    }

    /// Removes the proof entry of one envelope.
    pub(crate) fn forget_proof(&mut self, reference: Reference) {
        if let Some(idx) = self.proofs.find(&reference.0) {
            self.discard_proof(idx);
        }
    }

    /// Removes the entries by which a message to this peer could still be proven. Spec RET-5.
    #[cfg(feature = "heap")]
    pub(crate) fn forget_unproven_to(&mut self, peer: crate::identity::Handle) {
        let is_open = |proof: &Proof| {
            proof.contact.handle == peer && matches!(proof.end, None | Some(MessageState::Expired))
        };
        while let Some(idx) = self.proofs.position(is_open) {
            self.discard_proof(idx);
        }
    }

    pub(super) fn discard_proof(&mut self, idx: Idx) {
        if let Some(proof) = self.proofs.get(idx).filter(|proof| proof.end.is_some()) {
            self.remove_alias(proof.id, proof.reference);
        }
        self.proofs.discard(idx);
    }
}

/// What the caller needs to clean up after a message has ended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ended {
    pub(super) accepted: Instant,
    pub(crate) id: MessageId,
    pub(crate) contact: ContactRef,
    pub(crate) purpose: Purpose,
    pub(crate) session: Option<Sid>,
    /// Its counter, when it went in a session.
    pub(crate) n: Option<u32>,
    pub(crate) link: Option<LinkRef>,
    pub(crate) sent: Option<Instant>,
    pub(crate) sends: u32,
    pub(crate) envelope: Chain,
    pub(crate) read: bool,
    pub(crate) position: IfHeap<Position>,
}

/// Until when, in Unix seconds, a proof of a message with this expiry is kept. Spec DLV-4.
pub(crate) fn keep_until(expiry: u32) -> u64 {
    u64::from(expiry) + crate::config::MAX_LIFE.as_secs()
}

#[cfg(test)]
mod tests;
