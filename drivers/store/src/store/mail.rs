//! Which records are messages. The store keeps room for removing these, and takes new ones last.

use tom_core::api::{Record, RecordKey, RecordKind};

use super::record::{Change, Key};

pub(super) type MessageId = [u8; 16];

/// Whose message a record holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mail {
    Own,
    Received,
}

impl Mail {
    pub(super) fn of([kind, ..]: &Key) -> Option<Self> {
        let mut both = [Self::Own, Self::Received].into_iter();
        both.find(|mail| mail.kinds().contains(kind))
    }

    /// Whether a record is a message of the application's. The core's own, such as a request for a session, are what
    /// lets those leave.
    pub(super) fn is_written_by_program(key: &Key, change: &Change) -> bool {
        let Some(kept) = change.as_ref().filter(|_| Self::of(key) == Some(Self::Own)) else {
            return false;
        };
        RecordKey::from_bytes(*key).is_none_or(|key| {
            let (version, bytes) = (kept.version, &kept.bytes[..]);
            Record {
                key,
                version,
                bytes,
            }
            .addressee()
            .is_some()
        })
    }

    /// The kind of its record in the core, and in the engine's spool.
    const fn kinds(self) -> [u8; 2] {
        match self {
            Self::Own => [RecordKind::Outbox.code(), 0x80],
            Self::Received => [RecordKind::Inbox.code(), 0x81],
        }
    }

    /// The keys that a message may have. It keeps its id when it moves from one to the other.
    pub(super) fn keys(self, id: &MessageId) -> [Key; 2] {
        self.kinds().map(|kind| {
            let mut key = [kind; 17];
            key[1..].copy_from_slice(id);
            key
        })
    }
}

#[cfg(test)]
mod tests {
    use tom_engine::StoreKey;

    use super::*;

    #[test]
    fn all_kinds_of_the_spool_are_mail() {
        let keys = (0..=u8::MAX).map(|kind| [kind; 17]);
        let spooled = keys.filter(|key| StoreKey(*key).is_spooled());
        let found: Vec<_> = spooled.map(|key| Mail::of(&key)).collect();
        assert_eq!(found, [Some(Mail::Own), Some(Mail::Received)]);
    }
}
