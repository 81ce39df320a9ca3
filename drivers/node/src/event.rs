//! A node's events.
#![expect(
    deprecated,
    reason = "the field `state` was released with the closed type"
)]

use tokio::sync::broadcast;
use tom_core::identity::PublicKey;
use tom_core::wire::MessageId;

/// Something that happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// One of this node's messages reached a state.
    Message {
        /// The message.
        id: MessageId,
        /// The state. `into()` makes it a [`MessageState`](crate::MessageState).
        state: crate::State,
    },
    /// Holders have shown that they have one of this node's messages in custody. This does not prove delivery.
    Kept {
        /// The message.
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
        /// The version it speaks.
        version: u8,
    },
    /// A neighbour reports a second node with this identity, which means that the data directory was copied. Each
    /// message reaches only one of the two, so stop one.
    Twin {
        /// The neighbour that reports it.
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
        /// The role.
        role: crate::Role,
    },
    /// This node has signed a [new anchor](crate::Client::set_anchor), and is sending it to its observers.
    AnchorSet {
        /// Its version.
        version: u32,
    },
}

impl Event {
    pub(crate) fn from_core(event: tom_core::api::Event) -> Option<Self> {
        use tom_core::api::Event as Core;
        Some(match event {
            Core::Message { id, state } => Self::Message {
                id,
                state: state.into(),
            },
            Core::Kept { id, holders } => Self::Kept { id, holders },
            Core::NoPrekey { peer } => Self::NoPrekey { peer },
            Core::Session { peer } => Self::Session { peer },
            Core::Neighbour { peer, .. } => Self::NeighbourUp { peer },
            Core::NeighbourGone { peer } => Self::NeighbourDown { peer },
            Core::Incompatible { peer, version } => Self::Incompatible { peer, version },
            Core::Role { role } => Self::Role { role },
            Core::AnchorSet { version } => Self::AnchorSet { version },
            Core::Twin { by } => {
                tracing::warn!(
                    neighbour = %by,
                    "another node runs with this one's identity, and gets part of its messages: end one of them"
                );
                Self::Twin { by }
            }
            Core::Bug(bug) => {
                tracing::error!(
                    ?bug,
                    "a rule inside the engine did not hold; please report it"
                );
                Self::Bug("a rule inside the engine did not hold")
            }
            // The result of a reading goes to its callers.
            Core::AnchorRead { .. } | _ => return None,
        })
    }
}

/// The events since this stream was created. Each stream gets all of them.
#[derive(Debug)]
pub struct Events {
    pub(crate) from: broadcast::Receiver<Event>,
}

impl Events {
    /// The next event; `None` when the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<Event> {
        match self.from.recv().await {
            Ok(event) => Some(event),
            Err(broadcast::error::RecvError::Lagged(missed)) => Some(Event::Missed(missed)),
            Err(broadcast::error::RecvError::Closed) => None,
        }
    }
}
