//! The application's interface to a running node.

mod radio;
mod roles;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{broadcast, mpsc, oneshot, watch};
use tokio::time::Instant;
use tom_core::api::DeliveryId;
use tom_core::identity::PublicKey;
use tom_core::report::{MessagePath, PeerInfo};
use tom_core::time::Span;
use tom_core::wire::{Class, Handle, MessageId};

use crate::bootstrap::Invite;
use crate::builder::Builder;
use crate::error::Error;
use crate::event::{Event, Events};
use crate::message::{Inbox, Messages};
use crate::peer::Peer;
use crate::pump::{Command, Post};
use crate::sending::{Delivery, Sending};
use crate::status::{Report, Waiting};

/// How long shutdown waits for the mDNS goodbye.
const GOODBYE: Duration = Duration::from_secs(1);

/// A running node. Clones share it, and it stops when the last one is dropped.
///
/// ```no_run
/// # async fn example(address: tom::Address) -> Result<(), tom::Error> {
/// let node = tom::Client::start().await?;
/// node.send(address, b"hi").await?;
/// # Ok(()) }
/// ```
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) inner: Arc<Inner>,
}

#[derive(Debug)]
pub(crate) struct Inner {
    pub(crate) address: PublicKey,
    pub(crate) local: SocketAddr,
    pub(crate) patience: Duration,
    pub(crate) has_radio: bool,
    pub(crate) posts: mpsc::Sender<Post>,
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) invites: mpsc::Sender<Peer>,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) events: broadcast::WeakSender<Event>,
    /// Closed when the node's search for others has ended.
    pub(crate) searching: watch::Receiver<()>,
}

/// A message to send, with its options.
#[derive(Clone, Debug)]
pub struct Outgoing {
    to: PublicKey,
    bytes: Vec<u8>,
    lifetime: Option<Duration>,
    class: Class,
    trace: bool,
}

impl Outgoing {
    /// A message with normal priority and the longest lifetime, nearly 24 hours.
    pub fn new(to: PublicKey, bytes: impl Into<Vec<u8>>) -> Self {
        Self {
            to,
            bytes: bytes.into(),
            lifetime: None,
            class: Class::Normal,
            trace: false,
        }
    }

    /// Sets the lifetime, from 1 s to 23 h 55 min. No node holds the message for longer.
    #[must_use]
    pub fn lifetime(mut self, lifetime: Duration) -> Self {
        self.lifetime = Some(lifetime);
        self
    }

    /// Sets the priority, here and at relays.
    #[must_use]
    pub fn class(mut self, class: Class) -> Self {
        self.class = class;
        self
    }

    /// Asks the relays on the way to name themselves to the recipient:
    /// [`Message::relays`](crate::Message::relays).
    #[must_use]
    pub fn trace(mut self) -> Self {
        self.trace = true;
        self
    }
}

impl Client {
    /// Starts a node with the identity of this user (made on the first start) and no peers. Must be
    /// called inside a tokio runtime.
    ///
    /// # Errors
    /// The identity file is unusable, or no socket can be opened.
    pub async fn start() -> Result<Self, Error> {
        Self::builder().start().await
    }

    /// A node with other settings.
    #[must_use]
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// This node's address, to be given to others.
    #[must_use]
    pub fn address(&self) -> PublicKey {
        self.inner.address
    }

