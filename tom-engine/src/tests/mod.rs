//! Whole engines on a network made of a queue, in time that passes when it is told to.

mod above;
mod batch;
mod beside_a_transport;
mod clocks;
mod contacts;
mod guests;
mod handled;
mod joining;
mod kinds;
mod lives;
mod long_messages;
mod mail;
#[path = "../../../tom-core/tests/network.rs"]
pub(crate) mod network;
mod order;
mod outcomes;
mod pacing;
mod rendezvous;
mod requests;
mod restarts;
mod setup;
mod spool;
mod store_health;
mod wires;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::ops::Range;

use tom_core::Settings;
use tom_core::api::{MessageState, Outgoing, SocketId};
use tom_core::config::NetworkSettings;
use tom_core::entropy::Drbg;
use tom_core::storage::Capacities;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;

use crate::api::{Event, Reply, Request, RequestError, RequestId};
use crate::testing::{TestEngine, addr, engine_with, key, peer, rng, unclocked_engine};
use crate::{Config, Contacts, Message, Output, StoreKey};
use network::Network;

const DELAY: Span = Span::from_millis(10);

/// Each record with its place in the order of first writing, and its version.
type Disk = BTreeMap<StoreKey, (u64, u32, Vec<u8>)>;

struct Host {
    engine: TestEngine,
    at: SocketAddr,
    disk: Disk,
    writes: u64,
    loads: usize,
    /// The records that the engine has left to its driver to remove.
    expiring: BTreeSet<StoreKey>,
    /// How many records it has refused at its start.
    refused: usize,
    disk_hangs: bool,
    /// The writes that have come while it hung.
    hung_writes: Vec<(StoreKey, u32, Vec<u8>)>,
    /// If it writes only when it is told to commit: what has gathered.
    batch: Option<batch::Batch>,
    /// In place of the rate that the network has for all.
    uplink_bytes_per_ms: Option<u64>,
    /// When its uplink will have sent all, in microseconds.
    uplink_free_us: u64,
    received: Vec<Vec<u8>>,
    last_protection: Option<tom_core::api::Protection>,
    /// If the application confirms only when it is told to: what it has not read.
    unread: Option<VecDeque<Message>>,
    events: Vec<Event>,
    replies: BTreeMap<RequestId, Result<Reply, RequestError>>,
    /// The outputs that this network does not carry out.
    others: Vec<Output>,
}

struct Net {
    hosts: BTreeMap<u8, Host>,
    /// Those of the nodes that do not run.
    disks: BTreeMap<u8, Disk>,
    now: Instant,
    /// Source, destination and bytes.
    packets: Network<Instant, (SocketAddr, SocketAddr, Vec<u8>)>,
    loss_percent: u64,
    /// Longer packets are lost.
    mtu: usize,
    /// The packets of one node that a queue on their way has room for.
    queue: usize,
    /// The rate at which each node's packets leave, if it is limited.
    uplink_bytes_per_ms: Option<u64>,
    capacities: Capacities,
    bytes_sent: usize,
    spool: crate::SpoolLimits,
    /// The ends that are not classical.
    policies: BTreeMap<u8, tom_core::api::Policy>,
    /// By how many seconds the clocks of the nodes that start from now on are ahead.
    clock_error_s: i64,
    /// Whether a node may refuse a record at its start.
    may_refuse: bool,
    files: above::Files,
    wires: Vec<wires::Wire>,
    rng: Drbg,
}

fn open() -> Settings {
    Settings::default().open(Some(NetworkSettings::default()))
}

fn remembering() -> Config {
    let mut config = Config::default();
    config.join.contacts = Some(Contacts::default());
    config
}

fn numbered(number: usize, len: usize) -> Vec<u8> {
    let mut payload = number.to_be_bytes().to_vec();
    payload.resize(len, 0);
    payload
}

/// Asserts that a node has read the messages from 0 to `count`, each once, in order, and none marked as late.
#[track_caller]
fn assert_in_order(host: &Host, count: usize) {
    let numbers = host.numbers();
    let wrong = numbers
        .iter()
        .enumerate()
        .find(|(place, number)| place != *number);
    let late = host.count_events(|event| matches!(event, Event::Late { .. }));
    assert_eq!((wrong, numbers.len(), late), (None, count, 0));
}

impl Net {
    fn new() -> Self {
        Self {
            hosts: BTreeMap::new(),
            disks: BTreeMap::new(),
            policies: BTreeMap::new(),
            now: Instant::ZERO,
            packets: Network::new(),
            loss_percent: 0,
            mtu: usize::MAX,
            queue: usize::MAX,
            uplink_bytes_per_ms: None,
            capacities: Capacities::desktop(),
            bytes_sent: 0,
            spool: crate::SpoolLimits::default(),
            clock_error_s: 0,
            may_refuse: false,
            files: above::Files::default(),
            wires: Vec::new(),
            rng: rng(),
        }
    }

