//! The pump: one task that owns the engine, the socket and the time.
//!
//! Each round waits for an event, feeds *all* pending inputs, and then drains the outputs. So frames for one
//! neighbour share a datagram. The pump never waits for the application: incoming messages wait in the bounded inbox,
//! unread events are overwritten, and senders wait on a bounded channel.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the loop |
//! | `feed.rs` | transport events become inputs |
//! | `command.rs` | the application's requests become inputs |
//! | `anchors.rs` | callers that wait for an anchor to be read or set |
//! | `time.rs` | wall time |
//! | `drain.rs` | outputs become sends, dials and deliveries |
//! | `punch.rs` | connectivity checks become inputs |
//! | `records.rs` | records go to the store and come back |
//! | `links.rs`, `addresses.rs` | live links, and the addresses to tell contacts |
//! | `rest.rs` | which idle links rest, and which are closed |
//! | `air/` | the radio |
//! | `early/` | links that carry envelopes before their handshake ends |
//! | `network.rs`, `strays.rs` | a change of this machine's network, and who was cut off by it |

mod addresses;
#[cfg_attr(not(feature = "radio"), path = "no_air.rs")]
pub(crate) mod air;
mod anchors;
mod command;
mod drain;
mod early;
mod feed;
mod links;
mod network;
mod punch;
mod records;
mod rest;
mod strays;
#[cfg(test)]
mod tests;
mod time;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{broadcast, mpsc, oneshot, watch};
use tokio::time::{Instant as Moment, MissedTickBehavior, Sleep};
use tom_core::Node;
use tom_core::api::Input;
use tom_core::identity::PublicKey;
use tom_core::storage::Heap;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_host::{Identity, clock};

use crate::address::Addresses;
use crate::adversary::Adversary;
use crate::event::Event;
use crate::media::{Media, QuicEvents};
use crate::message::Inbox;
use crate::sending::Progress;
use crate::store::Store;
use links::Links;
use network::{Change, Network};
use strays::Strays;
use time::Wall;

pub(crate) use command::{Command, Linked, Post};
pub(crate) use links::{Advertise, Company};

/// The maximum number of transport events fed before outputs are drained.
const BATCH: usize = 64;
/// Commands fed in one round at most.
const COMMANDS: usize = 64;
/// Events buffered for a slow stream.
const EVENTS: usize = 512;
/// How often wall time is looked at again.
const MINUTE: Duration = Duration::from_secs(60);
/// How often this machine's addresses are checked.
const SECOND: Duration = Duration::from_secs(1);

pub(crate) struct Pump {
    pub(crate) node: Node<Heap, Identity>,
    pub(crate) media: Media,
    pub(crate) air: Option<air::Air>,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) events: broadcast::Sender<Event>,
    pub(crate) commands_back: mpsc::WeakSender<Command>,
    pub(crate) links: Links,
    pub(crate) addresses: Addresses,
    pub(crate) network: Network,
    pub(crate) strays: Strays,
    pub(crate) rest: rest::Rest,
    pub(crate) early: BTreeMap<tom_quinn::LinkId, early::EarlyLink>,
    pub(crate) adversary: Option<Adversary>,
    pub(crate) tape: Option<crate::tape::Taping>,
    pub(crate) store: Option<Store>,
    pub(crate) store_fails: bool,
    /// The neighbour that says that another node has this one's identity.
    pub(crate) twin: Option<PublicKey>,
    /// Callbacks to run once this round's records are durable.
    pub(crate) tell: Vec<Tell>,
    /// Messages read back from the store, and how old they were then.
    pub(crate) before: BTreeMap<MessageId, Span>,
    /// A buffer that holds any output.
    pub(crate) buf: Vec<u8>,
    pub(crate) started: Instant,
    pub(crate) now: Instant,
    /// What the engine was last told of the wall clock.
    pub(crate) wall: Option<Wall>,
    /// Messages the engine had no room for: at most one round's, since no more are received while
    /// there are any.
    pub(crate) backlog: VecDeque<Post>,
    pub(crate) watched: BTreeMap<MessageId, watch::Sender<Progress>>,
    pub(crate) pinned: BTreeMap<PublicKey, Vec<SocketAddr>>,
    /// Dials that somebody asked for; the transport bounds them.
    pub(crate) dialling: BTreeMap<PublicKey, oneshot::Sender<Linked>>,
    anchors: anchors::Anchors,
}

