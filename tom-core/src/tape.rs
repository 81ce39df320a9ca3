//! A tape is the list of a node's inputs with their times. Replayed on a node with the same storage, keys and
//! seed, it gives the same outputs byte for byte. Spec: driver, DRV-7.
//!
//! These tapes contain secrets, so they are for the simulator and for tests. In production, the driver
//! records a redacted tape instead.

use alloc::vec::Vec;

use crate::api::{
    Check, Command, DeliveryId, Input, LinkEvent, LinkId, Outgoing, Policy, Record, RecordKey,
    SendResult, SocketId, Ticket, Verdict,
};
use crate::crypto::Suite;
use crate::entropy::Seed;
use crate::identity::{Keys, PublicKey};
use crate::node::Node;
use crate::storage::Storage;
use crate::time::{Instant, Span, UnixTime};
use crate::wire::{Class, Handle, MessageId, Reference};

/// An input that owns its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OwnedInput {
    /// [`Input::Tick`].
    Tick,
    /// [`LinkEvent::Up`].
    Up {
        /// The driver's number for the link.
        link: LinkId,
        /// The identity of the peer at the other end.
        peer: PublicKey,
        /// The largest bundle, in bytes.
        mtu: u32,
        /// The largest frame, in bytes.
        max_frame: u32,
        /// Whether this node dialled the link.
        dialed: bool,
        /// The peer's address as seen from here.
        observed: Vec<u8>,
    },
    /// [`LinkEvent::Down`].
    Down(LinkId),
    /// [`LinkEvent::Changed`], with the new size of a bundle.
    Changed(LinkId, u32),
    /// [`LinkEvent::Blocked`].
    Blocked(LinkId),
    /// [`LinkEvent::Writable`].
    Writable(LinkId),
    /// [`LinkEvent::DialFailed`].
    DialFailed(PublicKey),
    /// [`Input::Datagram`].
    Datagram(LinkId, Vec<u8>),
    /// [`Command::Send`].
    Send {
        /// The recipient.
        to: PublicKey,
        /// The bytes to send.
        payload: Vec<u8>,
        /// The message's lifetime. `None` selects the maximum.
        lifetime: Option<Span>,
        /// The message's priority.
        class: Class,
        /// Whether to ask relays to add themselves to the message's declared path.
        trace: bool,
    },
    /// [`Command::Read`].
    Read(PublicKey, DeliveryId),
    /// [`Command::Candidates`].
    Candidates(Vec<u8>),
    /// [`Command::LookUp`].
    LookUp(Handle),
    /// [`Command::Gossip`].
    Gossip(Vec<u8>),
    /// [`Command::Recall`].
    Recall(MessageId),
    /// [`Command::SetAnchor`].
    SetAnchor([u8; 32]),
    /// [`Command::ReadAnchor`].
    ReadAnchor(PublicKey),
    /// [`Input::Sent`].
    Sent(Ticket, SendResult),
    /// [`Input::Clock`]: seconds of Unix time. The error is not kept.
    Clock(u64),
    /// [`Input::Taken`].
    Taken(DeliveryId),
    /// [`Input::Restored`]: key, version, bytes.
    Restored(RecordKey, u32, Vec<u8>),
    /// [`Input::Persisted`]: key, version, whether it worked.
    Persisted(RecordKey, u32, bool),
    /// [`Input::Reseed`], with the fresh entropy.
    Reseed([u8; 32]),
    /// [`Input::Check`].
    Check(SocketId, core::net::SocketAddr, Vec<u8>),
    /// [`Input::Moved`].
    Moved(LinkId, Vec<u8>),
    /// [`Input::Speed`].
    Speed(LinkId, u32, Span),
    /// [`Command::ReportGap`].
    ReportGap(PublicKey, Reference, u8),
    /// [`Self::Send`] with an id of the sender's choice.
    #[doc(hidden)]
    SendAs(MessageId, alloc::boxed::Box<Self>),
    /// [`Self::Send`] with the body of a PORT.
    #[doc(hidden)]
    SendOnPort(alloc::boxed::Box<Self>),
    /// [`Command::Near`].
    #[doc(hidden)]
    Near(Handle, u32),
    /// [`Self::Send`] with a policy of its own.
    #[doc(hidden)]
    SendWith(Policy, alloc::boxed::Box<Self>),
    /// [`Command::Unpin`].
    Unpin(PublicKey),
    /// [`Command::Pin`].
    #[doc(hidden)]
    Pin(PublicKey),
    /// [`Command::Prepare`].
    Prepare(PublicKey),
    /// [`Command::Deposit`].
    Deposit,
    /// [`Command::Resume`].
    #[doc(hidden)]
    Resume(Option<bool>, Vec<Handle>),
    /// [`Command::ExpectPauses`].
    #[doc(hidden)]
    ExpectPauses(LinkId),
    /// [`Command::Spare`].
    #[doc(hidden)]
    Spare(crate::api::SpareLink),
    /// [`Command::Unprepare`].
    #[doc(hidden)]
    Unprepare(PublicKey),
    /// [`Command::Distrust`].
    #[doc(hidden)]
    Distrust(PublicKey),
    /// [`Command::Pause`].
    #[doc(hidden)]
    Pause(PublicKey, u32),
    /// [`Command::Dialling`].
    #[doc(hidden)]
    Dialling(Handle),
    /// [`Command::ReportSkip`].
    #[doc(hidden)]
    ReportSkip(PublicKey, crate::api::SkipNotice),
    /// [`Command::MayShareClock`].
    #[doc(hidden)]
    MayShareClock(LinkId),
    /// [`Self::Send`] with an expiry that was set before.
    #[doc(hidden)]
    SendDated(crate::api::Dating, alloc::boxed::Box<Self>),
}

