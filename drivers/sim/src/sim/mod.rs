//! Runs your own application on simulated nodes.
//!
//! Each node of a [`Sim`] is a whole engine, set up as `tom node` sets up its own. The simulator is their network,
//! clocks and disks, and your code is their application: it makes [requests](tom_engine::api::request), takes
//! [events](Event) and injects [faults](Fault). The same seed and the same calls give the same run.
//!
//! ```
//! use tom_sim::sim::{Event, Fault, Sim};
//! use tom_sim::time::Span;
//!
//! let mut sim = Sim::new(1);
//! let (ann, ben) = (sim.add_node()?, sim.add_node()?);
//! sim.join(ben, ann)?;
//! sim.inject(Fault::Stop(ann))?;
//! sim.send(ben, ann, b"hello")?;
//! sim.inject(Fault::Start(ann))?;
//! let has_arrived = sim.run_until(Span::from_secs(60), |_, node, event| {
//!     Ok(node == ann && matches!(event, Event::Message(_)))
//! })?;
//! assert!(has_arrived);
//! # Ok::<(), tom_sim::sim::Error>(())
//! ```

mod adversary;
#[cfg(feature = "tools")]
mod ahead;
mod board;
mod carriers;
mod copies;
mod disk;
mod driver;
#[cfg(test)]
mod duties;
mod effect;
mod event;
mod fault;
mod files;
mod foreign;
mod host;
mod jobs;
mod kinds;
mod lanes;
mod ledger;
mod life;
mod memo;
mod network;
mod reader;
mod releases;
mod requests;
mod script;
#[cfg(feature = "tools")]
mod show;
mod sockets;
mod state;
mod tap;
mod uptime;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::panic::{RefUnwindSafe, UnwindSafe};

use slab::Slab;
use tom_core::crypto::memo::Memo;
use tom_core::identity::{Handle, SoftKeys};
use tom_engine::api::Address;
use tom_engine::{Engine, Setup};

use crate::check::Invariant;
pub use crate::check::Violation;
use crate::draw::Stream;
use crate::engine::either::QueueKind;
use crate::engine::hash::RunHash;
use crate::engine::{EitherQueue, Key, Queue};
use crate::net::latency::Table;
use crate::net::path::Path;
use crate::scenario::model::{Bandwidth, Latency, Nat, Topology};
use crate::time::{Span, Time};
use board::Board;
pub(crate) use board::{BoardOptions, Written};
use carriers::Wire;
pub(crate) use disk::{Ailment, RestoreOrder, WRITE_TIME};
use driver::Input;
pub use event::{Error, Event};
pub use fault::{Fault, Restore};
use files::Files;
pub(crate) use files::file_number;
pub(crate) use host::{Host, Machine};
use jobs::Job;
pub(crate) use kinds::Uplink;
pub(crate) use lanes::Lanes;
pub(crate) use ledger::Ledger;
pub(crate) use ledger::{Check, INVARIANTS, METRICS};
#[cfg(test)]
pub(crate) use network::Packet;
use network::{Addresses, Network};
pub(crate) use releases::Release;
pub(crate) use script::Script;
use script::Stage;
pub use state::NodeState;
use tap::Tap;

/// Whole engines are large, and their cryptography is slow.
pub(crate) const MAX_NODES: u32 = 10_000;
/// A run that has this many events at one moment will never reach the next.
const MAX_EVENTS_AT_ONCE: u32 = 1_000_000;
const HASH_WINDOW: Span = Span::from_secs(10);

/// An entry of the queue.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Due {
    /// An engine's deadline.
    Wake(u32),
    /// A disk may have finished an operation.
    Disk(u32),
    /// A driver's job, by its number.
    Job { node: u32, number: usize },
    /// The packet with this number reaches its receiver's access link.
    Arrive(usize),
    /// It is through that link.
    Receive(usize),
    /// What a node has put on a carrier reaches the others there.
    Burst { carrier: u32, number: u32 },
    /// The effects of an entry that a node has taken ahead of time, by their number.
    #[cfg(feature = "tools")]
    Step(usize),
}

/// What drivers know beyond their own machines. It does not change while they work.
struct World {
    seed: u64,
    /// How much later than usual the run is dated, in milliseconds.
    later_ms: u64,
    addresses: Addresses,
    /// The machine that has no engine.
    foreign: Option<u32>,
    /// A trace or an adversary needs to know which envelopes carry messages.
    names_envelopes: bool,
    memo: Option<&'static dyn Memo>,
}

