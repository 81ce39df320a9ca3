//! What a node reports to its application.

use super::LinkId;
use crate::identity::PublicKey;
use crate::wire::MessageId;

numbered! {
    /// Where a message of this node stands. Spec: delivery, "States".
    /// None of them says that it failed. Spec DLV-2.
    pub enum MessageState {
        /// Accepted; no link has taken it yet.
        Pending = 0 => "pending",
        /// Handed to a link.
        Sent = 1 => "sent",
        /// A neighbour that is not the recipient said it took it.
        Relayed = 2 => "relayed",
        /// A relay says it handed it on to the recipient's link. A claim, never a proof.
        Passed = 3 => "passed",
        /// The recipient's own proof came back.
        Delivered = 4 => "delivered",
        /// The recipient said it was read.
        Read = 5 => "read",
        /// No proof came before its life and the clock skew ended. A later proof still makes it `Delivered`.
        Expired = 6 => "expired",
    }
}

/// A fact about the past, small enough to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// One of this node's messages reached a state.
    Message {
        /// Which.
        id: MessageId,
        /// The state it reached.
        state: MessageState,
    },
    /// So many others have shown that they keep one of this node's messages for its recipient: a hint about
    /// copies, no proof of delivery. Spec CUS-3.
    Kept {
        /// Which.
        id: MessageId,
        /// How many answered a fresh question.
        holders: u8,
    },
    /// A session with this peer can be used: what follows costs no public-key operation.
    Session {
        /// With whom.
        peer: PublicKey,
    },
    /// A message to this peer was sealed to its identity key, though it has told of a prekey before: it has
    /// been away for long, or somebody wants to open it later. Spec PRE-7.
    NoPrekey {
        /// For whom.
        peer: PublicKey,
    },
    /// A neighbour introduced itself on a link.
    Neighbour {
        /// The link.
        link: LinkId,
        /// Who.
        peer: PublicKey,
    },
    /// The link to this peer is gone.
    NeighbourGone {
        /// Who.
        peer: PublicKey,
    },
    /// A neighbour's protocol version is not ours; the link is being closed.
    Incompatible {
        /// Who.
        peer: PublicKey,
        /// The version it speaks.
        version: u8,
    },
    /// A neighbour says that another node runs with this node's key: its data folder was copied. Messages for
    /// it reach either of the two. Spec LNK-34.
    Twin {
        /// Who says so.
        by: PublicKey,
    },
    /// An internal rule did not hold; the input was dropped. Please report it.
    Bug(crate::invariant::Bug),
}

variant_codes! {
    Event:
    Message = 1, Kept = 2, Session = 3, NoPrekey = 4, Neighbour = 5, NeighbourGone = 6,
    Incompatible = 7, Twin = 8, Bug = 9,
}