    /// Starts a node, or restarts it from its disk.
    fn start_at(&mut self, number: u8, at: SocketAddr, settings: Settings, config: Config) {
        self.stop(number);
        let disk = self.disks.remove(&number).unwrap_or_default();
        let mut engine = unclocked_engine(number, settings, self.capacities, config, self.now);
        let unix_ms = (1_800_000_000_000 + self.now.as_millis())
            .saturating_add_signed(1_000 * self.clock_error_s);
        engine.clock(self.now, unix_ms);
        let writes = disk.values().map(|(place, ..)| *place).max().unwrap_or(0);
        let mut refused = 0;
        for (key, (_, version, bytes)) in &disk {
            let result = engine.restore(self.now, *key, *version, bytes, Span::ZERO);
            assert!(result.is_ok() || self.may_refuse, "{key:?}: {result:?}");
            refused += usize::from(result.is_err());
        }
        let (received, events, replies, others) = Default::default();
        self.hosts.insert(
            number,
            Host {
                engine,
                at,
                disk,
                writes,
                loads: 0,
                expiring: BTreeSet::new(),
                refused,
                disk_hangs: false,
                hung_writes: Vec::new(),
                batch: None,
                uplink_bytes_per_ms: None,
                uplink_free_us: 0,
                received,
                last_protection: None,
                unread: None,
                events,
                replies,
                others,
            },
        );
        // Like a driver, it takes what was restored before it gives any input. Nothing of that is read yet.
        let (now, host) = (self.now, self.host(number));
        host.unread = Some(VecDeque::new());
        host.drain(now);
        host.unread.take_if(|unread| unread.is_empty());
        host.engine.advertise(now, &[at]);
    }

    fn start(&mut self, number: u8, settings: Settings, config: Config) {
        self.start_at(number, addr(number), settings, config);
    }

    fn host(&mut self, number: u8) -> &mut Host {
        self.hosts.get_mut(&number).unwrap()
    }

    fn keep(&mut self, from: u8, to: u8) {
        let now = self.now;
        self.host(from)
            .engine
            .keep(now, key(to), &[addr(to)])
            .unwrap();
    }

    fn send(&mut self, from: u8, to: u8, payload: &[u8]) -> MessageId {
        let now = self.now;
        self.host(from)
            .engine
            .send(now, Outgoing::new(key(to), payload))
            .unwrap()
    }

    /// Sends the messages with these numbers until one is refused, and returns the number of that one.
    fn offer(&mut self, (from, to): (u8, u8), mut numbers: Range<usize>, len: usize) -> usize {
        let (now, end, to, host) = (self.now, numbers.end, key(to), self.host(from));
        let refused = |number: &usize| {
            host.drain(now);
            host.engine
                .send(now, Outgoing::new(to, &numbered(*number, len)))
                .is_err()
        };
        numbers.find(refused).unwrap_or(end)
    }

    /// Stops a node and leaves its disk.
    fn stop(&mut self, number: u8) {
        let disk = self.hosts.remove(&number).map(|host| host.disk);
        self.disks.extend(disk.map(|disk| (number, disk)));
    }

    /// Runs until the reply has come.
    fn call(&mut self, number: u8, request: impl Into<Request>) -> Result<Reply, RequestError> {
        let now = self.now;
        let id = self
            .host(number)
            .engine
            .request(now, request.into())
            .unwrap();
        self.run_until(120, |net| net.hosts[&number].replies.contains_key(&id));
        self.host(number).replies.remove(&id).unwrap()
    }

    fn is_proven(&self, from: u8, id: MessageId) -> bool {
        let state = MessageState::Delivered.into();
        self.hosts[&from]
            .events
            .contains(&Event::Message { id, state })
    }

    fn is_linked(&self, from: u8, to: u8) -> bool {
        self.hosts[&from]
            .engine
            .messenger
            .network
            .links
            .has(&key(to))
    }

    fn run(&mut self, secs: u64) {
        self.run_while(Span::from_secs(secs), |_| true);
    }

    #[track_caller]
    fn run_until(&mut self, secs: u64, done: impl Fn(&Self) -> bool) {
        self.run_while(Span::from_secs(secs), |net| !done(net));
        assert!(done(self), "not within {secs} s");
    }

    fn run_while(&mut self, span: Span, go_on: impl Fn(&Self) -> bool) {
        let end = self.now.plus(span);
        self.drain();
        while self.now < end && go_on(self) {
            let hosts = self.hosts.values();
            let deadlines = hosts.filter_map(|host| host.engine.deadline());
            let now = self.now;
            let wires = self.wires.iter().filter_map(|wire| wire.deadline(now));
            self.packets
                .advance(deadlines.chain(wires), &mut self.now, end);
            for wire in &mut self.wires {
                wire.deliver(self.now, &mut self.hosts);
            }
            while let Some((from, to, mut bytes)) = self.packets.receive(self.now) {
                if let Some(host) = self.hosts.values_mut().find(|host| host.at == to) {
                    host.engine
                        .packet(self.now, SocketId::LISTENER, from.into(), &mut bytes)
                        .unwrap();
                }
            }
            for host in self.hosts.values_mut() {
                if host.engine.deadline().is_some_and(|due| due <= self.now) {
                    host.engine.tick(self.now);
                }
            }
            self.drain();
        }
    }