/// A callback.
pub(crate) type Tell = Box<dyn FnOnce() + Send>;

/// What comes into a pump.
pub(crate) struct Intake {
    pub(crate) events: QuicEvents,
    pub(crate) posts: mpsc::Receiver<Post>,
    pub(crate) commands: mpsc::Receiver<Command>,
}

impl Pump {
    /// A pump without store, tape or adversary.
    pub(crate) fn new(
        node: Node<Heap, Identity>,
        media: Media,
        inbox: Arc<Inbox>,
        commands_back: mpsc::WeakSender<Command>,
        advertise: Advertise,
        now: Instant,
    ) -> Self {
        let network = Network::new(now);
        Self {
            buf: vec![0; node.max_output()],
            node,
            media,
            air: None,
            inbox,
            events: broadcast::channel(EVENTS).0,
            commands_back,
            links: Links::new(advertise),
            addresses: Addresses::default(),
            network,
            strays: Strays::default(),
            rest: rest::Rest::default(),
            early: BTreeMap::new(),
            adversary: None,
            tape: None,
            store: None,
            store_fails: false,
            twin: None,
            tell: Vec::new(),
            before: BTreeMap::new(),
            started: now,
            now,
            wall: None,
            backlog: VecDeque::new(),
            watched: BTreeMap::new(),
            pinned: BTreeMap::new(),
            dialling: BTreeMap::new(),
            anchors: anchors::Anchors::default(),
        }
    }

    /// Runs until every handle of the node is gone or one asks for the end.
    pub(crate) async fn run(mut self, mut intake: Intake) {
        let mut events = Vec::with_capacity(BATCH);
        let mut posts = Vec::with_capacity(COMMANDS);
        let mut commands = Vec::with_capacity(COMMANDS);
        let mut confirmed = Vec::new();
        let mut again = tokio::time::interval(MINUTE);
        again.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut network = tokio::time::interval(SECOND);
        network.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut alarm = Box::pin(tokio::time::sleep(MINUTE));
        let mut end = None;
        while end.is_none() {
            let inbox = self.inbox.clone();
            let free = self.backlog.is_empty() && !self.is_behind();
            tokio::select! {
                biased;
                count = intake.events.recv_many(&mut events, BATCH) => if count == 0 { break },
                count = intake.posts.recv_many(&mut posts, COMMANDS), if free => {
                    if count == 0 { break }
                }
                count = intake.commands.recv_many(&mut commands, COMMANDS) => {
                    if count == 0 { break }
                }
                () = inbox.wake.notified() => {}
                () = self.media.ready() => {}
                () = air::Air::ready(&mut self.air) => {}
                () = alarm.as_mut() => {}
                _ = network.tick() => self.every_second(),
                _ = again.tick() => self.every_minute(),
            }
            // Feed all other pending input too, so that its frames share datagrams.
            intake.events.try_recv_many(&mut events, BATCH);
            if free {
                take_waiting(&mut intake.posts, &mut posts);
            }
            take_waiting(&mut intake.commands, &mut commands);
            self.inbox.drain_confirmed(&mut confirmed);

            self.set_now();
            self.feed_media(&mut events);
            // Messages that waited for a new link leave before newer ones.
            self.tick_if_due();
            self.store_answers();
            for confirmed in confirmed.drain(..) {
                self.confirm(confirmed);
            }
            for command in commands.drain(..) {
                self.command(command, &mut end);
            }
            self.backlog.extend(posts.drain(..));
            self.send_in_turn();
            self.tick_if_due();
            self.drain();
            self.work_air();
            self.log_clock_error();
            self.flush(&mut events);
            self.tell_once_durable();
            self.arm(&mut alarm);
        }
        self.stop(end).await;
    }

