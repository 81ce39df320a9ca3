//! The application's interface to a running node.

mod carrier;
mod radio;
mod roles;
mod services;
mod stream;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{broadcast, mpsc, oneshot};
use tokio::time::Instant;
use tom_core::api::DeliveryId;
use tom_core::api::Policy;
use tom_core::identity::PublicKey;
use tom_core::report::{MessagePath, PeerInfo};
use tom_core::wire::{Class, Handle, MessageId};
use tom_engine::api::{self, Hex, Recipient, Reply, Request, TypedRequest, request};
use tom_engine::{Invite, Peer, Port};

use crate::builder::Builder;
use crate::error::Error;
use crate::event::{ApiEvents, Broadcast, Broadcasts};
use crate::message::{Inbox, Messages};
use crate::pump::{Command, Pump, SendRequest, Shortcut};
use crate::sending::{Delivery, Sending};
use crate::status::{Report, Waiting};
pub use carrier::Attachment;
#[cfg(feature = "local-api")]
pub(crate) use services::Farewell;
pub use services::{Incoming, Service};
pub use stream::Stream;

/// How long an invite waits for a port mapping. All three protocols are tried within this time.
const ROUTER_PATIENCE: Duration = Duration::from_secs(10);
/// How often it asks whether the mapping is there.
const ASK_AGAIN: Duration = Duration::from_millis(50);
/// How long a node that stops gives the resets of its streams to leave.
const RESET_GRACE: Duration = Duration::from_millis(200);

/// A running node. Clones share it, and it stops when the last one is dropped.
///
/// ```no_run
/// # use tom_tokio as tom;
/// # async fn example(address: tom::Address) -> Result<(), tom::Error> {
/// let node = tom::Client::start().await?;
/// node.deliver(address, b"hi").await?;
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
    pub(crate) sends: mpsc::Sender<SendRequest>,
    pub(crate) shortcut: Shortcut,
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) events: broadcast::WeakSender<api::Event>,
    /// Counts the streams of events in this process.
    pub(crate) streams: std::sync::Weak<()>,
    pub(crate) broadcasts: broadcast::WeakSender<Broadcast>,
}

/// A message to send, with its options.
#[derive(Clone, Debug)]
pub struct Outgoing {
    pub(crate) to: PublicKey,
    /// Where the recipient is, if it was given by its invite.
    pub(crate) peer: Option<Box<Peer>>,
    pub(crate) bytes: Vec<u8>,
    pub(crate) lifetime: Option<Duration>,
    pub(crate) class: Class,
    pub(crate) trace: bool,
    pub(crate) port: Port,
    pub(crate) policy: Option<Policy>,
    pub(crate) manner: tom_engine::Manner,
}

impl Outgoing {
    /// Creates a message with normal priority and the longest lifetime, nearly 24 hours.
    pub fn new(to: PublicKey, bytes: impl Into<Vec<u8>>) -> Self {
        Self {
            to,
            peer: None,
            bytes: bytes.into(),
            lifetime: None,
            class: Class::Normal,
            trace: false,
            port: Port::default(),
            policy: None,
            manner: tom_engine::Manner::default(),
        }
    }

    /// The same for a recipient that may have an invite, by which the node then joins.
    #[doc(hidden)]
    pub fn for_recipient(to: Recipient, bytes: impl Into<Vec<u8>>) -> Self {
        Self {
            peer: to.peer.map(Box::new),
            ..Self::new(to.address, bytes)
        }
    }

    /// Sets the lifetime, from 1 s to 23 h 55 min. No node holds the message for longer.
    #[must_use]
    pub fn lifetime(mut self, lifetime: Duration) -> Self {
        self.lifetime = Some(lifetime);
        self
    }

    /// Sets the message's priority, both at this node and at relays.
    #[must_use]
    pub fn class(mut self, class: Class) -> Self {
        self.class = class;
        self
    }

    /// Sends the message to a named port. It arrives only once the recipient has opened that port to this node.
    #[must_use]
    pub fn port(mut self, port: Port) -> Self {
        self.port = port;
        self
    }

    /// Lets the message wait, and perhaps expire, rather than leave without hybrid encryption.
    #[must_use]
    pub fn require_hybrid(mut self, is_required: bool) -> Self {
        self.policy = is_required.then_some(Policy::Require);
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
    /// If another node, such as `tom node`, runs with that identity, this one gets an identity of its own in the
    /// folder `programs` of the data directory, and takes the other as its first contact.
    ///
    /// # Errors
    /// The identity file is unusable, or no socket can be opened.
    pub async fn start() -> Result<Self, Error> {
        Self::builder().start().await
    }

    /// Returns a builder, which starts a node with other settings.
    #[must_use]
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// This node's address, to be given to others.
    #[must_use]
    pub fn address(&self) -> PublicKey {
        self.inner.address
    }

    /// The local address to which the node's UDP socket is bound.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.inner.local
    }

