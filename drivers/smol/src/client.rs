//! The application's side of a node.

use std::fmt;
use std::net::SocketAddr;

use async_channel::{Receiver, Sender};
use tom_core::api::{DeliveryId, MessageState};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::stats::Stats;

use crate::error::Error;

/// What the application wants of the node.
#[derive(Debug)]
pub(crate) enum Order {
    Send(Post),
    Status(Sender<Status>),
}

/// A message to send, and who waits for what becomes of it.
#[derive(Debug)]
pub(crate) struct Post {
    pub(crate) to: PublicKey,
    pub(crate) bytes: Vec<u8>,
    pub(crate) settled: Sender<Result<MessageState, Refusal>>,
}

/// How a node is.
#[derive(Clone, Debug)]
pub struct Status {
    /// Who is linked with it, and where they are.
    pub links: Vec<(PublicKey, SocketAddr)>,
    /// Peers in the table of its links: those, and who is being dialled or answered.
    pub peers: usize,
    /// What its engine has counted.
    pub stats: Stats,
}

/// A message from somebody, opened and proven to be theirs.
pub struct Message {
    /// Its stable id.
    pub id: DeliveryId,
    /// Who sealed it, proven.
    pub from: PublicKey,
    /// What they wrote.
    pub bytes: Vec<u8>,
    /// False: it came as a one-shot, which may come again after a restart of this node.
    pub in_session: bool,
}

impl fmt::Debug for Message {
    /// Shows who and how long, never what.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Message")
            .field("id", &self.id)
            .field("from", &self.from)
            .field("len", &self.bytes.len())
            .finish_non_exhaustive()
    }
}

/// A handle of a running node. Clones are the same node, which ends with the last of them.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) address: PublicKey,
    pub(crate) local: SocketAddr,
    pub(crate) orders: Sender<Order>,
    pub(crate) taken: Sender<DeliveryId>,
    pub(crate) messages: Receiver<Message>,
}

impl Client {
    /// The node's address: what others send to.
    #[must_use]
    pub const fn address(&self) -> PublicKey {
        self.address
    }

    /// Where its socket is bound.
    #[must_use]
    pub const fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// Sends a message and waits until its recipient has proven that it is there, or its life of a day is
    /// over: [`MessageState::Delivered`] or [`MessageState::Expired`]. Waits for room too. Whoever stops waiting stops
    /// nothing: the node goes on.
    ///
    /// # Errors
    /// It was refused, for its length or because it is for the node itself; or the node has ended.
    pub async fn send_message(
        &self,
        to: PublicKey,
        bytes: impl Into<Vec<u8>>,
    ) -> Result<MessageState, Error> {
        let (settled, state) = async_channel::bounded(1);
        let post = Post {
            to,
            bytes: bytes.into(),
            settled,
        };
        let order = self.orders.send(Order::Send(post)).await;
        order.map_err(|_| Error::Ended)?;
        let state = state.recv().await.map_err(|_| Error::Ended)?;
        state.map_err(Error::Refused)
    }

    /// The next message; `None` when the node has ended. Its sender gets the proof when this returns it. Safe
    /// to cancel.
    pub async fn next(&self) -> Option<Message> {
        let message = self.messages.recv().await.ok()?;
        self.taken.try_send(message.id).ok()?;
        Some(message)
    }

    /// How the node is.
    ///
    /// # Errors
    /// The node has ended.
    pub async fn status(&self) -> Result<Status, Error> {
        let (reply, status) = async_channel::bounded(1);
        let order = self.orders.send(Order::Status(reply)).await;
        order.map_err(|_| Error::Ended)?;
        status.recv().await.map_err(|_| Error::Ended)
    }
}
