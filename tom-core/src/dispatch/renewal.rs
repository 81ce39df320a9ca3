//! A node's answer to NO_KEY. It may be true or forged, so the envelope keeps its schedule while an empty
//! handshake fetches a new session. Spec: hardening, "No downgrade".

use super::World;
use super::door::Prekeys;
use crate::bounded::Idx;
use crate::context::Step;
use crate::crypto::{self, Suite};
use crate::delivery::{Message, Purpose, SEAL_OVERHEAD, expiry_after};
use crate::egress::Encoded;
use crate::error::DropReason;
use crate::flow::IfHeap;
use crate::identity::Keys;
use crate::session::{ContactRef, SealRequest};
use crate::time::Span;
use crate::wire::{Class, ContentHead, ContentKind, ENVELOPE_AT, Trailers, wrap_envelope};

/// The lifetime of a request that is sent only once.
const REQUEST_LIFE: Span = Span::from_secs(60);

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Handles NO_KEY for a message to this contact. Spec HRD-8.
    pub(super) fn on_no_key(&mut self, idx: Idx, at: ContactRef) -> Step {
        let now = self.cx.now;
        let message = self.delivery.outbox.get(idx).ok_or(DropReason::BadNack)?;
        let (lost, reference, expiry) = (message.session, message.reference, message.expiry);
        let is_news = !message.wants_new_keys;
        // Nobody can lack their own identity key.
        if lost.is_none() && (!message.is_sealed() || !self.prekey_refused(idx, at)) {
            return Err(DropReason::BadNack.into());
        }
        let other = self.session.in_use(now, at);
        let other = other.filter(|session| lost != Some(session.sid) && session.has_room());
        if other.is_none() {
            self.session.contacts.renew(now, at, lost)?;
        }
        // NACKs are limited, so most messages of that session would get none. Spec FLW-40.
        if self.cx.config.has_windows() && is_news && lost.is_some() {
            let outbox = &mut self.delivery.outbox;
            outbox.for_each_mut(|it| it.wants_new_keys |= it.session == lost);
        }
        if self.move_to_session(idx) {
            return Ok(None);
        }
        if let Some(message) = self.delivery.outbox.get_mut(idx) {
            message.wants_new_keys = true;
        }
        // A handshake with a lost prekey gets no RESP, and must not stand in for the request.
        let offer = self.session.pending.find(&reference.0);
        let offer = offer.filter(|_| cfg!(feature = "open"));
        if let Some(offer) = offer {
            self.session.drop_pending(offer);
        }
        if let Some(contact) = self.session.contacts.get_mut(at)
            && (offer.is_some() || contact.renewed > contact.requested)
        {
            contact.requested = None;
        }
        self.request_if_due(at, expiry);
        Ok(None)
    }

    /// Seals a message again if another session has replaced its own, which the peer may have dropped. Spec FLW-40.
    #[inline]
    pub(super) fn leave_replaced_session(&mut self, idx: Idx) -> bool {
        let is_replaced = |message: &Message| {
            let current = self.session.in_use(self.cx.now, message.contact);
            (message.session.zip(current)).is_some_and(|(own, current)| own != current.sid)
        };
        self.cx.config.has_windows()
            && self.delivery.outbox.get(idx).is_some_and(is_replaced)
            && self.move_to_session(idx)
    }

    /// Seals a message again, if a session can carry it now.
    pub(super) fn move_to_session(&mut self, idx: Idx) -> bool {
        let Some(message) = self.delivery.outbox.get(idx) else {
            return false;
        };
        let session = (self.session).sending(self.cx.now, self.cx.config, message.contact);
        session.is_some() && !message.purpose.is_exchange() && self.reseal(idx)
    }

    /// Seals a request for a session that is not in the outbox, when it leaves. Spec HRD-13.
    #[inline(never)]
    pub(super) fn encode_request(&mut self, at: ContactRef, space: &mut [u8]) -> Encoded {
        if space.len() < ENVELOPE_AT + SEAL_OVERHEAD {
            return Encoded::NoRoom;
        }
        let framed = self.seal_request(at).and_then(|envelope| {
            let slot = space.get_mut(ENVELOPE_AT..ENVELOPE_AT + envelope.len())?;
            slot.copy_from_slice(envelope);
            wrap_envelope(space, envelope.len(), &Trailers::NONE).ok()
        });
        framed.map_or(Encoded::Gone, Encoded::Done)
    }

    #[inline(always)]
    fn seal_request(&mut self, at: ContactRef) -> Option<&[u8]> {
        let head = ContentHead {
            kind: ContentKind::Pad,
            asks_ack: false,
            orig: None,
        };
        let expiry = expiry_after(&self.cx, REQUEST_LIFE, Purpose::Protocol)?;
        let request = SealRequest {
            contact: at,
            content_len: self.cx.put_content(head, &[]).ok()?,
            class: Class::Control,
            trace: false,
            expiry,
            wants_ack: false,
            #[cfg(feature = "open")]
            prekey: None,
            cover: Purpose::Protocol.cover(self.cx.config, None),
            pair_key: IfHeap::default(),
            issued: IfHeap::default(),
        };
        let sealed = self.seal(request);
        crypto::scrub();
        self.cx.scratch.get(..sealed.ok()?.len)
    }
}
