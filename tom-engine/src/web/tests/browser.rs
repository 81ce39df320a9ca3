//! Tabs, the browsers under them, and one node that accepts them, in simulated time.

use std::collections::BTreeMap;

use tom_core::Settings;
use tom_core::api::{MessageState, Outgoing};
use tom_core::config::NetworkSettings;
use tom_core::identity::SoftKeys;
use tom_core::storage::Capacities;
use tom_core::wire::MessageId;

use super::super::*;
use crate::api::{Event, Reply, Request};
use crate::noise::NoiseStream;
use crate::testing::{TestEngine, addr, engine_with, key};
use crate::tests::network::Network;
use crate::{Config, Link, LinkEvent, TransportKind};

pub(super) const NATIVE: u8 = 1;
const DELAY: Span = Span::from_millis(5);
const UNIX_MS: u64 = 1_800_000_000_000;

/// A node, and one of its carriers.
pub(super) type End = (u8, LinkId);

enum Happens {
    Described(String),
    Opened,
    Received(Vec<u8>),
    Closed,
}

pub(super) struct Web {
    pub(super) now: Instant,
    pub(super) tabs: BTreeMap<u8, Tab<&'static SoftKeys>>,
    pub(super) native: TestEngine,
    /// The tabs that cannot reach it.
    pub(super) cut_off: Vec<u8>,
    /// No dial gets an answer, not even a failure.
    pub(super) dials_hang: bool,
    /// What each tab was ordered to open, and when.
    pub(super) opened: Vec<(u8, Instant, String)>,
    pub(super) events: Vec<(u8, Event)>,
    pub(super) wires: BTreeMap<End, End>,
    replies: Vec<Reply>,
    accepted: BTreeMap<LinkId, NoiseStream<SoftKeys>>,
    network: Network<Instant, (End, Happens)>,
    gate: Gate,
}

impl Web {
    pub(super) fn new() -> Self {
        let (now, settings) = (
            Instant::ZERO,
            Settings::default().open(Some(NetworkSettings::default())),
        );
        let mut native = engine_with(
            NATIVE,
            settings,
            Capacities::desktop(),
            Config::default(),
            now,
        );
        native.advertise(now, &[addr(NATIVE)]);
        Self {
            now,
            tabs: BTreeMap::new(),
            native,
            cut_off: Vec::new(),
            dials_hang: false,
            opened: Vec::new(),
            events: Vec::new(),
            wires: BTreeMap::new(),
            replies: Vec::new(),
            accepted: BTreeMap::new(),
            network: Network::new(),
            gate: Gate::new(
                &key(NATIVE).to_x(),
                GateConfig::COMPUTER,
                &Seed::new([0; 32]),
                now,
            ),
        }
    }

    pub(super) fn open_tab(&mut self, number: u8, direct: bool) {
        let keys: &SoftKeys = Box::leak(Box::new(SoftKeys::from_seed([number; 32])));
        let settings = Settings::default().open(Some(NetworkSettings::default().service(2)));
        let mut seeds = Drbg::new(&Seed::new([number; 32]), &self.now.as_millis().to_string());
        let setup = Setup {
            settings,
            capacities: Capacities::desktop(),
            config: Config::default(),
            allocates_on_demand: true,
        };
        let mut tab = Tab::new(setup, keys, direct, &seeds.seed(), self.now).unwrap();
        tab.engine.clock(self.now, UNIX_MS + self.now.as_millis());
        self.tabs.insert(number, tab);
    }

    pub(super) fn engine(&mut self, number: u8) -> &mut TestEngine {
        self.tabs
            .get_mut(&number)
            .map_or(&mut self.native, |tab| &mut tab.engine)
    }

    pub(super) fn call(&mut self, number: u8, request: impl Into<Request>) -> Option<Reply> {
        let now = self.now;
        self.replies.clear();
        self.engine(number).request(now, request.into()).unwrap();
        self.drain();
        self.replies.pop()
    }

    pub(super) fn send(&mut self, from: u8, to: u8, payload: &[u8]) -> MessageId {
        let now = self.now;
        let message = Outgoing::new(key(to), payload).trace(true);
        self.engine(from).send(now, message).unwrap()
    }

    pub(super) fn is_proven(&self, from: u8, id: MessageId) -> bool {
        let state = MessageState::Delivered.into();
        self.events.contains(&(from, Event::Message { id, state }))
    }

    /// Ends the carriers between these nodes, or all of the first.
    pub(super) fn cut(&mut self, a: u8, b: Option<u8>) {
        let is_cut = |(from, to): &(&End, &End)| from.0 == a && b.is_none_or(|b| to.0 == b);
        let cut = self
            .wires
            .iter()
            .filter(is_cut)
            .flat_map(|(from, to)| [*from, *to]);
        for end in cut.collect::<Vec<_>>() {
            self.wires.remove(&end);
            self.later(end, Happens::Closed);
        }
    }

    pub(super) fn time_out_at_native(&mut self, id: LinkId) {
        self.later((NATIVE, id), Happens::Closed);
    }

    pub(super) fn run(&mut self, secs: u64) {
        self.run_while(secs, |_| true);
    }

    #[track_caller]
    pub(super) fn run_until(&mut self, secs: u64, done: impl Fn(&mut Self) -> bool) {
        self.run_while(secs, |web| !done(web));
        assert!(done(self), "not within {secs} s");
    }

