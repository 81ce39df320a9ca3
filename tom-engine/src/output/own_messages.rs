//! The messages that the rooms have sent. The application has not submitted them, so it gets no events about them.

use alloc::collections::VecDeque;

use tom_core::api::MessageState;
use tom_core::wire::MessageId;

use crate::api::Event;
use crate::sorted::LargeSet;

/// A late proof may follow an expiry, so this many expired messages are remembered.
const MAX_EXPIRED: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct OwnMessages {
    /// Those that are unsettled, which the outbox and the spool bound, and those in `expired`.
    /// As numbers they share the code of another set, which a tab downloads only once.
    ids: LargeSet<u128>,
    expired: VecDeque<MessageId>,
}

const fn number(id: MessageId) -> u128 {
    u128::from_le_bytes(id.0)
}

impl OwnMessages {
    pub(super) fn add(&mut self, id: MessageId) {
        self.ids.insert(number(id));
    }

    #[inline]
    pub(super) fn contains(&self, id: MessageId) -> bool {
        self.ids.contains(&number(id))
    }

    /// Returns whether the event is about one of them.
    pub(super) fn absorb(&mut self, event: &Event) -> bool {
        let (Event::Message { id, .. } | Event::Kept { id, .. } | Event::NotKept { id }) = event
        else {
            return false;
        };
        if !self.contains(*id) {
            return false;
        }
        if let Event::Message { state, .. } = event {
            self.note_state(*id, state.0);
        }
        true
    }

    fn note_state(&mut self, id: MessageId, state: MessageState) {
        if state == MessageState::Delivered {
            self.ids.remove(&number(id));
        } else if state == MessageState::Expired {
            self.expired.push_back(id);
        }
        if self.expired.len() > MAX_EXPIRED
            && let Some(oldest) = self.expired.pop_front()
        {
            self.ids.remove(&number(oldest));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reached(number: usize, state: MessageState) -> Event {
        Event::Message {
            id: MessageId((number as u128).to_le_bytes()),
            state: state.into(),
        }
    }

    #[test]
    fn a_late_proof_is_absorbed_until_its_message_has_made_room() {
        let mut own = OwnMessages::default();
        for number in 0..=MAX_EXPIRED {
            own.add(MessageId((number as u128).to_le_bytes()));
            assert!(own.absorb(&reached(number, MessageState::Expired)));
        }
        assert_eq!(own.ids.len(), MAX_EXPIRED);
        assert!(!own.absorb(&reached(0, MessageState::Delivered)));
        assert!(own.absorb(&reached(1, MessageState::Delivered)));
    }
}
