//! Messages received: delivered once, acknowledged as often as asked. Spec: delivery, "Receiving".

use super::{Checksum, Messages};
use crate::api::DeliveryId;
use crate::bounded::{Chain, Entry, Idx};
use crate::egress::LinkRef;
use crate::flow::IfHeap;
use crate::identity::PublicKey;
use crate::session::ContactRef;
use crate::session::record::Known;
use crate::time::Past;
use crate::wire::{Class, Handle, Reference, Secret, Sid};

/// A message that waits for the application.
#[derive(Clone, Debug)]
pub(crate) struct InboxEntry {
    /// The reference of the first envelope that carried it, as the sender says.
    pub(crate) id: Reference,
    /// The envelope that arrived.
    pub(crate) reference: Reference,
    /// The ACK secret, or `None` if no ACK was requested.
    pub(crate) secret: Option<Secret>,
    /// A later envelope of the same message, to be acknowledged with it.
    pub(crate) again: Option<Again>,
    pub(crate) contact: ContactRef,
    pub(crate) payload: Chain,
    pub(crate) path: heapless::Vec<u8, 48>,
    pub(crate) link: LinkRef,
    /// The peer of that link, which may be gone before the message is handed over.
    pub(crate) neighbour: IfHeap<Option<PublicKey>>,
    pub(crate) in_session: bool,
    pub(crate) is_hybrid: IfHeap<bool>,
    pub(crate) class: Class,
    pub(crate) expiry: u32,
    /// Set if it was acknowledged on becoming durable. The application still has to confirm it.
    pub(crate) acknowledged: bool,
    pub(crate) version: u32,
    /// With a header, `payload` begins with its bytes.
    pub(crate) port: super::OnPort,
    pub(crate) checksum: Checksum,
}

/// A second envelope of a message, and the link its newest copy came over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Again {
    pub(crate) reference: Reference,
    pub(crate) secret: Secret,
    pub(crate) link: LinkRef,
}

impl InboxEntry {
    /// The id that the application sees.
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

    /// Records that another copy of this envelope arrived over `link`. Spec DLV-21.
    pub(crate) fn came_again(&mut self, reference: Reference, link: LinkRef) {
        match &mut self.again {
            Some(again) if again.reference == reference => again.link = link,
            _ => self.link = link,
        }
    }
}

keyed! { InboxEntry, |entry| -> [u8; 16] { entry.delivery_id().to_bytes() } }

/// A 0-RTT message that was decrypted. It is remembered until it expires, to prevent replay. Spec
/// SES-7.
#[derive(Clone, Debug)]
pub(crate) struct DecryptedEntry {
    pub(crate) reference: Reference,
    /// The message it carried.
    pub(crate) id: Reference,
    pub(crate) sender: Handle,
    /// The ACK secret, or `None` if it is never acknowledged.
    pub(crate) secret: Option<Secret>,
    pub(crate) expiry: u32,
    /// When it came, for nodes without wall time.
    pub(crate) at: Past,
    /// The session made for it.
    pub(crate) answer: Option<Sid>,
}

keyed! { DecryptedEntry, |entry| -> [u8; 8] { entry.reference.0 } }

/// A message delivered in session, so that its re-sealed copy is recognised.
#[derive(Clone, Debug)]
pub(crate) struct DeliveredEntry {
    pub(crate) sender: Handle,
    pub(crate) id: Reference,
    /// Whether `id` names a later envelope of the message instead of the message itself.
    pub(crate) envelope: bool,
    pub(crate) checksum: Checksum,
}

keyed! { DeliveredEntry, |entry| -> [u8; 16] { seen_key(entry.sender, entry.id) } }

fn seen_key(sender: Handle, reference: Reference) -> [u8; 16] {
    DeliveryId { sender, reference }.to_bytes()
}

/// Whether a message has arrived before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    /// It has not.
    No,
    /// It is waiting for the application, and must not be acknowledged yet.
    Waiting,
    /// The application has it.
    Yes,
}

impl Messages<'_> {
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
        let decrypted = self
            .decrypted
            .find(&id.0)
            .and_then(|idx| self.decrypted.get(idx));
        let by_seal = decrypted.is_some_and(|entry| entry.sender == sender);
        if by_seal || self.delivered.find(&seen_key(sender, id)).is_some() {
            return Seen::Yes;
        }
        Seen::No
    }

    /// Remembers a message delivered in a session. Evicts the oldest entry if necessary. Spec
    /// MEM-8.
    pub(crate) fn remember_delivered(&mut self, sender: Handle, id: Reference) {
        self.remember_content(sender, id, Checksum::default());
    }

    /// The same for a message whose checksum is known. Spec HRD-7.
    pub(super) fn remember_content(&mut self, sender: Handle, id: Reference, checksum: Checksum) {
        self.note(DeliveredEntry {
            sender,
            id,
            envelope: false,
            checksum,
        });
    }

    /// Remembers a session envelope of a delivered message, so that its copies are acknowledged
    /// again. Does nothing if it is already known, as a message id or as a 0-RTT message. Spec
    /// DLV-18.
    pub(crate) fn remember_envelope(&mut self, sender: Handle, id: Reference) {
        if self.decrypted.find(&id.0).is_none() {
            self.note(DeliveredEntry {
                sender,
                id,
                envelope: true,
                checksum: Checksum::default(),
            });
        }
    }

    fn note(&mut self, entry: DeliveredEntry) {
        if self.delivered.find_recent(&entry.key()).is_some() {
            return;
        }
        if self.delivered.is_full()
            && let Some(oldest) = self.delivered.oldest()
        {
            self.delivered.remove(oldest);
        }
        let _full = self.delivered.insert(entry);
    }

    /// The ids of this sender's newest delivered messages, which survive a restart. Spec DLV-20.
    pub(crate) fn newest_from(&self, sender: Handle) -> Known {
        let newest =
            core::iter::successors(self.delivered.newest(), |idx| self.delivered.before(*idx));
        let entries = newest.filter_map(|idx| self.delivered.get(idx));
        let ids = entries.filter(|entry| entry.sender == sender && !entry.envelope);
        ids.map(|entry| entry.id)
            .take(Known::new().capacity())
            .collect()
    }

    /// Finds the inbox entry that this sender's envelope carried.
    pub(crate) fn carried_by(&self, sender: Handle, reference: Reference) -> Option<Idx> {
        let (idx, _) = self
            .inbox
            .iter()
            .find(|(_, entry)| entry.contact.handle == sender && entry.came_in(reference))?;
        Some(idx)
    }

    /// Whether there is room to remember another 0-RTT message. One sender may use at most a
    /// quarter of the table. Spec SES-7, SES-8.
    pub(crate) fn decrypted_room(&self, sender: Option<Handle>) -> bool {
        if self.decrypted.is_full() {
            return false;
        }
        let Some(sender) = sender else { return true };
        if self.decrypted.len() < self.decrypted.capacity() / 4 {
            return true;
        }
        let held = self
            .decrypted
            .iter()
            .filter(|(_, entry)| entry.sender == sender)
            .count();
        held < (self.decrypted.capacity() / 4) as usize
    }
}

#[cfg(test)]
mod tests;
