//! What an event of the node means for conversations.

use crate::api::{Event, GroupState};

use super::{Key, Progress};

/// A change that a view has to take in.
#[derive(Debug)]
pub enum Update {
    /// An own message has come further. `id` is [short](super::short_id).
    Message { id: String, progress: Progress },
    /// Further members have proven an own post. The request `proofs` gives all.
    Proven(Key),
    /// A group has new posts or other members.
    Group { id: String, has_left: bool },
    /// The node has skipped events, so any state may be stale.
    Missed,
}

impl Update {
    /// Returns `None` for an event that concerns no conversation.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "most events are about links"
    )]
    pub fn of(event: Event) -> Option<Self> {
        let message = |id: crate::MessageId, progress| Self::Message {
            id: id.reference().to_string(),
            progress,
        };
        Some(match event {
            Event::Message { id, state, .. } => message(id, Progress::reached(state.0)),
            Event::Kept { id, holders, .. } => message(id, Progress::kept_by(holders.into())),
            Event::Proven { group, id, .. } => Self::Proven(Key {
                chat: group.to_string(),
                author: String::new(),
                id: id.to_string(),
            }),
            Event::Post { group, .. } => Self::Group {
                id: group.to_string(),
                has_left: false,
            },
            Event::Group { group, state, .. } => Self::Group {
                id: group.to_string(),
                has_left: state == GroupState::Left,
            },
            Event::Missed { .. } => Self::Missed,
            _ => return None,
        })
    }
}
