//! What each kind of node promises. A node keeps a promise or declines it, and never accepts a request that it will
//! not carry out. Spec DRV-46.
//!
//! The engine declines by this table, the simulator judges by it, and the manual's page is generated from it.

use crate::api::Code;

/// A kind of node. One node may be of several kinds, and then declines what any of them declines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Kind {
    /// A durable member of the open network.
    Default,
    /// It stays out of the ring, and holds less mail for others.
    Phone,
    /// It forgets everything when it stops.
    WithoutStore,
    /// It talks only to the peers that it was given.
    Closed,
    /// It forwards and holds nothing for others.
    Leaf,
    /// Its tables are small.
    Small,
    /// Its only links are point-to-point carriers.
    GuestOnLine,
    /// Its only links are on a shared medium.
    GuestOnBus,
    /// Its only links are carriers on which each byte is paid for.
    MeteredGuest,
    /// Its gateway is a guest too.
    GuestOfGuest,
}

/// Something that an application relies on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Promise {
    /// Others hold its mail while it is away.
    MailForIt,
    /// Others hold the mail that it has written, so that it can leave.
    MailFromIt,
    /// One sender's messages come in order, or are marked as late.
    Order,
    /// A recall reaches the holders, and its sender learns which are left.
    Recall,
    /// A blocked sender stays shut out.
    Blocks,
    /// Mail is readable again after a loss of keys, even if the two ends are never online together.
    Healing,
    /// Calls and streams to services.
    Calls,
    /// Transfers of files.
    Files,
    /// Groups.
    Groups,
    /// Topics.
    Topics,
}

/// What one kind of node does about one promise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cell {
    /// It is kept.
    Kept,
    /// The request fails at once, with this code and reason.
    Refused(Code, &'static str),
    /// The request succeeds, and the node says that it gives this up.
    GivenUp(&'static str),
}

impl Cell {
    /// Why it is declined. `None`: it is kept.
    #[must_use]
    pub const fn reason(self) -> Option<&'static str> {
        match self {
            Self::Kept => None,
            Self::Refused(_, reason) | Self::GivenUp(reason) => Some(reason),
        }
    }
}

impl Kind {
    /// Every kind, in the order of the manual.
    pub const ALL: [Self; 10] = [
        Self::Default,
        Self::Phone,
        Self::WithoutStore,
        Self::Closed,
        Self::Leaf,
        Self::Small,
        Self::GuestOnLine,
        Self::GuestOnBus,
        Self::MeteredGuest,
        Self::GuestOfGuest,
    ];

    /// Its name in the manual.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Default => "default",
            Self::Phone => "phone",
            Self::WithoutStore => "without a store",
            Self::Closed => "closed",
            Self::Leaf => "leaf",
            Self::Small => "small",
            Self::GuestOnLine => "guest on a line",
            Self::GuestOnBus => "guest on a bus",
            Self::MeteredGuest => "metered guest",
            Self::GuestOfGuest => "guest of a guest",
        }
    }

    /// The table.
    #[must_use]
    pub const fn cell(self, promise: Promise) -> Cell {
        match (self, promise) {
            (Self::WithoutStore, Promise::Healing) => Cell::GivenUp(
                "a peer that has pinned an earlier run's key can write only while both are online",
            ),
            (Self::WithoutStore, Promise::Order) => {
                Cell::GivenUp("messages of different runs come in any order")
            }
            (Self::WithoutStore, Promise::Blocks) => {
                Cell::GivenUp("a block ends with the run, unless the driver stores decisions")
            }
            (Self::Closed, Promise::Topics) => Cell::GivenUp(
                "behind peers that answer no LOCATE, it finds only the subscribers that those know of",
            ),
            (
                Self::GuestOnLine | Self::GuestOnBus | Self::MeteredGuest | Self::GuestOfGuest,
                Promise::Healing,
            ) => Cell::GivenUp(
                "after a loss of keys, it may have to be online together with the other end",
            ),
            _ => Cell::Kept,
        }
    }
}

impl Promise {
    /// Every promise, in the order of the manual.
    pub const ALL: [Self; 10] = [
        Self::MailForIt,
        Self::MailFromIt,
        Self::Order,
        Self::Recall,
        Self::Blocks,
        Self::Healing,
        Self::Calls,
        Self::Files,
        Self::Groups,
        Self::Topics,
    ];

    /// Its name in JSON and in the manual.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::MailForIt => "mail_for_it",
            Self::MailFromIt => "mail_from_it",
            Self::Order => "order",
            Self::Recall => "recall",
            Self::Blocks => "blocks",
            Self::Healing => "healing",
            Self::Calls => "calls",
            Self::Files => "files",
            Self::Groups => "groups",
            Self::Topics => "topics",
        }
    }
}
