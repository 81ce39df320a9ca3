//! Rekeying in the outbox: which messages depend on a pair key, and how long the PADs of its exchange may stay.
//! Spec: hybrid, "Sending"; hybrid, "Limits".

use super::{Found, Messages, Phase};
use crate::bounded::Idx;
use crate::context::Context;
use crate::session::{ContactRef, Cover, Sealing, Sessions};
use crate::time::{Instant, Span};
use crate::wire::MessageId;

/// Strangers' exchanges, of two PADs each, get one entry in so many of the outbox. Spec HYB-18.
const OUTBOX_PER_STRANGER: usize = 8;

impl Messages<'_> {
    /// The recipient and the cover of a message that depends on the pair's entry.
    #[inline]
    pub(crate) fn outside_hybrid_session(&self, idx: Idx) -> Option<(ContactRef, Cover)> {
        let message = self.outbox.get(idx)?;
        let cover = message.cover.with_policy()?;
        let is_exempt = matches!(cover.sealing, Sealing::InHybridSession | Sealing::Exchange);
        (!is_exempt).then_some((message.contact, cover))
    }

    /// Repeats a SEAL as soon as a key is made or confirmed. Spec HYB-12, HYB-15.
    pub(crate) fn repeat_at_next_key(&mut self, idx: Idx) {
        if let Some(message) = self.outbox.get_mut(idx) {
            message.wants_new_keys = true;
        }
    }

    /// Takes what was sealed before the key `serial` out of the links' queues. `on_message` first gets each message to
    /// the contact. Spec HYB-12.
    pub(crate) fn unqueue_outdated(
        &mut self,
        cx: &mut Context<'_>,
        at: ContactRef,
        serial: u8,
        mut on_message: impl FnMut(&mut Context<'_>, MessageId),
    ) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self.outbox.get(idx);
            let Some(message) = message.filter(|message| message.contact == at) else {
                continue;
            };
            on_message(cx, message.id);
            let sealing = self
                .outside_hybrid_session(idx)
                .map(|(_, cover)| cover.sealing);
            if message.phase() == Phase::Queued
                && sealing.is_some_and(|old| old != Sealing::UnderKey(serial))
            {
                self.unqueue(cx, idx);
            }
        }
    }

    /// For how many exchanges with strangers the outbox has room.
    pub(crate) fn max_strangers(&self) -> usize {
        self.outbox.capacity() as usize / OUTBOX_PER_STRANGER
    }

    /// The recipient and the id of a PAD of an exchange that is older than `timeout`, if others need its room.
    /// Spec HYB-28.
    #[inline]
    pub(crate) fn overdue_pad(
        &self,
        now: Instant,
        idx: Idx,
        timeout: Span,
    ) -> Option<(ContactRef, MessageId)> {
        let outbox = &self.outbox;
        let pad = outbox.get(idx).filter(|it| it.purpose.is_exchange())?;
        let is_crowded = outbox.len() > outbox.capacity() / 4 * 3;
        let is_overdue = now.since(pad.accepted) >= timeout;
        (is_crowded && is_overdue).then_some((pad.contact, pad.id))
    }

    /// Stops the retransmission of a PAD.
    pub(crate) fn cancel_pad(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut Sessions<'_>,
        id: MessageId,
    ) {
        if let Some(Found::Live(idx)) = self.find_id(id) {
            self.expire(cx, session, idx);
        }
    }
}
