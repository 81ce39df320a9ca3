//! Creates sessions, as responder and as initiator. Spec: session, "Answer".

use super::commands::owns_devices;
use super::keys::{RxChain, TxChain};
use super::{
    CROSSED, CachedResp, ContactRef, Handshake, Me, SIDS_FOR_OWNER, Session, Sessions, own_terms,
};
use crate::config::Settings;
use crate::crypto::noise::{PAYLOAD2_AT, Responder, Split};
use crate::crypto::{Suite, binding_sids};
use crate::error::DropReason;
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span};
use crate::wire::{NOISE2_LEN, Reference, RespPayload, Sid, Terms};

/// At most one answer per peer in this time.
const ANSWER_EVERY: Span = Span::from_secs(60);

/// What a 0-RTT message offered.
pub(super) struct Offer {
    pub(super) sid: Sid,
    pub(super) peer: Terms,
    pub(super) reference: Reference,
    pub(super) expiry: u32,
    /// The message does nothing but request a session.
    pub(super) explicit: bool,
    pub(super) is_hybrid: IfHeap<bool>,
}

/// A handshake of ours that was answered.
#[derive(Debug)]
pub(crate) struct Answered {
    pub(crate) contact: ContactRef,
    pub(crate) sid: Sid,
}

/// In a smaller table, sessions that are in use would push each other out all the time.
const MANY_SESSIONS: u32 = 64;

/// Spec FLW-17.
const fn evicts_sessions_in_use(config: &Settings, capacity: u32) -> bool {
    config.has_windows() && capacity >= MANY_SESSIONS
}

/// Which of its binding ids the peer has chosen. With any other sid, it gets no session. Spec HRD-2.
fn binding<C: Suite>(ck: &[u8; 32], dir: u8, sid: Sid) -> Option<usize> {
    binding_sids::<C>(ck, dir)
        .iter()
        .position(|id| *id == sid.0)
}