    /// Sends a message, and returns only with the recipient's proof. `to` is an [`Address`](crate::Address), an
    /// [`Invite`] or a [`Peer`], or the text of one. The last two say where the recipient is, so they need no other
    /// first contact.
    ///
    /// # Errors
    /// [`Error::Unproven`] if no proof has come within [10 s by default](Builder::patience). Otherwise as
    /// [`Client::send`], or `to` is malformed.
    pub async fn deliver(
        &self,
        to: impl ToString,
        bytes: impl AsRef<[u8]>,
    ) -> Result<Delivery, Error> {
        let message = Outgoing::for_recipient(to.to_string().parse()?, bytes.as_ref());
        let delivery = self.submit(message).await?.wait(self.inner.patience).await;
        if delivery.is_delivered() {
            Ok(delivery)
        } else {
            Err(Error::Unproven(delivery))
        }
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

    /// Returns as soon as the node has accepted the message. It waits while the recipient's share of the outbox is full. With a
    /// [store](Builder::store), an accepted message is durable, so it also waits for the disk.
    ///
    /// # Errors
    /// As [`Client::send`]. With a store, also if [all the room](Builder::max_waiting) is used and none of this
    /// recipient's messages has left for two seconds. If the disk takes nothing for 30 s, the code is `not_stored`: the
    /// message may still leave, unless the node stops first.
    pub async fn submit(&self, message: Outgoing) -> Result<Sending, Error> {
        self.enqueue(message).await.await
    }

    /// Fixes a message's place in the order of sending. The future in the result waits until it is accepted.
    pub(crate) async fn enqueue(
        &self,
        message: Outgoing,
    ) -> impl Future<Output = Result<Sending, Error>> + use<> {
        let since = Instant::now();
        let (reply, answer) = oneshot::channel();
        let request = SendRequest { message, reply };
        if let Some(request) = self.inner.shortcut.send_if_alone(request) {
            let _the_answer_tells = self.inner.sends.send(request).await;
        }
        async move {
            let (id, progress) = answer.await.map_err(|_| Error::Stopped)??;
            Ok(Sending {
                id,
                since,
                progress,
            })
        }
    }

    /// Returns a stream of the incoming messages on the default port. With several streams, each message goes to one of
    /// them.
    #[must_use]
    pub fn messages(&self) -> Messages {
        Messages::new(self.inner.inbox.clone(), (Port::default(), None))
    }

    /// Returns a stream of one sender's messages. While it exists, [`Client::messages`] does not get them.
    #[must_use]
    pub fn messages_from(&self, from: PublicKey) -> Messages {
        Messages::new(self.inner.inbox.clone(), (Port::default(), Some(from)))
    }

    /// Returns a stream of the node's events from now on. Each stream gets every event.
    ///
    /// It begins with the ends that no program has seen of the messages from before the node's start. An end that it has
    /// returned counts as seen, so [`request::Outcomes`] does not list it.
    #[must_use]
    pub fn api_events(&self) -> ApiEvents {
        self.events_for(self.inner.streams.upgrade())
    }

    /// The same for a client of the local API, which may be any of the node's programs. It sees no outcome.
    #[cfg(feature = "local-api")]
    pub(crate) fn relayed_events(&self) -> ApiEvents {
        self.events_for(None)
    }

    fn events_for(&self, owner: Option<Arc<()>>) -> ApiEvents {
        let live = subscribe(&self.inner.events);
        ApiEvents::new(live, self.inner.commands.downgrade(), owner)
    }

    /// Returns a stream of the open network's broadcasts from now on. [`request::Broadcast`] sends one.
    #[must_use]
    pub fn broadcasts(&self) -> Broadcasts {
        Broadcasts(subscribe(&self.inner.broadcasts))
    }

    /// Makes any [request](mod@request) of the vocabulary that all languages share, and waits for its reply. The reply has the
    /// type that the request names, such as a list of groups for [`request::Groups`].
    ///
    /// # Errors
    /// The request has failed, or the node was shut down.
    pub async fn request<R: TypedRequest>(&self, request: R) -> Result<R::Reply, Error> {
        let reply = self.call(Into::<Request>::into(request)).await?;
        // A running node always answers with the type that the request names.
        R::reply_in(reply).ok_or(Error::Stopped)
    }

    /// Like [`Client::request`], for a request that is chosen at run time. The reply is an enum of all replies.
    ///
    /// # Errors
    /// The request has failed, or the node was shut down.
    pub async fn call(&self, request: impl Into<Request>) -> Result<Reply, Error> {
        let request = request.into();
        if matches!(&request, Request::Invite(invite) if invite.at.is_empty()) {
            let end = Instant::now() + ROUTER_PATIENCE;
            while !self.in_pump(Pump::prepare_invite).await? && Instant::now() < end {
                tokio::time::sleep(ASK_AGAIN).await;
            }
        }
        Command::call(&self.inner.commands, request).await
    }

    /// Tells the sender of a message that it was read, as [`Message::read`](crate::Message::read)
    /// does.
    ///
    /// # Errors
    /// The node has no room for the receipt now, or was shut down.
    pub async fn read(&self, from: PublicKey, id: DeliveryId) -> Result<(), Error> {
        self.call(request::Read::new(from.into(), id.into()))
            .await
            .map(drop)
    }

    /// The attempts made for one of this node's messages, or `None` if the node has forgotten it.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn message_path(&self, id: MessageId) -> Result<Option<MessagePath>, Error> {
        self.in_pump(move |pump| pump.engine.message_path(id)).await
    }

