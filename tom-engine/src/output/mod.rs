//! What a driver must do, and the queue in which that waits.

mod job;
mod own_messages;
mod queue;
mod replies;
mod writes;

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

use tom_core::api::{DeliveryId, LinkId, SocketId, Ticket};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Class, MessageId, TraceEntry};
use zeroize::Zeroizing;

use crate::api::{Event, Reply, RequestError, RequestId};
use crate::{Peer, StoreKey};
pub use job::{FileAnswer, FileError, FileJob, FileKind, FileStep, Found};
pub(crate) use queue::Outputs;
#[cfg(test)]
pub(crate) use replies::MAX_WAITING;
pub use writes::WRITE_TIMEOUT;

/// One thing for the driver to do. The driver may ignore variants that it does not know. Every address that came from
/// another node has passed [`may_be_dialled`](crate::address::may_be_dialled).
#[non_exhaustive]
pub enum Output {
    /// Hand this message to the application, then call [`Engine::confirm`](crate::Engine::confirm).
    Message(Message),
    /// An event for the application.
    Event(Event),
    /// A broadcast of the open network. Its origin is not authenticated, and it may be repeated.
    #[non_exhaustive]
    Broadcast {
        /// The broadcast's contents: at most 1,000 bytes.
        payload: Vec<u8>,
        /// The neighbour that forwarded it.
        neighbour: PublicKey,
    },
    /// The one answer to a request. If the request has changed records, it comes once those are
    /// [stored](crate::Engine::stored).
    #[non_exhaustive]
    Reply {
        /// The request that this answers.
        id: RequestId,
        /// The reply, or why the request failed.
        result: Result<Reply, RequestError>,
    },
    /// Store the version and the bytes durably, in the order of the outputs. Then call
    /// [`Engine::stored`](crate::Engine::stored).
    #[non_exhaustive]
    Store {
        /// The record's key. The record replaces any other with this key.
        key: StoreKey,
        /// The record's version.
        version: u32,
        /// The time from which the record may be removed without a `Forget`. There is none for a record that a wrong
        /// clock must not remove, unless [`stores_confirmations`](crate::Config::stores_confirmations) is off.
        expires: Option<UnixTime>,
        /// The record's contents, which include secrets.
        bytes: Zeroizing<Vec<u8>>,
        /// Its `Forget` will probably follow soon, so it may wait up to 20 ms for a commit. It keeps its place in the
        /// order, and is answered even if it is never written. Spec DRV-48.
        #[doc(hidden)]
        may_linger: bool,
    },
    /// Remove the record with this key, if it exists.
    Forget(StoreKey),
    /// Read this record once all earlier outputs are stored, and call [`Engine::loaded`](crate::Engine::loaded).
    /// Answer loads in the order of the outputs. This occurs only with [`Config::spool`](crate::Config::spool).
    Load(StoreKey),
    /// Store this text privately. At the next start, [`Contacts::parse`](crate::Contacts::parse) reads it. With
    /// [`Config::stores_peers`](crate::Config::stores_peers), a durable node outputs a record instead.
    Contacts(String),
    /// Resolve this peer's [hosts](Peer::hosts), then call [`Engine::resolved`](crate::Engine::resolved).
    Resolve(Peer),
    /// Search the local network from now on, and call [`Engine::found_nearby`](crate::Engine::found_nearby).
    SearchLan,
    /// Send this connectivity check as one UDP packet. Spec: traversal.
    #[non_exhaustive]
    Check {
        /// The socket to send from.
        socket: SocketId,
        /// The destination.
        remote: SocketAddr,
        /// The packet.
        bytes: Vec<u8>,
    },
    /// A connectivity check got through, so send packets for `remote` from `socket` from now on. A driver with a
    /// transport of its own also dials there, and reports no failure.
    #[non_exhaustive]
    Connect {
        /// The identity that must answer.
        peer: PublicKey,
        /// The socket of the punched path.
        socket: SocketId,
        /// The remote end of the punched path.
        remote: SocketAddr,
    },
    /// Send a datagram over a link that the driver runs.
    Transmit(Transmit),
    /// Close a link that the driver runs.
    Close(LinkId),
    /// Dial once over the driver's transport, and report a link or a failure.
    #[non_exhaustive]
    Dial {
        /// The identity that must answer.
        peer: PublicKey,
        /// The addresses to try.
        addrs: Vec<SocketAddr>,
        /// Whether the new link is to replace a Noise link or a stream link that the peer already has.
        upgrade: bool,
    },
    /// Dial once over TCP, and report a link or [`StreamDialFailed`](crate::LinkEvent::StreamDialFailed). This occurs
    /// only with [`TransportConfig::tcp`](crate::TransportConfig::tcp).
    #[non_exhaustive]
    DialStream {
        /// The identity that must answer.
        peer: PublicKey,
        /// The peer's UDP addresses. Try only those that the TCP fallback [covers](crate::TcpFallback::covers).
        addrs: Vec<SocketAddr>,
    },
    /// Stay linked over the driver's transport, and report every link and failure.
    #[non_exhaustive]
    Keep {
        /// The identity that must answer.
        peer: PublicKey,
        /// The addresses to try. They replace earlier ones.
        addrs: Vec<SocketAddr>,
    },
    /// Set the keep-alive interval of one of the transport's links.
    #[non_exhaustive]
    KeepAlive {
        /// The link.
        link: LinkId,
        /// The new interval, or `None` for the transport's default.
        interval: Option<Span>,
    },
    /// Read or write files. This occurs only with [`Config::files`](crate::Config::files).
    File(crate::FileJob),
    /// The answer for a message that [has waited for room](crate::Engine::send_or_wait).
    #[doc(hidden)]
    #[non_exhaustive]
    Accepted {
        /// What that call has returned.
        id: RequestId,
        /// The message's id, or why it will never be accepted.
        result: Result<MessageId, RequestError>,
    },
    /// Read a slot of the [board](crate::Engine::use_board), and call [`Engine::board_answered`](crate::Engine::board_answered).
    #[doc(hidden)]
    #[non_exhaustive]
    ReadSlot {
        /// Where to read.
        slot: crate::Slot,
    },
    /// The same for a write.
    #[doc(hidden)]
    #[non_exhaustive]
    WriteSlot {
        /// Where to write.
        slot: crate::Slot,
        /// It is sealed already.
        record: Vec<u8>,
    },
}

