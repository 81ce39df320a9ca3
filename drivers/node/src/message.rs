//! Messages that arrived, and the shelf they wait on until the application takes them.
//!
//! Without a store a message is acknowledged to its sender when the application takes it, not when it
//! arrived: what was never taken was never delivered. With one it is acknowledged when it is on disk, and
//! after a crash it waits here again. What waits is bounded by the engine's inbox, which refuses more
//! while it is full.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use tokio::sync::{Notify, mpsc, oneshot};
use tom_core::identity::PublicKey;
use tom_core::output::DeliveryId;
use tom_core::wire::Class;
use tom_host::clock;

use crate::error::Error;
use crate::pump::Command;

/// A message from somebody, opened and proven to be theirs.
pub struct Message {
    /// Its stable id: the sender's handle and the reference the sender knows it by.
    pub id: DeliveryId,
    /// Who sealed it, proven.
    pub from: PublicKey,
    /// What they wrote.
    pub bytes: Vec<u8>,
    /// When they wrote it, by their clock; earlier than that if they gave it a shorter life than messages have.
    pub written: SystemTime,
    /// When its life ends, by their clock.
    pub ends: SystemTime,
    /// False: it came as a one-shot, which an attacker who later steals this node's identity could
    /// open, and which may come again after a restart of this node.
    pub in_session: bool,
    /// Its priority.
    pub class: Class,
    /// The neighbour it came from: the sender itself, or a relay.
    pub neighbour: PublicKey,
    /// The relays it came over, the first one first, if its sender asked for a trace. Each entry is
    /// what a relay says, and no proof.
    pub declared: Vec<Hop>,
    /// `ends` on the monotonic clock, since this machine's wall clock may be wrong.
    pub(crate) expiry: tom_core::time::Instant,
    pub(crate) commands: mpsc::WeakSender<Command>,
}

/// A relay on a declared path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hop {
    /// The first four bytes of its handle.
    pub relay: [u8; 4],
    /// How long it says it held the message, 65.535 s for that or more.
    pub held: Duration,
}

impl Message {
    /// The bytes as text, with a mark in place of what is not UTF-8.
    #[must_use]
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(&self.bytes)
    }

    /// It is empty and its life is over: a probe for the way here, as `tom trace` sends them, that came while nobody
    /// listened.
    #[must_use]
    pub fn is_old_probe(&self) -> bool {
        self.bytes.is_empty() && self.expiry <= clock::now()
    }

    /// Tells the sender that the message was read. The receipt is a message of its own: it is
    /// sealed, retried, and crosses relays like any other.
    ///
    /// # Errors
    /// The node has no room for the receipt now, or was shut down.
    pub async fn read(&self) -> Result<(), Error> {
        let commands = self.commands.upgrade().ok_or(Error::Stopped)?;
        let (reply, answer) = oneshot::channel();
        let read = Command::Read {
            from: self.from,
            id: self.id,
            reply,
        };
        commands.send(read).await.map_err(|_| Error::Stopped)?;
        answer
            .await
            .map_err(|_| Error::Stopped)?
            .map_err(Error::Refused)
    }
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

/// Where messages wait between the engine and the application.
#[derive(Debug, Default)]
pub(crate) struct Shelf {
    inner: Mutex<Inner>,
    arrived: Notify,
    pub(crate) taken: Notify,
}

/// A message that the application has taken.
#[derive(Debug)]
pub(crate) struct Taken {
    pub(crate) id: DeliveryId,
    /// Told when no crash brings it back.
    pub(crate) gone: Option<oneshot::Sender<()>>,
}

#[derive(Debug, Default)]
struct Inner {
    /// By the order in which they arrived, which those that are put back keep.
    waiting: BTreeMap<u64, Message>,
    /// How many have arrived.
    arrived: u64,
    /// How many are looked at and not taken.
    held: usize,
    taken: Vec<Taken>,
    /// How many streams there are for the messages of a sender alone, and, without one, for those of all others.
    streams: BTreeMap<Option<PublicKey>, usize>,
    closed: bool,
}

impl Inner {
    /// The next message from this sender; without one, from any that has no stream of its own.
    fn next(&mut self, from: Option<PublicKey>) -> Option<(u64, Message)> {
        let is_next = |message: &Message| match from {
            Some(from) => message.from == from,
            None => !self.streams.contains_key(&Some(message.from)),
        };
        let (&at, _) = self.waiting.iter().find(|(_, it)| is_next(it))?;
        let message = self.waiting.remove(&at)?;
        self.held += 1;
        Some((at, message))
    }
}

impl Shelf {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn put(&self, message: Message) {
        let mut inner = self.lock();
        inner.arrived += 1;
        let at = inner.arrived;
        inner.waiting.insert(at, message);
        drop(inner);
        self.arrived.notify_waiters();
    }

