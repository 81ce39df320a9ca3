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

    /// Whether a change adds a message of the application's, or an envelope to custody. A message that only moves from
    /// the spool to the core does not. The core's own, such as a request for a session, are what lets those leave.
    pub(super) fn is_new(key: &Key, change: &Change, is_stored: impl Fn(&Key) -> bool) -> bool {
        let Some(kept) = change else {
            return false;
        };
        let of_core = RecordKey::from_bytes(*key).map(|key| Record {
            key,
            version: kept.version,
            bytes: &kept.bytes,
        });
        if Self::of(key) != Some(Self::Own) {
            return of_core.is_some_and(|it| it.is_held_envelope()) && !is_stored(key);
        }
        let [_, id @ ..] = key;
        of_core.is_none_or(|it| it.addressee().is_some())
            && !Self::Own.keys(id).iter().any(is_stored)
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