    /// Returns a snapshot of the node: its links, counters, role and more.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn report(&self) -> Result<Report, Error> {
        self.in_pump(Pump::report).await
    }

    /// The messages of this node that are under way, oldest first.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn outbox(&self) -> Result<Vec<Waiting>, Error> {
        self.in_pump(|pump| Waiting::all(&mut pump.engine)).await
    }

    /// Recalls a message. The node stops sending it, and its holders delete it. A message that has arrived stays with
    /// its recipient.
    ///
    /// # Errors
    /// No message with this id is under way, or the node was shut down.
    pub async fn recall(&self, id: MessageId) -> Result<(), Error> {
        self.call(request::Recall::new(id.into())).await.map(drop)
    }

    /// The peer records that this node knows: its neighbours, a sample of other nodes, and the results of the last
    /// lookup.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn known_peers(&self) -> Result<Vec<PeerInfo>, Error> {
        self.in_pump(|pump| pump.engine.core().known_peers()).await
    }

    /// Asks along the ring for the peer record of a handle, or else for those of a few nodes near it. They appear in
    /// [`Client::known_peers`] within seconds. Messages need no lookup.
    ///
    /// # Errors
    /// The node is not in the open network, knows nobody to ask, or was shut down.
    pub async fn look_up(&self, handle: Handle) -> Result<(), Error> {
        self.call(request::LookUp::new(Hex(handle.0.into())))
            .await
            .map(drop)
    }

    /// Stays connected with a peer from now on: dials it now and whenever it is lost.
    ///
    /// # Errors
    /// The limit of such peers is reached, or the node was shut down.
    pub async fn keep(&self, peer: &Peer) -> Result<(), Error> {
        self.call(request::Keep::new(peer.to_string()))
            .await
            .map(drop)
    }

    /// Like [`Builder::join`], for a running node: it dials the maker of the invite until they answer.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn join(&self, invite: Invite) -> Result<(), Error> {
        Ok(self.in_pump(|pump| pump.engine.join(invite.peer)).await??)
    }

    /// Dials a peer once, unless it is linked already. Returns whether there is a link now. A lost link is not dialled
    /// again.
    ///
    /// # Errors
    /// The node was shut down.
    pub async fn dial(&self, peer: &Peer) -> Result<bool, Error> {
        let dialled = self.request(request::Dial::new(peer.to_string())).await?;
        Ok(dialled.ok)
    }

    /// Gives undelivered messages and recalls to holders for up to 2 s, stops the node and tells its neighbours. Those messages also
    /// wait in the [store](Builder::store) for the next start. Without a store, those that nobody holds are lost;
    /// [`request::Deposit`] says beforehand whether there are any.
    ///
    /// With a store, it first confirms what [`Messages::next`] has last returned to this task, unless that stream was
    /// dropped. The loops of other tasks get up to 5 s to finish their messages, and no further ones.
    pub async fn shutdown(self) {
        if let Some(loops) = &self.inner.inbox.loops {
            loops.finish().await;
        }
        if self
            .request(request::Deposit::new())
            .await
            .is_ok_and(|done| !done.ok)
        {
            tracing::info!(
                "the node stops with messages that no other node holds, or with recalls that are not confirmed"
            );
        }
        if !crate::flavour::ROUTER
            && self
                .in_pump(|pump| pump.engine.reset_streams())
                .await
                .unwrap_or(false)
        {
            // Closing a link discards what it has not sent.
            tokio::time::sleep(RESET_GRACE).await;
        }
        let _ended_already = Command::ask(&self.inner.commands, Command::Shutdown).await;
    }

    pub(crate) async fn in_pump<T: Send + 'static>(
        &self,
        function: impl FnOnce(&mut Pump) -> T + Send + 'static,
    ) -> Result<T, Error> {
        Command::run(&self.inner.commands, function).await
    }
}

/// After the node has stopped, the stream is closed.
fn subscribe<T: Clone>(sender: &broadcast::WeakSender<T>) -> broadcast::Receiver<T> {
    sender
        .upgrade()
        .unwrap_or_else(|| broadcast::Sender::new(1))
        .subscribe()
}
