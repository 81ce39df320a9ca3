//! Whole engines on a network made of a queue, in time that passes when it is told to.

mod beside_a_transport;
mod joining;
mod long_messages;
mod requests;

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use tom_core::Settings;
use tom_core::api::{MessageState, Outgoing, SocketId};
use tom_core::config::NetworkSettings;
use tom_core::entropy::Drbg;
use tom_core::storage::Capacities;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;

use crate::api::{Event, Reply, Request, RequestError, RequestId};
use crate::testing::{TestEngine, addr, engine_with, key, peer, rng};
use crate::{Config, Contacts, Output, StoreKey};

const DELAY: Span = Span::from_millis(10);

struct Host {
    engine: TestEngine,
    at: SocketAddr,
    disk: BTreeMap<StoreKey, (u32, Vec<u8>)>,
    disk_hangs: bool,
    received: Vec<Vec<u8>>,
    events: Vec<Event>,
    replies: BTreeMap<RequestId, Result<Reply, RequestError>>,
    /// The outputs that this network does not carry out.
    others: Vec<Output>,
}

struct Net {
    hosts: BTreeMap<u8, Host>,
    now: Instant,
    /// Arrival, source, destination and bytes.
    packets: VecDeque<(Instant, SocketAddr, SocketAddr, Vec<u8>)>,
    loss_percent: u64,
    bytes_sent: usize,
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

impl Net {
    fn new() -> Self {
        Self {
            hosts: BTreeMap::new(),
            now: Instant::ZERO,
            packets: VecDeque::new(),
            loss_percent: 0,
            bytes_sent: 0,
            rng: rng(),
        }
    }

    /// Starts a node, or restarts it from its disk.
    fn start_at(&mut self, number: u8, at: SocketAddr, settings: Settings, config: Config) {
        let disk = self
            .hosts
            .remove(&number)
            .map(|host| host.disk)
            .unwrap_or_default();
        let mut engine = engine_with(number, settings, Capacities::desktop(), config, self.now);
        for (key, (version, bytes)) in &disk {
            engine
                .restore(self.now, *key, *version, bytes, Span::ZERO)
                .unwrap();
        }
        engine.advertise(self.now, &[at]);
        let (received, events, replies, others) = Default::default();
        self.hosts.insert(
            number,
            Host {
                engine,
                at,
                disk,
                disk_hangs: false,
                received,
                events,
                replies,
                others,
            },
        );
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
        self.hosts[&from].engine.links.has(&key(to))
    }

    fn run(&mut self, secs: u64) {
        self.run_while(secs, |_| true);
    }

    #[track_caller]
    fn run_until(&mut self, secs: u64, done: impl Fn(&Self) -> bool) {
        self.run_while(secs, |net| !done(net));
        assert!(done(self), "not within {secs} s");
    }

    fn run_while(&mut self, secs: u64, go_on: impl Fn(&Self) -> bool) {
        let end = self.now.plus(Span::from_secs(secs));
        for _ in 0..1_000_000 {
            self.drain();
            if self.now >= end || !go_on(self) {
                return;
            }
            let deadlines = self
                .hosts
                .values()
                .filter_map(|host| host.engine.deadline());
            let arrival = self.packets.front().map(|(at, ..)| *at);
            self.now = deadlines
                .chain(arrival)
                .fold(end, Instant::min)
                .max(self.now);
            while let Some((_, from, to, mut bytes)) =
                self.packets.pop_front_if(|(at, ..)| *at <= self.now)
            {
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
        }
        panic!("a deadline does not move");
    }

    fn drain(&mut self) {
        for host in self.hosts.values_mut() {
            host.drain(self.now);
            while let Some(batch) = host.engine.packets() {
                self.bytes_sent += batch.bytes.len();
                for packet in batch
                    .packets()
                    .filter(|_| self.rng.below(100) >= self.loss_percent)
                {
                    self.packets.push_back((
                        self.now.plus(DELAY),
                        host.at,
                        batch.path.remote,
                        packet.to_vec(),
                    ));
                }
                host.engine.packets_sent();
                host.drain(self.now);
            }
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
            match output.contacts_as_record() {
                Output::Message(message) => {
                    self.engine.confirm(now, message.id).unwrap();
                    self.received.push(message.payload);
                }
                Output::Event(event) => self.events.push(event),
                Output::Reply { id, result } => assert!(self.replies.insert(id, result).is_none()),
                Output::Store { .. } if self.disk_hangs => {}
                Output::Store {
                    key,
                    version,
                    bytes,
                    ..
                } => {
                    self.disk.insert(key, (version, bytes.to_vec()));
                    self.engine.stored(now, key, version, true).unwrap();
                }
                Output::Forget(key) => _ = self.disk.remove(&key),
                other => self.others.push(other),
            }
        }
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
