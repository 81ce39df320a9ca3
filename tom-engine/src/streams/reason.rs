//! Why a stream has ended early.

use crate::api::Code;

/// The numbers are those of RESET.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Aborted = 0,
    Gone = 1,
    Stale = 2,
    Overtaken = 3,
    NotAllowed = 4,
    Busy = 5,
    Expired = 6,
    Revoked = 7,
    Violation = 8,
    /// The peer has been silent. This and the following are never sent.
    Silent = 9,
    /// This node has no room for another stream.
    Crowded = 10,
    /// This node has had to drop bytes that its application did not read.
    Unread = 11,
    /// The provider's application has refused the stream. On the wire that is ABORTED with `unseen`.
    Refused = 12,
}

impl Reason {
    /// A later release may know more reasons.
    pub(super) const fn from_code(code: u8) -> Self {
        match code {
            1 => Self::Gone,
            2 => Self::Stale,
            3 => Self::Overtaken,
            4 => Self::NotAllowed,
            5 => Self::Busy,
            6 => Self::Expired,
            7 => Self::Revoked,
            8 => Self::Violation,
            _ => Self::Aborted,
        }
    }

    pub(crate) const fn cause(self) -> Code {
        match self {
            Self::Aborted => Code::Aborted,
            Self::Gone | Self::Stale | Self::Overtaken => Code::StreamLost,
            Self::NotAllowed => Code::NoService,
            Self::Busy => Code::PeerBusy,
            Self::Expired => Code::GrantExpired,
            Self::Revoked => Code::GrantRevoked,
            Self::Violation => Code::Violation,
            Self::Silent => Code::PeerSilent,
            Self::Crowded => Code::TooManyStreams,
            Self::Unread => Code::Unread,
            Self::Refused => Code::ProviderRefused,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) reason: Reason,
    /// The provider's application has not had the stream, and never will.
    pub(crate) is_unseen: bool,
}

impl Failure {
    /// The provider's application may have had the stream.
    pub(super) const fn seen(reason: Reason) -> Self {
        Self {
            reason,
            is_unseen: false,
        }
    }

    pub(crate) const fn unseen(reason: Reason) -> Self {
        Self {
            reason,
            is_unseen: true,
        }
    }
}