impl OwnedInput {
    /// A copy of an input; `None` for fresh entropy, which cannot be read.
    #[must_use]
    pub fn of(input: &Input<'_>) -> Option<Self> {
        Some(match input {
            Input::Tick => Self::Tick,
            Input::Link(event) => Self::of_link(event),
            Input::Datagram { link, bytes } => Self::Datagram(*link, bytes.to_vec()),
            Input::Command(Command::Send(send)) => Self::of_send(send),
            Input::Command(Command::ReportGap {
                from,
                before,
                missing,
            }) => Self::ReportGap(*from, *before, *missing),
            Input::Command(Command::Read { from, id }) => Self::Read(*from, *id),
            Input::Command(Command::Candidates(list)) => Self::Candidates(list.to_vec()),
            Input::Command(Command::LookUp(handle)) => Self::LookUp(*handle),
            Input::Command(Command::Near(point, tag)) => Self::Near(*point, *tag),
            Input::Command(Command::Unpin(peer)) => Self::Unpin(*peer),
            Input::Command(Command::Pin(peer)) => Self::Pin(*peer),
            Input::Command(Command::Prepare(peer)) => Self::Prepare(*peer),
            Input::Command(Command::Dialling(peer)) => Self::Dialling(*peer),
            Input::Command(Command::Unprepare(peer)) => Self::Unprepare(*peer),
            Input::Command(Command::Distrust(peer)) => Self::Distrust(*peer),
            Input::Command(Command::Pause(peer, seconds)) => Self::Pause(*peer, *seconds),
            Input::Command(Command::ReportSkip(peer, skip)) => Self::ReportSkip(*peer, *skip),
            Input::Command(Command::Deposit) => Self::Deposit,
            Input::Command(Command::Resume(served, met)) => Self::Resume(*served, met.to_vec()),
            Input::Command(Command::ExpectPauses(link)) => Self::ExpectPauses(*link),
            Input::Command(Command::MayShareClock(link)) => Self::MayShareClock(*link),
            Input::Command(Command::Spare(spare)) => Self::Spare(*spare),
            Input::Command(Command::Gossip(payload)) => Self::Gossip(payload.to_vec()),
            Input::Command(Command::Recall(id)) => Self::Recall(*id),
            Input::Command(Command::SetAnchor(state)) => Self::SetAnchor(*state),
            Input::Command(Command::ReadAnchor(of)) => Self::ReadAnchor(*of),
            Input::Sent { ticket, result } => Self::Sent(*ticket, *result),
            Input::Clock { unix, .. } => Self::Clock(unix.as_secs()),
            Input::Taken(id) => Self::Taken(*id),
            Input::Restored(record) => {
                Self::Restored(record.key, record.version, record.bytes.to_vec())
            }
            Input::Persisted { key, version, ok } => Self::Persisted(*key, *version, *ok),
            Input::Check(check) => Self::Check(check.socket, check.remote, check.bytes.to_vec()),
            Input::Moved { link, observed } => Self::Moved(*link, observed.to_vec()),
            Input::Speed {
                link,
                bytes_per_second,
                round_trip,
            } => Self::Speed(*link, *bytes_per_second, *round_trip),
            Input::Reseed(_) => return None,
        })
    }

