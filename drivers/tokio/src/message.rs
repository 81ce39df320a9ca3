//! Incoming messages, and the inbox where they wait until the application confirms them.
//!
//! Without a store, the sender gets its proof when the application confirms the message. With a store, it gets the
//! proof once the message is durable or [handled](Held::take_handled), and an unconfirmed message is still here after
//! a crash. The engine bounds the inbox and refuses messages while it is full.

mod loops;

use std::fmt;
use std::ops::Deref;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures_util::task::AtomicWaker;
use tokio::sync::{Notify, mpsc, oneshot};
use tom_core::api::DeliveryId;
use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_core::wire::{Class, TraceEntry};
use tom_engine::Port;
use tom_engine::api::request::Read;
use tom_engine::sorted::LargeMap;
use tom_host::clock;

use crate::error::Error;
use crate::lock::lock;
use crate::pump::Command;
use crate::pump::Durable;
use loops::Loops;

/// A decrypted and authenticated message.
#[derive(Clone)]
pub struct Message {
    /// The message's id, which no other sender can use. It displays as the [`Id`](crate::api::Id) that its sender sees.
    pub id: DeliveryId,
    /// The authenticated sender.
    pub from: PublicKey,
    /// The port that the message was sent to.
    pub port: Port,
    /// The payload.
    pub bytes: Vec<u8>,
    /// When the message was written, by the sender's clock. It is the time of arrival for a small device, and if the
    /// time is not known. It is too early if the sender chose a lifetime of over an hour.
    pub written: SystemTime,
    /// False if the message arrived in the last hour of its life. Its expiry then does not tell when it was written.
    pub is_written_known: bool,
    /// When the message expires, by the sender's clock.
    pub ends: SystemTime,
    /// Whether the message came in a session. It is false for a 0-RTT message. An attacker who later steals this node's
    /// identity could decrypt such a message, and it may be delivered again after a restart.
    pub in_session: bool,
    /// Whether the message would stay secret against a quantum computer.
    pub protection: crate::Protection,
    /// The message's priority.
    pub class: Class,
    /// The neighbour that handed the message over: the sender itself, or a relay.
    pub neighbour: PublicKey,
    /// Whether the application already has a message that the same sender wrote later. The node holds later messages
    /// back for five seconds while an earlier one is missing.
    pub late: bool,
    relays: Vec<Relay>,
    /// `ends` on the monotonic clock, since this machine's wall clock may be wrong.
    expiry: tom_core::time::Instant,
    commands: mpsc::WeakSender<Command>,
}

/// A relay that named itself on the path of a traced message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Relay {
    /// The first four bytes of the relay's handle.
    pub handle: [u8; 4],
    /// How long the relay says it held the message, capped at 65.535 s.
    pub held: Duration,
}

impl Message {
    pub(crate) fn new(message: tom_engine::Message, commands: mpsc::WeakSender<Command>) -> Self {
        let time = |unix: UnixTime| UNIX_EPOCH + Duration::from_secs(unix.as_secs());
        let relay = |entry: &TraceEntry| Relay {
            handle: entry.handle,
            held: Duration::from_millis(entry.ms.into()),
        };
        Self {
            id: message.id,
            from: message.from,
            port: message.port,
            bytes: message.payload,
            written: time(message.written),
            is_written_known: message.is_written_known,
            ends: time(message.ends),
            in_session: message.in_session,
            protection: message.protection,
            class: message.class,
            neighbour: message.neighbour,
            late: message.late,
            relays: message.relays.iter().map(relay).collect(),
            expiry: message.expiry,
            commands,
        }
    }

    /// The relays that the message crossed, in order, if the sender asked for a trace. The relays' claims are not
    /// verified.
    pub fn relays(&self) -> impl Iterator<Item = Relay> + '_ {
        self.relays.iter().copied()
    }

    /// The payload as text. Invalid UTF-8 becomes U+FFFD.
    #[must_use]
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(&self.bytes)
    }

    /// Whether the message is empty and has expired, like a `tom trace` that arrived while nobody listened.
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
        let read = Read::new(self.from.into(), self.id.into());
        Command::call(&commands, read.into()).await.map(drop)
    }
}

