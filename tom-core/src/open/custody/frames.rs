//! Answers CHECK, STORE and STORED, and the ACK or NACK of a held envelope. Spec: custody.

use super::gateway::{link_of_guest, payer_of};
use super::persist::{forgets, persist};
use super::refusals::no_key;
use super::replicate::note_progress;
use super::routed::{asks_leaf_set, is_nearest};
use super::timers::{SPREAD, TURN};
use super::{Custody, NewItem, Reach, ReplicaSet};
use crate::api::Event;
use crate::concern::UNKNOWN_FRAME;
use crate::config::MAX_LIFE;
use crate::context::{Context, Step};
use crate::crypto::{self, Suite};
use crate::egress::{CustodyJob, HAS_SPARE_LINKS, Link, LinkRef, Queue};
use crate::error::DropReason;
use crate::open::accounts;
use crate::open::neighbours::{may_hash, may_request, may_send_mail};
use crate::open::ring::{self, Via};
use crate::routing;
use crate::wire::open::{Checked, CustodyFrame, STORED_ENVELOPE_AT, place_of, proof_of};
use crate::wire::{
    Envelope, Handle, Kind, MessageId, NO_KEY_FOR_NOW, NackCode, Proof, Reference, message_id,
};

/// The most STOREs handled per neighbour and minute. Spec CUS-10.
pub(crate) const STORES_PER_MINUTE: u32 = 600;

/// The fields of STORED.
struct Stored {
    nonce: u32,
    reference: Reference,
    proof: [u8; 8],
}

/// What a proof is for.
pub(crate) enum Proven {
    Nothing,
    /// An envelope that was proven before.
    Before,
    /// An envelope that is held here. `own` is this node's message in it.
    Held {
        place: Handle,
        dst: Handle,
        own: Option<MessageId>,
    },
}

/// The node whose answer came this way.
pub(super) fn responder(cx: &Context<'_>, via: Via) -> Option<Handle> {
    match via {
        Via::Link(at) => Some(cx.out.link(at)?.handle),
        Via::Reply(_, from) => Some(from),
        Via::Route(..) => None,
    }
}

