//! A small world for tapes: four nodes in a row, honest with each other, and an adversary who sees
//! and touches everything on the wire. It records each node's tape and knows the truth about every
//! message, so that no node can claim a delivery that did not happen.
//!
//! Everything is a function of the options and the operations.

mod apply;
mod faults;
mod run;

use std::collections::{BTreeMap, BTreeSet};

use tom_core::Node;
use tom_core::api::{
    DeliveryId, Event, LinkId, MessageState, Output, RecordKey, SendResult, Ticket, Verdict,
};
use tom_core::config::{CARRIED_BY_ALL, NetworkSettings, Profile, Settings, TraversalSettings};
use tom_core::entropy::Seed;
use tom_core::error::{DropReason, Refusal};
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::{Capacities, Heap};
use tom_core::time::{Instant, Span};
use tom_core::wire::{
    Class, Envelope, Frame, Frames, Handle, Head, Kind, MessageId, NackCode, Ping, Proof,
    ReachAnswer, ReachAsk, Reference, Secret, Trailers, emit_nack, wrap_envelope,
};

use super::op::Op;
use super::{OwnedInput, Tape, Transcript, check_tables, render};
use crate::network::Network;

/// 2027-01-15, a day like any other.
pub const EPOCH: u64 = 1_800_000_000;
/// How many nodes there are.
pub const NODES: usize = 4;
/// Which nodes a link joins; the last link is not there at the start.
const PAIRS: [(usize, usize); 4] = [(1, 0), (0, 2), (2, 3), (1, 3)];

/// What a world is made of.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The seeds of all nodes follow from it.
    pub seed: u8,
    /// All nodes keep records.
    pub durable: bool,
    /// All nodes take part in an open network.
    pub open: bool,
    /// The capacities of all nodes.
    pub limits: Capacities,
    /// Turns the order in which nodes are served at one moment.
    pub turn: usize,
}

impl Options {
    /// Nodes with the smallest tables there may be.
    pub fn starved(seed: u8) -> Self {
        Self {
            seed,
            durable: false,
            open: false,
            limits: Capacities::minimum(),
            turn: 0,
        }
    }

    /// The settings of every node.
    pub fn config(&self) -> Settings {
        Settings::default()
            .profile(Profile::Full)
            .max_envelope(CARRIED_BY_ALL)
            .durable(self.durable)
            .seal_opens_per_second(20)
            .traversal((self.open && self.seed % 2 == 1).then(TraversalSettings::default))
            .open(
                self.open
                    .then(|| NetworkSettings::default().wanted(2).peers(16)),
            )
    }

    /// Node `at` of this world, new.
    pub fn node(&self, at: usize) -> Node<Heap> {
        Node::with_settings(
            Heap::with_capacities(self.limits),
            keys(at),
            self.config(),
            self.node_seed(at),
            Instant::ZERO,
        )
        .expect("valid capacities")
    }

    /// The seed of node `at`.
    pub fn node_seed(&self, at: usize) -> Seed {
        Seed::new([self.seed ^ (at as u8).wrapping_mul(0x35); 32])
    }
}

/// The identity of node `at`.
pub fn keys(at: usize) -> SoftKeys {
    SoftKeys::from_seed([at as u8 + 1; 32])
}

/// The public key of node `at`.
pub fn public(at: usize) -> PublicKey {
    *keys(at).public()
}

/// One node and what its driver knows.
pub struct House {
    pub node: Node<Heap>,
    pub tape: Tape,
    pub transcript: Transcript,
    takes: bool,
    held: Vec<DeliveryId>,
    last: Option<(PublicKey, DeliveryId)>,
    /// Payloads delivered, each at most once.
    delivered: BTreeSet<Vec<u8>>,
    pub in_session: usize,
    lazy: bool,
    disk: u8,
    written: Vec<(RecordKey, u32, Vec<u8>)>,
    tickets: Vec<Ticket>,
    unix_at: u64,
}

/// A link as it is now.
#[derive(Clone, Copy)]
struct Wire {
    /// The numbers at both ends; each time the link comes up they are new.
    ends: [LinkId; 2],
    up: bool,
}

/// A datagram's way: when, to whom, over which link, its number there.
type Flight = (Instant, usize, u32, u64);

/// The world.
pub struct World {
    pub now: Instant,
    pub houses: Vec<House>,
    options: Options,
    wires: [Wire; 4],
    next_link: u32,
    /// To whom and over which link. `None` in place of a datagram says that the link is down.
    network: Network<Instant, (usize, LinkId, Option<Vec<u8>>)>,
    sent_over: BTreeMap<u32, u64>,
    /// What went over the wire lately: when, to whom, over which link and its number there; the pair
    /// and the bytes.
    seen: BTreeMap<Flight, (usize, Vec<u8>)>,
    /// Every message accepted: its sender, recipient and payload.
    accepted: BTreeMap<(usize, MessageId), (usize, Vec<u8>)>,
    serial: u64,
    /// Records were offered out of turn or with other bytes. They are trusted, so nothing is promised
    /// any more but that the node survives.
    muddled: bool,
    /// Inputs that found no room although everything had been drained.
    pub crowded: usize,
}

