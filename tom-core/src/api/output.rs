//! Everything a driver must do. Spec: driver, "Outputs".

use core::fmt;

use super::{Check, Event, LinkId, Protection, Record, RecordKey, SocketId};
use crate::error::{DropReason, Refusal};
use crate::identity::PublicKey;
use crate::wire::{Class, Handle, MessageId, Reference};

/// Identifies a `Transmit`, so that the driver can report its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket {
    /// The link that the transmission is for.
    pub link: LinkId,
    /// The transmission's number, counted over all of the node's links.
    pub number: u32,
}

/// Identifies a delivered message by its sender and the reference of its first envelope.
///
/// It displays as the message's id: the 32 digits of [`id_bytes`](Self::id_bytes).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeliveryId {
    /// The sender's handle.
    pub sender: Handle,
    /// The reference the sender knows the message by.
    pub reference: Reference,
}

impl DeliveryId {
    /// The id that every interface shows at both ends: the reference, and then the sender's handle. It is unique
    /// among all messages of all senders. Spec DRV-49.
    #[must_use]
    pub const fn id_bytes(&self) -> [u8; 16] {
        let [a, b, c, d, e, f, g, h] = self.reference.0;
        let [i, j, k, l, m, n, o, p] = self.sender.0;
        [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
    }

    /// The inverse of [`id_bytes`](Self::id_bytes).
    #[must_use]
    pub const fn from_id_bytes(bytes: [u8; 16]) -> Self {
        let [a, b, c, d, e, f, g, h, sender @ ..] = bytes;
        Self {
            sender: Handle(sender),
            reference: Reference([a, b, c, d, e, f, g, h]),
        }
    }

    /// The message's key in tables and records. The sender comes first, so that its messages sort together.
    #[doc(hidden)]
    #[must_use]
    pub const fn to_bytes(&self) -> [u8; 16] {
        let [a, b, c, d, e, f, g, h] = self.sender.0;
        let [i, j, k, l, m, n, o, p] = self.reference.0;
        [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
    }
}

impl fmt::Display for DeliveryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.reference, self.sender)
    }
}

impl MessageId {
    /// The id under which the recipient gets this message of `sender`.
    #[must_use]
    pub const fn sent_by(self, sender: Handle) -> DeliveryId {
        let reference = self.reference();
        DeliveryId { sender, reference }
    }
}

/// One thing for the driver to do.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Output<'b> {
    /// Send these bytes over this link.
    Transmit(Transmit<'b>),
    /// Open a link to this peer at one of these addresses (a candidate list).
    ///
    /// Another node chose them, so **the driver must filter them**. Otherwise a stranger can aim packets at a
    /// multicast group or at a service on this machine. `tom_engine::address::may_be_dialled` is such a filter.
    Dial {
        /// The identity that the other end must prove.
        peer: PublicKey,
        /// The addresses to try.
        candidates: &'b [u8],
    },
    /// Close this link. Feeding `Down` afterwards is optional.
    Close(LinkId),
    /// A message for the application.
    Deliver(Incoming<'b>),
    /// A broadcast from the open network. Its origin is not authenticated and it may be repeated, so
    /// applications should sign important ones. Spec: gossip.
    Heard {
        /// The payload, at most 1,000 bytes.
        payload: &'b [u8],
        /// The neighbour that forwarded it.
        neighbour: PublicKey,
    },
    /// An event for the application.
    Notify(Event),
    /// Store this record durably, then feed `Input::Persisted`.
    Persist(Record<'b>),
    /// Remove this record from storage.
    Forget(RecordKey),
    /// Send this connectivity check. Only a node with traversal asks for it. Spec: traversal.
    Check(Check<'b>),
    /// A check got through. Dial over its path now, even if another dial to this peer is running.
    Connect {
        /// The identity that the other end must prove.
        peer: PublicKey,
        /// The socket to dial from.
        socket: SocketId,
        /// The address to dial.
        remote: core::net::SocketAddr,
    },
}

variant_codes! {
    Output<'_>:
    Transmit = 1, Dial = 2, Close = 3, Deliver = 4, Heard = 5, Notify = 6, Persist = 7, Forget = 8,
    Check = 9, Connect = 10,
}

/// Bytes for a link.
#[derive(Clone, Debug)]
pub struct Transmit<'b> {
    /// The link to send on.
    pub link: LinkId,
    /// The ticket to return in `Input::Sent`.
    pub ticket: Ticket,
    /// One link datagram.
    pub bytes: &'b [u8],
}

/// A received and decrypted message.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Incoming<'b> {
    /// The message's stable id. Pass it to [`crate::Node::confirm`] once the application has safely received the
    /// message.
    pub id: DeliveryId,
    /// The authenticated sender.
    pub from: PublicKey,
    /// The plaintext.
    pub payload: &'b [u8],
    /// Whether the message arrived in a session. If not, it is a 0-RTT message, which has weaker guarantees (spec:
    /// security).
    pub in_session: bool,
    /// Whether the envelope in which the message arrived was hybrid.
    pub protection: Protection,
    /// The message's priority.
    pub class: Class,
    /// The neighbour from which the message arrived.
    pub neighbour: PublicKey,
    /// The path that the relays declared, as entries of `handle 4 | ms u16`. It is attested only hop by hop.
    pub declared_path: &'b [u8],
    /// Whether its id came from `orig`, and so may say which message it follows. Spec ORD-3.
    #[doc(hidden)]
    pub has_orig: bool,
    /// Whether the payload is the body of a PORT, and so begins with its header. Spec PRT-2.
    #[doc(hidden)]
    pub on_port: bool,
}

/// The result of [`crate::Node::handle_input`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The input was accepted. For a `Send`, this holds the new message's id.
    Accepted(Option<MessageId>),
    /// The caller's command was refused; nothing changed.
    Refused(Refusal),
    /// Some or all of the received bytes were dropped. Holds the first reason.
    Dropped(DropReason),
}

/// The buffer passed to `poll_output` is too short. No output was consumed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShortBuffer {
    /// The length that always suffices, in bytes.
    pub need: usize,
}
