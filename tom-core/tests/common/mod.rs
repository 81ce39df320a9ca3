//! `Village`: a handful of nodes on links with delay, loss, duplication and reordering, in time that
//! jumps to the next deadline. Deterministic from its seed.
#![allow(
    dead_code,
    unreachable_pub,
    missing_docs,
    clippy::wildcard_enum_match_arm,
    reason = "each test uses its own part of the village, and looks for one kind of thing"
)]

#[cfg(target_os = "linux")]
pub mod memory;
pub mod node;
pub mod wire;

mod inspect;
mod links;
mod run;

use std::collections::BTreeMap;
use std::net::SocketAddr;

pub use links::up;
use node::{Builder, Inhabitant, Size, build};
pub use run::SentCheck;
use tom_core::api::{
    Command, DeliveryId, Event, Input, LinkEvent, LinkId, MessageState, Outgoing, Output,
    Protection, Record, RecordKey, SocketId, Verdict,
};
use tom_core::config::Settings;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::DropReason;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::Capacities;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Candidate, CandidateList, MessageId};

use super::network::Network;

/// 2027-01-15, a day like any other.
pub const EPOCH: u64 = 1_800_000_000;

/// A link's character.
#[derive(Clone, Copy, Debug)]
pub struct Wire {
    pub delay: Span,
    pub jitter_ms: u64,
    pub loss_percent: u64,
    pub dup_percent: u64,
    /// How much later a duplicate arrives.
    pub dup_delay: Span,
    pub mtu: u32,
    pub max_frame: u32,
    /// In each direction, with a queue of any length. 0: no limit.
    pub bytes_per_second: u64,
}

impl Default for Wire {
    fn default() -> Self {
        Self {
            delay: Span::from_millis(5),
            jitter_ms: 0,
            loss_percent: 0,
            dup_percent: 0,
            dup_delay: Span::ZERO,
            mtu: 1_200,
            max_frame: 65_538,
            bytes_per_second: 0,
        }
    }
}

/// Something a node was given for its application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Received {
    pub at: Instant,
    pub id: DeliveryId,
    pub from: PublicKey,
    pub payload: Vec<u8>,
    pub in_session: bool,
    pub protection: Protection,
    pub path: Vec<u8>,
}

/// How a house's storage behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disk {
    /// Records are durable at once.
    Works,
    /// Records wait for [`Village::flush`]; a restart loses them.
    Slow,
    /// Every record is refused.
    Fails,
}

/// A change of storage that is not durable yet.
#[derive(Clone, Debug)]
pub enum Waiting {
    Write(RecordKey, u32, Vec<u8>),
    Forget(RecordKey),
}

/// One inhabitant.
pub struct House {
    pub node: Box<dyn Inhabitant>,
    pub key: PublicKey,
    pub received: Vec<Received>,
    /// What others said to everybody.
    pub heard: Vec<(Instant, Vec<u8>)>,
    pub events: Vec<(Instant, Event)>,
    pub dials: Vec<PublicKey>,
    pub checks: Vec<SentCheck>,
    pub connects: Vec<(SocketId, SocketAddr)>,
    /// Takes delivered messages at once.
    pub takes: bool,
    /// Takes no input at all: a stopped process.
    pub frozen: bool,
    /// Says that it took what it is to hand on, and hands on nothing.
    pub swallows: bool,
    /// Nobody can dial it.
    pub hidden: bool,
    /// Every datagram it put out: link, bytes.
    pub sent: Vec<(LinkId, Vec<u8>)>,
    pub disk: Disk,
    pub waiting: Vec<Waiting>,
    pub store: BTreeMap<RecordKey, (u32, Vec<u8>)>,
    /// Every record it ever put out.
    pub persisted: Vec<(RecordKey, Vec<u8>)>,
    size: Size,
    pub config: Settings,
    pub identity: [u8; 32],
    /// It is told the time when it starts.
    clocked: bool,
}

#[derive(Clone, Copy)]
struct End {
    house: usize,
    link: LinkId,
    wire: Wire,
    up: bool,
    /// When its queue will be empty, in microseconds.
    busy_until: u64,
}