    /// The messages taken since the last call.
    pub(crate) fn drain_taken(&self, into: &mut Vec<Taken>) {
        into.append(&mut self.lock().taken);
    }

    /// How many messages are not taken and still of use.
    pub(crate) fn waiting(&self) -> usize {
        let inner = self.lock();
        let waiting = inner.waiting.values().filter(|it| !it.is_old_probe());
        waiting.count() + inner.held
    }

    pub(crate) fn close(&self) {
        self.lock().closed = true;
        self.arrived.notify_waiters();
    }

    pub(crate) fn take(&self, id: DeliveryId, gone: Option<oneshot::Sender<()>>) {
        self.lock().taken.push(Taken { id, gone });
        self.taken.notify_one();
    }
}

/// The messages that arrive at a node. Several streams of one node share them: each message goes to
/// one of them.
#[derive(Clone, Debug)]
pub struct Messages {
    stream: Arc<Stream>,
}

/// While one for a sender is there, that sender's messages go to such streams alone.
#[derive(Debug)]
struct Stream {
    from: Option<PublicKey>,
    shelf: Arc<Shelf>,
}

impl Drop for Stream {
    fn drop(&mut self) {
        let mut inner = self.shelf.lock();
        if let Some(count) = inner.streams.get_mut(&self.from) {
            *count -= 1;
            if *count == 0 {
                inner.streams.remove(&self.from);
            }
        }
        drop(inner);
        self.shelf.arrived.notify_waiters();
    }
}

impl Messages {
    pub(crate) fn new(shelf: Arc<Shelf>, from: Option<PublicKey>) -> Self {
        *shelf.lock().streams.entry(from).or_default() += 1;
        let stream = Arc::new(Stream { from, shelf });
        Self { stream }
    }

    /// How many other streams there are for the same messages, of which each gets a part. Clones of this
    /// one do not count.
    #[must_use]
    pub fn others(&self) -> usize {
        let inner = self.stream.shelf.lock();
        let all = inner.streams.get(&self.stream.from);
        all.map_or(0, |count| count.saturating_sub(1))
    }

    /// The next message, taken: from here its sender is told that it was delivered. `None` when
    /// the node has been shut down and nothing waits. Safe to cancel.
    pub async fn next(&mut self) -> Option<Message> {
        self.next_held().await.map(Held::take)
    }

    /// The next message, not taken yet: store it, then [`Held::take`] it, and a crash in between
    /// costs a repetition instead of a message. Safe to cancel.
    pub async fn next_held(&mut self) -> Option<Held> {
        let shelf = &self.stream.shelf;
        loop {
            let arrived = shelf.arrived.notified();
            tokio::pin!(arrived);
            // Registered before the look, so that no arrival falls between.
            arrived.as_mut().enable();
            {
                let mut inner = shelf.lock();
                if let Some((at, message)) = inner.next(self.stream.from) {
                    return Some(Held {
                        message: Some(message),
                        at,
                        shelf: shelf.clone(),
                    });
                }
                if inner.closed {
                    return None;
                }
            }
            arrived.await;
        }
    }
}

/// A message that was looked at and not taken yet. Dropped as it is, it goes back to where it was.
#[derive(Debug)]
pub struct Held {
    /// `None` only while being dropped.
    message: Option<Message>,
    at: u64,
    shelf: Arc<Shelf>,
}

impl Held {
    /// The application has it safely: its sender is told that it was delivered. Spec DRV-12.
    #[must_use]
    pub fn take(self) -> Message {
        self.take_and_tell(None)
    }

    /// Takes it, and waits until a node with a [store](crate::Builder::store) will never hand it out
    /// again. If this process is killed before, the message comes once more, with the same id.
    ///
    /// # Errors
    /// The node was shut down before that was sure.
    pub async fn take_for_good(self) -> Result<Message, Error> {
        let (gone, sure) = oneshot::channel();
        let message = self.take_and_tell(Some(gone));
        sure.await.map_err(|_| Error::Stopped)?;
        Ok(message)
    }

    #[expect(clippy::expect_used, reason = "there is a message until this call")]
    fn take_and_tell(mut self, gone: Option<oneshot::Sender<()>>) -> Message {
        let message = self.message.take().expect("a held message");
        self.shelf.take(message.id, gone);
        message
    }
}

impl Deref for Held {
    type Target = Message;

    #[expect(
        clippy::expect_used,
        reason = "there is a message until `take` consumes this"
    )]
    fn deref(&self) -> &Message {
        self.message.as_ref().expect("a held message")
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        let mut inner = self.shelf.lock();
        inner.held -= 1;
        if let Some(message) = self.message.take() {
            inner.waiting.insert(self.at, message);
            drop(inner);
            self.shelf.arrived.notify_waiters();
        }
    }
}
