//! How one message has ended, and the record of that.
//!
//! | bytes | field |
//! |---:|---|
//! | 1 | layout, 128. No record of the core begins so |
//! | 1 | the [`Ending`] |
//! | 32 | the recipient |
//! | 8 | when it has ended, in Unix seconds, little-endian |
//! | 8 | how many outcomes had been dropped unseen, little-endian |

use alloc::vec::Vec;

use tom_core::api::{MessageState, Record};
use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::{MessageId, Reference};

use crate::api::Code;
use crate::store_key::Kind;
use crate::wire::Reader;
use crate::{Port, StoreKey};

const LAYOUT: u8 = 128;

/// The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Delivered = 0,
    Read = 1,
    Expired = 2,
    Recalled = 3,
    Retired = 4,
    TooLarge = 5,
}

impl Ending {
    const ALL: [Self; 6] = [
        Self::Delivered,
        Self::Read,
        Self::Expired,
        Self::Recalled,
        Self::Retired,
        Self::TooLarge,
    ];

    pub(super) const fn state(self) -> MessageState {
        match self {
            Self::Delivered => MessageState::Delivered,
            Self::Read => MessageState::Read,
            Self::Expired | Self::Recalled | Self::Retired | Self::TooLarge => {
                MessageState::Expired
            }
        }
    }

    /// Why there is no proof.
    pub(super) const fn code(self) -> Option<Code> {
        match self {
            Self::Delivered | Self::Read => None,
            Self::Expired => Some(Code::Expired),
            Self::Recalled => Some(Code::Recalled),
            Self::Retired => Some(Code::Retired),
            Self::TooLarge => Some(Code::TooLarge),
        }
    }

    pub(super) const fn is_proven(self) -> bool {
        self.code().is_none()
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Outcome {
    /// The first half of the message's id.
    pub(super) name: Reference,
    pub(super) to: PublicKey,
    pub(super) ending: Ending,
    pub(super) at: UnixTime,
    pub(super) is_seen: bool,
    /// An earlier run has accepted the message.
    pub(super) is_inherited: bool,
}

impl Outcome {
    pub(super) fn key(&self) -> StoreKey {
        let mut key = Kind::Outcome.only_key();
        key.0[1..9].copy_from_slice(&self.name.0);
        key
    }

    pub(super) fn to_record(self, dropped: u64) -> Vec<u8> {
        let parts: [&[u8]; 4] = [
            &[LAYOUT, self.ending as u8],
            self.to.as_bytes(),
            &self.at.as_secs().to_le_bytes(),
            &dropped.to_le_bytes(),
        ];
        parts.concat()
    }

    /// Also returns the record's count of dropped outcomes.
    pub(super) fn read(key: StoreKey, record: &[u8]) -> Option<(Self, u64)> {
        let (ending, rest) = record.strip_prefix(&[LAYOUT])?.split_first()?;
        let mut reader = Reader(rest);
        let outcome = Self {
            name: Reference(*key.0[1..].first_chunk()?),
            ending: *Ending::ALL.get(usize::from(*ending))?,
            to: reader.key()?,
            at: UnixTime::from_secs(reader.u64()?),
            is_seen: false,
            is_inherited: true,
        };
        Some((outcome, reader.u64()?))
    }
}

impl StoreKey {
    /// What a store that erases an expired record by itself leaves in its place, under the same key and without an
    /// expiry. Of the application's message, that is its outcome. Spec DRV-52.
    #[doc(hidden)]
    #[must_use]
    pub fn remains(self, bytes: &[u8]) -> Option<Vec<u8>> {
        let record = Record {
            key: self.of_core()?,
            version: 1,
            bytes,
        };
        let (to, port) = record.addressee()?;
        let outcome = Outcome {
            name: MessageId(record.key.id).reference(),
            to,
            ending: Ending::Expired,
            at: record.end()?,
            is_seen: false,
            is_inherited: true,
        };
        (!Port(port).is_internal()).then(|| outcome.to_record(0))
    }

    /// Whether the record says how messages have ended. No other record depends on it.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_outcome(self) -> bool {
        matches!(
            Kind::of(self),
            Some(Kind::Outcome | Kind::Proven | Kind::Recalls)
        )
    }
}