    fn drain(&mut self) {
        for host in self.hosts.values_mut() {
            host.drain(self.now);
            self.files.serve(self.now, host);
            let mut room = self.queue;
            while let Some(batch) = host.engine.packets() {
                self.bytes_sent += batch.bytes.len();
                for packet in batch
                    .packets()
                    .take(room)
                    .filter(|packet| packet.len() <= self.mtu)
                    .filter(|_| self.rng.below(100) >= self.loss_percent)
                {
                    let mut leaves = self.now;
                    if let Some(rate) = host.uplink_bytes_per_ms.or(self.uplink_bytes_per_ms) {
                        let begins_us = host.uplink_free_us.max(1_000 * self.now.as_millis());
                        host.uplink_free_us = begins_us + 1_000 * packet.len() as u64 / rate;
                        leaves = Instant::from_millis(host.uplink_free_us / 1_000);
                    }
                    let packet = (host.at, batch.path.remote, packet.to_vec());
                    self.packets.send(leaves.plus(DELAY), packet);
                }
                room = room.saturating_sub(batch.packets().count());
                host.engine.packets_sent();
                host.drain(self.now);
            }
        }
        for wire in &mut self.wires {
            wire.collect(self.now, &mut self.hosts, &mut self.rng);
        }
    }
}

impl Host {
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the tests look at the others"
    )]
    fn drain(&mut self, now: Instant) {
        while let Some(output) = self.engine.poll() {
            let output = match &mut self.batch {
                Some(batch) => batch.gather(output.contacts_as_record()),
                None => Some(output.contacts_as_record()),
            };
            let Some(output) = output else { continue };
            match output {
                Output::Message(message) => match &mut self.unread {
                    Some(unread) => unread.push_back(message),
                    None => self.take(now, message),
                },
                Output::Event(event) => self.events.push(event),
                Output::Reply { id, result } => assert!(self.replies.insert(id, result).is_none()),
                Output::Store {
                    key,
                    version,
                    expires,
                    bytes,
                    ..
                } => {
                    self.expiring.extend(expires.map(|_| key));
                    self.write(now, key, version, bytes.to_vec());
                }
                Output::Forget(key) => _ = self.disk.remove(&key),
                Output::Load(_) if self.disk_hangs => {}
                Output::Load(key) => {
                    self.loads += 1;
                    self.engine
                        .loaded(now, key, self.disk.get(&key).map(|(.., bytes)| &bytes[..]))
                }
                other => self.others.push(other),
            }
        }
    }

    fn write(&mut self, now: Instant, key: StoreKey, version: u32, bytes: Vec<u8>) {
        if self.disk_hangs {
            self.hung_writes.push((key, version, bytes));
            return;
        }
        self.writes += 1;
        let place = self
            .disk
            .get(&key)
            .map_or(self.writes, |(place, ..)| *place);
        self.disk.insert(key, (place, version, bytes));
        self.engine.stored(now, key, version, true).unwrap();
    }

    fn resume_disk(&mut self, now: Instant) {
        self.disk_hangs = false;
        for (key, version, bytes) in core::mem::take(&mut self.hung_writes) {
            self.write(now, key, version, bytes);
        }
    }

    fn take(&mut self, now: Instant, message: Message) {
        self.engine.confirm(now, message.id).unwrap();
        self.last_protection = Some(message.protection);
        self.received.push(message.payload);
    }

    /// Returns false if nothing is unread.
    fn read_one(&mut self, now: Instant) -> bool {
        let message = self.unread.as_mut().and_then(VecDeque::pop_front);
        message.map(|message| self.take(now, message)).is_some()
    }

    /// Reads what is unread, and from now on each message when it comes.
    fn read_all(&mut self, now: Instant) {
        while self.read_one(now) {}
        self.unread = None;
    }

    /// The numbers of the [`numbered`] messages that it has read.
    fn numbers(&self) -> Vec<usize> {
        let heads = self
            .received
            .iter()
            .filter_map(|payload| payload.first_chunk());
        heads.map(|head| usize::from_be_bytes(*head)).collect()
    }

    fn count_events(&self, which: impl Fn(&Event) -> bool) -> usize {
        self.events.iter().filter(|event| which(event)).count()
    }

    fn unreachable(&self) -> Vec<&str> {
        let reasons = self.events.iter().filter_map(|event| {
            let Event::Unreachable { reason, .. } = event else {
                return None;
            };
            Some(reason.as_str())
        });
        reasons.collect()
    }
}
