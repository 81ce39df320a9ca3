//! The outputs of release 0.1. Use [`crate::api`] instead.
//!
//! # Upgrading
//!
//! Variants and fields keep their names. A `match` needs a wildcard arm, and setters replace struct
//! literals: `Settings::default().durable(true)`. Convert with `From` and `TryFrom` to upgrade
//! step by step.
//!
//! | deprecated | use |
//! |---|---|
//! | `input::Send`, `output::Delivery` | `api::Outgoing`, `api::Incoming` |
//! | `output::State`, `output::Wake` | `api::MessageState`, `api::WakeReason` |
//! | the rest of `input` and `output` | the same names in `api` |
//! | `Config`, `Open`, `Limits` | `Settings`, `NetworkSettings`, `Capacities` |
//! | `PathReport`, `Attempt`, `Unsettled` | `MessagePath`, `SendAttempt`, `UnsettledMessage` |
//! | `PeerView`, `Vitals`, `TableUse` | `PeerInfo`, `NetworkStatus`, `TableUsage` |
//! | `error::Drop`, `tape::Owned` | `DropReason`, `OwnedInput` |
//! | `Node::new`, `with_suite`, `config` | `with_settings`, `build`, `settings` |
//! | `Node::handle`, `poll`, `deadline` | `handle_input`, `poll_output`, `next_deadline` |
//! | `Node::send`, `taken`, `path`, `outbox` | `send_message`, `confirm`, `message_path`, `unsettled` |
//! | `Node::tables`, `peers`, `vitals` | `table_usage`, `known_peers`, `network_status` |
//! | `Heap::new`, `Heap::lazy` | `with_capacities`, `on_demand` |
//! | `Storage::limits`, `Fixed::LIMITS` | `capacities`, `CAPACITIES` |

use crate::api::{self, Incoming, LinkId, MessageState};
pub use crate::api::{DeliveryId, ShortBuffer, Ticket, Transmit, Verdict};
use crate::identity::PublicKey;
use crate::time::{Instant, UnixTime};
use crate::wire::{Class, MessageId};

closed_enum! {
    #[derive(Clone, Debug)]
    Output<'b> => api::Output {
        Transmit(a: Transmit<'b>),
        Dial { peer: PublicKey, candidates: &'b [u8] },
        Close(a: LinkId),
        Deliver(a: Delivery<'b>),
        Heard { payload: &'b [u8], neighbour: PublicKey },
        Notify(a: Event),
        Persist(a: Record<'b>),
        Forget(a: RecordKey),
    }
}

closed_struct! {
    #[derive(Clone, Debug)]
    Delivery<'b> => api::Incoming {
        id: DeliveryId,
        from: PublicKey,
        payload: &'b [u8],
        in_session: bool,
        class: Class,
        neighbour: PublicKey,
        declared_path: &'b [u8],
    }
}

convert! {
    Incoming<'a> => Delivery<'a> {
        id, from, payload, in_session, class, neighbour, declared_path
    }
}

impl<'a> From<Delivery<'a>> for Incoming<'a> {
    fn from(old: Delivery<'a>) -> Self {
        Self {
            id: old.id,
            from: old.from,
            payload: old.payload,
            in_session: old.in_session,
            class: old.class,
            neighbour: old.neighbour,
            declared_path: old.declared_path,
            protection: api::Protection::Classical,
            has_orig: false,
            on_port: false,
        }
    }
}

closed_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    #[non_exhaustive]
    Event => api::Event {
        Message { id: MessageId, state: State },
        Kept { id: MessageId, holders: u8 },
        Session { peer: PublicKey },
        NoPrekey { peer: PublicKey },
        Neighbour { link: LinkId, peer: PublicKey },
        NeighbourGone { peer: PublicKey },
        Incompatible { peer: PublicKey, version: u8 },
        Twin { by: PublicKey },
        Bug(a: crate::invariant::Bug),
    }
}

/// Declares `State`. Reports always hold one, so a new state must name the old one it counts as.
macro_rules! states {
    ($($state:ident),*) => {
        /// See [`MessageState`].
        #[deprecated = "use `api::MessageState`"]
        #[allow(missing_docs, reason = "the successor documents the variants")]
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum State { $($state),* }

        impl State {
            /// All states, in the order of their numbers.
            pub const ALL: [Self; 7] = [$(Self::$state),*];

            const fn upgrade(self) -> MessageState {
                match self { $(Self::$state => MessageState::$state),* }
            }
        }

        impl From<MessageState> for State {
            fn from(new: MessageState) -> Self {
                match new { $(MessageState::$state => Self::$state),* }
            }
        }
    };
}
states!(Pending, Sent, Relayed, Passed, Delivered, Read, Expired);

impl From<State> for MessageState {
    fn from(old: State) -> Self {
        old.upgrade()
    }
}

impl State {
    /// See [`MessageState::name`].
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.upgrade().name()
    }

    /// See [`MessageState::from_name`].
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        MessageState::from_name(name).map(Self::from)
    }
}

