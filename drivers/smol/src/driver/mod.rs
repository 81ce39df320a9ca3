//! The node's loop: one future that owns engine, links, socket and time. Spec: driver.
//!
//! Each round feeds all inputs before it drains outputs. Frames for one neighbour then share a datagram, and
//! datagrams share a system call.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the loop |
//! | `start.rs` | settings, and the first inputs |
//! | `feed.rs` | packets and orders become inputs |
//! | `drain.rs` | outputs become packets, dials and messages |
//! | `punch.rs` | hole punching |
//! | `nat64.rs` | IPv4 peers from an IPv6-only network |

mod drain;
mod feed;
mod nat64;
mod punch;
mod start;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use async_channel::{Receiver, Sender};
use async_io::{Async, Timer};
use futures_lite::{FutureExt, Stream};
use tom_core::Node;
use tom_core::api::{DeliveryId, Input, LinkId, MessageState};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_host::{Identity, clock};
use tom_udp::Extras;

use crate::client::{Message, Order, Post};
use crate::endpoint::Endpoint;
use crate::socket::{Intake, Socket};

/// The maximum number of orders per round.
const ORDERS: usize = 64;
/// How often the wall clock and the NAT64 prefix are read.
const LOOK_AGAIN: Span = Span::from_secs(60);

/// A node that runs while its [`run`](Self::run) is polled.
#[derive(Debug)]
#[must_use = "a node runs while `run` is polled"]
pub struct Driver {
    engine: Node<Heap, Identity>,
    links: Endpoint<Identity>,
    /// Each neighbour, and the address that the engine knows for it.
    peers: BTreeMap<LinkId, (PublicKey, SocketAddr)>,
    socket: Async<Socket>,
    extras: Extras<Async<Socket>>,
    /// Set while extra sockets are open.
    sweep_due: Option<Instant>,
    nat64: nat64::Nat64,
    intake: Intake,
    /// The socket would block.
    stuck: bool,
    orders: Pin<Box<Receiver<Order>>>,
    taken: Pin<Box<Receiver<DeliveryId>>>,
    messages: Sender<Message>,
    /// Messages the engine has no room for: one round's at most, since no orders are taken meanwhile.
    held: VecDeque<Post>,
    watched: BTreeMap<MessageId, Sender<Result<MessageState, Refusal>>>,
    /// The advertised addresses.
    told: Vec<SocketAddr>,
    /// A buffer that holds any output.
    buf: Vec<u8>,
    now: Instant,
    clock_due: Instant,
    timer: Timer,
    /// When the timer wakes the loop.
    alarm: Option<Instant>,
}

/// What woke the loop.
enum Woken {
    /// The socket, the timer, or a message was taken.
    Something(Option<DeliveryId>),
    Order(Order),
    /// Every client is gone.
    End,
}

impl Driver {
    /// Runs the node until its last [`Client`](crate::Client) is gone. Spawn it on any executor.
    pub async fn run(mut self) {
        loop {
            let busy = self.round();
            let woken = if busy {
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
                Woken::Order(order) => self.order(order),
                Woken::End => return,
            }
        }
    }

    /// Feeds pending inputs and drains outputs. Returns true if there may be more.
    fn round(&mut self) -> bool {
        // Once: while this is worked on more comes, and is there without waiting for it.
        let busy = self.read();
        while let Ok(id) = self.taken.try_recv() {
            self.taken(id);
        }
        self.send_held();
        for _ in 0..ORDERS {
            if !self.held.is_empty() {
                break;
            }
            let Ok(order) = self.orders.try_recv() else {
                break;
            };
            self.order(order);
        }
        self.tick();
        self.drain();
        self.flush();
        busy
    }

    fn poll_woken(&mut self, cx: &mut Context<'_>) -> Poll<Woken> {
        if self.held.is_empty()
            && let Poll::Ready(order) = self.orders.as_mut().poll_next(cx)
        {
            return Poll::Ready(order.map_or(Woken::End, Woken::Order));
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

    /// Ticks the engine and the links if they are due.
    fn tick(&mut self) {
        if self.clock_due <= self.now {
            self.tell_time();
            self.refresh_nat64();
        }
        self.sweep_if_due();
        // Progress (DRV-3) ends these; the bound only keeps a bug from becoming a spin.
        for _ in 0..1_000 {
            if self.links.deadline().is_none_or(|due| due > self.now) {
                break;
            }
            self.links.tick(self.now);
            self.link_events();
        }
        for _ in 0..1_000 {
            if self
                .engine
                .next_deadline()
                .is_none_or(|due| due.at > self.now)
            {
                break;
            }
            self.engine.handle_input(self.now, Input::Tick);
            self.drain();
        }
    }

    /// Sets the timer to the next deadline. An earlier timer stays, because a spurious wake-up is cheaper
    /// than a reset.
    fn arm(&mut self) {
        let engine = self.engine.next_deadline().map(|due| due.at);
        let all = engine.into_iter().chain(self.links.deadline());
        let due = all.chain(self.sweep_due).fold(self.clock_due, Instant::min);
        if self.alarm.is_some_and(|alarm| alarm <= due) {
            return;
        }
        // At least a millisecond, so that a deadline that does not move cannot spin.
        let wait = due.since(self.now).as_millis().max(1);
        self.timer.set_after(Duration::from_millis(wait));
        self.alarm = Some(self.now.plus(Span::from_millis(wait)));
    }
}
