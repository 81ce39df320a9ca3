//! Why a stream has ended early.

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

    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::Aborted => "the other end has given up",
            Self::Gone | Self::Stale | Self::Overtaken => {
                "the other node does not know the stream; it may have restarted"
            }
            Self::NotAllowed => "there is no such service, or it is not open to this address",
            Self::Busy => "the other node is busy, and has no room for more from this one",
            Self::Expired => "the grant has expired",
            Self::Revoked => "the grant was revoked",
            Self::Violation => "one end has broken the protocol",
            Self::Silent => "the other node does not answer",
            Self::Crowded => "this node has too many streams; close some",
            Self::Unread => "too many bytes have waited unread in this node's streams",
            Self::Refused => "the provider has refused; its server is down or full",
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
