//! What a node reports by itself.

use alloc::{string::String, vec::Vec};

use serde::Serialize;
use tom_core::api::{self as core_api, LinkId};
use tom_core::invariant::Bug;
use tom_core::wire::MessageId;

use super::reply::Relay;
use super::{Address, GroupState, Hex, Id, Role, State, TransferState};

/// Something that a node reports without being asked. In JSON it is an object with the event's name in the field `event`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "event", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Event {
    /// A message that the application has submitted has reached a new state.
    #[non_exhaustive]
    Message {
        /// The message's id.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
        /// The state that the message has reached.
        state: State,
    },
    /// Other nodes hold an outgoing message for its recipient. This does not prove delivery.
    #[non_exhaustive]
    Kept {
        /// The message's id.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
        /// How many nodes have shown that they hold the message. It falls to 0 if the recipient could not read their copy.
        holders: u8,
    },
    /// No other node holds an unproven outgoing message, so it can arrive only while this node runs. The event comes
    /// after 8 s, at once if the message has to wait in the store, or when the recipient could not read the holders' copy.
    /// The event `kept` may still follow.
    #[non_exhaustive]
    NotKept {
        /// The message's id.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
    },
    /// A message has arrived whose sender asked for a trace, and relays have named themselves. Their claims are not verified.
    #[non_exhaustive]
    Traced {
        /// The message's id.
        id: Id,
        /// The sender's address.
        from: Address,
        /// The relays, in the order in which the message passed them.
        relays: Vec<Relay>,
    },
    /// The next incoming message was written before others that the application already has.
    #[non_exhaustive]
    Late {
        /// The late message's id.
        id: Id,
        /// The sender's address.
        from: Address,
    },
    /// A session with a contact is ready.
    #[non_exhaustive]
    Session {
        /// The contact's address.
        peer: Address,
    },
    /// A 0-RTT message was sealed without a prekey, although its recipient has published one before.
    #[non_exhaustive]
    NoPrekey {
        /// The recipient's address.
        peer: Address,
    },
    /// A link to a neighbour is up.
    #[non_exhaustive]
    NeighbourUp {
        /// The neighbour's address.
        peer: Address,
        /// The driver's number for the link.
        #[serde(skip)]
        link: LinkId,
    },
    /// A link to a neighbour is gone.
    #[non_exhaustive]
    NeighbourDown {
        /// The neighbour's address.
        peer: Address,
    },
    /// The node cannot link with a friend, a kept peer or a peer that it was asked to dial. Relays may still reach that
    /// peer. The event is not repeated until there has been a link.
    #[non_exhaustive]
    Unreachable {
        /// The peer's address.
        peer: Address,
        /// Why there is no link, in words for people. The wording may change.
        reason: String,
    },
    /// A neighbour speaks another version of the protocol, so its link is closed.
    #[non_exhaustive]
    Incompatible {
        /// The neighbour's address.
        peer: Address,
        /// The version of the protocol that the neighbour speaks.
        version: u8,
    },
    /// A neighbour sees a second node with this identity.
    #[non_exhaustive]
    Twin {
        /// The address of the neighbour that reports the second node.
        by: Address,
    },
    /// The open network has given this node a new role.
    #[non_exhaustive]
    Role {
        /// The node's new role.
        role: Role,
    },
    /// The node has found no home in the open network, because the members near it are full. It waits at one of them,
    /// which still carries its messages, but no broadcasts.
    #[non_exhaustive]
    NoHome,
    /// The node has a home again, after `no_home`.
    #[non_exhaustive]
    HomeFound,
    /// The node has signed a new anchor.
    #[non_exhaustive]
    AnchorSet {
        /// The new anchor's version.
        version: u32,
    },
    /// The node has found an internal error. Please report it.
    #[non_exhaustive]
    Bug {
        /// The invariant that did not hold.
        #[serde(skip)]
        bug: Bug,
    },
    /// A file has been offered, or a transfer has reached a new state. The request `transfers` gives the details.
    #[non_exhaustive]
    Transfer {
        /// The transfer's id.
        id: Hex,
        /// The address of the other end.
        peer: Address,
        /// Whether this node is the sender.
        outgoing: bool,
        /// The state that the transfer has reached.
        state: TransferState,
    },
    /// An invitation to a group has arrived, or a group's members have changed.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Group {
        /// The group's id.
        group: Hex,
        /// The state of this node's membership.
        state: GroupState,
    },
    /// Somebody has declined this node's invitation to a group, or their node has dropped it.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Declined {
        /// The group's id.
        group: Hex,
        /// The address that has declined.
        by: Address,
        /// Whether their node has dropped the invitation unanswered, because it holds too many.
        dropped: bool,
    },
    /// A new post in a group is stored. The request `posts` returns it.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Post {
        /// The group's id.
        group: Hex,
        /// The post's id.
        id: Hex,
        /// The author's address.
        author: Address,
    },
    /// Further members of a group have proven that they have one of this node's posts.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Proven {
        /// The group's id.
        group: Hex,
        /// The post's id.
        id: Hex,
        /// The members whose proofs are new.
        members: Vec<Address>,
    },
    /// Four fifths of a table are in use, so the node has begun to refuse or evict entries, or soon will. The event is
    /// not repeated until half of the table has been free.
    #[non_exhaustive]
    TableFull {
        /// The table's name, as in the reply to `status`.
        table: String,
        /// The most entries that the table can have.
        capacity: u32,
    },
    /// A stranger writes faster than its messages are read, and has to wait. The event comes once an hour at most, and
    /// `status` lists all who wait.
    #[non_exhaustive]
    Slowed {
        /// The stranger's address.
        peer: Address,
    },
    /// A publication was refused, because a revocation of its grant may have been lost. `confirm_grants` ends that. The
    /// event comes once a minute for a topic at most.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    PublisherShut {
        /// The topic's id.
        topic: Hex,
        /// The publisher's address.
        publisher: Address,
        /// The topic's owner, who has issued the grant.
        issuer: Address,
    },
    /// A key is retired, which may be this node's own. The event comes once, and `retirements` lists the key from then on.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Retired {
        /// The retired address.
        address: Address,
    },
    /// The driver cannot write its store, or has left a record unanswered for 30 s. Messages wait until it works.
    StoreFails,
    /// The driver can write its store again.
    StoreWorks,
    /// The application has read too slowly, and its driver has skipped events.
    Missed {
        /// The number of events that were skipped.
        count: u64,
    },
}

