//! Everything a driver must do. Spec: driver, "Outputs".

use super::{Event, LinkId, Record, RecordKey};
use crate::error::{DropReason, Refusal};
use crate::identity::PublicKey;
use crate::wire::{Class, Handle, MessageId, Reference};

/// Names one `Transmit`, so that the driver can say what became of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket {
    /// The link it is for.
    pub link: LinkId,
    /// Its number, counting all transmissions of the node.
    pub number: u32,
}

/// Names a message delivered here: who sent it, and the reference of the first envelope that
/// carried it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeliveryId {
    /// The sender's handle.
    pub sender: Handle,
    /// The reference the sender knows the message by.
    pub reference: Reference,
}

impl DeliveryId {
    /// The id as bytes: unique among all messages of all senders.
    #[must_use]
    pub const fn to_bytes(&self) -> [u8; 16] {
        let [a, b, c, d, e, f, g, h] = self.sender.0;
        let [i, j, k, l, m, n, o, p] = self.reference.0;
        [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
    }
}

/// One thing for the driver to do.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Output<'b> {
    /// Send these bytes over this link.
    Transmit(Transmit<'b>),
    /// Open a link to this peer at one of these addresses (a candidate list).
    Dial {
        /// Who must be at the other end.
        peer: PublicKey,
        /// Where it may be.
        candidates: &'b [u8],
    },
    /// Close this link; no `Down` is expected for it, and one does no harm.
    Close(LinkId),
    /// A message for the application.
    Deliver(Incoming<'b>),
    /// Somebody in the open network said something to everybody. Who did is not proven, nor that it was
    /// said once: an application signs what matters. Spec: gossip.
    Heard {
        /// What was said, at most 1,000 bytes.
        payload: &'b [u8],
        /// The neighbour that handed it on.
        neighbour: PublicKey,
    },
    /// A fact about the past.
    Notify(Event),
    /// Make this durable, then feed `Input::Persisted`.
    Persist(Record<'b>),
    /// Remove this record from storage.
    Forget(RecordKey),
}

variant_codes! {
    Output<'_>:
    Transmit = 1, Dial = 2, Close = 3, Deliver = 4, Heard = 5, Notify = 6, Persist = 7, Forget = 8,
}

/// Bytes for a link.
#[derive(Clone, Debug)]
pub struct Transmit<'b> {
    /// Over which link.
    pub link: LinkId,
    /// For `Input::Sent`.
    pub ticket: Ticket,
    /// One link datagram.
    pub bytes: &'b [u8],
}

/// A message that arrived and was opened.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Incoming<'b> {
    /// Its stable id; feed it back with `Input::Taken` once the application has it safely.
    pub id: DeliveryId,
    /// Who sealed it, proven.
    pub from: PublicKey,
    /// The plaintext.
    pub payload: &'b [u8],
    /// False: it came as a one-shot, which has weaker guarantees (spec: security).
    pub in_session: bool,
    /// Its priority.
    pub class: Class,
    /// The neighbour it came from.
    pub neighbour: PublicKey,
    /// The path relays declared: each entry `handle 4 | ms u16`; attested only hop by hop.
    pub declared_path: &'b [u8],
}

/// What `handle` made of an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// It was used. A `Send` carries the id of its message.
    Accepted(Option<MessageId>),
    /// The caller's command was refused; nothing changed.
    Refused(Refusal),
    /// The network's bytes, or a part of them, were not used; the first reason of several.
    Dropped(DropReason),
}

/// `poll` was given a buffer shorter than an output may be. Nothing was taken out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShortBuffer {
    /// The length that always suffices, in bytes.
    pub need: usize,
}
