//! Records that were written or read back go to their concerns. Spec: driver, "Records".
//!
//! Records become durable in the order in which they are put out. Spec DRV-18.

use super::{World, flow};
use crate::api::{Record, RecordKey, RecordKind};
use crate::concern::{Concern, Inputs};
use crate::config::MAX_SKEW;
use crate::context::{BAD, Step};
use crate::crypto::Suite;
use crate::error::Refusal;
use crate::identity::Keys;
use crate::open::{Concerns, Network};
use crate::session;
use crate::time::UnixTime;
use crate::wire::{MessageId, Sid};
use crate::{delivery, routing};

impl<K: Keys, C: Suite> World<'_, K, C> {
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
            RecordKind::Session => {
                let remember = |sender, id| self.delivery.remember_delivered(sender, id);
                self.session
                    .restore::<C>(&mut self.cx, record.bytes, record.version, remember)
            }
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
