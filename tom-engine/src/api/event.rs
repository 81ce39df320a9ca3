//! What a node reports by itself.

use alloc::{string::String, vec::Vec};

use serde::Serialize;
use tom_core::api::{self as core_api, LinkId};
use tom_core::invariant::Bug;
use tom_core::wire::MessageId;

use super::reply::Relay;
use super::{Address, GroupState, Hex, Id, Role, State, TransferState};

/// Something that happened. In JSON it is an object with its name in the field `event`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "event", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Event {
    /// An outgoing message has reached a state.
    #[non_exhaustive]
    Message {
        /// The message.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
        /// The state.
        state: State,
    },
    /// Other nodes hold an outgoing message for its recipient. This does not prove delivery.
    #[non_exhaustive]
    Kept {
        /// The message.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
        /// How many have shown that they have it.
        holders: u8,
    },
    /// No other node holds this unproven message, so it can arrive only while this one runs. It comes after 8 s, or at
    /// once if the message has to wait in the store. `kept` may still follow.
    #[non_exhaustive]
    NotKept {
        /// The message.
        #[serde(serialize_with = "as_id")]
        #[cfg_attr(feature = "schema", schemars(with = "Id"))]
        id: MessageId,
    },
    /// A message has come whose sender asked for a trace, and relays have named themselves. Nothing verifies this.
    #[non_exhaustive]
    Traced {
        /// The message.
        id: Id,
        /// Its sender.
        from: Address,
        /// The relays, in the order in which it passed them.
        relays: Vec<Relay>,
    },
    /// The message that comes next was written before others that have been handed over already.
    #[non_exhaustive]
    Late {
        /// The message.
        id: Id,
        /// Its sender.
        from: Address,
    },
    /// A session is ready.
    #[non_exhaustive]
    Session {
        /// The contact.
        peer: Address,
    },
    /// A 0-RTT message was sealed without a prekey, although its recipient has published one before.
    #[non_exhaustive]
    NoPrekey {
        /// The recipient.
        peer: Address,
    },
    /// A link is up.
    #[non_exhaustive]
    NeighbourUp {
        /// The neighbour.
        peer: Address,
        /// The link.
        #[serde(skip)]
        link: LinkId,
    },
    /// A link is gone.
    #[non_exhaustive]
    NeighbourDown {
        /// The neighbour.
        peer: Address,
    },
    /// A friend, a kept peer or one that was dialled on request cannot be linked. Relays may still reach it. This
    /// comes once, until there has been a link.
    #[non_exhaustive]
    Unreachable {
        /// The peer.
        peer: Address,
        /// Why, for people. The wording may change.
        reason: String,
    },
    /// A neighbour speaks another version of the protocol, so its link is closed.
    #[non_exhaustive]
    Incompatible {
        /// The neighbour.
        peer: Address,
        /// The version that it speaks.
        version: u8,
    },
    /// A neighbour sees a second node with this identity.
    #[non_exhaustive]
    Twin {
        /// The neighbour.
        by: Address,
    },
    /// The node has a new role.
    #[non_exhaustive]
    Role {
        /// The role.
        role: Role,
    },
    /// The node has signed a new anchor.
    #[non_exhaustive]
    AnchorSet {
        /// Its version.
        version: u32,
    },
    /// The node has found an internal error. Please report it.
    #[non_exhaustive]
    Bug {
        /// What did not hold.
        #[serde(skip)]
        bug: Bug,
    },
    /// A file has been offered, or a transfer has another state. `transfers` has the rest.
    #[non_exhaustive]
    Transfer {
        /// Its id.
        id: Hex,
        /// The other end.
        peer: Address,
        /// This node sends it.
        outgoing: bool,
        /// The state.
        state: TransferState,
    },
    /// An invitation has come, or the members of a group have changed.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Group {
        /// The group.
        group: Hex,
        /// This node's part in it.
        state: GroupState,
    },
    /// Somebody has declined this node's invitation.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Declined {
        /// The group.
        group: Hex,
        /// Who was invited.
        by: Address,
    },
    /// A post is stored, and `posts` gives it.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Post {
        /// The group.
        group: Hex,
        /// The post.
        id: Hex,
        /// Who has written it.
        author: Address,
    },
    /// Members have proven one of this node's posts.
    #[non_exhaustive]
    #[cfg_attr(tom_router, serde(skip))]
    Proven {
        /// The group.
        group: Hex,
        /// The post.
        id: Hex,
        /// Those who are new.
        members: Vec<Address>,
    },
    /// The driver cannot write its store. Messages wait.
    StoreFails,
    /// The driver can write its store again.
    StoreWorks,
    /// The application has read too slowly, and its driver has skipped events.
    Missed {
        /// How many.
        count: u64,
    },
}

fn as_id<S: serde::Serializer>(id: &MessageId, serializer: S) -> Result<S::Ok, S::Error> {
    Id::from(*id).serialize(serializer)
}

impl Event {
    /// Its JSON.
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

    /// The core's event, if this is one of those.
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
            | Self::Traced { .. }
            | Self::NotKept { .. }
            | Self::Late { .. }
            | Self::Transfer { .. }
            | Self::Group { .. }
            | Self::Declined { .. }
            | Self::Post { .. }
            | Self::Proven { .. }
            | Self::StoreFails
            | Self::StoreWorks
            | Self::Missed { .. } => return None,
        })
    }
}