impl Output {
    /// Turns [`Contacts`](Self::Contacts) into a record, for a driver that stores nothing else.
    /// [`Engine::restore`](crate::Engine::restore) reads it back.
    #[must_use]
    pub fn contacts_as_record(self) -> Self {
        let Self::Contacts(text) = self else {
            return self;
        };
        Self::Store {
            key: StoreKey::CONTACTS,
            version: 1,
            expires: None,
            bytes: text.into_bytes().into(),
            may_linger: false,
        }
    }
}

impl fmt::Debug for Output {
    /// Leaves out all contents, since some are secret.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Output")
            .field(&core::mem::discriminant(self))
            .finish()
    }
}

/// A datagram for a link that the driver runs. If the link does not take it, give it back to
/// [`Engine::blocked`](crate::Engine::blocked) or [`Engine::lost`](crate::Engine::lost).
#[derive(Debug)]
pub struct Transmit {
    /// The link.
    pub link: LinkId,
    /// The datagram.
    pub bytes: Vec<u8>,
    /// Whether this is 0-RTT data, sent while the link's handshake is still in progress.
    pub early: bool,
    pub(crate) ticket: Option<Ticket>,
}

/// A decrypted and authenticated message.
#[derive(Clone)]
#[non_exhaustive]
pub struct Message {
    /// The message's id. It displays as the [`Id`](crate::api::Id) that its sender sees.
    pub id: DeliveryId,
    /// The authenticated sender.
    pub from: PublicKey,
    /// The port that the message is addressed to.
    pub port: crate::Port,
    /// The plaintext.
    pub payload: Vec<u8>,
    /// False for a 0-RTT message, which has weaker guarantees.
    pub in_session: bool,
    /// Whether the message would stay secret against a quantum computer.
    pub protection: tom_core::api::Protection,
    /// The message's priority.
    pub class: Class,
    /// The neighbour that the message came from: the sender itself, or a relay.
    pub neighbour: PublicKey,
    /// The relays that named themselves, if the sender asked for a trace. Nothing verifies this.
    pub relays: Vec<TraceEntry>,
    /// When the message was written, by the sender's clock. It is the time of arrival for a small device, and if the
    /// time is not known. It is too early if the sender chose a lifetime of over an hour.
    pub written: UnixTime,
    /// False if the message arrived in the last hour of its life. Its expiry then does not tell when it was written.
    pub is_written_known: bool,
    /// When the message expires, by the sender's clock.
    pub ends: UnixTime,
    /// When the message expires on the monotonic clock, since this machine's wall clock may be wrong.
    pub expiry: Instant,
    /// Whether a later message from the same sender was handed over first, after waiting five seconds for this one.
    pub late: bool,
    pub(crate) arrived: UnixTime,
    /// Whether it had arrived before the last restart.
    pub(crate) restored: bool,
}

impl fmt::Debug for Message {
    /// Shows the sender and the length, never the payload.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Message")
            .field("id", &self.id)
            .field("from", &self.from)
            .field("len", &self.payload.len())
            .finish_non_exhaustive()
    }
}
