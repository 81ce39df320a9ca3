//! Copies of a message that arrived before: acknowledged again, never delivered again. Spec DLV-17.

use super::receive::Receipt;
use super::{Again, Messages, Seen};
use crate::api::DeliveryId;
use crate::bounded::Idx;
use crate::context::{Arrival, Context};
use crate::egress::{Queue, SessionJob};
use crate::error::DropReason;
use crate::session::ContactRef;
use crate::wire::{NackCode, Secret};

impl Messages<'_> {
    /// Handles a duplicate 0-RTT message. Repeats its ACK, unless the message is still unconfirmed.
    /// Spec DLV-14, DLV-17.
    pub(crate) fn acknowledge_again(
        &mut self,
        cx: &mut Context<'_>,
        arrival: Arrival,
        decrypted: Idx,
    ) {
        let Some(entry) = self.decrypted.get(decrypted) else {
            return;
        };
        let (id, secret, expiry, answer) = (entry.id, entry.secret, entry.expiry, entry.answer);
        let sender = entry.sender;
        let link = arrival.link;
        // RESP says nothing about the message, so it need not wait.
        if let Some(sid) = answer {
            cx.out.push(link, Queue::Control, SessionJob { sid });
        }
        let key = DeliveryId {
            sender,
            reference: id,
        }
        .to_bytes();
        if let Some(idx) = self.inbox.find(&key)
            && let Some(waiting) = self.inbox.get_mut(idx)
            && !waiting.acknowledged
            && !planted!(AckWaiting)
        {
            waiting.came_again(arrival.reference, arrival.link);
            return;
        }
        let Some(secret) = secret else { return };
        cx.ack_copy(arrival, secret, expiry);
    }

    /// Handles a repeated counter. Acknowledges only the envelope that first used it, and only once
    /// its message is safe, because a sender restored from a backup reuses counters. Spec DLV-18.
    #[cfg_attr(not(feature = "heap"), inline(always))]
    pub(crate) fn data_again(
        &mut self,
        cx: &mut Context<'_>,
        arrival: Arrival,
        contact: ContactRef,
        secret: Option<Secret>,
    ) {
        let Some(secret) = secret else { return };
        let sender = contact.handle;
        let carried = self.carried_by(sender, arrival.reference);
        if carried.is_none() && self.seen(sender, arrival.reference) != Seen::Yes {
            return cx.nack(arrival, NackCode::NoKey, 0);
        }
        cx.send_taken(arrival.link, arrival.reference);
        if let Some(entry) = carried.and_then(|idx| self.inbox.get_mut(idx))
            && !entry.acknowledged
            && !planted!(AckWaiting)
        {
            entry.came_again(arrival.reference, arrival.link);
            return;
        }
        cx.ack_copy(arrival, secret, arrival.head.expiry);
    }

    /// Remembers a second envelope of an unconfirmed message, to acknowledge both together. A third
    /// is dropped, and its retry may succeed later. Spec DLV-17, DLV-19, DLV-26.
    pub(crate) fn wait_together(&mut self, receipt: &Receipt) -> Result<(), DropReason> {
        let sender = receipt.contact.handle;
        let reference = receipt.id;
        let key = DeliveryId { sender, reference }.to_bytes();
        let idx = self.inbox.find(&key);
        let Some(entry) = idx.and_then(|idx| self.inbox.get_mut(idx)) else {
            return Err(DropReason::InboxFull);
        };
        if entry.again.is_some() {
            return Err(DropReason::RateLimited);
        }
        let Arrival {
            reference, link, ..
        } = receipt.arrival;
        entry.again = receipt.secret.map(|secret| Again {
            reference,
            secret,
            link,
        });
        Ok(())
    }
}
