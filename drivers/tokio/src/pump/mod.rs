//! The pump: one task that owns the engine, the sockets and the time.
//!
//! Each round waits for an event, feeds *all* pending inputs, and then drains the outputs. So frames for one
//! neighbour share a datagram. The pump never waits for the application: incoming messages wait in the bounded inbox,
//! unread events are overwritten, and senders wait in a queue for each recipient.
//!
//! | file | subject |
//! |---|---|
//! | `schedule.rs` | what a round does, and in which order |
//! | `task.rs` | when a round runs |
//! | `feed.rs` | the transports' events become inputs |
//! | `command.rs` | the application's commands become inputs |
//! | `drain.rs` | outputs become sends, dials and deliveries |
//! | `outcomes.rs` | which ends of messages have reached a program |
//! | `receipts.rs` | receipts share the packet that follows them |
//! | `records.rs` | records go to the store and come back |
//! | `addresses.rs`, `network.rs` | this machine's addresses, and when they change |
//! | `names.rs` | the address book and its file |
//! | `air/` | the radio |
//! | `carriers.rs` | the application's own I/O |

mod addresses;
#[cfg_attr(not(feature = "radio"), path = "no_air.rs")]
pub(crate) mod air;
mod carriers;
mod command;
mod drain;
mod feed;
#[cfg(feature = "names")]
mod names;
mod network;
mod outcomes;
mod receipts;
mod records;
mod schedule;
mod task;
mod unsynced;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{broadcast, mpsc, oneshot};
use tom_core::time::Instant;
use tom_core::wire::MessageId;
use tom_engine::Transmit;
use tom_engine::api::{Event, RequestId};
use tom_engine::sorted::LargeMap;
use tom_host::clock;

use crate::address::Addresses;
use crate::bootstrap::Bootstrap;
use crate::builder::identity::IdentityLock;
use crate::event::Broadcast;
use crate::media::{Engine, Media};
use crate::message::{Confirmed, Inbox};
use crate::progress::Reporter;
use crate::store::Store;
use carriers::Carriers;
use command::Caller;
use network::Network;
use outcomes::Outcomes;
use receipts::Receipts;
pub(crate) use unsynced::Durable;
use unsynced::{Callback, Unsynced};

pub(crate) use addresses::Advertise;
pub(crate) use carriers::Io;
pub(crate) use command::{Command, SendRequest};
#[cfg(feature = "names")]
pub(crate) use names::NamesFile;
pub(crate) use task::{Intake, Shortcut};

/// Events buffered for a slow stream.
const EVENTS: usize = 512;

pub(crate) struct Pump {
    pub(crate) engine: Engine,
    pub(crate) media: Media,
    pub(crate) air: Option<air::Air>,
    pub(crate) carriers: Carriers,
    pub(crate) store: Option<Store>,
    pub(crate) bootstrap: Bootstrap,
    pub(crate) addresses: Addresses,
    pub(crate) identity_lock: IdentityLock,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) events: broadcast::Sender<Event>,
    pub(crate) broadcasts: broadcast::Sender<Broadcast>,
    commands: mpsc::WeakSender<Command>,
    advertise: Advertise,
    /// The engine's count of changed links when the candidates were last worked out.
    link_changes: u64,
    network: Network,
    store_fails: bool,
    /// Whether the log has said that the outbox, or the inbox, is nearly full.
    warned_full: [bool; 2],
    /// Callbacks to run once this round's records are durable.
    on_durable: Vec<Callback>,
    unsynced: Unsynced,
    /// The same for those that wait only for confirmations, which a full disk does not hold up.
    on_confirmed: Vec<Callback>,
    unsynced_confirmations: Unsynced,
    /// The outputs being drained follow from the application's confirmations.
    is_confirming: bool,
    receipts: Receipts<Transmit>,
    now: Instant,
    /// The last logged offset ahead of the neighbours' clocks, in seconds.
    clock_ahead: i64,
    senders: LargeMap<RequestId, command::Sender>,
    watched: LargeMap<MessageId, Reporter>,
    pub(crate) outcomes: Outcomes,
    last_message: Option<MessageId>,
    /// Whether the message before it had ended when the last one came.
    last_message_was_alone: bool,
    /// Who has asked for the end, and waits for it.
    shutdown: Option<oneshot::Sender<()>>,
    /// Those who wait for a reply. The engine bounds its open requests.
    callers: LargeMap<RequestId, Caller>,
    /// The count of abandoned requests when `callers` was last searched for them.
    abandoned: usize,
    #[cfg(feature = "names")]
    pub(crate) names: Option<NamesFile>,
}

/// The inputs of one round. The vectors are kept, so that a round allocates none.
#[derive(Default)]
struct Inputs {
    events: Vec<tom_quinn::Event>,
    confirmed: Vec<Confirmed>,
    commands: Vec<Command>,
    sends: Vec<SendRequest>,
}