/// A simulated network of whole nodes, which are numbered from 0.
pub struct Sim {
    world: World,
    now: Time,
    queue: EitherQueue<Due>,
    #[cfg(feature = "tools")]
    threads: Option<ahead::Threads>,
    /// How many entries in a row were due at this moment.
    at_once: u32,
    identities: Stream,
    hosts: Vec<Host>,
    numbers: BTreeMap<Handle, u32>,
    /// Each with the number of its node's start.
    jobs: Slab<(u32, Job)>,
    last_request: u64,
    events: VecDeque<(u32, Event)>,
    stage: Stage,
    pub(crate) violations: VecDeque<Violation>,
    /// What has reached the foreign machine.
    foreign_packets: VecDeque<(SocketAddr, Vec<u8>)>,
    pub(crate) network: Network,
    pub(crate) wires: Vec<Wire>,
    pub(crate) board: Board,
    pub(crate) files: Files,
    pub(crate) ledger: Ledger,
    pub(crate) tap: Tap,
    pub(crate) hash: RunHash,
}

// Programs may take a simulation across `catch_unwind`. The memo, the thread pool and a script lack these
// traits, but a panic leaves them no worse than the rest of the run.
impl UnwindSafe for Sim {}
impl RefUnwindSafe for Sim {}

impl Sim {
    /// An empty network, in which a packet takes 5 to 150 ms and none is lost.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self::with_bandwidths(seed, &[])
    }

    /// The same, with limits for the first nodes.
    pub(crate) fn with_bandwidths(seed: u64, bandwidths: &[Bandwidth]) -> Self {
        let topology = Topology {
            latency: Latency::Plane {
                across: Span::from_millis(150),
                least: Span::from_millis(5),
            },
            nodes: bandwidths.len() as u32,
            ..Topology::default()
        };
        let mut bandwidth = |node: u32| bandwidths.get(node as usize).copied();
        let path = Path::new(&topology, seed, &Table::None, &mut bandwidth);
        let path = path.expect("a plane needs no table");
        Self::on(seed, path, Lanes::default(), QueueKind::Wheel)
    }

    pub(crate) fn on(seed: u64, path: Path, lanes: Lanes, queue: QueueKind) -> Self {
        Self {
            world: World {
                seed,
                later_ms: 0,
                addresses: Addresses::default(),
                foreign: None,
                names_envelopes: false,
                memo: Some(memo::shared()),
            },
            now: Time::ZERO,
            queue: EitherQueue::new(queue),
            #[cfg(feature = "tools")]
            threads: None,
            at_once: 0,
            identities: Stream::new(seed, "identities"),
            hosts: Vec::new(),
            numbers: BTreeMap::new(),
            jobs: Slab::new(),
            last_request: 0,
            events: VecDeque::new(),
            stage: Stage::default(),
            violations: VecDeque::new(),
            foreign_packets: VecDeque::new(),
            network: Network::new(path, lanes),
            wires: Vec::new(),
            board: Board::new(seed),
            files: Files::default(),
            ledger: Ledger::default(),
            tap: Tap::default(),
            hash: RunHash::new(0, HASH_WINDOW),
        }
    }

    /// Starts a [native](Setup::native) node with a public IP address, and returns its number. It knows nobody until it
    /// [joins](Self::join).
    ///
    /// # Errors
    /// There are 10,000 nodes already.
    pub fn add_node(&mut self) -> Result<u32, Error> {
        self.add_node_with(Setup::native(), Nat::None)
    }

    /// Like [`add_node`](Self::add_node), with other settings or behind a NAT of its own.
    ///
    /// # Errors
    /// There are 10,000 nodes already, or the settings are invalid.
    pub fn add_node_with(&mut self, setup: Setup, nat: Nat) -> Result<u32, Error> {
        if self.node_count() == MAX_NODES {
            return Err(Error::impossible(format!("{MAX_NODES} nodes are the most")));
        }
        if setup.config.transport.is_some() {
            return Err(Error::impossible("simulated nodes have only Noise links"));
        }
        let node = self.add_machine(Machine::new(setup, nat));
        self.start(node)?;
        Ok(node)
    }

    /// Adds a node that is down.
    pub(crate) fn add_machine(&mut self, machine: Machine) -> u32 {
        let keys = SoftKeys::from_seed(self.identities.array());
        self.add_host(keys, machine)
    }

    fn add_host(&mut self, keys: SoftKeys, machine: Machine) -> u32 {
        let node = self.node_count();
        let host = Host::new(node, keys, self.world.addresses.assign(node), machine);
        self.numbers.insert(host.address().handle(), node);
        self.hosts.push(host);
        node
    }

    /// Each node computes all its cryptography by itself. The run stays the same.
    pub(crate) const fn forgo_memo(&mut self) {
        self.world.memo = None;
    }

    pub(crate) const fn seed(&self) -> u64 {
        self.world.seed
    }

    /// The simulated time.
    #[must_use]
    pub const fn now(&self) -> Time {
        self.now
    }

    /// What requests call a node.
    ///
    /// # Errors
    /// There is no such node.
    pub fn address(&self, node: u32) -> Result<Address, Error> {
        self.ensure_exists(node)?;
        Ok(self.host(node).address().into())
    }

    /// The node that has an address.
    #[must_use]
    pub fn node_at(&self, address: impl Into<Address>) -> Option<u32> {
        self.numbers.get(&address.into().0.handle()).copied()
    }

    /// Lets time pass up to the next event, and returns that with its node. Returns `None` once the time is `until`.
    ///
    /// # Errors
    /// [`Error::Violation`]: a node has broken a promise of the protocol.
    pub fn next_event(&mut self, until: Time) -> Result<Option<(u32, Event)>, Error> {
        loop {
            if let Some(violation) = self.violations.pop_front() {
                return Err(Error::Violation(violation));
            }
            if !self.events.is_empty() || !self.advance(until) {
                return Ok(self.events.pop_front());
            }
        }
    }

    /// Gives each event to `application`, with its node, until that returns true or `limit` has passed. Returns whether
    /// it has returned true.
    ///
    /// # Errors
    /// The first of the application or of [`next_event`](Self::next_event).
    pub fn run_until(
        &mut self,
        limit: Span,
        mut application: impl FnMut(&mut Self, u32, Event) -> Result<bool, Error>,
    ) -> Result<bool, Error> {
        let until = self.now.plus(limit);
        while let Some((node, event)) = self.next_event(until)? {
            if application(self, node, event)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Handles the next entry. If none is due before `end`, the clock moves there and this returns false.
    pub(crate) fn step_before(&mut self, end: Time) -> bool {
        let next = core::cfg_select! {
            feature = "tools" => self.pop_before(end),
            _ => self.queue.pop_before(end),
        };
        let Some((key, due)) = next else {
            self.now = self.now.max(end);
            return false;
        };
        if key.time == self.now {
            self.at_once += 1;
        } else {
            self.at_once = 0;
        }
        self.now = key.time;
        self.handle(key, due);
        if let (Due::Wake(node), MAX_EVENTS_AT_ONCE..) = (due, self.at_once) {
            let what = "its deadline does not move".to_owned();
            self.check(node, Err((Invariant::NoLivelock, what)));
        }
        true
    }

    fn handle(&mut self, key: Key, due: Due) {
        match due {
            Due::Wake(_) | Due::Disk(_) | Due::Receive(_) => {
                if let Some((node, input)) = self.input_of(due) {
                    self.drive(node, |driver| driver.handle(key, input));
                }
            }
            Due::Job { node, number } => self.do_job(node, number),
            Due::Arrive(packet) => {
                if let Some((sender, effect)) = self.arrive(key, packet) {
                    self.apply_all(sender, vec![effect]);
                }
            }
            Due::Burst { carrier, number } => self.land_burst(key, carrier as usize, number),
            #[cfg(feature = "tools")]
            Due::Step(number) => {
                if let Some((node, effects)) =
                    self.threads.as_mut().map(|it| it.steps.remove(number))
                {
                    self.apply_all(node, effects);
                }
            }
        }
    }

    /// An entry's node and its input, if it concerns that node alone.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the others concern more")]
    fn input_of(&mut self, due: Due) -> Option<(u32, Input)> {
        match due {
            Due::Wake(node) => Some((node, Input::Wake)),
            Due::Disk(node) => Some((node, Input::Disk)),
            Due::Receive(number) => {
                let packet = self.network.under_way.remove(number);
                Some((packet.receiver, Input::Packet(packet)))
            }
            _ => None,
        }
    }

    fn schedule(&mut self, at: Time, node: u32, due: Due) {
        let key = self.host_mut(node).next_key(at);
        self.queue.push(key, due);
    }

    fn check(&mut self, node: u32, result: Check) {
        if let Err((invariant, what)) = result {
            self.violations.push_back(Violation {
                invariant,
                at: self.now,
                node,
                what,
                number: None,
            });
        }
    }

    /// How many nodes have been added.
    #[must_use]
    pub const fn node_count(&self) -> u32 {
        self.hosts.len() as u32
    }

    pub(crate) fn host(&self, node: u32) -> &Host {
        &self.hosts[node as usize]
    }

    fn host_mut(&mut self, node: u32) -> &mut Host {
        &mut self.hosts[node as usize]
    }

    /// Changes take effect at the node's next start.
    pub(crate) fn machine_mut(&mut self, node: u32) -> &mut Machine {
        &mut self.host_mut(node).machine
    }

    fn ensure_exists(&self, node: u32) -> Result<(), Error> {
        if node >= self.node_count() {
            return Err(Error::impossible(format!("there is no node {node}")));
        }
        Ok(())
    }

    /// Gives a running engine an input with its own time, and carries out what follows.
    fn feed<T>(
        &mut self,
        node: u32,
        input: impl FnOnce(&mut Engine<SoftKeys>, tom_core::time::Instant) -> T,
    ) -> Result<T, Error> {
        self.ensure_exists(node)?;
        self.drive(node, |driver| driver.feed(input))
    }

    fn drain(&mut self, node: u32) {
        self.drive(node, |driver| driver.drain());
    }
}

impl std::fmt::Debug for Sim {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Sim")
            .field("seed", &self.world.seed)
            .field("now", &self.now)
            .field("nodes", &self.node_count())
            .finish_non_exhaustive()
    }
}
