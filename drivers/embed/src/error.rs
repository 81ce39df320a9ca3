//! Why a call was refused.

use tom_core::error::{Misuse, Refusal};
use tom_engine::noise::DialError;

/// Why a call was refused. The engine remains usable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// Too many outputs are waiting.
    #[error("outputs are waiting; poll them, then call again")]
    Busy,
    /// A table is full.
    #[error("a table is full; try again later")]
    Full,
    /// The engine has no wall time.
    #[error("the node has no wall time; set its clock first")]
    NoClock,
    /// The payload is longer than [`MAX_LONG_PAYLOAD`](crate::MAX_LONG_PAYLOAD), or than its recipient is known to accept.
    #[error(
        "the payload is longer than {} bytes, or than its recipient is known to accept",
        crate::MAX_LONG_PAYLOAD
    )]
    TooLong,
    /// The recipient or peer is this node.
    #[error("this is the node's own address")]
    OwnAddress,
    /// No unconfirmed message has this id.
    #[error("no unconfirmed message has this id")]
    UnknownId,
    /// The record is damaged, has expired or finds no room.
    #[error("the record is damaged, has expired or finds no room")]
    BadRecord,
    /// The node is not durable, or a record was restored too late.
    #[error("records need a durable node, and are restored first, sorted by key")]
    Order,
    /// A time, a lifetime or the number of addresses is out of range.
    #[error("a time, a lifetime or the number of addresses is out of range")]
    Range,
    /// The recipient's key is retired.
    #[error("that key is retired for good; ask its person for a new invite")]
    Retired,
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Backpressure => Self::Busy,
            Refusal::Full(_) => Self::Full,
            Refusal::NoClock => Self::NoClock,
            Refusal::Misuse(Misuse::TooLong { .. }) => Self::TooLong,
            Refusal::Misuse(Misuse::ToSelf) => Self::OwnAddress,
            Refusal::Misuse(Misuse::UnknownId) => Self::UnknownId,
            Refusal::Misuse(Misuse::BadRecord) => Self::BadRecord,
            Refusal::Misuse(Misuse::OutOfOrder | Misuse::NotDurable) => Self::Order,
            Refusal::Misuse(Misuse::Retired) => Self::Retired,
            Refusal::Misuse(_) | _ => Self::Range,
        }
    }
}

impl From<DialError> for Error {
    fn from(error: DialError) -> Self {
        match error {
            DialError::Full => Self::Full,
            DialError::Own => Self::OwnAddress,
            DialError::Nowhere | DialError::Linked => Self::Range,
        }
    }
}
