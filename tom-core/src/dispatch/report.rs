//! Reports about this node's messages. Spec: delivery, "Path report".

use super::World;
use crate::crypto::Suite;
use crate::delivery::Found;
use crate::identity::Keys;
use crate::report::MessagePath;
use crate::wire::MessageId;

impl<K: Keys, C: Suite> World<'_, K, C> {
    pub(crate) fn path(&mut self, id: MessageId) -> Option<MessagePath> {
        let Some(found) = self.delivery.find_id(id) else {
            return self.path_of_recalled(id);
        };
        match found {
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
                    declared: self.open.declared_path(id),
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
                    protection: (proof.cover.protection(proof.end?))
                        .filter(|_| !proof.is_restored()),
                    #[cfg(feature = "open")]
                    holders: 0,
                    #[cfg(feature = "open")]
                    declared: self.open.declared_path(id),
                })
            }
        }
    }

    /// After a restart, only custody knows of a recall that goes on. Spec CUS-22.
    #[cfg(feature = "open")]
    fn path_of_recalled(&mut self, id: MessageId) -> Option<MessagePath> {
        let reference = id.reference();
        let recalled = self.open.custody()?.recalled_id(reference);
        Some(MessagePath {
            id: recalled.filter(|recalled| *recalled == id)?,
            reference,
            state: crate::api::MessageState::Expired,
            wait: None,
            age: crate::time::Span::ZERO,
            sends: 0,
            attempts: heapless::Vec::new(),
            backups: heapless::Vec::new(),
            next_attempt: None,
            in_session: false,
            protection: None,
            holders: 0,
            declared: self.open.declared_path(id),
        })
    }

    #[cfg(not(feature = "open"))]
    const fn path_of_recalled(&self, _: MessageId) -> Option<MessagePath> {
        None
    }
}
