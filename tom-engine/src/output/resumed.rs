//! How the messages end that an earlier run has accepted. Their senders have lost their answers with that run, and have
//! to ask. The core remembers too few ends for that, since a backlog leaves in one burst.

use alloc::vec::Vec;

use tom_core::api::MessageState;
use tom_core::wire::{MessageId, Reference};

use crate::api::Event;
use crate::sorted::sort_by_key;

/// Of further messages, only the core remembers the end.
const CAPACITY: usize = 65_536;

#[derive(Debug, Default)]
pub(crate) struct Resumed {
    /// Each with its end, once it has one.
    messages: Vec<(Reference, Option<MessageState>)>,
    is_sorted: bool,
}

impl Resumed {
    pub(crate) fn add(&mut self, id: MessageId) {
        if self.messages.len() < CAPACITY {
            self.messages.push((id.reference(), None));
            self.is_sorted = false;
        }
    }

    pub(super) fn note(&mut self, event: &Event) {
        use MessageState::{Delivered, Expired, Read};
        if let Event::Message { id, state } = event
            && matches!(state.0, Delivered | Read | Expired)
            && let Some(end) = self.find(id.reference())
            // A proof may follow the expiry, and nothing takes it back.
            && (end.is_none() || state.0 != Expired)
        {
            *end = Some(state.0);
        }
    }

    pub(crate) fn end_of(&mut self, name: Reference) -> Option<MessageState> {
        *self.find(name)?
    }

    fn find(&mut self, name: Reference) -> Option<&mut Option<MessageState>> {
        if !self.is_sorted {
            sort_by_key(&mut self.messages, |(name, _)| *name);
            self.is_sorted = true;
        }
        let at = self.messages.binary_search_by_key(&name, |(name, _)| *name);
        Some(&mut self.messages[at.ok()?].1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_table_has_the_ends_of_its_first_messages_and_a_proof_outweighs_an_expiry() {
        use MessageState::{Delivered, Expired, Sent};
        let id = |number: usize| MessageId((number as u128).to_le_bytes());
        let mut resumed = Resumed::default();
        (0..=CAPACITY).for_each(|number| resumed.add(id(number)));
        for (number, states, end) in [
            (0, [Sent, Sent], None),
            (1, [Sent, Expired], Some(Expired)),
            (2, [Expired, Delivered], Some(Delivered)),
            (CAPACITY - 1, [Delivered, Expired], Some(Delivered)),
            (CAPACITY, [Sent, Delivered], None),
        ] {
            for state in states {
                let (id, state) = (id(number), state.into());
                resumed.note(&Event::Message { id, state });
            }
            assert_eq!(resumed.end_of(id(number).reference()), end);
        }
    }
}
