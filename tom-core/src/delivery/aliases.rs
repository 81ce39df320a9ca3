//! Finds a message by its id. Spec CNT-6.
//!
//! The outbox and the proof entries are keyed by the reference of an envelope. That is not the id of a message that
//! was sealed again, or that follows another (ORD-1), as nearly all of a busy sender's do. Each of these has an alias
//! for as long as it is in the outbox or has a proof entry with its end.

use super::{Found, Message, Messages, Proof};
#[cfg(feature = "heap")]
use crate::bounded::HeapTable;
use crate::wire::{MessageId, Reference};

#[cfg(feature = "heap")]
#[derive(Clone, Debug)]
pub(crate) struct Alias {
    /// The first half of the message's id.
    name: Reference,
    /// Its current or last envelope.
    envelope: Reference,
}

#[cfg(feature = "heap")]
keyed! { Alias, |alias| -> [u8; 8] { alias.name.0 } }

/// `None` in a small storage or one of arrays, whose few entries are searched instead.
#[cfg(feature = "heap")]
pub(crate) type Aliases = Option<alloc::boxed::Box<HeapTable<Alias>>>;

impl Message {
    fn has_name(&self, name: Reference) -> bool {
        self.id.reference() == name
    }
}

impl Proof {
    fn is_end_of(&self, name: Reference) -> bool {
        self.id.reference() == name && self.end.is_some()
    }
}

impl Messages<'_> {
    /// Finds a message by its id. Only the first half of the id is compared.
    pub(crate) fn find_id(&self, id: MessageId) -> Option<Found> {
        self.find_named(id.reference())
    }

    /// Finds a message by the first half of its id, which is all that its recipient knows.
    pub(crate) fn find_named(&self, name: Reference) -> Option<Found> {
        #[cfg(feature = "heap")]
        if let Some(aliases) = &self.aliases {
            let envelope = aliases.by_key(&name.0).map_or(name, |alias| alias.envelope);
            let found = self.find(envelope)?;
            let has_name = match found {
                Found::Live(idx) => self.outbox.get(idx)?.has_name(name),
                Found::Past(idx) => self.proofs.get(idx)?.is_end_of(name),
            };
            return has_name.then_some(found);
        }
        if let Some(idx) = self.outbox.position(|message| message.has_name(name)) {
            return Some(Found::Live(idx));
        }
        let ended = self.proofs.position(|proof| proof.is_end_of(name));
        ended.map(Found::Past)
    }

    #[cfg(feature = "open")]
    pub(crate) fn whole_id(&self, name: Reference) -> Option<MessageId> {
        match self.find_named(name)? {
            Found::Live(idx) => Some(self.outbox.get(idx)?.id),
            Found::Past(idx) => Some(self.proofs.get(idx)?.id),
        }
    }
}

#[cfg(feature = "heap")]
impl Messages<'_> {
    /// Notes that a message is now kept under the reference of this envelope.
    pub(crate) fn add_alias(&mut self, id: MessageId, envelope: Reference) {
        let name = id.reference();
        let Some(aliases) = self.aliases.as_mut().filter(|_| name != envelope) else {
            return;
        };
        // There is room for all of the outbox and of the proofs, so only a name that is taken fails.
        if let Err(newer) = aliases.insert(Alias { name, envelope })
            && let Some(alias) = aliases.by_key_mut(&name.0)
        {
            *alias = newer;
        }
    }

    /// Removes a message's alias, unless it leads to another envelope.
    pub(super) fn remove_alias(&mut self, id: MessageId, envelope: Reference) {
        let name = id.reference();
        if name != envelope
            && let Some(aliases) = &mut self.aliases
            && let Some(idx) = aliases.find(&name.0)
            && aliases.get(idx).is_some_and(|it| it.envelope == envelope)
        {
            aliases.discard(idx);
        }
    }
}

#[cfg(not(feature = "heap"))]
impl Messages<'_> {
    pub(crate) const fn add_alias(&mut self, _: MessageId, _: Reference) {}

    pub(super) const fn remove_alias(&mut self, _: MessageId, _: Reference) {}
}
