//! ACK, RESP, NACK and PASSED: for a message of this node, or on their return route. Spec:
//! delivery, "States"; routing, "Return routes"; session, "Answer".

use super::door::{Door, Hybrid, Prekeys, Relaying, Traversal};
use super::{World, flow};
use crate::api::{Event, MessageState};
use crate::bounded::Idx;
use crate::concern::Inputs;
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::{Found, NotProven, Purpose, Settled, outbox_key};
use crate::egress::{LinkRef, LocalJob};
use crate::error::DropReason;
use crate::flow::{Lane, SendQueue, is_quiet};
use crate::identity::Keys;
use crate::open::Concerns;
use crate::session::ContactRef;
use crate::wire::{Acks, Head, NOISE2_LEN, NackCode, Proof, Reference, Sid};

impl<K: Keys, C: Suite> World<'_, K, C> {
    #[inline(always)]
    pub(super) fn on_acks(&mut self, link: LinkRef, expiry: u32, acks: Acks<'_>) -> Step {
        match self.takes_recall(link, acks) {
            Some(step) => step,
            None => self.on_proofs(link, expiry, acks),
        }
    }

    /// Handles an ACK's proofs, for our own messages or for envelopes that we forwarded.
    #[inline(never)]
    pub(super) fn on_proofs(&mut self, link: LinkRef, expiry: u32, acks: Acks<'_>) -> Step {
        // A node without custody has nothing to end, but must not take a recall for a proof. Spec CUS-23.
        if acks.recalled().is_some() {
            return Ok(None);
        }
        let mut first = None;
        for proof in acks {
            if !self.cx.out.has_room() {
                first = first.or(Some(DropReason::Backpressure.into()));
                break;
            }
            if let Err(reason) = self.on_proof(link, expiry, proof) {
                // Every bad proof is counted. The first is the frame's verdict, and the caller
                // counts that one.
                if first.is_some() {
                    self.cx.stats.count(reason);
                }
                first = first.or(Some(reason.into()));
            }
        }
        first.map_or(Ok(None), Err)
    }

    fn on_proof(&mut self, link: LinkRef, expiry: u32, proof: Proof) -> Result<(), DropReason> {
        if let Some(found) = self.delivery.find(proof.reference) {
            return match self.delivery.prove(&found, &proof.secret, self.cx.now) {
                Ok(settled) => {
                    Concerns::on_proof(self, link, proof.reference);
                    self.on_settled(settled, Some(link));
                    Ok(())
                }
                Err(NotProven::Wrong) => Err(DropReason::BadProof),
                Err(NotProven::Repeat) => Err(DropReason::AckRepeat),
            };
        }
        let in_custody = self.claims_proof(link, proof)?;
        let step = self
            .routing
            .pass_proof::<C>(&mut self.cx, link, expiry, proof);
        if in_custody && step == Err(DropReason::AckUnknown) {
            return Ok(());
        }
        if step.is_ok() {
            Concerns::on_proof(self, link, proof.reference);
        }
        step
    }

    /// Updates all concerns after one of our messages was proven. Spec DLV-5.
    pub(crate) fn on_settled(&mut self, settled: Settled, link: Option<LinkRef>) {
        if let Some(chain) = settled.envelope {
            self.cx.out.pool.free(chain);
        }
        if let Some((sid, n)) = settled.session {
            // This proof may make room for those that were held. A small outbox hardly fills a window. Spec HRD-9.
            if cfg!(feature = "heap") && self.session.is_full(sid) {
                self.delivery
                    .session_ready(&self.cx, settled.contact, false);
            }
            let outdated = self.session.settled(sid, Some(n), settled.current);
            if outdated && self.cx.config.keeps_records() {
                self.session.persist(&mut self.cx, sid);
            }
        }
        let lane = Lane::new(settled.contact, settled.purpose);
        if !settled.late {
            let queue = SendQueue::of(&mut self.delivery, &mut self.session.contacts, lane);
            if let Some((old, mut queue)) = settled.position.get().zip(queue) {
                queue.on_proof(&mut self.cx, &settled, *old);
            }
            self.session.contacts.unpin(settled.contact);
        }
        self.handshakes().check_handshake(&settled);
        let dst = settled.contact.handle;
        #[cfg(feature = "open")]
        if self.cx.own.has_met_slow_link {
            self.review_slow_way(&settled, link);
        }
        if let Some(link) = link {
            let same = settled.link.is_some_and(|last| last.id == link.id);
            let to_recipient = self.cx.out.link(link).is_some_and(|at| at.handle == dst);
            if !to_recipient {
                let rtt = settled.round_trip.filter(|_| same);
                self.routing.proven(dst, link, rtt, self.cx.now);
                // Otherwise every stranger who asks would learn this node's addresses. Spec HYB-3.
                let may_introduce = !settled.purpose.is_exchange();
                if is_quiet(&self.session.contacts, settled.contact) {
                    self.proven_quietly(&settled, link);
                } else if may_introduce
                    && self.proven_over_relay(&settled, link)
                    && !self.session.is_path_costly(&self.cx, settled.contact, link)
                {
                    self.introduce(settled.contact);
                }
            }
        }
        Concerns::on_message_settled(self, settled.id);
        if settled.purpose == Purpose::Application {
            self.cx.stats.delivered += 1;
            if settled.late {
                self.cx.stats.late += 1;
            }
            self.cx.out.notify(Event::Message {
                id: settled.id,
                state: MessageState::Delivered,
            });
        }
        if settled.read {
            self.delivery
                .on_read(&mut self.cx, settled.contact, settled.id.reference());
        }
        if settled.purpose.is_live() {
            self.cx.out.notify(Event::Live {
                id: settled.id,
                proven: true,
            });
        } else if settled.purpose.is_exchange() {
            self.on_exchange_proven(&settled);
        } else if self.cx.config.keeps_records() {
            self.cx
                .out
                .push_local(LocalJob::Forget(outbox_key(settled.id)));
        }
        if flow::queue(self, lane).is_some_and(|queue| queue.first_waiting().is_some()) {
            flow::release(self, lane);
        }
        self.release_later(lane.to);
    }

    /// Handles RESP, for our own handshake or for an envelope that we forwarded.
    #[inline(never)]
    pub(super) fn on_resp(
        &mut self,
        link: LinkRef,
        bytes: &mut [u8],
        head: &Head,
        reference: Reference,
        sid: Sid,
        noise: &[u8; NOISE2_LEN],
    ) -> Step {
        if self.session.pending.find(&reference.0).is_none() {
            let keeps_hop = self.leaps_back(head, reference);
            return self
                .routing
                .pass_resp(&mut self.cx, link, bytes, head, reference, keeps_hop);
        }
        self.delivery.purge_handshakes(&self.cx, &mut self.session);
        let answered = self.session.on_resp::<K, C>(
            self.cx.now,
            self.cx.config,
            &self.me,
            head.expiry,
            reference,
            sid,
            noise,
        )?;
        self.session
            .on_established(&mut self.cx, answered.contact, answered.sid);
        self.send_signal(answered.contact);
        flow::session_ready(self, answered.contact);
        Ok(None)
    }

    /// Handles a NACK. It is only a hint, and never ends a message. Spec RTE-36.
    #[inline(never)]
    pub(crate) fn on_nack(
        &mut self,
        link: LinkRef,
        expiry: u32,
        reference: Reference,
        code: NackCode,
        arg: u32,
    ) -> Step {
        if self.claims_nack(link, reference, code, arg) {
            return Ok(None);
        }
        let Some(found) = self.delivery.find(reference) else {
            return self
                .routing
                .pass_nack(&mut self.cx, link, expiry, reference, code, arg);
        };
        let Found::Live(idx) = found else {
            return Err(DropReason::BadNack.into());
        };
        let message = self
            .delivery
            .outbox
            .get_mut(idx)
            .ok_or(DropReason::BadNack)?;
        if message.sends == 0 || message.link().is_none_or(|last| last.id != link.id) {
            return Err(DropReason::BadNack.into());
        }
        message.position.note_lost();
        let (contact, dst) = (message.contact, message.contact.handle);
        let (in_session, lane) = (message.session.is_some(), message.lane());
        match code {
            NackCode::NoKey if !self.heeds_no_key(idx) => Ok(None),
            NackCode::NoKey if flow::is_only_behind(self, idx) && self.reseal(idx) => Ok(None),
            NackCode::NoKey if planted!(NackDowngrades) => self.downgrade(idx, contact),
            NackCode::NoKey => self.on_no_key(idx, contact),
            NackCode::TooBig | NackCode::Full | NackCode::NoRoute => {
                self.routing.failed(dst, link, code == NackCode::NoRoute);
                if code == NackCode::Full {
                    self.note_full(contact);
                }
                // The recipient has to remember a 0-RTT message for a day. A session message needs no
                // such room.
                if code == NackCode::Full && !in_session {
                    if self.move_to_session(idx) {
                        return Ok(None);
                    }
                    flow::seek_session(self, idx);
                }
                let now = self.cx.now;
                let queue = flow::queue(self, lane).filter(|_| code == NackCode::Full);
                if queue
                    .and_then(|mut queue| queue.on_full(now, idx))
                    .is_some()
                {
                    flow::let_wait(self, idx);
                }
                self.delivery.hasten_elsewhere(&self.cx, idx, link.id);
                Ok(None)
            }
        }
    }

    /// A planted bug: believes NO_KEY, and seals the message again as a 0-RTT message.
    fn downgrade(&mut self, idx: Idx, at: ContactRef) -> Step {
        let lost = self.delivery.outbox.get(idx).and_then(|m| m.session);
        if lost.is_none() {
            self.prekey_refused(idx, at);
        }
        self.session.contacts.renew(self.cx.now, at, lost)?;
        if !self.reseal(idx) {
            return Err(DropReason::NackLimited.into());
        }
        Ok(None)
    }

    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(super) fn on_passed(&mut self, link: LinkRef, reference: Reference) -> Step {
        match self.delivery.find(reference) {
            Some(Found::Live(idx)) => self.delivery.on_passed(&mut self.cx, link, idx),
            Some(Found::Past(_)) => Ok(None),
            None if self.is_relay_probe(link, reference) => Ok(None),
            None => self.routing.pass_passed(&mut self.cx, link, reference),
        }
    }
}