impl Sessions<'_> {
    /// Creates the session that a 0-RTT message offered. Returns `None` if that is not possible
    /// now, which does not affect the message. Spec ENT-4, SES-2.
    pub(super) fn answer<C: Suite>(
        &mut self,
        own: &PublicKey,
        now: Instant,
        config: &Settings,
        at: ContactRef,
        responder: &Responder,
        offer: Offer,
    ) -> Option<Sid> {
        // A repeated offer gets the same RESP until the session is confirmed.
        let before = self.sessions.iter().find(|(_, session)| {
            session.contact == at
                && !session.handshake.is_initiator()
                && session.peer_sid == offer.sid
        });
        if let Some((_, session)) = before {
            return session.handshake.has_resp().then_some(session.sid);
        }
        let contact = self.contacts.get(at)?;
        let is_recent = |last| now.since(last) < ANSWER_EVERY;
        // Spec DEV-21.
        let recent =
            contact.answered.is_some_and(is_recent) && !crate::flow::calls_in(&self.contacts, at);
        // A session that has used up its counters must be replaced, however young it is.
        let idx = contact.send.and_then(|sid| self.sessions.find(&sid.0));
        let current = idx.and_then(|idx| self.sessions.get(idx));
        let worn = current.is_some_and(|session| session.rx.is_worn());
        let evicted = current.is_none() && evicts_sessions_in_use(config, self.sessions.capacity());
        // Its sender's messages, or a punch, wait for this session. Spec HRD-11, NAT-35.
        let requested = offer.explicit;
        // Spec HYB-11.
        let is_stronger =
            offer.is_hybrid.is_set() && current.is_some_and(|session| !session.is_hybrid.is_set());
        if recent && !worn && !evicted && !requested && !is_stronger {
            return None;
        }
        let binding = binding::<C>(responder.ck(), 0, offer.sid)?;
        self.make_room(config, at)?;
        let sid = self.binding_sid::<C>(responder.ck(), 1, self.contacts.is_owner(config, at))?;
        let mut noise = [0; NOISE2_LEN];
        if let Some(payload) = noise.get_mut(PAYLOAD2_AT..) {
            let own = RespPayload {
                sid,
                terms: own_terms(config),
            }
            .bytes();
            payload
                .iter_mut()
                .zip(own)
                .for_each(|(to, from)| *to = from);
        }
        let mut e = [0; 32];
        self.state.rng.fill(&mut e);
        let split = responder.write2::<C>(&e, &mut noise).ok()?;
        zeroize::Zeroize::zeroize(&mut e);
        crate::crypto::scrub();
        let resp = CachedResp {
            reference: offer.reference,
            expiry: offer.expiry,
            sid: offer.sid,
            noise,
        };
        self.establish(
            own,
            now,
            config,
            at,
            Handshake::AFTER_SEAL,
            binding,
            offer.is_hybrid,
            sid,
            offer.sid,
            offer.peer,
            &split,
            resp,
        )?;
        if let Some(contact) = self.contacts.get_mut(at) {
            contact.answered = Some(now);
        }
        Some(sid)
    }

    /// Reads the RESP to our handshake and creates the session.
    ///
    /// A drop leaves the handshake pending: an on-path forger cannot end it.
    #[expect(
        clippy::too_many_arguments,
        reason = "an envelope's parts, parsed once by the caller"
    )]
    pub(crate) fn on_resp<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        config: &Settings,
        me: &Me<'_, K>,
        expiry: u32,
        reference: Reference,
        sid: Sid,
        noise: &[u8; NOISE2_LEN],
    ) -> Result<Answered, DropReason> {
        let idx = self
            .pending
            .find(&reference.0)
            .ok_or(DropReason::RespUnknown)?;
        let pending = self.pending.get(idx).ok_or(DropReason::RespUnknown)?;
        if pending.sid != sid || pending.expiry != expiry {
            return Err(DropReason::RespMismatch);
        }
        let mut buf = *noise;
        let split = pending
            .initiator
            .read2::<C>(me.keys, &mut buf)
            .map_err(|_| DropReason::BadResp)?;
        crate::crypto::scrub();
        let inner = buf
            .get(PAYLOAD2_AT..PAYLOAD2_AT + RespPayload::LEN)
            .ok_or(DropReason::BadResp)?;
        let RespPayload {
            sid: peer_sid,
            terms: peer,
        } = RespPayload::parse(inner)?;
        let (at, is_hybrid) = (pending.contact, pending.is_hybrid);
        let binding =
            binding::<C>(pending.initiator.ck(), 1, peer_sid).ok_or(DropReason::BadResp)?;
        // The RESP may have been withheld. Spec DEV-25.
        let began = if self.contacts.is_owner(config, at) {
            pending.created
        } else {
            now
        };
        self.make_room(config, at).ok_or(DropReason::ContactsFull)?;
        self.pending.discard(idx);
        if let Some(contact) = self.contacts.get_mut(at) {
            contact.pending = contact.pending.saturating_sub(1);
        }
        self.establish(
            me.public,
            began,
            config,
            at,
            Handshake::AFTER_RESP,
            binding,
            is_hybrid,
            sid,
            peer_sid,
            peer,
            &split,
            CachedResp::NONE,
        )
        .ok_or(DropReason::ContactsFull)?;
        Ok(Answered { contact: at, sid })
    }

    /// Makes room for another session with a contact. Evicts that contact's oldest, or the oldest
    /// in the table that is not needed for sending.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    fn make_room(&mut self, config: &Settings, at: ContactRef) -> Option<()> {
        if !self.contacts.may_add_session(at) {
            let sending = self.contacts.get(at)?.send;
            let idx = self
                .sessions
                .iter()
                .find(|(_, session)| session.contact == at && Some(session.sid) != sending)?
                .0;
            self.drop_session(idx);
        }
        if self.sessions.is_full() {
            let spare = self.sessions.iter().find(|(_, session)| {
                let contact = self.contacts.get(session.contact);
                contact.is_none_or(|c| c.send != Some(session.sid) || (!c.chosen && c.held == 0))
            });
            // One that is lost costs a handshake. Spec FLW-17.
            let is_chosen = |session: &Session| {
                self.contacts
                    .get(session.contact)
                    .is_some_and(|contact| contact.chosen)
            };
            let cheapest = || {
                self.sessions
                    .iter()
                    .min_by_key(|(_, session)| (is_chosen(session), session.unacked > 0))
            };
            let evicts = evicts_sessions_in_use(config, self.sessions.capacity());
            // Without a new session, a device would take no command. Spec DEV-24, DEV-29.
            let peer = &self.contacts.get(at)?.key;
            let is_vital = config.is_owner(peer) || config.is_recovery_key(peer);
            let any = self.sessions.iter().next().filter(|_| is_vital);
            let idx = spare.or_else(|| evicts.then(cheapest)?).or(any)?.0;
            self.drop_session(idx);
        }
        Some(())
    }

    /// Inserts a session. A responder may send in it before it is confirmed. Spec SES-35.
    #[expect(
        clippy::too_many_arguments,
        reason = "the parts of a session, each named once"
    )]
    fn establish(
        &mut self,
        own: &PublicKey,
        now: Instant,
        config: &Settings,
        at: ContactRef,
        handshake: Handshake,
        binding: usize,
        is_hybrid: IfHeap<bool>,
        sid: Sid,
        peer_sid: Sid,
        peer: Terms,
        split: &Split,
        resp: CachedResp,
    ) -> Option<()> {
        let (k_tx, k_rx) = if handshake.is_initiator() {
            (&split.k_i2r, &split.k_r2i)
        } else {
            (&split.k_r2i, &split.k_i2r)
        };
        let session = Session {
            sid,
            peer_sid,
            contact: at,
            handshake,
            is_hybrid,
            has_deadlines: owns_devices(config) && binding >= SIDS_FOR_OWNER,
            created: now,
            aged: Span::ZERO,
            tx: TxChain::new(k_tx.clone()),
            rx: RxChain::new(k_rx.clone()),
            ack_root: split.ack_root.clone(),
            h: split.h,
            unacked: 0,
            floor: 0,
            floor_stored: 0,
            peer,
            resp,
            reserved: if config.keeps_records() { 0 } else { u32::MAX },
            reserving: 0,
            awaited: None,
            version: 0,
            persist_queued: false,
        };
        let is_initiator = session.handshake.is_initiator();
        // A device begins a session only when it has lost the last one. Spec DEV-21.
        let has_restarted = !is_initiator && crate::flow::calls_in(&self.contacts, at);
        let calls_in = session.peer_calls_in();
        let crossed = !has_restarted && self.crossed_by(own, at, &session);
        self.sessions.insert(session).ok()?;
        let contact = self.contacts.get_mut(at)?;
        contact.sessions += 1;
        contact.renew = false;
        if !crossed {
            contact.send = Some(sid);
        }
        crate::flow::note_terms(&mut self.contacts, at, peer, calls_in);
        if cfg!(feature = "heap")
            && let Some(count) = crate::flow::unanswered_requests(&mut self.contacts, at)
        {
            *count = 0;
        }
        Some(())
    }

    /// Whether the current sending session crossed with `new` and wins. Both ends send in the
    /// session that the lower key started. Spec SES-30, CON-4.
    fn crossed_by(&self, own: &PublicKey, at: ContactRef, new: &Session) -> bool {
        let Some(peer) = self.contacts.get(at).map(|contact| contact.key) else {
            return false;
        };
        let sending = self.contacts.get(at).and_then(|contact| contact.send);
        let Some(old) = sending.and_then(|sid| self.sessions.get(self.sessions.find(&sid.0)?))
        else {
            return false;
        };
        let renewing = self.contacts.get(at).is_some_and(|contact| contact.renew);
        // Spec HYB-11.
        if old.is_hybrid.is_set() != new.is_hybrid.is_set() {
            return old.is_hybrid.is_set() && !renewing;
        }
        let is_out_of_reach = cfg!(feature = "heap")
            && old.unacked == 0
            && old.tx.peek().saturating_sub(old.floor) >= old.peer.window.messages();
        !renewing
            && !is_out_of_reach
            && old.handshake.is_initiator() != new.handshake.is_initiator()
            && old.age(new.created) < CROSSED
            && (old.handshake.is_initiator() == (own < &peer))
    }
}
