//! Reports about this node's messages. Spec: delivery, "Path report".

use super::World;
use crate::crypto::Suite;
use crate::delivery::{Found, Purpose};
use crate::identity::Keys;
use crate::report::{MessagePath, UnsettledMessage};
use crate::time::UnixTime;
use crate::wire::MessageId;

impl<K: Keys, C: Suite> World<'_, K, C> {
    pub(crate) fn path(&mut self, id: MessageId) -> Option<MessagePath> {
        match self.delivery.find_id(id)? {
            Found::Live(idx) => {
                let message = self.delivery.outbox.get(idx)?;
                let id = message.id;
                Some(MessagePath {
                    id,
                    reference: message.reference,
                    state: message.state,
                    wait: Some(message.wait()),
                    age: self.cx.now.since(message.accepted),
                    sends: message.sends,
                    attempts: message.attempts.report(message.accepted),
                    backups: self.routing.backups(&self.cx.out, message.contact.handle),
                    next_attempt: self.delivery.timers.get(idx),
                    in_session: message.session.is_some(),
                    protection: message.cover.protection(message.state),
                    #[cfg(feature = "open")]
                    holders: self
                        .open
                        .custody()
                        .map_or(0, |custody| custody.copies(id).holders),
                    #[cfg(feature = "open")]
                    declared: self.declared_path(id),
                })
            }
            Found::Past(idx) => {
                let proof = self.delivery.proofs.get(idx)?;
                let id = proof.id;
                Some(MessagePath {
                    id,
                    reference: proof.reference,
                    state: proof.end?,
                    wait: None,
                    age: proof.took,
                    sends: proof.sends,
                    attempts: proof.attempts.report(proof.accepted),
                    backups: heapless::Vec::new(),
                    next_attempt: None,
                    in_session: proof.in_session,
                    protection: proof.cover.protection(proof.end?),
                    #[cfg(feature = "open")]
                    holders: 0,
                    #[cfg(feature = "open")]
                    declared: self.declared_path(id),
                })
            }
        }
    }

    #[cfg(feature = "open")]
    pub(crate) fn whole_id(&mut self, name: crate::wire::Reference) -> Option<MessageId> {
        match self.delivery.find_named(name)? {
            Found::Live(idx) => Some(self.delivery.outbox.get(idx)?.id),
            Found::Past(idx) => Some(self.delivery.proofs.get(idx)?.id),
        }
    }

    #[cfg(feature = "open")]
    pub(crate) fn unsettled(&mut self) -> alloc::vec::Vec<UnsettledMessage> {
        let mut all = alloc::vec::Vec::new();
        let mut next = self.delivery.outbox.oldest();
        while let Some(idx) = next {
            next = self.delivery.outbox.after(idx);
            all.extend(self.unsettled_at(idx));
        }
        all
    }

    #[cfg(feature = "open")]
    pub(crate) fn unsettled_message(&mut self, id: MessageId) -> Option<UnsettledMessage> {
        match self.delivery.find_id(id)? {
            Found::Live(idx) => self.unsettled_at(idx),
            Found::Past(_) => None,
        }
    }

    #[cfg(feature = "open")]
    fn unsettled_at(&mut self, idx: crate::bounded::Idx) -> Option<UnsettledMessage> {
        let message = self.delivery.outbox.get(idx)?;
        if message.purpose != Purpose::Application {
            return None;
        }
        let custody = self.open.custody();
        let copies = custody
            .map(|custody| custody.copies(message.id))
            .unwrap_or_default();
        Some(UnsettledMessage {
            id: message.id,
            to: self.session.contacts.get(message.contact)?.key,
            state: message.state,
            wait: message.wait(),
            age: self.cx.now.since(message.accepted),
            end: UnixTime::from_secs(message.expiry.into()),
            len: message.envelope.len(),
            holders: copies.holders,
            carriers: copies.carriers,
            awaits_key: message.cover.is(crate::session::Sealing::AwaitsKey)
                || copies.is_refused
                || message
                    .cover
                    .get()
                    .is_some_and(|cover| cover.mail_awaits_key),
        })
    }
}