closed_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    Wake => api::WakeReason {
        Delivery,
        Ask,
        Forward,
        Housekeeping,
        Overlay,
        Custody,
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    Deadline => api::Deadline {
        at: Instant,
        why: Wake,
    }
}

convert! { Deadline => api::Deadline { at, why } }

/// A reason that release 0.1 does not know counts as housekeeping.
impl From<api::Deadline> for Deadline {
    fn from(new: api::Deadline) -> Self {
        Self {
            at: new.at,
            why: new.why.try_into().unwrap_or(Wake::Housekeeping),
        }
    }
}

impl Deadline {
    /// See [`api::Deadline::sooner`].
    #[must_use]
    pub fn sooner(a: Option<Self>, b: Option<Self>) -> Option<Self> {
        api::Deadline::sooner(a.map(Into::into), b.map(Into::into)).map(Self::from)
    }
}

closed_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    #[repr(u8)]
    RecordKind => api::RecordKind {
        Session = 1,
        Outbox = 2,
        Inbox = 3,
        Opened = 4,
        Custody = 5,
        Prekey = 6,
    }
}

impl RecordKind {
    /// All kinds of record, in the order in which they are read back.
    pub const ALL: [Self; 6] = [
        Self::Session,
        Self::Outbox,
        Self::Inbox,
        Self::Opened,
        Self::Custody,
        Self::Prekey,
    ];
}

closed_struct! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    RecordKey => api::RecordKey {
        kind: RecordKind,
        id: [u8; 16],
    }
}

convert! { RecordKey => api::RecordKey { kind, id } }

impl TryFrom<api::RecordKey> for RecordKey {
    type Error = ();

    fn try_from(new: api::RecordKey) -> Result<Self, ()> {
        new.kind.try_into().map(|kind| Self { kind, id: new.id })
    }
}

impl RecordKey {
    /// See [`api::RecordKey::to_bytes`].
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 17] {
        api::RecordKey::from(*self).to_bytes()
    }

    /// See [`api::RecordKey::from_bytes`].
    #[must_use]
    pub fn from_bytes(bytes: [u8; 17]) -> Option<Self> {
        api::RecordKey::from_bytes(bytes)?.try_into().ok()
    }
}

closed_struct! {
    #[derive(Clone, Copy, Debug)]
    Record<'a> => api::Record {
        key: RecordKey,
        version: u32,
        bytes: &'a [u8],
    }
}

convert! { Record<'a> => api::Record<'a> { key, version, bytes } }

impl<'a> TryFrom<api::Record<'a>> for Record<'a> {
    type Error = ();

    fn try_from(new: api::Record<'a>) -> Result<Self, ()> {
        Ok(Self {
            key: new.key.try_into()?,
            version: new.version,
            bytes: new.bytes,
        })
    }
}

impl Record<'_> {
    /// See [`api::Record::end`].
    #[must_use]
    pub fn end(&self) -> Option<UnixTime> {
        api::Record::from(*self).end()
    }
}