    /// Where its socket is bound.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.inner.local
    }

    /// Sends a message and waits for the recipient's proof. After [10 s by default](Builder::patience) it returns the
    /// state reached so far, and the node goes on trying.
    ///
    /// # Errors
    /// The message is too long or addressed to this node, or the node was shut down.
    pub async fn send(&self, to: PublicKey, bytes: impl AsRef<[u8]>) -> Result<Delivery, Error> {
        let mut sending = self.submit(Outgoing::new(to, bytes.as_ref())).await?;
        Ok(sending.wait(self.inner.patience).await)
    }

    /// Returns as soon as the node has accepted the message. It waits while the outbox is full. With a
    /// [store](Builder::store), an accepted message is durable, so it also waits while the disk cannot be written.
    ///
    /// # Errors
    /// As [`Client::send`].
    pub async fn submit(&self, message: Outgoing) -> Result<Sending, Error> {
        let since = Instant::now();
        let (reply, answer) = oneshot::channel();
        let lifetime = message
            .lifetime
            .map(|life| Span::from_millis(u64::try_from(life.as_millis()).unwrap_or(u64::MAX)));
        let Outgoing {
            to,
            bytes,
            class,
            trace,
            ..
        } = message;
        let post = Post {
            to,
            bytes,
            lifetime,
            class,
            trace,
            reply,
        };
        self.inner
            .posts
            .send(post)
            .await
            .map_err(|_| Error::Stopped)?;
        let posted = answer
            .await
            .map_err(|_| Error::Stopped)?
            .map_err(Error::Refused)?;
        Ok(Sending {
            id: posted.id,
            since,
            progress: posted.progress,
        })
    }

    /// A stream of incoming messages. With several streams, each message goes to one of them.
    #[must_use]
    pub fn messages(&self) -> Messages {
        Messages::new(self.inner.inbox.clone(), None)
    }

    /// A stream of one sender's messages. While it exists, [`Client::messages`] does not get them.
    #[must_use]
    pub fn messages_from(&self, from: PublicKey) -> Messages {
        Messages::new(self.inner.inbox.clone(), Some(from))
    }

    /// A stream of events from now on. Each stream gets every event.
    #[must_use]
    pub fn events(&self) -> Events {
        let from = match self.inner.events.upgrade() {
            Some(events) => events.subscribe(),
            // The node has stopped, so return a closed stream.
            None => broadcast::channel(1).1,
        };
        Events { from }
    }

    /// Tells the sender of a message that it was read, as [`Message::read`](crate::Message::read)
    /// does.
    ///
    /// # Errors
    /// The node has no room for the receipt now, or was shut down.
    pub async fn read(&self, from: PublicKey, id: DeliveryId) -> Result<(), Error> {
        self.ask(|reply| Command::Read { from, id, reply })
            .await?
            .map_err(Error::Refused)
    }

    /// The attempts made for one of this node's messages, or `None` if the node has forgotten it.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn message_path(&self, id: MessageId) -> Result<Option<MessagePath>, Error> {
        self.ask(|reply| Command::Path { id, reply }).await
    }

    /// The node as it is now.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn report(&self) -> Result<Report, Error> {
        self.ask(|reply| Command::Status { reply }).await
    }

    /// The messages of this node that are under way, oldest first.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn outbox(&self) -> Result<Vec<Waiting>, Error> {
        self.ask(|reply| Command::Outbox { reply }).await
    }

    /// Recalls a message. The node stops sending it, and its holders delete it. A message that has arrived stays with
    /// its recipient.
    ///
    /// # Errors
    /// No message with this id is under way, or the node was shut down.
    pub async fn recall(&self, id: MessageId) -> Result<(), Error> {
        self.ask(|reply| Command::Recall { id, reply })
            .await?
            .map_err(Error::Refused)
    }

    /// The peer records that this node knows: its neighbours, a sample of other nodes, and the results of the last
    /// lookup.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn known_peers(&self) -> Result<Vec<PeerInfo>, Error> {
        self.ask(|reply| Command::Peers { reply }).await
    }

    /// Asks along the ring for the peer record of a handle, or else for those of a few nodes near it. They appear in
    /// [`Client::known_peers`] within seconds. Messages need no lookup.
    ///
    /// # Errors
    /// The node is not in the open network, knows nobody to ask, or was shut down.
    pub async fn look_up(&self, handle: Handle) -> Result<(), Error> {
        self.ask(|reply| Command::LookUp { handle, reply })
            .await?
            .map_err(Error::Refused)
    }

    /// Stays connected with a peer from now on: dials it now and whenever it is lost.
    ///
    /// # Errors
    /// The limit of such peers is reached, or the node was shut down.
    pub async fn keep(&self, peer: &Peer) -> Result<(), Error> {
        let addrs = peer.resolve().await;
        let kept = self
            .ask(|reply| Command::Keep {
                peer: peer.address,
                addrs,
                reply: Some(reply),
            })
            .await?;
        if kept {
            Ok(())
        } else {
            Err(Error::TooManyPeers)
        }
    }

    /// Like [`Builder::join`], for a running node: it dials the maker of the invite until they answer.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn join(&self, invite: Invite) -> Result<(), Error> {
        let sent = self.inner.invites.send(invite.peer).await;
        sent.map_err(|_| Error::Stopped)
    }

    /// Dials a peer once, unless a link exists. Returns whether there is a link now. A lost link is not dialled
    /// again.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn dial(&self, peer: &Peer) -> Result<bool, Error> {
        let addrs = peer.resolve().await;
        let (ended, linked) = oneshot::channel();
        let dial = Command::Dial {
            peer: peer.address,
            addrs,
            ended,
        };
        let sent = self.inner.commands.send(dial).await;
        sent.map_err(|_| Error::Stopped)?;
        Ok(linked.await.is_ok())
    }

    /// Stops the node and tells its neighbours. Undelivered messages wait in the [store](Builder::store) for the next
    /// start. Without a store they are lost.
    pub async fn shutdown(self) {
        let mut searching = self.inner.searching.clone();
        let _ended_already = self.ask(|reply| Command::Shutdown { reply }).await;
        // The goodbye to the local network has its own time limit. This one covers a stalled runtime.
        let _ = tokio::time::timeout(GOODBYE, searching.changed()).await;
    }

    async fn ask<T>(&self, make: impl FnOnce(oneshot::Sender<T>) -> Command) -> Result<T, Error> {
        let (reply, answer) = oneshot::channel();
        self.inner
            .commands
            .send(make(reply))
            .await
            .map_err(|_| Error::Stopped)?;
        answer.await.map_err(|_| Error::Stopped)
    }
}
