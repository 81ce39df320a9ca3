//! How much may be unread in the window. What has no room stays in the node, so nothing unread is ever dropped.

use std::collections::BTreeMap;

use super::history::InHistory;
use crate::conversations::conversation::Entry;

/// With whom a conversation is. Each kind has its own room, so that none can shut out another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Contact,
    Stranger,
    Group,
}

impl Kind {
    /// The room of all conversations of this kind.
    const fn room(self) -> Load {
        let (bytes, unconfirmed) = match self {
            Self::Contact => (4_000_000, 256),
            Self::Stranger => (1_000_000, 128),
            // A post needs no place in the listener's window.
            Self::Group => (2_000_000, usize::MAX),
        };
        Load { bytes, unconfirmed }
    }

    /// How many conversations it takes to fill that room.
    const fn shares(self) -> usize {
        match self {
            Self::Contact | Self::Group => 2,
            Self::Stranger => 4,
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Load {
    bytes: usize,
    /// Without a history on disk, an unread message stays unconfirmed.
    unconfirmed: usize,
}

impl Load {
    const fn add(&mut self, other: Self) {
        self.bytes += other.bytes;
        self.unconfirmed += other.unconfirmed;
    }

    const fn is_below(self, room: Self, shares: usize) -> bool {
        self.bytes < room.bytes / shares && self.unconfirmed < room.unconfirmed / shares
    }
}

/// What is unread, by conversation and by kind.
pub(super) struct Room {
    has_history: bool,
    chats: BTreeMap<String, Load>,
    kinds: BTreeMap<Kind, Load>,
}

impl Room {
    pub(super) const fn new(has_history: bool) -> Self {
        Self {
            has_history,
            chats: BTreeMap::new(),
            kinds: BTreeMap::new(),
        }
    }

    pub(super) fn count(&mut self, entry: &Entry, kind: Kind) {
        if !entry.must_stay() {
            return;
        }
        let load = Load {
            bytes: entry.weight(),
            unconfirmed: usize::from(!self.has_history),
        };
        self.chats.entry(entry.chat.clone()).or_default().add(load);
        self.kinds.entry(kind).or_default().add(load);
    }

    /// Whether this conversation may have one more entry, however long.
    pub(super) fn admits(&self, chat: &str, kind: Kind) -> bool {
        let own = self.chats.get(chat).copied().unwrap_or_default();
        let all = self.kinds.get(&kind).copied().unwrap_or_default();
        own.is_below(kind.room(), kind.shares()) && all.is_below(kind.room(), 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns how many entries of this length the conversation is given.
    fn fill(room: &mut Room, chat: &str, kind: Kind, len: usize) -> usize {
        let mut entry = Entry::new(chat, chat, "");
        entry.text = "x".repeat(len);
        let mut count = 0;
        while room.admits(chat, kind) {
            room.count(&entry, kind);
            count += 1;
        }
        count
    }

    #[test]
    fn a_conversation_fills_only_its_share_and_a_crowd_only_the_room_of_its_kind() {
        let mut room = Room::new(true);
        let mut fill_all = |chats: &[&str], kind| -> Vec<usize> {
            let fill = |chat: &&str| fill(&mut room, chat, kind, 49_500);
            chats.iter().map(fill).collect()
        };
        let strangers = ["a", "b", "c", "d", "e"];
        assert_eq!(fill_all(&strangers, Kind::Stranger), [5, 5, 5, 5, 0]);
        assert_eq!(fill_all(&["f", "g", "h"], Kind::Group), [20, 20, 0]);
        assert_eq!(fill_all(&["i", "j", "k"], Kind::Contact), [40, 40, 0]);
    }

    #[test]
    fn without_a_history_strangers_leave_half_of_the_window_to_contacts() {
        let mut room = Room::new(false);
        let fill = |chat: usize| fill(&mut room, &chat.to_string(), Kind::Stranger, 1);
        let held: usize = (0..100).map(fill).sum();
        assert_eq!(held, crate::shared::host::listener::WINDOW / 2);
        assert!(room.admits("ann", Kind::Contact));
    }
}
