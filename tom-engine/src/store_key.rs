//! The keys of records: their kinds, and which of them are the user's decisions. Spec: driver, "Decisions".

use tom_core::api::{RecordKey, RecordKind};
use tom_core::error::{Misuse, Refusal};

use crate::wire::{hash, prefix};

/// The key of a record in the driver's store: its kind, then its id. Records are restored in the order of their
/// kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StoreKey(pub [u8; 17]);

impl From<RecordKey> for StoreKey {
    fn from(key: RecordKey) -> Self {
        Self(key.to_bytes())
    }
}

/// A stored record cannot be read, or belongs to something that is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BadRecord;

impl From<BadRecord> for Refusal {
    fn from(_: BadRecord) -> Self {
        Self::Misuse(Misuse::BadRecord)
    }
}

/// Declares the kinds with their first bytes, so that none can be missing from `Kind::of`.
macro_rules! kinds {
    ($($(#[$doc:meta])* $name:ident = $code:literal,)*) => {
        /// The first byte of a key. Records are restored in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Kind {
            $($(#[$doc])* $name = $code,)*
        }

        impl Kind {
            pub(crate) const fn of(key: StoreKey) -> Option<Self> {
                match key.0[0] {
                    $($code => Some(Self::$name),)*
                    _ => None,
                }
            }
        }
    };
}

kinds! {
    /// The recent jumps of the clock. Messages in the spool, which come next, depend on them.
    Jumps = 0x7f,
    /// The newest proven messages, for their read receipts.
    Proven = 0x83,
    /// How a message has ended, until that is seen.
    Outcome = 0x84,
    /// The recalled messages that later ones skip ahead of.
    Recalls = 0x85,
    /// The lines that only their other end has called metered.
    Metered = 0x8b,
    /// The pin of somebody who is no contact.
    Pin = 0x8c,
    /// The tickets and invitees of a rendezvous.
    Tickets = 0x8d,
    /// The user has turned the slowing of strangers off.
    Unslowed = 0x8e,
    Contact = 0x8f,
    Blocked = 0x90,
    Port = 0x91,
    Revoked = 0x92,
    Issued = 0x93,
    Transfer = 0x94,
    Group = 0x95,
    Entry = 0x96,
    /// Somebody whom this node has invited.
    Invited = 0x97,
    /// An invitation that the user has not answered.
    Invitation = 0x98,
    Post = 0x99,
    Owed = 0x9a,
    /// A revocation that some provider has not proven.
    Revoking = 0x9b,
    Name = 0x9c,
    Verified = 0x9d,
    Barrier = 0x9e,
    Doubt = 0x9f,
}

impl Kind {
    /// Spec DRV-35.
    const fn is_decision(self) -> bool {
        match self {
            Self::Pin
            | Self::Tickets
            | Self::Unslowed
            | Self::Contact
            | Self::Blocked
            | Self::Port
            | Self::Revoked
            | Self::Revoking
            | Self::Issued
            | Self::Group
            | Self::Entry
            | Self::Invited
            | Self::Name
            | Self::Verified
            | Self::Doubt => true,
            Self::Jumps
            | Self::Proven
            | Self::Outcome
            | Self::Recalls
            | Self::Metered
            | Self::Transfer
            | Self::Invitation
            | Self::Post
            | Self::Owed
            | Self::Barrier => false,
        }
    }

    /// The key of a kind that has a single record.
    pub(crate) const fn only_key(self) -> StoreKey {
        StoreKey([self as u8; 17])
    }

    /// The key of the record that is about `subject`.
    pub(crate) fn key(self, subject: &[u8]) -> StoreKey {
        let mut key: [u8; 17] = prefix(&hash(&[subject]));
        key[0] = self as u8;
        StoreKey(key)
    }
}

impl StoreKey {
    /// The key of the confirmed time. All other records are judged by it, so it sorts first.
    pub(crate) const TIME: Self = Self([0; 17]);

    /// The same for a driver that stores only the core's records. Sessions are the first of those, and the key of a real
    /// one ends in zeros.
    pub(crate) const TIME_AS_SESSION: Self = {
        let mut key = [0xFF; 17];
        key[0] = RecordKind::Session.code();
        Self(key)
    };

    pub(crate) fn is_time(self) -> bool {
        self == Self::TIME || self == Self::TIME_AS_SESSION
    }

    /// The core's key, if the core has written this record.
    pub(crate) fn of_core(self) -> Option<RecordKey> {
        RecordKey::from_bytes(self.0).filter(|_| !self.is_time())
    }

    /// The key of the peers of earlier runs, for a driver that stores only records.
    #[doc(hidden)]
    pub const CONTACTS: Self = Self([0xfe; 17]);

    /// The key of the record that puts earlier grants in doubt. If a revocation may have been lost, restore this key
    /// with empty contents in place of any stored record, and store it that way. Earlier grants are then refused until
    /// the user confirms them. Spec DRV-36.
    pub const DOUBT: Self = Kind::Doubt.only_key();

    /// The key of the empty record whose answer lets replies leave. Spec DRV-34.
    #[doc(hidden)]
    pub const BARRIER: Self = Kind::Barrier.only_key();

    /// Whether this is the key of a record about contacts, ports, grants, files or groups, or of one that these depend on.
    #[must_use]
    pub const fn is_above(self) -> bool {
        Kind::of(self).is_some()
    }

    /// Whether the record holds something that the user has decided: a contact, a name, a block, a revocation, a grant, an open port, or a
    /// group with its roster. Such records belong in a backup. They hold no secret key and no message.
    #[must_use]
    pub const fn is_decision(self) -> bool {
        matches!(Kind::of(self), Some(kind) if kind.is_decision())
    }

    /// What belongs in a backup of a decision's record. An invite does not, since it may be cancelled later.
    #[doc(hidden)]
    #[must_use]
    pub fn for_backup(self, record: &[u8]) -> &[u8] {
        if Kind::of(self) == Some(Kind::Tickets) {
            crate::rendezvous::without_invites(record)
        } else {
            record
        }
    }

    /// Whether an outdated version of the record would let somebody write to a port. Spec DRV-37.
    #[doc(hidden)]
    #[must_use]
    pub const fn opens_a_port(self) -> bool {
        matches!(Kind::of(self), Some(Kind::Port))
    }
}
