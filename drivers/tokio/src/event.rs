//! A node's events.
#![expect(
    deprecated,
    reason = "the field `state` was released with the closed type"
)]

use tokio::sync::broadcast::{self, error::RecvError};
use tom_core::identity::PublicKey;
use tom_core::wire::MessageId;
use tom_engine::api;

/// Something that a node reports without being asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// One of this node's messages reached a state.
    Message {
        /// The message's id.
        id: MessageId,
        /// The state that the message has reached. `into()` converts it to a [`MessageState`](crate::MessageState).
        state: crate::State,
    },
    /// Holders have shown that they have one of this node's messages in custody. This does not prove delivery.
    Kept {
        /// The message's id.
        id: MessageId,
        /// The number of holders.
        holders: u8,
    },
    /// A 0-RTT message was sealed without a prekey, although this contact published one before. Either it has been
    /// offline for long, or an attacker hopes to decrypt its messages later.
    NoPrekey {
        /// The recipient.
        peer: PublicKey,
    },
    /// A session with this contact is ready. Further messages are cheaper and better protected.
    Session {
        /// The contact.
        peer: PublicKey,
    },
    /// A link is up, and the neighbour has sent its HELLO.
    NeighbourUp {
        /// The neighbour.
        peer: PublicKey,
    },
    /// A link to this neighbour is gone.
    NeighbourDown {
        /// The neighbour.
        peer: PublicKey,
    },
    /// A neighbour speaks another version of the protocol; the link was closed.
    Incompatible {
        /// The neighbour.
        peer: PublicKey,
        /// The version of the protocol that the neighbour speaks.
        version: u8,
    },
    /// A neighbour reports a second node with this identity, which means that the data directory was copied. Each
    /// message reaches only one of the two, so stop one.
    Twin {
        /// The neighbour that reports the second node.
        by: PublicKey,
    },
    /// The [store](crate::Builder::store) cannot be written, for example because the disk is full. Outgoing and
    /// incoming messages wait. The node retries every few seconds.
    StoreFails,
    /// The store can be written again.
    StoreWorks,
    /// An invariant of the engine was violated. Nothing was lost. Please report it.
    Bug(&'static str),
    /// This stream was read too slowly and skipped this many events.
    Missed(u64),
    /// This node has its first [role](crate::Client::role), or a new one.
    Role {
        /// The node's new role.
        role: crate::Role,
    },
    /// This node has signed a [new anchor](crate::Client::set_anchor), and is sending it to its observers.
    AnchorSet {
        /// The new anchor's version.
        version: u32,
    },
}

impl Event {
    fn from_api(event: api::Event) -> Option<Self> {
        use api::Event as Api;
        Some(match event {
            Api::Message { id, state, .. } => Self::Message {
                id,
                state: state.0.into(),
            },
            Api::Kept { id, holders, .. } => Self::Kept { id, holders },
            Api::NoPrekey { peer, .. } => Self::NoPrekey { peer: peer.0 },
            Api::Session { peer, .. } => Self::Session { peer: peer.0 },
            Api::NeighbourUp { peer, .. } => Self::NeighbourUp { peer: peer.0 },
            Api::NeighbourDown { peer, .. } => Self::NeighbourDown { peer: peer.0 },
            Api::Incompatible { peer, version, .. } => Self::Incompatible {
                peer: peer.0,
                version,
            },
            Api::Role { role, .. } => Self::Role { role: role.0 },
            Api::AnchorSet { version, .. } => Self::AnchorSet { version },
            Api::Twin { by, .. } => Self::Twin { by: by.0 },
            Api::Bug { .. } => Self::Bug("a rule inside the engine did not hold"),
            Api::StoreFails => Self::StoreFails,
            Api::StoreWorks => Self::StoreWorks,
            Api::Missed { count } => Self::Missed(count),
            Api::Unreachable { .. } | _ => return None,
        })
    }
}

/// The events since this stream was created. Each stream gets all of them.
#[derive(Debug)]
pub struct Events {
    pub(crate) all: ApiEvents,
}

impl Events {
    /// Waits for the next event. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<Event> {
        loop {
            if let Some(event) = Event::from_api(self.all.next().await?) {
                return Some(event);
            }
        }
    }
}

/// Like [`Events`], but in the vocabulary that all languages share. It has every event, including those that [`Event`]
/// lacks.
#[derive(Debug)]
pub struct ApiEvents(pub(crate) broadcast::Receiver<api::Event>);

impl ApiEvents {
    /// Waits for the next event. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<api::Event> {
        match self.0.recv().await {
            Ok(event) => Some(event),
            Err(RecvError::Lagged(count)) => Some(api::Event::Missed { count }),
            Err(RecvError::Closed) => None,
        }
    }
}

/// A broadcast of the open network. Its origin is not authenticated, and it may be repeated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Broadcast {
    /// The broadcast's payload, of at most 1,000 bytes.
    pub bytes: Vec<u8>,
    /// The neighbour that forwarded the broadcast.
    pub neighbour: PublicKey,
}

/// The broadcasts since this stream was created. A stream that falls 512 broadcasts behind skips the oldest.
#[derive(Debug)]
pub struct Broadcasts(pub(crate) broadcast::Receiver<Broadcast>);

impl Broadcasts {
    /// Waits for the next broadcast. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<Broadcast> {
        loop {
            match self.0.recv().await {
                Err(RecvError::Lagged(_)) => {}
                result => return result.ok(),
            }
        }
    }
}