    async fn stop(mut self, end: Option<oneshot::Sender<()>>) {
        self.air = None;
        self.inbox.close();
        self.media.shutdown().await;
        #[cfg(feature = "port-mapping")]
        self.addresses.remove_mappings().await;
        if let Some(store) = self.store.take() {
            // The caller of shutdown may reopen the file at once.
            let _ended = tokio::task::spawn_blocking(move || drop(store)).await;
        }
        if let Some(reply) = end {
            let _ = reply.send(());
        }
    }

    fn feed_media(&mut self, events: &mut Vec<tom_quinn::Event>) {
        self.media.work(self.now, events);
        for event in events.drain(..) {
            self.transport_event(event);
        }
        self.feed_checks();
    }

    fn set_now(&mut self) {
        self.now = clock::now();
    }

    /// Sends what the engine has put on links that this task sends for.
    fn flush(&mut self, events: &mut Vec<tom_quinn::Event>) {
        self.media.flush(events);
        while !events.is_empty() {
            for event in events.drain(..) {
                self.transport_event(event);
            }
            self.drain();
            self.media.flush(events);
        }
    }

    /// Feeds the time while the engine says that it is due.
    fn tick_if_due(&mut self) {
        // Progress (DRV-3) ends this; the bound only keeps a bug from becoming a spin.
        for _ in 0..1_000 {
            let due = self
                .node
                .next_deadline()
                .is_some_and(|deadline| deadline.at <= self.now);
            if !due {
                return;
            }
            self.input(Input::Tick);
            self.drain();
        }
        tracing::error!("the engine's deadline does not move; please report it");
    }

    /// Sets the alarm to the engine's deadline. An alarm that is early is left: setting it costs
    /// more than waking for nothing now and then.
    fn arm(&self, alarm: &mut Pin<Box<Sleep>>) {
        let node = self.node.next_deadline().map(|deadline| deadline.at);
        let air = self.air.as_ref().and_then(air::Air::deadline);
        let wait = match [node, air, self.media.deadline()]
            .into_iter()
            .flatten()
            .min()
        {
            // At least a millisecond, so that a deadline that does not move cannot spin.
            Some(at) => at.since(self.now).as_millis().max(1),
            None => u64::MAX,
        };
        let at = Moment::now() + Duration::from_millis(wait).min(MINUTE);
        if alarm.is_elapsed() || alarm.deadline() > at {
            alarm.as_mut().reset(at);
        }
    }

    /// Runs every second: reacts to a clock step or a new network, and advertises new candidates.
    fn every_second(&mut self) {
        self.set_now();
        self.notice_clock_step();
        self.media.sweep_routes();
        self.expire_early_links();
        let change = self.network.check(self.now);
        if change != Change::Same {
            tracing::info!(addresses = ?self.network.addresses(), "the network has changed");
        }
        self.update_addresses(change == Change::New);
        match change {
            Change::Same => {}
            Change::Gone => self.strays.network_gone(),
            Change::New => {
                self.media.network_changed(self.now);
                self.strays.network_new(self.now);
            }
        }
        self.advertise();
        self.call_strays();
        self.close_spare_links();
        self.pace_links();
    }

    /// Runs every minute: feeds wall time, and forgets messages that nobody watches.
    fn every_minute(&mut self) {
        self.set_now();
        self.feed_wall_clock();
        self.sync_store_time();
        self.watched.retain(|_, progress| !progress.is_closed());
    }
}

fn take_waiting<T>(from: &mut mpsc::Receiver<T>, into: &mut Vec<T>) {
    while into.len() < COMMANDS
        && let Ok(item) = from.try_recv()
    {
        into.push(item);
    }
}