impl Pump {
    /// A pump without store or tape.
    pub(crate) fn new(
        mut engine: Engine,
        media: Media,
        inbox: Arc<Inbox>,
        commands: mpsc::WeakSender<Command>,
        advertise: Advertise,
        now: Instant,
    ) -> Self {
        let network = Network::new(now);
        engine.set_interfaces(network.addresses());
        Self {
            engine,
            media,
            air: None,
            carriers: Carriers::new(),
            store: None,
            bootstrap: Bootstrap::default(),
            addresses: Addresses::default(),
            identity_lock: IdentityLock::default(),
            inbox,
            events: broadcast::channel(EVENTS).0,
            broadcasts: broadcast::channel(EVENTS).0,
            commands,
            advertise,
            link_changes: 0,
            network,
            store_fails: false,
            warned_full: [false; 2],
            on_durable: Vec::new(),
            unsynced: Unsynced::default(),
            on_confirmed: Vec::new(),
            unsynced_confirmations: Unsynced::default(),
            is_confirming: false,
            receipts: Receipts::new(),
            now,
            clock_ahead: 0,
            senders: LargeMap::new(),
            watched: LargeMap::new(),
            outcomes: Outcomes::default(),
            last_message: None,
            last_message_was_alone: false,
            shutdown: None,
            callers: LargeMap::new(),
            abandoned: 0,
            #[cfg(feature = "names")]
            names: None,
        }
    }

    async fn stop(mut self) {
        self.send_due_receipts(self.now.plus(receipts::DELAY));
        self.keep_untold();
        self.run_synced();
        self.flush(&mut Vec::new());
        self.engine.announce_stop(self.now);
        self.media.flush(&mut self.engine, &mut Vec::new());
        self.air = None;
        self.close_carriers().await;
        self.inbox.close();
        self.callers.clear();
        self.senders.clear();
        tokio::join!(self.media.shutdown(), self.bootstrap.leave());
        #[cfg(feature = "port-mapping")]
        self.addresses.remove_mappings().await;
        if let Some(store) = self.store.take() {
            // The caller of shutdown may reopen the file at once.
            let _ended = tokio::task::spawn_blocking(move || drop(store)).await;
            self.unsynced.run(self.now);
            self.unsynced_confirmations.run(self.now);
        }
        self.identity_lock = IdentityLock::default();
        if let Some(reply) = self.shutdown {
            let _ = reply.send(());
        }
    }

    fn set_now(&mut self) {
        self.now = clock::now();
        self.engine.advance(self.now);
    }

    /// Sends the engine's packets, and feeds what follows from that.
    fn flush(&mut self, events: &mut Vec<tom_quinn::Event>) {
        while self.media.flush(&mut self.engine, events) || !events.is_empty() {
            for event in events.drain(..) {
                self.transport_event(event);
            }
            self.drain();
        }
    }

    /// Feeds the time while the engine says that it is due.
    fn tick_if_due(&mut self) {
        // Progress (DRV-3) ends this; the bound only keeps a bug from becoming a spin.
        for _ in 0..1_000 {
            if self.engine.deadline().is_none_or(|due| due > self.now) {
                return;
            }
            self.engine.tick(self.now);
            self.drain();
        }
        tracing::error!("the engine's deadline does not move; please report it");
    }

    fn time_to_deadline(&self) -> Duration {
        let air = self.air.as_ref().and_then(air::Air::deadline);
        let untold = self.outcomes.deadline(self.now);
        let deadlines = [
            self.engine.deadline(),
            air,
            self.receipts.deadline(),
            untold,
        ];
        match deadlines.into_iter().flatten().min() {
            // At least a millisecond, so that a deadline that does not move cannot spin.
            Some(at) => Duration::from_millis(at.since(self.now).as_millis().max(1)),
            None => Duration::MAX,
        }
    }

    fn feed_wall_clock(&mut self) {
        self.engine.clock(self.now, clock::unix_ms());
        self.sync_store_time();
    }

    /// Says in the log that this machine's clock is wrong, once it is known.
    fn log_clock_error(&mut self) {
        let ahead = self.engine.core().clock_ahead();
        if ahead.abs_diff(self.clock_ahead) <= 60 {
            return;
        }
        self.clock_ahead = ahead;
        let secs = ahead.unsigned_abs();
        match ahead {
            0 => tracing::info!("this machine's clock agrees with the neighbours' minutes"),
            1.. => tracing::warn!(
                "this machine's clock is {secs} s ahead of the neighbours'; set it right"
            ),
            _ => tracing::warn!(
                "this machine's clock is {secs} s behind the neighbours'; set it right"
            ),
        }
    }
}
