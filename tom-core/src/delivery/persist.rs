//! When the records of messages are written, and what waits for that. Spec: driver, "Records".

use super::receive::ack;
use super::transmit::attempts_spent;
use super::{
    DecryptedEntry, Found, InboxEntry, Messages, Phase, PhaseEvent, Seen, record as messages,
};
use crate::api::{DeliveryId, RecordKey, RecordKind};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{LocalJob, Prepared};
use crate::time::Span;
use crate::wire::{MessageId, Reference, Sid};
use crate::{routing, session};

/// The delay before a record that storage refused is offered again.
pub(crate) const STORE_AGAIN: Span = Span::from_secs(5);

/// The key of an outgoing message's record. Sealing the message again does not change it. Spec
/// DRV-19.
pub(crate) const fn outbox_key(id: MessageId) -> RecordKey {
    RecordKey {
        kind: RecordKind::Outbox,
        id: id.0,
    }
}

/// The key of the record of a decrypted 0-RTT message.
pub(super) const fn decrypted_key(reference: Reference) -> RecordKey {
    let [a, b, c, d, e, f, g, h] = reference.0;
    RecordKey {
        kind: RecordKind::Opened,
        id: [a, b, c, d, e, f, g, h, 0, 0, 0, 0, 0, 0, 0, 0],
    }
}

impl Messages<'_> {
    pub(crate) fn message_record(
        &mut self,
        cx: &Context<'_>,
        session: &session::Sessions<'_>,
        idx: Idx,
        id: Reference,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let message = self
            .outbox
            .get(idx)
            .filter(|message| message.reference == id)?;
        let (version, name) = (message.version, message.id);
        let to = session.contacts.get(message.contact)?.key;
        let len = messages::write_message(message, &to, &cx.out.pool, buf).ok()?;
        Some(Prepared::Persist(outbox_key(name), version, len))
    }

    pub(crate) fn inbox_record(
        &mut self,
        cx: &Context<'_>,
        session: &session::Sessions<'_>,
        idx: Idx,
        id: DeliveryId,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let entry = self.inbox_entry(idx, id)?;
        entry.version = entry.version.wrapping_add(1);
        let version = entry.version;
        let from = session.contacts.get(entry.contact)?.key;
        let len = messages::write_inbox(entry, &from, &cx.out.pool, buf).ok()?;
        let key = RecordKey {
            kind: RecordKind::Inbox,
            id: id.to_bytes(),
        };
        Some(Prepared::Persist(key, version, len))
    }

    pub(crate) fn decrypted_record(
        &self,
        idx: Idx,
        id: Reference,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let entry = self.decrypted.get(idx).filter(|e| e.reference == id)?;
        let len = messages::write_decrypted(entry, buf).ok()?;
        Some(Prepared::Persist(decrypted_key(id), 1, len))
    }

    /// Remembers a decrypted 0-RTT message, so that a replay is recognised.
    pub(crate) fn remember_decrypted(&mut self, cx: &mut Context<'_>, entry: DecryptedEntry) {
        // While the message waits, the inbox record covers it. Write this record only once the
        // message is safe, so that a crash or a full disk cannot make it look safe too early.
        let waits = self.seen(entry.sender, entry.id) == Seen::Waiting;
        let reference = entry.reference;
        if self.decrypted.insert(entry).is_ok() && !waits {
            self.persist_decrypted(cx, reference);
        }
    }

    /// Queues the record of the decrypted 0-RTT message with this reference, if any.
    pub(crate) fn persist_decrypted(&mut self, cx: &mut Context<'_>, reference: Reference) {
        if cx.config.keeps_records()
            && let Some(idx) = self.decrypted.find(&reference.0)
        {
            cx.out
                .push_local(LocalJob::PersistDecrypted { idx, id: reference });
        }
    }

    /// Storage answered for a message's record. Returns the message if it may leave now.
    pub(crate) fn message_persisted(
        &mut self,
        cx: &Context<'_>,
        id: MessageId,
        version: u32,
        ok: bool,
    ) -> Option<Idx> {
        let Found::Live(idx) = self.find_id(id)? else {
            return None;
        };
        if !ok {
            self.wake_at(cx, idx, STORE_AGAIN);
            return None;
        }
        let message = self.outbox.get_mut(idx)?;
        if message.version != version || message.phase() != Phase::Storing {
            return None;
        }
        message.step(PhaseEvent::Stored);
        if attempts_spent(message.attempt) {
            self.wake_at(cx, idx, Span::ZERO);
            return None;
        }
        Some(idx)
    }

    /// Handles storage's answer for an inbox record. A durable message is acknowledged without
    /// waiting for the application.
    pub(crate) fn inbox_persisted(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        key: [u8; 16],
        version: u32,
        ok: bool,
    ) {
        let Some(idx) = self.inbox.find(&key) else {
            return;
        };
        let Some(entry) = self.inbox.get_mut(idx) else {
            return;
        };
        if !ok {
            cx.own.offer_again = true;
            return;
        }
        // A device proves a message only when its handler has returned. Spec DEV-10.
        if entry.version != version || entry.acknowledged || cx.config.is_device {
            return;
        }
        entry.acknowledged = true;
        let (contact, link, reference) = (entry.contact, entry.link, entry.reference);
        let (secret, again, expiry) = (entry.secret, entry.again.take(), entry.expiry);
        self.persist_decrypted(cx, reference);
        if let Some(secret) = secret {
            ack(cx, routing, contact, link, reference, secret, expiry);
        }
        if let Some(again) = again {
            self.remember_envelope(contact.handle, again.reference);
            self.persist_decrypted(cx, again.reference);
            ack(
                cx,
                routing,
                contact,
                again.link,
                again.reference,
                again.secret,
                expiry,
            );
        }
    }

    /// Offers the inbox records that storage refused again. Spec DRV-15.
    pub(crate) fn offer_again(&mut self, cx: &mut Context<'_>) {
        let mut next = self.inbox.oldest();
        while let Some(idx) = next {
            next = self.inbox.after(idx);
            let entry = self.inbox.get(idx);
            if let Some(id) = entry
                .filter(|entry| !entry.acknowledged && entry.port.is_stored())
                .map(InboxEntry::delivery_id)
                && cx.out.has_room()
            {
                cx.out.push_local(LocalJob::PersistInbox { idx, id });
            }
        }
    }

    /// A session's record also holds the newest ids that were delivered from its contact.
    #[inline]
    pub(crate) fn session_record(
        &self,
        cx: &Context<'_>,
        session: &mut session::Sessions<'_>,
        sid: Sid,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let unix = cx.unix().unwrap_or(0);
        let idx = session.sessions.find(&sid.0)?;
        let sender = session.sessions.get(idx)?.contact.handle;
        let known = self.newest_from(sender);
        let (len, version) = session.write_session(cx.now, unix, sid, &known, buf)?;
        Some(Prepared::Persist(session::session_key(sid), version, len))
    }

    /// Offers the record of a message again, since storage has not confirmed it in time.
    #[inline]
    pub(crate) fn retry_persist(&mut self, cx: &mut Context<'_>, idx: Idx, id: Reference) {
        cx.out.push_local(LocalJob::PersistOutbox { idx, id });
        self.wake_at(cx, idx, STORE_AGAIN);
    }
}
