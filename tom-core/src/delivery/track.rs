//! The outbox entry of a message that is sealed, or sealed again. Spec: session, "Sealing again".

use super::outbox::OutLink;
use super::{Life, Message, Messages, OnPort, Phase, Proof, Purpose};
use crate::api::MessageState;
use crate::bounded::Idx;
use crate::context::{Context, Fault, full};
use crate::crypto::Suite;
use crate::egress::{LinkRef, LocalJob};
use crate::error::TableName;
use crate::flow::{IfHeap, Lane, Position, SendQueue};
use crate::report::Transmissions;
use crate::session;
use crate::session::{Recover, SealRequest, Sealed};
use crate::time::{Instant, Span};
use crate::wire::{ContentHead, MessageId, port};

/// The most an envelope adds to a payload: a re-sealed 0-RTT message.
pub(crate) const SEAL_OVERHEAD: usize = 24 + 96 + 5 + 9;

impl Messages<'_> {
    /// Makes the outbox entry for the envelope in the scratch buffer.
    pub(crate) fn track(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        sealed: Sealed,
        request: SealRequest,
        purpose: Purpose,
        before: Option<Carried>,
    ) -> Result<Idx, Fault> {
        let no_blocks = full(TableName::Blocks, cx.out.pool.capacity());
        let bytes = cx.scratch.get(..sealed.len).ok_or(no_blocks)?;
        let envelope = cx.out.pool.store(&[bytes]).ok_or(no_blocks)?;
        if sealed.persist
            && let Some(sid) = sealed.session
        {
            session.persist(cx, sid);
        }
        let is_sealed = !matches!(sealed.recover, Recover::Plain);
        let needs_record = Message::is_stored(purpose, cx.config);
        let fresh = before.is_none();
        let carried = before.unwrap_or(Carried::fresh(sealed.id, cx.now));
        let message = Message {
            id: carried.id,
            reference: sealed.id.reference(),
            contact: request.contact,
            purpose,
            state: carried.state,
            envelope,
            secret: sealed.secret,
            recover: sealed.recover,
            session: sealed.session,
            class: request.class,
            trace: request.trace,
            expiry: request.expiry,
            life: carried.life,
            issued: request.issued,
            attempt: 0,
            sends: carried.sends,
            out_link: carried.link.map(OutLink::new),
            sent: carried.sent,
            hastened: false,
            rounds: carried.rounds,
            hurried: 0,
            wants_new_keys: false,
            had_no_route: IfHeap::default(),
            read: carried.read,
            telling: false,
            phase: Phase::first(needs_record, is_sealed),
            version: carried.version,
            accepted: carried.accepted,
            attempts: carried.attempts,
            position: IfHeap::default(),
            port: carried.port,
            cover: sealed.cover,
        };
        match self.outbox.insert(message) {
            Ok(idx) => {
                self.add_alias(carried.id, sealed.id.reference());
                if fresh {
                    session.contacts.pin(request.contact);
                }
                let old = (!fresh).then_some(carried.position);
                SendQueue::enter(cx, self, &mut session.contacts, idx, old);
                if cfg!(feature = "heap")
                    && let Some(sid) = sealed.session
                    && let Some(session) = session.sessions.by_key(&sid.0)
                    && let Some(message) = self.outbox.get_mut(idx)
                {
                    message.position.note_window(session.peer.window);
                }
                Ok(idx)
            }
            Err(message) => {
                cx.out.pool.free(message.envelope);
                Err(full(TableName::Outbox, self.outbox.capacity()))
            }
        }
    }

    /// A further envelope of a message will be classical. True: its record has to say so first. Spec HYB-21.
    #[cfg(feature = "hybrid")]
    pub(crate) fn note_classical(&mut self, cx: &mut Context<'_>, idx: Idx) -> bool {
        let Some(message) = self.outbox.get_mut(idx) else {
            return false;
        };
        let cover = message.cover.get_mut();
        let is_news =
            cover.is_some_and(|cover| !core::mem::replace(&mut cover.was_classical, true));
        if !is_news || !Message::is_stored(message.purpose, cx.config) {
            return false;
        }
        message.version = message.version.wrapping_add(1);
        message.step(super::PhaseEvent::RecordChanged);
        let id = message.reference;
        cx.out.push_local(LocalJob::PersistOutbox { idx, id });
        true
    }

    /// Recovers a message's plaintext into the scratch buffer, to seal it again.
    pub(crate) fn content_again<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        session: &session::Sessions<'_>,
        idx: Idx,
    ) -> Option<SealRequest> {
        let message = self.outbox.get(idx)?;
        let contact = message.contact;
        let recipient = session.contacts.get(contact)?.key;
        let len = message.envelope.len() as usize;
        cx.scratch.complete();
        let buf = cx.scratch.get_mut(..len)?;
        cx.out.pool.copy_out(message.envelope, buf)?;
        let content = session::Sessions::decrypt_own::<C>(buf, &message.recover, &recipient)?;
        session::take_mark(IfHeap::new(true), buf.get_mut(content.start));
        let len = session::without_trailer(buf.get_mut(content.clone())?);
        let content_len = self.rewrap(cx, idx, content.start..content.start + len)?;
        let message = self.outbox.get(idx)?;
        Some(SealRequest {
            contact,
            content_len,
            class: message.class,
            trace: message.trace,
            expiry: message.expiry,
            issued: message.issued,
            wants_ack: true,
            #[cfg(feature = "open")]
            prekey: None,
            cover: message.cover,
            pair_key: IfHeap::default(),
        })
    }

    /// Moves a message's content to the start of the scratch buffer with its `orig` in front.
    /// Spec CNT-5.
    fn rewrap(
        &mut self,
        cx: &mut Context<'_>,
        idx: Idx,
        content: core::ops::Range<usize>,
    ) -> Option<usize> {
        let id = self.outbox.get(idx)?.id;
        let on_port = self.outbox.get(idx)?.port.header().is_some();
        if on_port {
            port::swap_with_bytes(cx.scratch.get_mut(content.clone())?);
        }
        let (head, rest) = ContentHead::parse(cx.scratch.get(content.clone())?).ok()?;
        let body = content.end - rest.len()..content.end;
        let head = ContentHead {
            orig: Some(id.reference()),
            ..head
        };
        let at = head.len();
        let length = at + body.len();
        if length > cx.scratch.len() {
            return None;
        }
        cx.scratch.copy_within(body, at);
        head.emit(&mut cx.scratch).ok()?;
        if on_port {
            port::swap_with_bytes(&mut cx.scratch);
        }
        Some(length)
    }

    /// Replaces the entry of a message with one for the envelope in the scratch buffer. Its state stays, and its phase
    /// begins again.
    pub(crate) fn replace(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        idx: Idx,
        sealed: Sealed,
        request: SealRequest,
    ) -> bool {
        self.timers.clear(idx);
        let Some(old) = self.outbox.get_mut(idx) else {
            return false;
        };
        let carried = Carried {
            id: old.id,
            state: old.state,
            sends: old.sends,
            rounds: old.rounds,
            link: old.link(),
            sent: old.sent,
            read: old.read,
            // Each envelope gets one version. Offering its record again does not change it.
            version: old.version.wrapping_add(1),
            accepted: old.accepted,
            attempts: core::mem::take(&mut old.attempts),
            position: old.position,
            port: old.port,
            life: old.life,
        };
        let proof = Proof::of(old, old.reference, old.secret);
        let was_sealed = old.is_sealed();
        let (contact, purpose) = (old.contact, old.purpose);
        let (sid, envelope, position) = (old.session, old.envelope, old.position);
        // Drop it in place, so that no move leaves a copy of its keys.
        self.outbox.discard(idx);
        self.remove_alias(proof.id, proof.reference);
        if let Some(sid) = sid {
            let _outdated = session.settled(sid, None, false);
        }
        cx.out.pool.free(envelope);
        // A message that waited for a session had no envelope to prove.
        if was_sealed {
            self.remember(proof);
            cx.stats.resealed += 1;
        }
        match self.track(cx, session, sealed, request, purpose, Some(carried)) {
            Ok(idx) => {
                if Message::is_stored(purpose, cx.config)
                    && let Some(message) = self.outbox.get(idx)
                {
                    cx.out.push_local(LocalJob::PersistOutbox {
                        idx,
                        id: message.reference,
                    });
                }
                self.wake_at(cx, idx, Span::ZERO);
                true
            }
            Err(_) => {
                SendQueue::leave(
                    cx,
                    self,
                    &mut session.contacts,
                    Lane::new(contact, purpose),
                    position,
                );
                session.contacts.unpin(contact);
                cx.bug(crate::invariant::Bug::RoomVanished);
                false
            }
        }
    }
}

/// What a message keeps when it is sealed again.
pub(crate) struct Carried {
    id: MessageId,
    state: MessageState,
    sends: u32,
    rounds: u8,
    link: Option<LinkRef>,
    sent: Option<Instant>,
    read: bool,
    version: u32,
    accepted: Instant,
    attempts: Transmissions,
    position: IfHeap<Position>,
    port: OnPort,
    life: IfHeap<Life>,
}

impl Carried {
    pub(super) fn fresh(id: MessageId, now: Instant) -> Self {
        Self {
            id,
            state: MessageState::Pending,
            sends: 0,
            rounds: 0,
            link: None,
            sent: None,
            read: false,
            version: 1,
            accepted: now,
            attempts: Transmissions::default(),
            position: IfHeap::default(),
            port: OnPort::default(),
            life: IfHeap::default(),
        }
    }
}
