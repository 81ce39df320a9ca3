//! What was found damaged in a store, in words for its user.

use std::fmt;

const MESSAGES_AT_RISK: &str = "waiting messages, posts and offers of files may be lost, \
    and some that were read, sent or recalled may be back";

/// One thing that was damaged, and has been repaired as far as that is possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    /// The store's head or its key file. No record is lost.
    Wrapping,
    /// So many bytes of the store's log.
    Bytes(u64),
    /// So many of its records, while it was open.
    Records(u64),
    /// The store's file is gone, and its key is not.
    Missing,
    /// The store ended within its head.
    Everything,
    /// The store lacks a commit that the second copy of the decisions has.
    Outdated,
    /// The second copy of the decisions. The store has them all.
    SecondCopy,
    /// No copy of the decisions is whole.
    Decisions,
}

impl Damage {
    /// Whether the store's own records are incomplete.
    pub(super) const fn loses_records(self) -> bool {
        match self {
            Self::Bytes(_)
            | Self::Records(_)
            | Self::Missing
            | Self::Everything
            | Self::Outdated => true,
            Self::Wrapping | Self::SecondCopy | Self::Decisions => false,
        }
    }
}

impl fmt::Display for Damage {
    /// Follows the words "the store PATH".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wrapping => write!(
                f,
                "was damaged in its first bytes or its key, and is repaired with all its records"
            ),
            Self::Bytes(bytes) => write!(
                f,
                "was damaged, and all but {bytes} bytes of it are saved: {MESSAGES_AT_RISK}"
            ),
            Self::Records(0) => write!(
                f,
                "was damaged while in use, and has lost no record so far: check its disk"
            ),
            Self::Records(count) => write!(
                f,
                "was damaged while in use, and has lost {count} of its records, which may be waiting messages, posts \
                 or offers of files: check its disk"
            ),
            Self::Missing => write!(
                f,
                "was deleted or moved away: its waiting messages, posts and offers of files are lost"
            ),
            Self::Everything => write!(
                f,
                "was cut down to nothing: its waiting messages, posts and offers of files are lost"
            ),
            Self::Outdated => write!(
                f,
                "lacks its last changes, because it was damaged or put back: {MESSAGES_AT_RISK}"
            ),
            Self::SecondCopy => write!(
                f,
                "has a damaged second copy of your decisions, which is written anew: nothing is lost"
            ),
            Self::Decisions => write!(
                f,
                "has no whole copy of your decisions, so blocks, revocations, contacts and groups may be lost: check \
                 them. Its ports are closed until you open them, and earlier grants are shut until you confirm them"
            ),
        }
    }
}
