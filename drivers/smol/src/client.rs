//! The application's side of a node.

use std::fmt;
use std::net::SocketAddr;

use async_channel::{Receiver, Sender};
use tom_core::api::{DeliveryId, MessageState, Protection};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::stats::Stats;
use tom_engine::api::{Event, Reply, Request, RequestError, TypedRequest};

use crate::error::Error;

/// A request from the application.
#[derive(Debug)]
pub(crate) enum Command {
    Send(SendRequest),
    Status(Sender<Status>),
    Call(Request, Sender<Result<Reply, RequestError>>),
}

/// A message to send, and the channel for its result.
#[derive(Debug)]
pub(crate) struct SendRequest {
    pub(crate) to: PublicKey,
    pub(crate) bytes: Vec<u8>,
    pub(crate) settled: Sender<Result<MessageState, Refusal>>,
}

/// A node's status.
#[derive(Clone, Debug)]
pub struct Status {
    /// The node's neighbours and their addresses.
    pub links: Vec<(PublicKey, SocketAddr)>,
    /// The number of peers that are linked or in a handshake.
    pub peers: usize,
    /// The engine's counters.
    pub stats: Stats,
}

/// A decrypted and authenticated message.
pub struct Message {
    /// The message's id. It displays as the 32 digits that its sender sees.
    pub id: DeliveryId,
    /// The authenticated sender.
    pub from: PublicKey,
    /// The payload.
    pub bytes: Vec<u8>,
    /// False for a 0-RTT message, which may be delivered again after this node restarts.
    pub in_session: bool,
}

impl fmt::Debug for Message {
    /// Shows the sender and the length, but never the payload.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Message")
            .field("id", &self.id)
            .field("from", &self.from)
            .field("len", &self.bytes.len())
            .finish_non_exhaustive()
    }
}

/// A broadcast of the open network. Its origin is not authenticated, and it may be repeated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Broadcast {
    /// The broadcast's contents: at most 1,000 bytes.
    pub bytes: Vec<u8>,
    /// The neighbour that forwarded it.
    pub neighbour: PublicKey,
}

/// A client of a running node. The node stops when the last clone is dropped.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) address: PublicKey,
    pub(crate) local: SocketAddr,
    pub(crate) commands: Sender<Command>,
    pub(crate) taken: Sender<DeliveryId>,
    pub(crate) messages: Receiver<(Message, Protection)>,
    pub(crate) events: Receiver<Event>,
    pub(crate) broadcasts: Receiver<Broadcast>,
}

impl Client {
    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        self.address
    }

    /// The address that the node's socket is bound to.
    #[must_use]
    pub const fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// Sends a message and waits until it is [`MessageState::Delivered`] or, after a day,
    /// [`MessageState::Expired`]. Also waits for room. Dropping the future does not cancel a queued message.
    ///
    /// # Errors
    /// The message is too long or addressed to this node, or the node has stopped.
    pub async fn send_message(
        &self,
        to: PublicKey,
        bytes: impl Into<Vec<u8>>,
    ) -> Result<MessageState, Error> {
        let (settled, state) = async_channel::bounded(1);
        let request = SendRequest {
            to,
            bytes: bytes.into(),
            settled,
        };
        let queued = self.commands.send(Command::Send(request)).await;
        queued.map_err(|_| Error::Ended)?;
        let state = state.recv().await.map_err(|_| Error::Ended)?;
        state.map_err(Error::Refused)
    }

    /// Waits for the next message, or returns `None` once the node has stopped. The sender gets its proof when the
    /// message is returned. Safe to cancel.
    pub async fn next(&self) -> Option<Message> {
        let (message, _) = self.next_with_protection().await?;
        Some(message)
    }

    /// Like [`Self::next`], and says whether the message came with hybrid encryption.
    pub async fn next_with_protection(&self) -> Option<(Message, Protection)> {
        let (message, protection) = self.messages.recv().await.ok()?;
        self.taken.try_send(message.id).ok()?;
        Some((message, protection))
    }

    /// Waits for the next event, or returns `None` once the node has stopped. The latest 256 events are buffered, and
    /// each goes to one caller.
    pub async fn next_event(&self) -> Option<Event> {
        self.events.recv().await.ok()
    }

    /// Waits for the next broadcast, or returns `None` once the node has stopped. The latest 256 broadcasts are
    /// buffered, and each goes to one caller.
    pub async fn next_broadcast(&self) -> Option<Broadcast> {
        self.broadcasts.recv().await.ok()
    }

    /// Makes a [request](tom_engine::api::request), and waits for its reply, which has the type that the request names.
    /// Host names are not resolved.
    ///
    /// # Errors
    /// The request has failed, or the node has ended.
    pub async fn request<R: TypedRequest>(&self, request: R) -> Result<R::Reply, Error> {
        let reply = self.call(Into::<Request>::into(request)).await?;
        // A running node always answers with the type that the request names.
        R::reply_in(reply).ok_or(Error::Ended)
    }

    /// Like [`Self::request`], for a request that is chosen at run time. The reply is an enum of all replies.
    ///
    /// # Errors
    /// The request has failed, or the node has ended.
    pub async fn call(&self, request: impl Into<Request>) -> Result<Reply, Error> {
        let (reply, result) = async_channel::bounded(1);
        let queued = self
            .commands
            .send(Command::Call(request.into(), reply))
            .await;
        queued.map_err(|_| Error::Ended)?;
        result
            .recv()
            .await
            .map_err(|_| Error::Ended)?
            .map_err(Error::Request)
    }

    /// Returns the node's status.
    ///
    /// # Errors
    /// The node has ended.
    pub async fn status(&self) -> Result<Status, Error> {
        let (reply, status) = async_channel::bounded(1);
        let queued = self.commands.send(Command::Status(reply)).await;
        queued.map_err(|_| Error::Ended)?;
        status.recv().await.map_err(|_| Error::Ended)
    }
}
