//! What a node reports to its application.

use super::LinkId;
use crate::identity::PublicKey;
use crate::wire::MessageId;

numbered! {
    /// The state of a message sent by this node. Spec: delivery, "States". None of the states means failure.
    /// Spec DLV-2.
    pub enum MessageState {
        /// The node has accepted the message, but no link has taken it yet.
        Pending = 0 => "pending",
        /// The message was handed to a link.
        Sent = 1 => "sent",
        /// A relay said that it accepted the message.
        Relayed = 2 => "relayed",
        /// A relay claims that it passed the message to the recipient's link. This is not a proof.
        Passed = 3 => "passed",
        /// The recipient's own proof came back.
        Delivered = 4 => "delivered",
        /// The recipient said that the message was read.
        Read = 5 => "read",
        /// No proof arrived within the lifetime plus the clock skew. A late proof still makes the message `Delivered`.
        Expired = 6 => "expired",
    }
}

numbered! {
    /// The work that the open network has given a node within the past epoch. No node can choose it. Spec ACC-15.
    pub enum Role {
        /// The node sends and receives messages.
        Client = 0 => "client",
        /// The node is a member of the ring, and remembers the identities next to it.
        Observer = 1 => "observer",
        /// The node has forwarded or held a message for others.
        Relay = 2 => "relay",
        /// The node has helped a newcomer to join.
        Guardian = 3 => "guardian",
        /// The node was chosen at random to audit a relay.
        Validator = 4 => "validator",
    }
}

/// A notification for the application.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// One of this node's messages reached a state.
    Message {
        /// The message's id.
        id: MessageId,
        /// The state that the message has reached.
        state: MessageState,
    },
    /// Holders have shown that they store one of this node's messages. This is not a proof of delivery. Spec
    /// CUS-3.
    Kept {
        /// The message's id.
        id: MessageId,
        /// How many holders answered a fresh challenge. 0: the recipient could not read their copy.
        holders: u8,
    },
    /// A session is ready. Further messages to this peer need no public-key operation.
    Session {
        /// The other end of the session.
        peer: PublicKey,
    },
    /// A message was sealed to the identity key of a peer that has published prekeys before. Either the peer has been
    /// offline for a long time, or an attacker hopes to decrypt the message later. Spec PRE-7.
    NoPrekey {
        /// The recipient.
        peer: PublicKey,
    },
    /// A neighbour introduced itself on a link.
    Neighbour {
        /// The link.
        link: LinkId,
        /// The neighbour.
        peer: PublicKey,
    },
    /// The link to this peer is gone.
    NeighbourGone {
        /// The former neighbour.
        peer: PublicKey,
    },
    /// A neighbour's protocol version is not ours; the link is being closed.
    Incompatible {
        /// The neighbour.
        peer: PublicKey,
        /// The version of the protocol that the neighbour speaks.
        version: u8,
    },
    /// A neighbour reports that another node uses this node's key, because the data folder was copied.
    /// Messages may reach either node. Spec LNK-34.
    Twin {
        /// The neighbour that reports the second node.
        by: PublicKey,
    },
    /// An internal invariant was violated and the input was dropped. Please report this.
    Bug(crate::invariant::Bug),
    /// The open network has given this node its first role, or a new one.
    Role {
        /// The node's new role.
        role: Role,
    },
    /// This node's new anchor is on its way to its observers. Spec PRS-6.
    AnchorSet {
        /// The new anchor's version.
        version: u32,
    },
    /// The node has finished reading an anchor. `Node::anchor` returns the result. Spec PRS-14.
    AnchorRead {
        /// The anchor's owner.
        peer: PublicKey,
    },
    /// A live message was proven, or has expired or was recalled. It has no other event. Spec PRT-3.
    #[doc(hidden)]
    Live {
        /// The message.
        id: MessageId,
        /// Whether the recipient's proof came.
        proven: bool,
    },
    /// Part of the answer to [`Command::Near`](super::Command::Near). Nothing verifies it.
    #[doc(hidden)]
    Near {
        /// The command's tag.
        tag: u32,
        /// The bytes of a member's key.
        member: [u8; 32],
    },
}

variant_codes! {
    Event:
    Message = 1, Kept = 2, Session = 3, NoPrekey = 4, Neighbour = 5, NeighbourGone = 6,
    Incompatible = 7, Twin = 8, Bug = 9, Role = 10, AnchorSet = 11, AnchorRead = 12, Live = 13,
    Near = 14,
}
