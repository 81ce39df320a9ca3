//! A message's id, as other languages see it.

use std::collections::BTreeMap;

use tom_core::api::{DeliveryId, Protection};
use tom_core::wire::Reference;
use tom_engine::Message;

/// The bytes of a message's [id](tom_engine::api::Id), which are the same at both ends.
#[must_use]
pub fn id_bytes(reference: Reference) -> [u8; 16] {
    std::array::from_fn(|at| reference.0[at % Reference::LEN])
}

/// The messages that the caller has been given and has not confirmed. The engine's inbox bounds their number.
///
/// The caller names a message by its id alone. Senders choose their ids, so one may copy another's.
#[derive(Default)]
pub(crate) struct Unconfirmed(BTreeMap<[u8; 16], SameId>);

/// The messages with one id. There are several only if a sender has copied it.
#[derive(Default)]
struct SameId {
    messages: Vec<DeliveryId>,
    confirmations: usize,
    has_classical: bool,
}

impl Unconfirmed {
    pub(crate) fn insert(&mut self, message: &Message) {
        let same = self.0.entry(id_bytes(message.id.reference)).or_default();
        if !same.messages.contains(&message.id) {
            same.messages.push(message.id);
        }
        same.has_classical |= message.protection != Protection::Hybrid;
    }

    /// Counts a confirmation, and returns the messages that are now certain to be confirmed. Nothing says which of
    /// several with one id is meant, and a guess could prove the wrong one. So they all wait for the last.
    pub(crate) fn confirm(&mut self, id: [u8; 16]) -> Option<Vec<DeliveryId>> {
        let same = self.0.get_mut(&id)?;
        same.confirmations += 1;
        if same.confirmations < same.messages.len() {
            return Some(Vec::new());
        }
        self.0.remove(&id).map(|same| same.messages)
    }

    /// The weakest protection among the messages with this id.
    pub(crate) fn protection(&self, id: [u8; 16]) -> Option<Protection> {
        if self.0.get(&id)?.has_classical {
            Some(Protection::Classical)
        } else {
            Some(Protection::Hybrid)
        }
    }
}