    fn of_send(send: &Outgoing<'_>) -> Self {
        let plain = Self::Send {
            to: send.to,
            payload: send.payload.to_vec(),
            lifetime: send.lifetime,
            class: send.class,
            trace: send.trace,
        };
        let plain = if send.on_port {
            Self::SendOnPort(plain.into())
        } else {
            plain
        };
        let plain = match send.policy {
            Some(policy) => Self::SendWith(policy, plain.into()),
            None => plain,
        };
        let plain = match send.dating {
            Some(dating) => Self::SendDated(dating, plain.into()),
            None => plain,
        };
        match send.id {
            Some(id) => Self::SendAs(*id, plain.into()),
            None => plain,
        }
    }

    fn of_link(event: &LinkEvent<'_>) -> Self {
        match event {
            LinkEvent::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                observed,
            } => Self::Up {
                link: *link,
                peer: *peer,
                mtu: *mtu,
                max_frame: *max_frame,
                dialed: *dialed,
                observed: observed.to_vec(),
            },
            LinkEvent::Down { link } => Self::Down(*link),
            LinkEvent::Changed { link, mtu } => Self::Changed(*link, *mtu),
            LinkEvent::Blocked { link } => Self::Blocked(*link),
            LinkEvent::Writable { link } => Self::Writable(*link),
            LinkEvent::DialFailed { peer } => Self::DialFailed(*peer),
        }
    }

    /// Feeds this input to a node.
    pub fn feed<S: Storage, K: Keys, C: Suite>(
        &self,
        node: &mut Node<S, K, C>,
        now: Instant,
    ) -> Verdict {
        node.handle_input(now, self.as_input(&mut Vec::new()))
    }

    /// Borrows this value as an [`Input`]. A datagram is copied to `copy`, because nodes decrypt in place.
    pub(crate) fn as_input<'a>(&'a self, copy: &'a mut Vec<u8>) -> Input<'a> {
        match *self {
            Self::Tick => Input::Tick,
            Self::Check(socket, remote, ref bytes) => check(socket, remote, bytes),
            Self::Moved(link, ref observed) => Input::Moved { link, observed },
            Self::Speed(link, rate, round_trip) => speed(link, rate, round_trip),
            Self::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                ref observed,
            } => Input::Link(LinkEvent::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                observed,
            }),
            Self::Down(link) => Input::Link(LinkEvent::Down { link }),
            Self::Changed(link, mtu) => Input::Link(LinkEvent::Changed { link, mtu }),
            Self::Blocked(link) => Input::Link(LinkEvent::Blocked { link }),
            Self::Writable(link) => Input::Link(LinkEvent::Writable { link }),
            Self::DialFailed(peer) => Input::Link(LinkEvent::DialFailed { peer }),
            Self::Datagram(link, ref bytes) => {
                copy.clone_from(bytes);
                Input::Datagram { link, bytes: copy }
            }
            Self::Send {
                to,
                ref payload,
                lifetime,
                class,
                trace,
            } => Input::Command(Command::Send(
                Outgoing::new(to, payload)
                    .lifetime(lifetime)
                    .class(class)
                    .trace(trace),
            )),
            Self::SendAs(ref id, ref send) => change(send.as_input(copy), |to| to.id = Some(id)),
            Self::SendOnPort(ref send) => change(send.as_input(copy), |to| to.on_port = true),
            Self::SendWith(policy, ref send) => {
                change(send.as_input(copy), |to| to.policy = Some(policy))
            }
            Self::SendDated(dating, ref send) => {
                change(send.as_input(copy), |to| to.dating = Some(dating))
            }
            Self::MayShareClock(link) => Input::Command(Command::MayShareClock(link)),
            Self::Unpin(peer) => Input::Command(Command::Unpin(peer)),
            Self::Pin(peer) => Input::Command(Command::Pin(peer)),
            Self::Prepare(peer) => Input::Command(Command::Prepare(peer)),
            Self::Dialling(peer) => Input::Command(Command::Dialling(peer)),
            Self::Unprepare(peer) => Input::Command(Command::Unprepare(peer)),
            Self::Distrust(peer) => Input::Command(Command::Distrust(peer)),
            Self::Pause(peer, seconds) => Input::Command(Command::Pause(peer, seconds)),
            Self::ReportSkip(peer, skip) => Input::Command(Command::ReportSkip(peer, skip)),
            Self::Deposit => Input::Command(Command::Deposit),
            Self::Resume(served, ref met) => Input::Command(Command::Resume(served, met)),
            Self::ExpectPauses(link) => Input::Command(Command::ExpectPauses(link)),
            Self::Spare(spare) => Input::Command(Command::Spare(spare)),
            Self::ReportGap(from, at, n) => Input::Command(Command::report_gap(from, at, n)),
            Self::Near(point, tag) => Input::Command(Command::Near(point, tag)),
            Self::Read(from, id) => Input::Command(Command::Read { from, id }),
            Self::Candidates(ref list) => Input::Command(Command::Candidates(list)),
            Self::LookUp(handle) => Input::Command(Command::LookUp(handle)),
            Self::Gossip(ref payload) => Input::Command(Command::Gossip(payload)),
            Self::Recall(id) => Input::Command(Command::Recall(id)),
            Self::SetAnchor(state) => Input::Command(Command::SetAnchor(state)),
            Self::ReadAnchor(of) => Input::Command(Command::ReadAnchor(of)),
            Self::Sent(ticket, result) => Input::Sent { ticket, result },
            Self::Clock(unix) => Input::Clock {
                unix: UnixTime::from_secs(unix),
                error: Span::ZERO,
            },
            Self::Taken(id) => Input::Taken(id),
            Self::Restored(key, version, ref bytes) => Input::Restored(Record {
                key,
                version,
                bytes,
            }),
            Self::Persisted(key, version, ok) => Input::Persisted { key, version, ok },
            Self::Reseed(seed) => Input::Reseed(Seed::new(seed)),
        }
    }
}

fn change<'a>(mut input: Input<'a>, how: impl FnOnce(&mut Outgoing<'a>)) -> Input<'a> {
    if let Input::Command(Command::Send(send)) = &mut input {
        how(send);
    }
    input
}

const fn check(socket: SocketId, remote: core::net::SocketAddr, bytes: &[u8]) -> Input<'_> {
    Input::Check(Check {
        socket,
        remote,
        bytes,
    })
}

const fn speed(link: LinkId, bytes_per_second: u32, round_trip: Span) -> Input<'static> {
    Input::Speed {
        link,
        bytes_per_second,
        round_trip,
    }
}
