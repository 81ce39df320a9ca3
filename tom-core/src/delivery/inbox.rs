//! Messages received: delivered once, acknowledged as often as asked. Spec: delivery, "Receiving".

use super::Tables;
use crate::api::DeliveryId;
use crate::bounded::{Chain, Entry, Idx};
use crate::egress::LinkRef;
use crate::session::ContactRef;
use crate::session::record::Known;
use crate::time::Instant;
use crate::wire::{Class, Handle, Reference, Secret, Sid};

/// A message that waits for the application.
#[derive(Clone, Debug)]
pub(crate) struct InboxEntry {
    /// The reference of the first envelope that carried it, as the sender says.
    pub(crate) id: Reference,
    /// The envelope that arrived.
    pub(crate) reference: Reference,
    /// What its ACK reveals; `None`: it asked for none.
    pub(crate) secret: Option<Secret>,
    /// A later envelope of the same message, to be acknowledged with it.
    pub(crate) again: Option<Again>,
    pub(crate) contact: ContactRef,
    pub(crate) payload: Chain,
    pub(crate) path: heapless::Vec<u8, 48>,
    pub(crate) link: LinkRef,
    pub(crate) in_session: bool,
    pub(crate) class: Class,
    pub(crate) expiry: u32,
    /// It was acknowledged when it became durable; only the application's word is missing.
    pub(crate) acknowledged: bool,
    pub(crate) version: u32,
}

/// A second envelope of a message, and the link its newest copy came over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Again {
    pub(crate) reference: Reference,
    pub(crate) secret: Secret,
    pub(crate) link: LinkRef,
}

impl InboxEntry {
    /// What the application knows it by.
    pub(crate) fn delivery_id(&self) -> DeliveryId {
        DeliveryId {
            sender: self.contact.handle,
            reference: self.id,
        }
    }

    /// Whether this envelope carried it.
    fn came_in(&self, reference: Reference) -> bool {
        self.reference == reference
            || (self.again).is_some_and(|again| again.reference == reference)
    }

    /// Another copy of this envelope came over `link`. Spec DLV-21.
    pub(crate) fn came_again(&mut self, reference: Reference, link: LinkRef) {
        match &mut self.again {
            Some(again) if again.reference == reference => again.link = link,
            _ => self.link = link,
        }
    }
}

impl Entry for InboxEntry {
    type Key = [u8; 16];
    fn key(&self) -> [u8; 16] {
        self.delivery_id().to_bytes()
    }
}

/// A one-shot that was opened: kept until it expires, so that it is never delivered again.
/// Spec SES-7.
#[derive(Clone, Debug)]
pub(crate) struct OpenedEntry {
    pub(crate) reference: Reference,
    /// The message it carried.
    pub(crate) id: Reference,
    pub(crate) sender: Handle,
    /// What its ACK reveals; `None`: it is never acknowledged.
    pub(crate) secret: Option<Secret>,
    pub(crate) expiry: u32,
    /// When it came, for nodes without wall time.
    pub(crate) at: Instant,
    /// The session made for it.
    pub(crate) answer: Option<Sid>,
}

impl Entry for OpenedEntry {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.reference.0
    }
}

/// A message delivered in session, so that its re-sealed copy is recognised.
#[derive(Clone, Debug)]
pub(crate) struct DeliveredEntry {
    pub(crate) sender: Handle,
    pub(crate) id: Reference,
    /// It names a later envelope of the message, and not the message itself.
    pub(crate) envelope: bool,
}

impl Entry for DeliveredEntry {
    type Key = [u8; 16];
    fn key(&self) -> [u8; 16] {
        seen_key(self.sender, self.id)
    }
}

fn seen_key(sender: Handle, reference: Reference) -> [u8; 16] {
    DeliveryId { sender, reference }.to_bytes()
}

/// What is known of a message that may have come before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    /// Never.
    No,
    /// It waits for the application: not to be acknowledged yet.
    Waiting,
    /// The application has it.
    Yes,
}

impl Tables<'_> {
    /// Whether this message of this sender came before, under this or another envelope.
    /// Spec CNT-6, DLV-17.
    pub(crate) fn seen(&self, sender: Handle, id: Reference) -> Seen {
        let waiting = self
            .inbox
            .find(&seen_key(sender, id))
            .and_then(|idx| self.inbox.get(idx));
        if let Some(entry) = waiting {
            return if entry.acknowledged {
                Seen::Yes
            } else {
                Seen::Waiting
            };
        }
        let opened = self.opened.find(&id.0).and_then(|idx| self.opened.get(idx));
        let by_seal = opened.is_some_and(|entry| entry.sender == sender);
        if by_seal || self.delivered.find(&seen_key(sender, id)).is_some() {
            return Seen::Yes;
        }
        Seen::No
    }

    /// Remembers a message delivered in session; the oldest makes room. Spec MEM-8.
    pub(crate) fn remember_delivered(&mut self, sender: Handle, id: Reference) {
        self.note(DeliveredEntry {
            sender,
            id,
            envelope: false,
        });
    }

    /// Remembers an envelope in session whose message is delivered: its copies are acknowledged again.
    /// What is remembered anyway, under the message's id or as a one-shot, needs no more. Spec DLV-18.
    pub(crate) fn remember_envelope(&mut self, sender: Handle, id: Reference) {
        if self.opened.find(&id.0).is_none() {
            self.note(DeliveredEntry {
                sender,
                id,
                envelope: true,
            });
        }
    }

    fn note(&mut self, entry: DeliveredEntry) {
        if self.delivered.find(&entry.key()).is_some() {
            return;
        }
        if self.delivered.is_full()
            && let Some(oldest) = self.delivered.oldest()
        {
            self.delivered.remove(oldest);
        }
        let _full = self.delivered.insert(entry);
    }

    /// What a restart leaves of the messages delivered from this sender. Spec DLV-20.
    pub(crate) fn newest_from(&self, sender: Handle) -> Known {
        let newest =
            core::iter::successors(self.delivered.newest(), |idx| self.delivered.before(*idx));
        let entries = newest.filter_map(|idx| self.delivered.get(idx));
        let ids = entries.filter(|entry| entry.sender == sender && !entry.envelope);
        ids.map(|entry| entry.id)
            .take(Known::new().capacity())
            .collect()
    }

    /// The message of this sender in the inbox that this envelope carried.
    pub(crate) fn carried_by(&self, sender: Handle, reference: Reference) -> Option<Idx> {
        let (idx, _) = self
            .inbox
            .iter()
            .find(|(_, entry)| entry.contact.handle == sender && entry.came_in(reference))?;
        Some(idx)
    }

    /// Whether one more one-shot of this sender may be opened: never more than a quarter of the
    /// table for one sender, counted over the whole table. Spec SES-7, SES-8.
    pub(crate) fn opened_room(&self, sender: Option<Handle>) -> bool {
        if self.opened.is_full() {
            return false;
        }
        let Some(sender) = sender else { return true };
        if self.opened.len() < self.opened.capacity() / 4 {
            return true;
        }
        let held = self
            .opened
            .iter()
            .filter(|(_, entry)| entry.sender == sender)
            .count();
        held < (self.opened.capacity() / 4) as usize
    }
}

#[cfg(test)]
mod tests;
