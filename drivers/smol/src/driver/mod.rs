//! The node's loop: one future that owns the engine, the sockets and the time. Spec: driver.
//!
//! Each round feeds all inputs before it drains outputs. Frames for one neighbour then share a datagram, and
//! datagrams share a system call.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the loop |
//! | `start.rs` | settings, and the first inputs |
//! | `packets.rs` | the sockets' packets |
//! | `application.rs` | the clients' commands, and what they get back |
//! | `punch.rs` | hole punching |
//! | `nat64.rs` | IPv4 peers from an IPv6-only network |

mod application;
mod nat64;
mod packets;
mod punch;
mod start;

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use async_channel::{Receiver, Sender};
use async_io::{Async, Timer};
use futures_lite::{FutureExt, Stream};
use tom_core::api::{DeliveryId, MessageState, Protection};
use tom_core::error::Refusal;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_engine::Engine;
use tom_engine::api::{Event, Reply, RequestError, RequestId};
use tom_host::{Identity, clock};
use tom_udp::Extras;

use crate::client::{Broadcast, Command, Message};
use crate::socket::{Intake, Socket};

/// The maximum number of commands per round.
const COMMANDS_PER_ROUND: usize = 64;
/// How often the wall clock and the NAT64 prefix are read.
const CLOCK_INTERVAL: Span = Span::from_secs(60);

/// A node that runs while its [`run`](Self::run) is polled.
#[derive(Debug)]
#[must_use = "a node runs while `run` is polled"]
pub struct Driver {
    engine: Engine<Identity>,
    socket: Async<Socket>,
    extras: Extras<Async<Socket>>,
    /// Set while extra sockets are open.
    sweep_due: Option<Instant>,
    nat64: nat64::Nat64,
    intake: Intake,
    /// The socket would block.
    stuck: bool,
    commands: Pin<Box<Receiver<Command>>>,
    taken: Pin<Box<Receiver<DeliveryId>>>,
    messages: Sender<(Message, Protection)>,
    events: Sender<Event>,
    broadcasts: Sender<Broadcast>,
    /// Those whose messages wait for room.
    senders: BTreeMap<RequestId, Settled>,
    watched: BTreeMap<MessageId, Settled>,
    calls: BTreeMap<RequestId, Sender<Result<Reply, RequestError>>>,
    now: Instant,
    clock_due: Instant,
    timer: Timer,
    /// When the timer wakes the loop.
    alarm: Option<Instant>,
}

/// Tells a sender what has become of its message.
type Settled = Sender<Result<MessageState, Refusal>>;

/// What woke the loop.
enum Woken {
    /// The socket, the timer, or a message was taken.
    Something(Option<DeliveryId>),
    Command(Command),
    /// Every client is gone.
    End,
}

impl Driver {
    /// Runs the node until its last [`Client`](crate::Client) is gone. Spawn it on any executor.
    pub async fn run(mut self) {
        loop {
            let busy = self.round();
            // Packets that keep coming must not keep a node without clients running.
            let woken = if busy && !self.commands.is_closed() {
                // Others on this thread have their turn too.
                futures_lite::future::yield_now().await;
                Woken::Something(None)
            } else {
                self.arm();
                poll_fn(|cx| self.poll_woken(cx)).await
            };
            self.now = clock::now();
            match woken {
                Woken::Something(None) => {}
                Woken::Something(Some(id)) => self.taken(id),
                Woken::Command(command) => self.command(command),
                Woken::End => break,
            }
        }
        self.engine.announce_stop(self.now);
        self.flush();
    }

    /// Feeds pending inputs and drains outputs. Returns true if there may be more.
    fn round(&mut self) -> bool {
        self.cancel_abandoned_sends();
        // Once: while this is worked on more comes, and is there without waiting for it.
        let busy = self.read();
        while let Ok(id) = self.taken.try_recv() {
            self.taken(id);
        }
        for _ in 0..COMMANDS_PER_ROUND {
            let Ok(command) = self.commands.try_recv() else {
                break;
            };
            self.command(command);
        }
        self.tick();
        self.flush();
        busy
    }

    fn poll_woken(&mut self, cx: &mut Context<'_>) -> Poll<Woken> {
        if let Poll::Ready(command) = self.commands.as_mut().poll_next(cx) {
            return Poll::Ready(command.map_or(Woken::End, Woken::Command));
        }
        if let Poll::Ready(id) = self.taken.as_mut().poll_next(cx) {
            return Poll::Ready(id.map_or(Woken::End, |id| Woken::Something(Some(id))));
        }
        let fired = self.timer.poll(cx).is_ready();
        if fired {
            self.alarm = None;
        }
        let writable = self.stuck && self.socket.poll_writable(cx).is_ready();
        let readable = |extra: &Async<Socket>| extra.poll_readable(cx).is_ready().then_some(());
        let extra = self.extras.read(readable).is_some();
        if fired || writable || extra || self.socket.poll_readable(cx).is_ready() {
            return Poll::Ready(Woken::Something(None));
        }
        Poll::Pending
    }

    /// Ticks the engine if it is due.
    fn tick(&mut self) {
        if self.clock_due <= self.now {
            self.tell_time();
            self.refresh_nat64();
        }
        self.sweep_if_due();
        // Progress (DRV-3) ends this; the bound only keeps a bug from becoming a spin.
        for _ in 0..1_000 {
            if self.engine.deadline().is_none_or(|due| due > self.now) {
                break;
            }
            self.engine.tick(self.now);
            self.drain();
        }
    }

    /// Sets the timer to the next deadline. An earlier timer stays, because a spurious wake-up is cheaper
    /// than a reset.
    fn arm(&mut self) {
        let due = self
            .engine
            .deadline()
            .into_iter()
            .chain(self.sweep_due)
            .fold(self.clock_due, Instant::min);
        if self.alarm.is_some_and(|alarm| alarm <= due) {
            return;
        }
        // At least a millisecond, so that a deadline that does not move cannot spin.
        let wait = due.since(self.now).as_millis().max(1);
        self.timer.set_after(Duration::from_millis(wait));
        self.alarm = Some(self.now.plus(Span::from_millis(wait)));
    }
}
