//! The records that a driver stores for a node. Spec: driver, "Records".

numbered! {
    /// What a record is about. Spec: driver, "Records".
    pub enum RecordKind {
        /// A session's keys, windows and reserved counters.
        Session = 1,
        /// A message of this node that is not settled.
        Outbox = 2,
        /// A message received and not yet taken.
        Inbox = 3,
        /// A one-shot that was opened.
        Opened = 4,
        /// An envelope kept for somebody who is away, or the proof that it arrived.
        Custody = 5,
        /// The secret of a key for one-shots that is forgotten soon.
        Prekey = 6,
    }
}

/// Names a record in storage: what it is about, and which one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordKey {
    /// What it is about.
    pub kind: RecordKind,
    /// Which one of its kind.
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

    /// The key of these bytes; `None`: this version knows no such kind.
    #[must_use]
    pub fn from_bytes([kind, id @ ..]: [u8; 17]) -> Option<Self> {
        let kind = RecordKind::from_code(kind)?;
        Some(Self { kind, id })
    }
}

/// A record to store, or read back.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a> {
    /// Its name.
    pub key: RecordKey,
    /// Grows with each change of this record; echoed by `Input::Persisted`.
    pub version: u32,
    /// Its bytes. Secret: they hold keys.
    pub bytes: &'a [u8],
}
