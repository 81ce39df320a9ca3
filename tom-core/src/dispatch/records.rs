//! Records that were written or read back go to their concerns. Spec: driver, "Records".
//!
//! Records become durable in the order in which they are put out. Spec DRV-18.

use super::{World, flow};
use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs};
use crate::config::MAX_SKEW;
use crate::context::{BAD, Step};
use crate::crypto::Suite;
use crate::egress::Prepared;
use crate::error::Refusal;
use crate::identity::Keys;
use crate::open::{Concerns, Network};
use crate::session::{self, record as sessions, session_key};
use crate::time::UnixTime;
use crate::wire::{MessageId, Sid};
use crate::{delivery, routing};

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// A session's record also holds the newest ids that were delivered from its contact.
    pub(super) fn session_record(&mut self, sid: Sid, buf: &mut [u8]) -> Option<Prepared> {
        let unix = self.cx.unix().unwrap_or(0);
        let idx = self.session.sessions.find(&sid.0)?;
        let sender = self.session.sessions.get(idx)?.contact.handle;
        let known = self.delivery.newest_from(sender);
        let (len, version) = (self.session).write_session(self.cx.now, unix, sid, &known, buf)?;
        Some(Prepared::Persist(session_key(sid), version, len))
    }

    fn restore_session(&mut self, bytes: &[u8], version: u32) -> Step {
        let unix = self.cx.unix();
        let restored = sessions::read::<C>(bytes, self.cx.now, unix.unwrap_or(0));
        // Also if the session is refused: its messages may be sealed again. Spec DLV-34.
        if let Some(restored) = &restored {
            for id in restored.known.iter().rev() {
                self.delivery
                    .remember_delivered(restored.session.contact.handle, *id);
            }
        }
        #[cfg(feature = "records")]
        if let Some(restored) = restored.as_ref().filter(|_| unix.is_none()) {
            self.note_undated(restored.session.sid);
        }
        unix.ok_or(Refusal::NoClock)?;
        let mut restored = restored.ok_or(BAD)?;
        // Its counters may be spent. A session of this age only receives, and its next record says so. Spec HRD-6.
        let renews = cfg!(feature = "heap") && !self.cx.config.resumes_sessions;
        if renews || self.cx.config.copied {
            restored.session.aged = restored.session.aged.max(session::SESSION_LIFE);
        }
        let contact = self
            .session
            .obtain_contact(&mut self.cx, &restored.peer, restored.chosen)?;
        let sid = restored.session.sid;
        // A hardened peer answers a request at once, so no message need leave as a SEAL. Another may take a
        // minute, but the programs of classical nodes count on sessions. Spec HRD-14.
        let awaits_session = restored.session.bound || self.cx.config.policy().is_none();
        if renews
            && awaits_session
            && let Some(contact) = self.session.contacts.get_mut(contact)
        {
            contact.renew = true;
        }
        let terms = restored.session.peer;
        let is_initiator = restored.session.handshake.is_initiator();
        crate::flow::note_terms(
            self.cx.config,
            &mut self.session.contacts,
            contact,
            terms,
            is_initiator,
        );
        if !self
            .session
            .restore_session(contact, restored.session, version)
        {
            return Err(BAD.into());
        }
        // The next block of counters has to be durable before the first of them is used.
        self.session.persist(&mut self.cx, sid);
        Ok(None)
    }

    /// A device without a clock leaves a session's record behind at each start. Only the newest stay, for the ids
    /// in them. Spec SLP-18.
    #[cfg(feature = "records")]
    fn note_undated(&mut self, sid: Sid) {
        let undated = &mut self.cx.own.undated;
        if undated.contains(&sid) {
            return;
        }
        if undated.is_full() {
            let oldest = session_key(undated.remove(0));
            self.cx
                .out
                .push_local(crate::egress::LocalJob::Forget(oldest));
        }
        let _has_room = undated.push(sid);
    }

    /// Handles storage's answer to a record. Spec DRV-14, DRV-15.
    #[inline(never)]
    pub(super) fn persisted(&mut self, key: RecordKey, version: u32, ok: bool) -> Step {
        // Offer a refused record again later, so that a full disk causes no busy loop.
        match key.kind {
            RecordKind::Session => {
                let [a, b, c, d, ..] = key.id;
                let sid = Sid([a, b, c, d]);
                if ok {
                    self.session.session_persisted(sid, version);
                    let idx = self.session.sessions.find(&sid.0);
                    let contact = idx.and_then(|idx| self.session.sessions.get(idx));
                    if let Some(contact) = contact.map(|session| session.contact) {
                        flow::session_ready(self, contact);
                        self.tell_owed_candidates(contact);
                    }
                } else {
                    self.cx.own.offer_again = true;
                }
            }
            RecordKind::Outbox => {
                if let Some(idx) =
                    self.delivery
                        .message_persisted(&self.cx, MessageId(key.id), version, ok)
                {
                    self.launch(idx);
                }
            }
            RecordKind::Inbox => {
                self.delivery
                    .inbox_persisted(&mut self.cx, &self.routing, key.id, version, ok)
            }
            // Losing one costs a repeated delivery after a restart, never an acknowledgement.
            RecordKind::Opened => {}
            RecordKind::Custody
            | RecordKind::Prekey
            | RecordKind::Accounts
            | RecordKind::Presence
            | RecordKind::Anchor
            | RecordKind::Pair => {
                if ok {
                    Concerns::persisted(self, key, version);
                }
            }
        }
        Ok(None)
    }

    /// A record is read back, before any other input. Spec DRV-17, DRV-16.
    #[inline(never)]
    pub(super) fn restored(&mut self, record: Record<'_>) -> Step {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        match record.key.kind {
            RecordKind::Session => self.restore_session(record.bytes, record.version),
            RecordKind::Outbox => {
                let id = self.delivery.restore_message(
                    &mut self.cx,
                    &mut self.session,
                    record.bytes,
                    record.version,
                )?;
                #[cfg(feature = "open")]
                if let Some(custody) = self.open.custody() {
                    custody.state.restored_at = Some(self.cx.now);
                }
                Concerns::on_message_accepted(self);
                Ok(id)
            }
            RecordKind::Inbox => self.delivery.restore_inbox(
                &mut self.cx,
                &mut self.session,
                record.bytes,
                record.version,
            ),
            RecordKind::Opened => self.delivery.restore_decrypted(&self.cx, record.bytes),
            RecordKind::Custody
            | RecordKind::Prekey
            | RecordKind::Accounts
            | RecordKind::Presence
            | RecordKind::Anchor
            | RecordKind::Pair => Concerns::restored(self, record).ok_or(BAD)?,
        }
    }
}

impl Record<'_> {
    /// The time after which the record is no longer needed, even allowing for wrong clocks. Storage may then remove it
    /// without being asked. With `None`, the record stays until the node forgets it. Spec DRV-29.
    #[must_use]
    pub fn end(&self) -> Option<UnixTime> {
        let (kind, bytes) = (self.key.kind, self.bytes);
        let end = session::Sessions::record_end(kind, bytes)
            .or_else(|| delivery::Messages::record_end(kind, bytes))
            .or_else(|| routing::Router::record_end(kind, bytes))
            .or_else(|| Network::record_end(kind, bytes))?;
        Some(UnixTime::from_secs(end.saturating_add(MAX_SKEW)))
    }
}
