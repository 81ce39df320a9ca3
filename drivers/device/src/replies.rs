//! Replies to the node's outputs. It may refuse them while further outputs wait. Spec DRV-22.

use tom_core::api::{DeliveryId, Input, RecordKey};
use tom_core::storage::Storage;

use crate::link::Turn;

#[derive(Clone, Copy)]
pub(crate) enum Reply {
    Taken(DeliveryId),
    Persisted {
        key: RecordKey,
        version: u32,
        ok: bool,
    },
}

#[derive(Default)]
pub(crate) struct Replies {
    waiting: [Option<Reply>; 16],
    pub(crate) has_failed_save: bool,
    /// How often a reset has interrupted the handling of the message that is delivered next.
    pub(crate) interruptions: u32,
}

impl Replies {
    /// Returns false if there is no room.
    pub(crate) fn push(&mut self, reply: Reply) -> bool {
        let free = self.waiting.iter_mut().find(|entry| entry.is_none());
        free.map(|entry| *entry = Some(reply)).is_some()
    }

    /// Returns whether the node has taken any.
    pub(crate) fn offer(&mut self, turn: &mut Turn<'_, impl Storage>) -> bool {
        let mut has_taken = false;
        for entry in &mut self.waiting {
            let input = match *entry {
                Some(Reply::Taken(id)) => Input::Taken(id),
                Some(Reply::Persisted { key, version, ok }) => {
                    Input::Persisted { key, version, ok }
                }
                None => continue,
            };
            if turn.try_feed(input).is_some() {
                *entry = None;
                has_taken = true;
            }
        }
        has_taken
    }
}