impl World {
    /// Four nodes and three links: 1 - 0 - 2 - 3.
    pub fn new(options: Options) -> Self {
        let houses = (0..NODES).map(|at| House {
            node: options.node(at),
            tape: Tape::new(),
            transcript: Transcript::new(),
            takes: true,
            held: Vec::new(),
            last: None,
            delivered: BTreeSet::new(),
            in_session: 0,
            lazy: false,
            disk: 0,
            written: Vec::new(),
            tickets: Vec::new(),
            unix_at: EPOCH,
        });
        let wire = Wire {
            ends: [LinkId(0), LinkId(0)],
            up: false,
        };
        let mut world = Self {
            now: Instant::ZERO,
            houses: houses.collect(),
            options,
            wires: [wire; 4],
            next_link: 1,
            network: Network::new(),
            sent_over: BTreeMap::new(),
            seen: BTreeMap::new(),
            accepted: BTreeMap::new(),
            serial: 0,
            muddled: false,
            crowded: 0,
        };
        for at in 0..NODES {
            world.feed(at, OwnedInput::Clock(EPOCH));
            let list = [1, 4, 6, 127, 0, 0, at as u8 + 1, 7, 7];
            world.feed(at, OwnedInput::Candidates(list.to_vec()));
        }
        for pair in 0..3 {
            world.connect(pair);
        }
        world.wait(100);
        world
    }

    /// Runs a world through all of these and checks it after each.
    pub fn run(options: Options, ops: &[Op]) -> Self {
        let mut world = Self::new(options);
        for op in ops {
            world.apply(op);
            world.check();
        }
        world
    }

    /// What holds at every moment.
    pub fn check(&self) {
        for house in &self.houses {
            check_tables(&house.node);
        }
    }

    /// Puts everything in order and lets time pass: whatever was done, the clocks run on.
    pub fn settle(&mut self, ms: u32) {
        for at in 0..NODES {
            self.houses[at].disk = 0;
            self.apply(&Op::Lazy(at as u8, false));
            self.apply(&Op::Takes(at as u8, true));
        }
        for end in 0..8 {
            self.apply(&Op::Blocked(end, false));
        }
        for pair in 0..4 {
            self.apply(&Op::Link(pair, true));
        }
        self.wait(ms);
        self.check();
    }

    /// Sessions that became usable, over all nodes.
    pub fn sessions(&self) -> u64 {
        self.houses
            .iter()
            .map(|house| house.node.stats().sessions)
            .sum()
    }

    /// Messages that arrived in a session.
    pub fn in_session(&self) -> usize {
        self.houses.iter().map(|house| house.in_session).sum()
    }

    /// All nodes' counted drops.
    pub fn drops(&self, reason: DropReason) -> u64 {
        self.houses
            .iter()
            .map(|house| house.node.stats().drops(reason))
            .sum()
    }

    fn pick(&self, pick: u8) -> Option<(usize, usize, Vec<u8>)> {
        // The newest ones first: they are about what is still under way.
        let back = usize::from(pick) % self.seen.len().max(1);
        let ((_, to, _, _), (pair, bytes)) = self.seen.iter().rev().nth(back)?;
        Some((*to, *pair, bytes.clone()))
    }

    fn arrive(&mut self, to: usize, pair: usize, bytes: Vec<u8>) {
        let side = usize::from(PAIRS[pair].1 == to);
        self.feed(to, OwnedInput::Datagram(self.wires[pair].ends[side], bytes));
    }

    /// A datagram arrives at `to` over its link from `from`.
    pub fn arrive_from(&mut self, from: usize, to: usize, bytes: Vec<u8>) {
        let pair = PAIRS
            .iter()
            .position(|pair| *pair == (from, to) || *pair == (to, from));
        self.arrive(to, pair.expect("neighbours"), bytes);
    }

    /// Runs to a moment, unless it is past.
    pub fn wait_until(&mut self, at: Instant) {
        let ms = at.since(self.now).as_millis();
        self.wait(u32::try_from(ms).expect("a short wait"));
    }
}

fn node(number: u8) -> usize {
    usize::from(number) % NODES
}

fn copy(bytes: &[u8], out: &mut [u8]) -> usize {
    out[..bytes.len()].copy_from_slice(bytes);
    bytes.len()
}

fn ack(out: &mut [u8], expiry: u32, proof: Proof) -> Result<usize, tom_core::wire::TooShort> {
    let head = Head::answer(Kind::Ack, expiry);
    Ok(tom_core::wire::AckWriter::start(out, &head, proof)?.finish())
}

/// Whether these bytes hold an envelope of some kind.
pub fn holds(bytes: &[u8], kind: Kind) -> bool {
    Frames::new(bytes).flatten().any(|frame| match frame {
        Frame::Envelope { bytes, .. } => {
            Envelope::parse(bytes).is_ok_and(|envelope: Envelope<'_>| envelope.head.kind == kind)
        }
        _ => false,
    })
}