impl fmt::Debug for Message {
    /// Shows the sender and the length, never the payload.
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
pub(crate) struct Inbox {
    inner: Mutex<Inner>,
    arrived: Notify,
    pub(crate) pump: AssertUnwindSafe<AtomicWaker>,
    /// Only if the node stores its messages.
    pub(crate) loops: Option<Loops>,
}

/// A message that the application has confirmed.
#[derive(Debug)]
pub(crate) struct Confirmed {
    pub(crate) id: DeliveryId,
    pub(crate) how: Taken,
}

/// How a message was confirmed.
#[derive(Debug)]
pub(crate) enum Taken {
    /// The program may have yet to handle it.
    InMemory,
    /// The same, and somebody waits until the confirmation is durable.
    ForGood(oneshot::Sender<Durable>),
    Handled,
}

/// A port, and one sender or all others.
type Filter = (Port, Option<PublicKey>);

#[derive(Debug, Default)]
struct Inner {
    /// Keyed by order of arrival. A message that is put back keeps its key.
    waiting: LargeMap<u64, Message>,
    /// How many have arrived.
    arrived: u64,
    /// How many are handed out and not confirmed yet.
    held: usize,
    confirmed: Vec<Confirmed>,
    /// The number of streams of each kind.
    streams: LargeMap<Filter, usize>,
    closed: bool,
}

impl Inner {
    /// The next message from this sender; without one, from any that has no stream of its own.
    fn next(&mut self, (port, from): Filter) -> Option<(u64, Message)> {
        let is_next = |message: &Message| match from {
            _ if message.port != port => false,
            Some(from) => message.from == from,
            None => !self.streams.contains_key(&(port, Some(message.from))),
        };
        let (&at, _) = self.waiting.iter().find(|(_, message)| is_next(message))?;
        let message = self.waiting.remove(&at)?;
        self.held += 1;
        Some((at, message))
    }
}

impl Inbox {
    pub(crate) fn new(is_stored: bool) -> Self {
        Self {
            loops: is_stored.then(Loops::default),
            ..Self::default()
        }
    }

    pub(crate) fn put(&self, message: Message) {
        let mut inner = lock(&self.inner);
        inner.arrived += 1;
        let at = inner.arrived;
        inner.waiting.insert(at, message);
        drop(inner);
        self.arrived.notify_waiters();
    }

    /// The messages confirmed since the last call.
    pub(crate) fn drain_confirmed(&self, into: &mut Vec<Confirmed>) {
        into.append(&mut lock(&self.inner).confirmed);
    }

    /// The number of unconfirmed messages, without expired traces.
    pub(crate) fn waiting(&self) -> usize {
        let inner = lock(&self.inner);
        let waiting = inner
            .waiting
            .values()
            .filter(|message| !message.is_old_probe());
        waiting.count() + inner.held
    }

    pub(crate) fn close(&self) {
        lock(&self.inner).closed = true;
        self.arrived.notify_waiters();
    }

    async fn closed(&self) {
        loop {
            let changed = self.arrived.notified();
            if lock(&self.inner).closed {
                return;
            }
            changed.await;
        }
    }

    pub(crate) fn confirm(&self, id: DeliveryId, how: Taken) {
        lock(&self.inner).confirmed.push(Confirmed { id, how });
        self.pump.wake();
    }
}

/// The messages that arrive at a node. Several streams of one node share them: each message goes to
/// one of them.
#[derive(Debug)]
pub struct Messages {
    stream: Arc<Stream>,
    /// The place of the message that `next` has returned and not confirmed.
    turn: Option<u64>,
}

impl Clone for Messages {
    /// The clone is a loop of its own, and never confirms a message of this one.
    fn clone(&self) -> Self {
        Self {
            stream: self.stream.clone(),
            turn: None,
        }
    }
}

impl Drop for Messages {
    fn drop(&mut self) {
        // A `?` drops the stream just as a `break` does.
        self.end_turn(false);
    }
}

/// A stream for one sender takes precedence over the general streams.
#[derive(Debug)]
struct Stream {
    filter: Filter,
    inbox: Arc<Inbox>,
}

impl Drop for Stream {
    fn drop(&mut self) {
        let mut inner = lock(&self.inbox.inner);
        if let Some(count) = inner.streams.get_mut(&self.filter) {
            *count -= 1;
            if *count == 0 {
                inner.streams.remove(&self.filter);
            }
        }
        drop(inner);
        self.inbox.arrived.notify_waiters();
    }
}

impl Messages {
    pub(crate) fn new(inbox: Arc<Inbox>, filter: Filter) -> Self {
        *lock(&inbox.inner).streams.entry(filter).or_default() += 1;
        let stream = Arc::new(Stream { filter, inbox });
        Self { stream, turn: None }
    }

