//! Everything that can happen to a node. Spec: driver, "Inputs".

use crate::api::{Check, DeliveryId, Policy, RecordKey, Ticket};
use crate::entropy::Seed;
use crate::identity::PublicKey;
use crate::time::{Span, UnixTime};
use crate::wire::{Class, Handle, MessageId, Reference};

/// The driver's number for a link. The driver must not reuse a number while the core knows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(pub u32);

/// An input for [`crate::Node::handle_input`].
#[derive(Debug)]
#[non_exhaustive]
pub enum Input<'a> {
    /// Time has passed. Feed this at the deadline; extra ticks are harmless.
    Tick,
    /// A link changed.
    Link(LinkEvent<'a>),
    /// Bytes arrived on a link. They are decrypted in place.
    Datagram {
        /// The link on which the bytes arrived.
        link: LinkId,
        /// One link datagram: one or more frames.
        bytes: &'a mut [u8],
    },
    /// A command from the application.
    Command(Command<'a>),
    /// The result of a `Transmit`. Losing this input causes a delay, but never a wrong state.
    Sent {
        /// The ticket of the `Transmit`.
        ticket: Ticket,
        /// Whether the link accepted the datagram.
        result: SendResult,
    },
    /// The current wall time. Feed it at the start and whenever the clock jumps.
    Clock {
        /// The current time, in seconds since 1970.
        unix: UnixTime,
        /// How far `unix` may be from the true time.
        error: Span,
    },
    /// The application confirms a delivered message, so its ACK may be sent.
    Taken(DeliveryId),
    /// A record read back from storage. Feed all records before other inputs.
    Restored(crate::api::Record<'a>),
    /// The result of a `Persist`.
    Persisted {
        /// The key of the record that was to be stored.
        key: RecordKey,
        /// The version that `Output::Persist` carried.
        version: u32,
        /// False if the write failed. The node then keeps waiting and offers the record again.
        ok: bool,
    },
    /// Fresh entropy, which is mixed into the existing state.
    Reseed(Seed),
    /// A connectivity check arrived. Spec: traversal.
    Check(Check<'a>),
    /// A link's peer is now seen at another address.
    Moved {
        /// The link.
        link: LinkId,
        /// The new address, as a candidate list with one entry.
        observed: &'a [u8],
    },
    /// A link is slow, so the node waits longer for answers over it. Feed it right after the link's `Up`.
    Speed {
        /// The link.
        link: LinkId,
        /// How many bytes the link carries per second.
        bytes_per_second: u32,
        /// How long the answer to a short message takes, up to 109 minutes.
        round_trip: Span,
    },
}

variant_codes! {
    Input<'_>:
    Tick = 1, Link = 2, Datagram = 3, Command = 4, Sent = 5, Clock = 6, Taken = 7, Restored = 8,
    Persisted = 9, Reseed = 10, Check = 11, Moved = 12, Speed = 13,
}

/// What happened to a link.
#[derive(Clone, Copy, Debug)]
pub enum LinkEvent<'a> {
    /// A link is up and its peer's identity is proven.
    Up {
        /// The driver's number for the link.
        link: LinkId,
        /// The identity of the peer at the other end.
        peer: PublicKey,
        /// The largest bundle of frames worth sending at once, in bytes.
        mtu: u32,
        /// The largest single frame the link carries, in bytes.
        max_frame: u32,
        /// Whether this node dialled the link.
        dialed: bool,
        /// The peer's address as seen from here, as a candidate list with one entry. It may be empty.
        observed: &'a [u8],
    },
    /// A link is gone.
    Down {
        /// The link.
        link: LinkId,
    },
    /// A link's path changed.
    Changed {
        /// The link.
        link: LinkId,
        /// The new size of the largest bundle of frames worth sending at once, in bytes.
        mtu: u32,
    },
    /// The link cannot accept more data for now. Its frames wait in the node.
    Blocked {
        /// The link.
        link: LinkId,
    },
    /// The link accepts frames again.
    Writable {
        /// The link.
        link: LinkId,
    },
    /// A `Dial` failed.
    DialFailed {
        /// The peer that was dialled.
        peer: PublicKey,
    },
}

/// The result of a transmission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendResult {
    /// The link accepted the datagram.
    Sent,
    /// The datagram was not sent. The node tries another route for its contents.
    Failed,
}

/// What an application can ask for.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Command<'a> {
    /// Send a message.
    Send(Outgoing<'a>),
    /// Tell the sender of a received message that it was read.
    Read {
        /// The message's sender.
        from: PublicKey,
        /// The id with which the message was delivered.
        id: DeliveryId,
    },
    /// The addresses this node can be dialled at: a candidate list (spec: content, "CANDIDATES").
    Candidates(&'a [u8]),
    /// Look up the nodes nearest to this handle in the open network, and cache their peer records.
    LookUp(Handle),
    /// Broadcast up to 1,000 bytes to the open network. Spec: gossip.
    Gossip(&'a [u8]),
    /// Expire one of this node's messages now, here and at its holders. Spec CUS-13.
    Recall(MessageId),
    /// Publish this state as the next version of this node's anchor. Spec PRS-6.
    SetAnchor([u8; 32]),
    /// Ask an identity's observers for its anchor and presence. Spec PRS-13.
    ReadAnchor(PublicKey),
    /// Ask a sender to repeat the messages that it wrote just before one that has arrived. Spec ORD-7.
    #[non_exhaustive]
    ReportGap {
        /// The sender.
        from: PublicKey,
        /// The message after the gap.
        before: Reference,
        /// How many messages are missing.
        missing: u8,
    },
    /// Ask the ring for the members nearest to a point. Each comes as an [`Event::Near`](super::Event::Near) with the
    /// same tag, nearest first, unless the request is lost. Spec SRV-12.
    #[doc(hidden)]
    Near(Handle, u32),
    /// Forget the pair keys with a peer, and its pin. Only the user may decide this. Spec HYB-12.
    Unpin(PublicKey),
    /// Pin a peer again, whose keys a backup has not kept. Spec HYB-22.
    #[doc(hidden)]
    Pin(PublicKey),
    /// Fetch a pair key now, so that the first message to this peer need not wait for one. Spec HYB-24.
    Prepare(PublicKey),
    /// Give the unproven messages to holders now, because the node may soon stop. Spec CUS-19.
    Deposit,
    /// Whether the node served in its last run, and the peers that it remembers. Spec OVL-43.
    #[doc(hidden)]
    Resume(Option<bool>, &'a [Handle]),
    /// This link may pause for long and still work. Spec RNG-31.
    #[doc(hidden)]
    ExpectPauses(LinkId),
    /// Take back [`Self::Prepare`], because the peer has been blocked. Spec HYB-24.
    #[doc(hidden)]
    Unprepare(PublicKey),
    /// Tell a sender for how many seconds it is refused, or with 0 that it may go on. Spec PAC-5, PAC-6.
    #[doc(hidden)]
    Pause(PublicKey, u32),
    /// The driver dials this peer of its own accord, which opens any NAT for it. Spec OVL-12.
    #[doc(hidden)]
    Dialling(Handle),
    /// Describes a spare link: just before its `Up`, and whenever its figures change. Spec CAR-20.
    #[doc(hidden)]
    Spare(super::SpareLink),
    /// Count no late proof of a message to this peer, whose key is retired. Spec RET-5.
    #[doc(hidden)]
    Distrust(PublicKey),
    /// Tell a recipient which message another comes after, though their numbers are apart. Spec ORD-11.
    #[doc(hidden)]
    ReportSkip(PublicKey, SkipNotice),
    /// The peer of this link may run on this machine. Feed it right after the link's `Up`. Spec CON-31.
    #[doc(hidden)]
    MayShareClock(LinkId),
}

/// The body of a skip notice, after its first four bytes: a port and two ids.
#[doc(hidden)]
pub type SkipNotice = [u8; 20];

impl Command<'_> {
    /// Builds [`Self::ReportGap`].
    #[must_use]
    pub const fn report_gap(from: PublicKey, before: Reference, missing: u8) -> Self {
        Self::ReportGap {
            from,
            before,
            missing,
        }
    }
}

variant_codes! {
    Command<'_>:
    Send = 1, Read = 2, Candidates = 3, LookUp = 4, Gossip = 5, Recall = 6, SetAnchor = 7,
    ReadAnchor = 8, ReportGap = 9, Near = 10, Unpin = 11, Pin = 12, Prepare = 13, Deposit = 14,
    Resume = 15, ExpectPauses = 16, Unprepare = 17, Pause = 18, Dialling = 19, Spare = 20,
    Distrust = 21, ReportSkip = 22, MayShareClock = 23,
}

/// One message to send.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Outgoing<'a> {
    /// The recipient's identity.
    pub to: PublicKey,
    /// The bytes to send, at most [`crate::Node::max_payload`] of them.
    pub payload: &'a [u8],
    /// The lifetime, from 1 s to 24 h minus the clock skew. `None` selects the maximum.
    pub lifetime: Option<Span>,
    /// The message's priority at this node and at relays.
    pub class: Class,
    /// Whether to ask relays to add themselves to the message's declared path.
    pub trace: bool,
    /// What the message does while there is no pair key. `None` selects the node's policy, and a node that requires a
    /// key makes no exception.
    pub policy: Option<Policy>,
    /// The id that both ends use in place of the envelope's. The recipient takes a message whose id it knows for a
    /// copy and acknowledges it, so **the first eight bytes must never be used twice**. Spec ORD-1.
    #[doc(hidden)]
    pub id: Option<&'a MessageId>,
    /// Whether the payload is the body of a PORT, and so begins with its header. Spec PRT-2.
    #[doc(hidden)]
    pub on_port: bool,
    /// How the expiry was set, if the message has waited elsewhere and `lifetime` is what is left.
    #[doc(hidden)]
    pub dating: Option<Dating>,
}

/// How a message's expiry was set. Spec CON-29.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Dating {
    /// Whether the application has chosen the lifetime.
    pub is_chosen: bool,
    /// Whether the node has restarted since.
    pub is_of_earlier_run: bool,
}

impl<'a> Outgoing<'a> {
    setters! {
        lifetime: Option<Span>,
        class: Class,
        trace: bool,
        policy: Option<Policy>,
    }

    /// A message with normal priority and the maximum lifetime.
    #[must_use]
    pub fn new(to: PublicKey, payload: &'a [u8]) -> Self {
        Self {
            to,
            payload,
            lifetime: None,
            class: Class::Normal,
            trace: false,
            policy: None,
            id: None,
            on_port: false,
            dating: None,
        }
    }
}