/// Sees each datagram in flight: (from, to, bytes). Emptied ones are lost.
pub type Meddler = Box<dyn FnMut(usize, usize, &mut Vec<u8>)>;

/// What a node does with an input.
pub enum Reaction<'a> {
    Verdict(Verdict),
    Output(&'a Output<'a>),
}

/// Sees when each house reacts, and how.
pub type Witness = Box<dyn FnMut(Instant, usize, Reaction<'_>)>;

/// The village.
pub struct Village {
    pub now: Instant,
    pub houses: Vec<House>,
    rng: Drbg,
    network: Network<Instant, (usize, LinkId, Vec<u8>)>,
    /// From (house, link) to the other end.
    ends: BTreeMap<(usize, u32), End>,
    next_link: u32,
    /// A Dial leads to a link after this long; `None`: it fails.
    pub dial: Option<Span>,
    pending_dials: Vec<(Instant, usize, usize)>,
    pub keep_sent: bool,
    pub meddler: Option<Meddler>,
    pub witness: Option<Witness>,
    build: Builder,
}

impl Village {
    pub fn new(seed: u64) -> Self {
        Self::with_builder(seed, build)
    }

    pub fn with_builder(seed: u64, build: Builder) -> Self {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&seed.to_le_bytes());
        Self {
            now: Instant::ZERO,
            houses: Vec::new(),
            rng: Drbg::new(&Seed::new(bytes), "village"),
            network: Network::new(),
            ends: BTreeMap::new(),
            next_link: 1,
            dial: None,
            pending_dials: Vec::new(),
            keep_sent: false,
            meddler: None,
            witness: None,
            build,
        }
    }

    /// A village of `n` full nodes.
    pub fn of(n: usize, seed: u64) -> Self {
        let mut village = Self::new(seed);
        for _ in 0..n {
            village.add(Settings::default());
        }
        village
    }

    /// Full nodes in a row, each linked to the next.
    pub fn row(n: usize, seed: u64) -> Self {
        let mut village = Self::of(n, seed);
        for at in 1..n {
            village.link(at - 1, at, Wire::default());
        }
        village.run(Span::from_millis(100));
        village
    }

    pub fn add(&mut self, config: Settings) -> usize {
        self.add_with(config, small())
    }

    pub fn add_with(&mut self, config: Settings, limits: Capacities) -> usize {
        self.add_sized(config, Size::Heap(limits))
    }

    pub fn add_sized(&mut self, config: Settings, size: Size) -> usize {
        let identity = self.rng.array();
        self.add_keyed(config, size, identity, true)
    }

    /// A node that is not told the time.
    pub fn add_clockless(&mut self, config: Settings) -> usize {
        let identity = self.rng.array();
        self.add_keyed(config, Size::Heap(small()), identity, false)
    }

    pub fn add_keyed(
        &mut self,
        config: Settings,
        size: Size,
        identity: [u8; 32],
        clocked: bool,
    ) -> usize {
        let seed = Seed::new(self.rng.array());
        let key = *SoftKeys::from_seed(identity).public();
        let node = (self.build)(size, identity, config, seed, self.now);
        self.houses.push(House {
            node,
            key,
            received: Vec::new(),
            heard: Vec::new(),
            events: Vec::new(),
            dials: Vec::new(),
            checks: Vec::new(),
            connects: Vec::new(),
            takes: true,
            frozen: false,
            swallows: false,
            hidden: false,
            sent: Vec::new(),
            disk: Disk::Works,
            waiting: Vec::new(),
            store: BTreeMap::new(),
            persisted: Vec::new(),
            size,
            config,
            identity,
            clocked,
        });
        let at = self.houses.len() - 1;
        self.wake_up(at, false);
        at
    }

    fn wake_up(&mut self, at: usize, restore: bool) {
        if self.houses[at].clocked {
            let unix = self.unix();
            self.input(at, clock(unix));
        }
        if restore {
            let records: Vec<_> = self.houses[at]
                .store
                .iter()
                .map(|(key, (version, bytes))| (*key, *version, bytes.clone()))
                .collect();
            for (key, version, bytes) in records {
                let record = Record {
                    key,
                    version,
                    bytes: &bytes,
                };
                let verdict = self.houses[at]
                    .node
                    .handle_input(self.now, Input::Restored(record));
                assert!(
                    matches!(verdict, Verdict::Accepted(_)) || !self.houses[at].clocked,
                    "{key:?}: {verdict:?}"
                );
            }
            self.drain(at);
        }
        let mut list = CandidateList::new();
        assert!(list.push(Candidate::V4 {
            address: [127, 0, 0, 1],
            port: at as u16 + 1
        }));
        let mut buf = [0; 64];
        let len = list.emit(&mut buf).expect("room");
        self.input(at, Input::Command(Command::Candidates(&buf[..len])));
    }

    /// Stops a node and starts it again with the same identity, with its durable records or none.
    /// Its links are gone.
    pub fn restart(&mut self, at: usize, keep: bool) {
        self.stop(at);
        let seed = Seed::new(self.rng.array());
        let house = &mut self.houses[at];
        house.node = (self.build)(house.size, house.identity, house.config, seed, self.now);
        house.frozen = false;
        house.waiting.clear();
        if !keep {
            house.store.clear();
        }
        self.wake_up(at, keep);
    }

    /// A process that dies: it takes no input any more, and its neighbours see their links go.
    pub fn stop(&mut self, at: usize) {
        self.houses[at].frozen = true;
        let links: Vec<_> = self.links_of(at).collect();
        for link in links {
            self.cut(at, link);
        }
    }

    /// Seconds since 1970.
    pub fn unix(&self) -> u64 {
        EPOCH + self.now.as_millis() / 1_000
    }

    pub fn key(&self, house: usize) -> PublicKey {
        self.houses[house].key
    }

    /// Feeds one input and drains what comes of it.
    pub fn input(&mut self, house: usize, input: Input<'_>) -> Verdict {
        let now = self.now;
        let verdict = self.houses[house].node.handle_input(now, input);
        if let Some(witness) = &mut self.witness {
            witness(now, house, Reaction::Verdict(verdict));
        }
        self.drain(house);
        verdict
    }

    /// Feeds bytes as if they had come over this link.
    pub fn inject(&mut self, house: usize, link: LinkId, bytes: &[u8]) -> Verdict {
        let mut bytes = bytes.to_vec();
        let bytes = bytes.as_mut_slice();
        self.input(house, Input::Datagram { link, bytes })
    }

    pub fn send(&mut self, from: usize, to: usize, payload: &[u8]) -> MessageId {
        let to = self.key(to);
        self.send_to(from, Outgoing::new(to, payload))
    }

    pub fn send_to(&mut self, from: usize, send: Outgoing<'_>) -> MessageId {
        match self.try_send(from, send) {
            Verdict::Accepted(Some(id)) => id,
            other => panic!("not accepted: {other:?}"),
        }
    }

    pub fn try_send(&mut self, from: usize, send: Outgoing<'_>) -> Verdict {
        self.input(from, Input::Command(Command::Send(send)))
    }

    /// The application takes everything delivered to it so far.
    pub fn take_all(&mut self, house: usize) {
        let ids: Vec<_> = self.houses[house].received.iter().map(|r| r.id).collect();
        for id in ids {
            self.input(house, Input::Taken(id));
        }
    }
}

pub fn clock(unix: u64) -> Input<'static> {
    Input::Clock {
        unix: UnixTime::from_secs(unix),
        error: Span::ZERO,
    }
}

/// Tables for a test node: roomy, but built quickly.
pub fn small() -> Capacities {
    Capacities::minimum()
        .links(32)
        .contacts(64)
        .sessions(64)
        .pending(32)
        .outbox(256)
        .proofs(512)
        .inbox(256)
        .opened(256)
        .delivered(256)
        .forwards(128)
        .returns(1_024)
        .routes(256)
        .asks(16)
        .jobs(2_048)
        .blocks(1_024)
        .scratch(65_533)
}