    /// How many other streams share these messages. Clones of this stream do not count.
    #[must_use]
    pub fn others(&self) -> usize {
        let inner = lock(&self.stream.inbox.inner);
        let all = inner.streams.get(&self.stream.filter);
        all.map_or(0, |count| count.saturating_sub(1))
    }

    /// Returns the next message, or `None` once the node is shut down. Safe to cancel.
    ///
    /// With a [store](crate::Builder::store), the message is confirmed when this stream is asked for the next one, or by
    /// [`Client::shutdown`](crate::Client::shutdown). If the stream is dropped before that, as by `?` or a panic, the
    /// message comes again. So read a single one with [`Self::next_held`] and [`Held::take`].
    ///
    /// Without a store it is confirmed at once, since its sender has no proof until then.
    pub async fn next(&mut self) -> Option<Message> {
        let held = self.next_held().await?;
        let inbox = &self.stream.inbox;
        let Some(loops) = &inbox.loops else {
            return Some(held.take());
        };
        let message = Message::clone(&held);
        self.turn = loops.begin_turn(held);
        if self.turn.is_none() {
            // A program may end with its loop, and the last confirmations must reach the store first.
            inbox.closed().await;
            return None;
        }
        Some(message)
    }

    fn end_turn(&mut self, is_handled: bool) {
        if let (Some(at), Some(loops)) = (self.turn.take(), &self.stream.inbox.loops) {
            loops.end_turn(at, is_handled);
        }
    }

    /// Returns the next message without confirming it. Save it, then call [`Held::take_handled`]: a crash in between
    /// repeats the message instead of losing it. Safe to cancel.
    pub async fn next_held(&mut self) -> Option<Held> {
        self.end_turn(true);
        let inbox = &self.stream.inbox;
        loop {
            let arrived = inbox.arrived.notified();
            tokio::pin!(arrived);
            // Register before checking, so that no arrival is missed.
            arrived.as_mut().enable();
            {
                let mut inner = lock(&inbox.inner);
                if let Some((at, message)) = inner.next(self.stream.filter) {
                    return Some(Held {
                        message: Some(message),
                        at,
                        inbox: inbox.clone(),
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

/// An unconfirmed message. If dropped, it returns to its position in the inbox.
#[derive(Debug)]
pub struct Held {
    /// `None` only while being dropped.
    message: Option<Message>,
    at: u64,
    inbox: Arc<Inbox>,
}

impl Held {
    /// Confirms that the application has the message safely. Spec DRV-12.
    #[must_use]
    pub fn take(self) -> Message {
        self.confirm(Taken::InMemory)
    }

    /// Confirms a message that the program has finished with, so that no crash can lose it. Its proof does not wait for
    /// the [store](crate::Builder::store), and while messages are handled within 10 ms, most are never written there.
    pub fn take_handled(self) {
        self.confirm(Taken::Handled);
    }

    /// Confirms the message and waits until the [store](crate::Builder::store) has recorded that. If the process is
    /// killed earlier, the message comes again with the same id. So may one that arrived while the disk was full.
    ///
    /// # Errors
    /// The node was shut down before the confirmation was durable, or its store has taken nothing for 30 s. The message
    /// is confirmed all the same.
    pub async fn take_for_good(self) -> Result<Message, Error> {
        let (gone, sure) = oneshot::channel();
        let message = self.confirm(Taken::ForGood(gone));
        sure.await.map_err(|_| Error::Stopped)??;
        Ok(message)
    }

    #[expect(clippy::expect_used, reason = "there is a message until this call")]
    fn confirm(mut self, how: Taken) -> Message {
        let message = self.message.take().expect("a held message");
        self.inbox.confirm(message.id, how);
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
        let mut inner = lock(&self.inbox.inner);
        inner.held -= 1;
        if let Some(message) = self.message.take() {
            inner.waiting.insert(self.at, message);
            drop(inner);
            self.inbox.arrived.notify_waiters();
        }
    }
}

#[cfg(test)]
mod tests;
