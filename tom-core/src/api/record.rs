//! The records that a driver stores for a node. Spec: driver, "Records".

numbered! {
    /// The kind of a record. Records are read back in this order. Spec: driver, "Records".
    pub enum RecordKind {
        /// A session's keys, windows and reserved counters.
        Session = 1,
        /// A message of this node that is not settled.
        Outbox = 2,
        /// A received message that the application has not confirmed.
        Inbox = 3,
        /// A 0-RTT message that was decrypted.
        Opened = 4,
        /// An envelope held for an offline recipient, or the proof that it arrived.
        Custody = 5,
        /// The secret of a prekey.
        Prekey = 6,
        /// The accounts of neighbours.
        Accounts = 7,
        /// What this node, as an observer, knows about an identity that has an anchor or was seen on two days.
        Presence = 8,
        /// This node's own anchor.
        Anchor = 9,
        /// The pair keys with one peer, and its pin.
        Pair = 10,
    }
}

/// Identifies a record in storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordKey {
    /// The kind of record.
    pub kind: RecordKind,
    /// The record's id, which is unique within its kind.
    pub id: [u8; 16],
}

impl RecordKey {
    /// The key as bytes: unique among all kinds.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 17] {
        let mut bytes = [self.kind.code(); 17];
        if let Some((_, id)) = bytes.split_first_mut() {
            id.copy_from_slice(&self.id);
        }
        bytes
    }

    /// Parses a key. Returns `None` if this release does not know the kind.
    #[must_use]
    pub fn from_bytes([kind, id @ ..]: [u8; 17]) -> Option<Self> {
        let kind = RecordKind::from_code(kind)?;
        Some(Self { kind, id })
    }
}

/// A record to store, or read back.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a> {
    /// The key under which the record is stored.
    pub key: RecordKey,
    /// The record's version, which grows with each change. Return it in `Input::Persisted`.
    pub version: u32,
    /// The record's contents. They include keys and must be kept secret.
    pub bytes: &'a [u8],
}