fn as_id<S: serde::Serializer>(id: &MessageId, serializer: S) -> Result<S::Ok, S::Error> {
    Id::from(*id).serialize(serializer)
}

impl Event {
    /// Writes the event as JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    pub(crate) fn from_core(event: core_api::Event) -> Option<Self> {
        use core_api::Event as Core;
        Some(match event {
            Core::Message { id, state } => Self::Message {
                id,
                state: state.into(),
            },
            Core::Kept { id, holders } => Self::Kept { id, holders },
            Core::Session { peer } => Self::Session { peer: peer.into() },
            Core::NoPrekey { peer } => Self::NoPrekey { peer: peer.into() },
            Core::Neighbour { link, peer } => Self::NeighbourUp {
                peer: peer.into(),
                link,
            },
            Core::NeighbourGone { peer } => Self::NeighbourDown { peer: peer.into() },
            Core::Incompatible { peer, version } => Self::Incompatible {
                peer: peer.into(),
                version,
            },
            Core::Twin { by } => Self::Twin { by: by.into() },
            Core::Role { role } => Self::Role { role: role.into() },
            Core::AnchorSet { version } => Self::AnchorSet { version },
            Core::Bug(bug) => Self::Bug { bug },
            // The result of a reading goes to its requests.
            Core::AnchorRead { .. } | _ => return None,
        })
    }

    /// Converts this to the core's event. Returns `None` for an event that only the engine or a driver reports.
    #[must_use]
    pub const fn to_core(&self) -> Option<core_api::Event> {
        use core_api::Event as Core;
        Some(match *self {
            Self::Message { id, state } => Core::Message { id, state: state.0 },
            Self::Kept { id, holders } => Core::Kept { id, holders },
            Self::Session { peer } => Core::Session { peer: peer.0 },
            Self::NoPrekey { peer } => Core::NoPrekey { peer: peer.0 },
            Self::NeighbourUp { peer, link } => Core::Neighbour { link, peer: peer.0 },
            Self::NeighbourDown { peer } => Core::NeighbourGone { peer: peer.0 },
            Self::Incompatible { peer, version } => Core::Incompatible {
                peer: peer.0,
                version,
            },
            Self::Twin { by } => Core::Twin { by: by.0 },
            Self::Role { role } => Core::Role { role: role.0 },
            Self::AnchorSet { version } => Core::AnchorSet { version },
            Self::Bug { bug } => Core::Bug(bug),
            Self::Unreachable { .. }
            | Self::NoHome
            | Self::TableFull { .. }
            | Self::HomeFound
            | Self::Traced { .. }
            | Self::NotKept { .. }
            | Self::Late { .. }
            | Self::Transfer { .. }
            | Self::Group { .. }
            | Self::Declined { .. }
            | Self::Post { .. }
            | Self::Proven { .. }
            | Self::Slowed { .. }
            | Self::PublisherShut { .. }
            | Self::Retired { .. }
            | Self::StoreFails
            | Self::StoreWorks
            | Self::Missed { .. } => return None,
        })
    }
}