impl Custody<'_> {
    /// Handles a frame that came over a link or along the ring. Spec CUS-2.
    pub(crate) fn on_frame(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        reach: &mut Reach<'_>,
        accounts: Option<&mut accounts::Accounts<'_>>,
        via: Via,
        frame: CustodyFrame<'_>,
    ) -> Step {
        if let CustodyFrame::Stored {
            nonce,
            reference,
            proof,
        } = frame
            && !matches!(via, Via::Route(..))
        {
            let stored = Stored {
                nonce,
                reference,
                proof,
            };
            return self.on_stored(cx, reach, accounts, via, stored);
        }
        let as_holder = reach.ring().zip(accounts);
        let Some((ring, accounts)) = as_holder.filter(|_| self.state.holds_for_others) else {
            return UNKNOWN_FRAME;
        };
        match (frame, via) {
            (CustodyFrame::Check { nonce, references }, Via::Link(_) | Via::Route(..)) => {
                self.on_check(cx, ring, via, nonce, references)
            }
            (CustodyFrame::Store { nonce, envelope }, Via::Link(_) | Via::Route(..)) => {
                let link = cx.out.link_mut(via.link()).ok_or(DropReason::UnknownLink)?;
                // A ROUTE has been charged already.
                let routed = matches!(via, Via::Route(..));
                if !routed
                    && !link.open.neighbours.stores.take(cx.now, STORES_PER_MINUTE)
                    && !may_send_mail(cx, via.link(), 0)
                {
                    return Err(DropReason::RateLimited.into());
                }
                // Spec CUS-6.
                let reference = self.hold(cx, routing, ring, accounts, via, envelope)?;
                if !self.tell_proof(cx, ring, via, reference) {
                    self.tell_stored(cx, ring, via, nonce, reference);
                }
                Ok(None)
            }
            _ => UNKNOWN_FRAME,
        }
    }

    /// Handles CHECK. A leaf that sends it is maintaining the place, so this node postpones its own turn.
    /// Spec CUS-9.
    fn on_check(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        via: Via,
        nonce: u32,
        references: Checked<'_>,
    ) -> Step {
        let held = references.filter_map(|reference| self.items.by_key(&reference.0));
        let hashed = held.map(|item| item.envelope.len()).sum();
        let allowed = match via {
            Via::Link(at) => may_request(cx, at).is_ok() || may_send_mail(cx, at, hashed),
            // A ROUTE has been charged, but not for its hashes.
            Via::Route(at, ..) | Via::Reply(at, _) => {
                !cx.config.has_windows() || may_hash(cx, at, hashed)
            }
        };
        if !allowed {
            return Err(DropReason::RateLimited.into());
        }
        let in_leaf_set = |link: &Link| ring.sight().leaf_set().contains(&link.handle);
        let from_leaf_set = matches!(via, Via::Link(at) if cx.out.link_is(at, in_leaf_set));
        let now = cx.now;
        let wait = ring.jitter(TURN);
        let mut previous = None;
        for reference in references {
            let is_mark = previous.replace(reference) == Some(reference.inverted());
            if is_mark {
                self.pass_on_recall(cx, reference.inverted());
                self.tell_confirmed(cx, ring, via, nonce, reference.inverted());
                continue;
            }
            if self.tell_proof(cx, ring, via, reference) {
                continue;
            }
            if let Some(item) = self.items.by_key(&reference.0)
                && let Some(place) = self.places.find(&item.place.0)
                && self.places.get(place).is_some_and(|place| {
                    from_leaf_set
                        && place.tries == 0
                        && !place.is_sender()
                        && !place.has_news()
                        && !is_nearest(cx, ring, place.dst)
                })
            {
                self.turns.set(place, now.plus(wait));
            }
            if cx.out.link_is(via.link(), Link::is_spare) {
                self.on_guests_check(cx, reference);
            }
            self.tell_refusal(cx, ring, via, reference);
            self.tell_stored(cx, ring, via, nonce, reference);
        }
        Ok(None)
    }

    /// Checks and charges an envelope that a neighbour gives, and stores it if it can. Spec CUS-6.
    #[inline(always)]
    pub(crate) fn hold(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        ring: &mut ring::Ring<'_>,
        accounts: &mut accounts::Accounts<'_>,
        via: Via,
        bytes: &[u8],
    ) -> Result<Reference, DropReason> {
        let (now, routed) = (cx.now, matches!(via, Via::Route(..)));
        let routes = cx.out.link_is(via.link(), |link| link.routes());
        let payer = accounts.charge(cx, via.link(), bytes.len());
        let guest = cx.out.link(via.link()).filter(|link| link.is_spare());
        let guest = guest.map(payer_of);
        let envelope = Envelope::parse(bytes)?;
        let head = envelope.head;
        cx.check_life(&head, false)?;
        let reference = message_id(bytes).ok_or(DropReason::Truncated)?.reference();
        if self.items.find(&reference.0).is_some() {
            return Ok(reference);
        }
        let place = place_of(head.dst, head.expiry);
        let wanted = head.kind == Kind::Seal && head.dst != cx.me;
        // Without wall time it expires after the maximum lifetime. Spec CUS-11.
        let end = cx.clock.when(u64::from(head.expiry));
        let end = end.unwrap_or(now.plus(MAX_LIFE)).min(now.plus(MAX_LIFE));
        if let Some(commit) = envelope.body.commit().filter(|_| wanted) {
            let new = NewItem {
                reference,
                place,
                dst: head.dst,
                expiry: head.expiry,
                commit,
                envelope: bytes,
                source: guest.unwrap_or_else(|| accounts.alias(payer)),
                weight: accounts.mail_weight(payer),
                own: None,
                ample: cx.config.has_windows(),
                end,
                since: now,
            };
            if self.put(&new, forgets(cx.config, &mut cx.out)) {
                self.open_list(cx, reference);
                persist(cx, reference);
                accounts.carried(cx, bytes.len());
                let passes_on = routed || !routes || asks_leaf_set(cx, ring, head.dst);
                let wait = ring.jitter(if passes_on { SPREAD } else { TURN });
                self.plan_turn(cx, place, wait);
                if let Some(to) = routing.linked_to(cx, head.dst) {
                    self.hand_over_more(cx, place, to);
                }
            }
        }
        Ok(reference)
    }

    /// Handles STORED. Sends the envelope to a node that lacks it. Spec CUS-4, CUS-5.
    fn on_stored(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        accounts: Option<&mut accounts::Accounts<'_>>,
        via: Via,
        stored: Stored,
    ) -> Step {
        let (nonce, reference, at) = (stored.nonce, stored.reference, via.link());
        let Some(idx) = self.items.find(&reference.0) else {
            let noted = self.on_recall_answer(cx, via, reference, stored.proof);
            return Ok(noted.map(|()| None).ok_or(DropReason::ReceiptUnknown)?);
        };
        let item = self.items.get(idx).ok_or(DropReason::ReceiptUnknown)?;
        let (place, envelope, is_own) = (item.place, item.envelope, item.own.is_some());
        let holder = responder(cx, via).ok_or(DropReason::UnknownLink)?;
        let place = self.place(place).ok_or(DropReason::ReceiptUnknown)?;
        let from = if let Via::Reply(_, from) = via {
            // A node that was also asked directly counts once.
            if place.asked.contains(&from) || [cx.me, place.dst].contains(&from) {
                let first = core::mem::take(&mut place.along_ring) && place.resends > 0;
                let name = place.place;
                // The recipient may be the nearest member itself. Spec CUS-7.
                if first && from == place.dst && place.is_holder() {
                    self.hand_over(cx, name, at);
                }
                return Ok(None);
            }
            Some(Handle::NONE)
        } else {
            Some(holder)
        };
        let asked = place.asked.iter().position(|asked| Some(*asked) == from);
        let asked = asked.filter(|_| place.nonce == nonce);
        let bit = 1u8 << asked.ok_or(DropReason::ReceiptUnknown)?;
        let was_given = self.items.get(idx).is_some_and(|it| it.given & bit != 0);
        if was_given && cx.out.link_is(at, Link::is_spare) {
            self.note_gateways_room(reference, stored.proof != [0; 8]);
        }
        let item = self.items.get_mut(idx).ok_or(DropReason::ReceiptUnknown)?;
        if stored.proof == [0; 8] {
            // Send it only once per turn, because a full node will keep answering that it lacks it.
            let frame = STORED_ENVELOPE_AT + envelope.len() as usize;
            let carried = cx.out.link_is(at, |link| link.carries(frame));
            if item.given & bit == 0 && carried && !item.has_expired(cx) {
                item.given |= bit;
                self.note_replica(cx, reference, holder);
                if let (Via::Reply(..), Some(ring)) = (via, reach.ring()) {
                    self.route_store(cx, ring, nonce, idx);
                } else {
                    let job = CustodyJob::Store { nonce, reference };
                    cx.out.push(at, Queue::Bulk, job);
                }
            }
            return Ok(None);
        }
        if item.held & bit != 0 {
            return Ok(None);
        }
        // Each costs a hash over the envelope.
        if !may_hash(cx, at, envelope.len()) {
            return Err(DropReason::RateLimited.into());
        }
        if proof_of(nonce, self.pool.parts(envelope)) != stored.proof {
            return Err(DropReason::BadProof.into());
        }
        item.held |= bit;
        if let Some((holder, accounts)) = item.own.and(from).zip(accounts) {
            accounts.credit(cx, holder, envelope.len() as usize);
            accounts.note_work(holder);
        }
        let holders = u8::try_from(item.held.count_ones()).unwrap_or(0);
        let is_readable = |id: &MessageId| self.mine.by_key(&id.0).is_some_and(|it| !it.is_refused);
        if let Some(id) = item.own.filter(|id| holders > item.told && is_readable(id)) {
            item.told = holders;
            cx.out.notify(Event::Kept { id, holders });
        }
        // A routed STORE may have ended at another member than its CHECK.
        if is_own {
            self.note_replica(cx, reference, holder);
        }
        note_progress(self, cx, idx);
        Ok(None)
    }

    /// Handles a NACK for an envelope that was handed over. Either its recipient cannot decrypt it,
    /// which is final, or a relay has no route. Returns `false` for any other NACK. Spec PRE-6,
    /// CUS-7.
    pub(crate) fn on_nack(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut routing::Router<'_>,
        link: LinkRef,
        reference: Reference,
        code: NackCode,
        arg: u32,
    ) -> bool {
        let from = cx.out.link(link).map(|link| link.handle);
        let idx = self.items.find(&reference.0);
        let Some(item) = idx.and_then(|idx| self.items.get(idx)) else {
            return false;
        };
        let (place, dst, own) = (item.place, item.dst, item.own.is_some());
        if own || self.place_at(place).and_then(|place| place.over) != Some(link) {
            return false;
        }
        let is_unreadable = code == NackCode::NoKey && cx.config.policy().is_some();
        let is_news = is_unreadable && self.state.refusals.note(item);
        // A guest sends no copy of its own, so it would hear of this only in its next round. Spec GWY-7.
        if HAS_SPARE_LINKS
            && is_news
            && let Some(at) = link_of_guest(cx, item.source, link)
        {
            cx.out.push_control(at, no_key(reference, item.expiry));
        }
        // A later run of the recipient may have the key. Spec LET-8.
        let may_be_read_later = code == NackCode::NoKey && arg == NO_KEY_FOR_NOW;
        if (code == NackCode::Full || may_be_read_later)
            && cx.config.has_windows()
            && let Some(item) = self.items.by_key_mut(&reference.0)
        {
            item.rest.note_refusal(cx.now);
        }
        if from != Some(dst) {
            let deaf = code == NackCode::NoRoute;
            routing.failed(dst, link, deaf);
        } else if code == NackCode::NoKey
            && !may_be_read_later
            && cx.out.link_is(link, |link| link.speed.is_none())
        {
            // On the air, anybody can speak for the recipient.
            let gone = idx.and_then(|idx| self.evict(cx.now, idx));
            gone.into_iter().for_each(forgets(cx.config, &mut cx.out));
        }
        true
    }

    /// Checks a proof against the envelopes held here. Spec CUS-8.
    pub(crate) fn check_proof<C: Suite>(&self, proof: Proof) -> Result<Proven, DropReason> {
        let Proof { reference, secret } = proof;
        let Some(item) = self.items.by_key(&reference.0) else {
            let done = self.proofs.find(&reference.0);
            return Ok(done.map_or(Proven::Nothing, |_| Proven::Before));
        };
        let (dst, expiry, commit) = (item.dst, item.expiry, item.commit);
        let (place, own) = (item.place, item.own);
        if !crypto::verify_proof::<C>(&commit.0, expiry, &dst, &secret.0) {
            return Err(DropReason::BadProof);
        }
        Ok(Proven::Held { place, dst, own })
    }

    /// Replaces a held envelope by the secret with which its sender has recalled it. Returns whether it was this
    /// node's own, whose records have been put back since. Spec CUS-23.
    pub(crate) fn accept_recall<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        proof: Proof,
    ) -> Result<bool, DropReason> {
        if self.items.find(&proof.reference.0).is_none() {
            return Ok(false);
        }
        let Proven::Held { own, .. } = self.check_proof::<C>(proof)? else {
            return Ok(false);
        };
        if let Some(place) = self.mark_proven(cx, proof) {
            self.note_recalled(proof.reference);
            // Its sender knows only some of the holders.
            self.pass_on_recall(cx, proof.reference);
            self.tell_soon(cx, reach, place);
        }
        if own.is_some() {
            self.state.deposit_at = Some(cx.now);
        }
        Ok(own.is_some())
    }

    /// Nobody else may know of the copies that this holder has given. Spec CUS-9.
    fn must_tell_replicas(&self, reference: Reference) -> bool {
        let proof = self.proofs.by_key(&reference.0);
        proof.is_some_and(|it| !it.is_own && it.replicas != ReplicaSet::EMPTY)
    }

    /// Another node has sent a proof that is known here, and so tells the other holders too.
    pub(crate) fn on_repeated_proof(&mut self, reference: Reference) {
        if !self.must_tell_replicas(reference) {
            self.mark_announced(reference);
        }
    }

    /// Replaces a held envelope by its checked proof. Spec CUS-8.
    pub(crate) fn accept_proof(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        link: LinkRef,
        proof: Proof,
        place: Handle,
        dst: Handle,
    ) {
        let from = cx.out.link(link).map(|link| link.handle);
        let over = self.place(place).and_then(|place| {
            place.pace.note_proof();
            place.over
        });
        let item = self.items.by_key(&proof.reference.0);
        let guest = item.filter(|it| it.is_from_guest()).map(|it| it.source);
        if let Some(place) = self.mark_proven(cx, proof) {
            if let Some(guest) = guest.filter(|_| HAS_SPARE_LINKS) {
                self.tell_guest(cx, (guest, link), proof.reference);
            }
            // The holder that handed it over tells the nearest member, which tells its leaf set.
            let has_handed_over = from == Some(dst) || over == Some(link);
            let must_tell = has_handed_over || self.must_tell_replicas(proof.reference);
            if must_tell || reach.is_nearest(cx, dst) {
                self.tell_soon(cx, reach, place);
            } else {
                // The node that sent us the proof also tells the others.
                self.mark_announced(proof.reference);
            }
        }
    }
}