    fn run_while(&mut self, secs: u64, go_on: impl Fn(&mut Self) -> bool) {
        let end = self.now.plus(Span::from_secs(secs));
        self.drain();
        while self.now < end && go_on(self) {
            let tabs = self.tabs.values().map(Tab::deadline);
            let deadlines = tabs.chain(self.native.deadline());
            self.network.advance(deadlines, &mut self.now, end);
            while let Some((end, happens)) = self.network.receive(self.now) {
                self.happen(end, happens);
            }
            self.native.tick(self.now);
            self.tabs.values_mut().for_each(|tab| tab.tick(self.now));
            self.drain();
        }
    }

    fn later(&mut self, end: End, happens: Happens) {
        self.network.send(self.now.plus(DELAY), (end, happens));
    }

    fn happen(&mut self, (number, id): End, mut happens: Happens) -> Option<()> {
        let now = self.now;
        if number != NATIVE {
            let report = match &mut happens {
                Happens::Described(sdp) => Report::Described(sdp),
                Happens::Opened => Report::Opened,
                Happens::Received(packet) => Report::Received(packet),
                Happens::Closed => Report::Closed,
            };
            return self
                .tabs
                .get_mut(&number)
                .map(|tab| tab.report(now, id, report));
        }
        let Happens::Received(mut packet) = happens else {
            self.accepted.remove(&id);
            self.native.link_event(now, LinkEvent::Closed(id));
            return None;
        };
        let link = self.accepted.get_mut(&id)?;
        let datagram = link
            .receive(now, self.gate.admit(now, &[], &mut packet))
            .ok()?;
        if let Some(peer) = link.peer().filter(|_| self.native.link(id).is_none()) {
            let link = Link::new(
                peer,
                ([203, 0, 113, 2], 0).into(),
                false,
                TransportKind::WebTransport,
                1_207,
            );
            self.native.link_event(now, LinkEvent::Up(id, link));
        }
        datagram.map(|bytes| self.native.datagram(now, id, bytes))
    }

    fn drain(&mut self) {
        while let Some(output) = self.native.poll() {
            self.carry_out(NATIVE, output);
        }
        for id in self.accepted.keys().copied().collect::<Vec<_>>() {
            while let Some(packet) = self
                .accepted
                .get_mut(&id)
                .and_then(NoiseStream::poll_packet)
            {
                self.obey((NATIVE, id), Order::Send(packet));
            }
        }
        for number in self.tabs.keys().copied().collect::<Vec<_>>() {
            while let Some(polled) = self.tabs.get_mut(&number).and_then(Tab::poll) {
                match polled {
                    Polled::Order(id, order) => self.obey((number, id), order),
                    Polled::Output(output) => self.carry_out(number, output),
                }
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "these nodes need no others")]
    fn carry_out(&mut self, number: u8, output: Output) {
        let now = self.now;
        match output {
            Output::Message(message) => self.engine(number).confirm(now, message.id).unwrap(),
            Output::Event(event) => self.events.push((number, event)),
            Output::Reply { result, .. } => self.replies.push(result.unwrap()),
            Output::Transmit(it) => {
                _ = self
                    .accepted
                    .get_mut(&it.link)
                    .map(|link| link.send(now, &it.bytes))
            }
            Output::Close(id) => {
                self.obey((NATIVE, id), Order::Close);
                self.later((NATIVE, id), Happens::Closed);
            }
            _ => {}
        }
    }

    fn obey(&mut self, end: End, order: Order) {
        let other = self.wires.get(&end).copied();
        match order {
            Order::WebTransport(url, _) | Order::WebSocket(url) => {
                let answers = url == format!("https://{}/tom", addr(NATIVE))
                    || url == "wss://node.example/tom";
                self.opened.push((end.0, self.now, url));
                if self.dials_hang {
                    return;
                }
                if answers && !self.cut_off.contains(&end.0) {
                    let id = LinkId(self.opened.len() as u32);
                    let (keys, seed) = (
                        SoftKeys::from_seed([NATIVE; 32]),
                        Seed::new([id.0 as u8; 32]),
                    );
                    let link = NoiseStream::new(keys, None, &seed, self.now, UNIX_MS).unwrap();
                    self.accepted.insert(id, link);
                    self.wires
                        .extend([(end, (NATIVE, id)), ((NATIVE, id), end)]);
                    self.later(end, Happens::Opened);
                } else {
                    self.later(end, Happens::Closed);
                }
            }
            Order::Channel(stun, _) => {
                self.opened.push((end.0, self.now, stun.concat()));
                let (hash, password) = (["00"; 32].join(":"), "p".repeat(22));
                let sdp = format!(
                    "a=fingerprint:sha-256 {hash}\na=ice-pwd:{password}\na=ice-ufrag:{:03}/{}",
                    end.0, end.1.0
                );
                self.later(end, Happens::Described(sdp));
            }
            Order::Accept(sdp) => {
                let name = sdp
                    .lines()
                    .find_map(|line| line.strip_prefix("a=ice-ufrag:"));
                let (number, id) = name.unwrap().split_once('/').unwrap();
                let other = (number.parse().unwrap(), LinkId(id.parse().unwrap()));
                self.wires.extend([(end, other), (other, end)]);
                self.later(end, Happens::Opened);
                self.later(other, Happens::Opened);
            }
            Order::Send(packet) => {
                _ = other.map(|other| self.later(other, Happens::Received(packet)))
            }
            Order::Close => {
                self.wires.retain(|from, to| *from != end && *to != end);
                other
                    .into_iter()
                    .for_each(|other| self.later(other, Happens::Closed));
            }
        }
    }
}
