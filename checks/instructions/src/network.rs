//! Three engines in a row, with links and stores that answer at once. It makes the calls that `tom`'s pump makes.

use std::net::SocketAddr;

use tom::{Builder, Identity};
use tom_core::api::{DeliveryId, LinkId, MessageState, Outgoing, Protection};
use tom_core::entropy::Seed;
use tom_core::error::TableName;
use tom_core::time::{Instant, Span};
use tom_engine::api::Event;
use tom_engine::{Contacts, Engine, Link, LinkEvent, Output, Port, StoreKey, TransportKind};

// A node's number is also that of each link that leads to it.
const SENDER: usize = 0;
const RELAY: usize = 1;
const RECIPIENT: usize = 2;

const UNIX_MS: u64 = 1_800_000_000_000;
const MTU: u32 = 1_400;
const PAYLOAD_LEN: usize = 200;
const ROUND: Span = Span::from_millis(1);
/// A run fails after so long without a proof.
const PATIENCE: Span = Span::from_secs(60);

/// What an engine is told in its next turn.
enum Input {
    Datagram(LinkId, Vec<u8>),
    Stored(StoreKey, u32),
    Confirmed(DeliveryId),
}

struct Host {
    engine: Engine<Identity>,
    inputs: Vec<Input>,
}

impl Host {
    fn new(number: usize, builder: Builder) -> Self {
        let mut setup = builder.into_setup().expect("valid settings");
        setup.config.join.contacts = Some(Contacts::default());
        let bytes = |purpose: u8| [purpose + number as u8; 32];
        let keys = Identity::from_seed(bytes(10));
        let engine = setup.start(keys, &Seed::new(bytes(20)), Instant::ZERO, UNIX_MS);
        Self {
            engine: engine.expect("valid capacities"),
            inputs: Vec::new(),
        }
    }

    fn feed(&mut self, now: Instant) {
        let engine = &mut self.engine;
        engine.advance(now);
        for input in self.inputs.drain(..) {
            match input {
                Input::Datagram(link, mut bytes) => engine.datagram(now, link, &mut bytes),
                Input::Stored(key, version) => {
                    engine.stored(now, key, version, true).expect("room");
                }
                Input::Confirmed(id) => engine.confirm(now, id).expect("a known id"),
            }
        }
        if engine.deadline().is_some_and(|due| due <= now) {
            engine.tick(now);
        }
    }
}

pub(crate) struct Network {
    hosts: [Host; 3],
    now: Instant,
    last_proof: Instant,
    sent: u32,
    received: u32,
    proven: u32,
}

impl Network {
    pub(crate) fn new(builder: impl Fn() -> Builder) -> Self {
        // The ends advertise no address, which keeps their messages on the relay.
        let hosts = [
            Host::new(SENDER, builder().advertise(Vec::new())),
            Host::new(RELAY, builder()),
            Host::new(RECIPIENT, builder().advertise(Vec::new())),
        ];
        let mut network = Self {
            hosts,
            now: Instant::ZERO,
            last_proof: Instant::ZERO,
            sent: 0,
            received: 0,
            proven: 0,
        };
        for end in [SENDER, RECIPIENT] {
            network.link_up(end, RELAY);
            network.link_up(RELAY, end);
        }
        network.exchange(1, 100);
        network
    }

    fn link_up(&mut self, from: usize, to: usize) {
        let peer = self.hosts[to].engine.address();
        let remote = SocketAddr::from(([127, 0, 0, 1], 4_000 + to as u16));
        let link = Link::new(peer, remote, to == RELAY, TransportKind::Quic, MTU);
        let event = LinkEvent::Up(LinkId(to as u32), link);
        self.hosts[from].engine.link_event(self.now, event);
    }

    /// Returns once `count` more messages are proven. Panics unless each has arrived once, and in order.
    pub(crate) fn exchange(&mut self, in_flight: u32, count: u32) {
        let total = self.sent + count;
        while self.proven < total {
            self.now = self.now.plus(ROUND);
            assert!(self.now.since(self.last_proof) < PATIENCE, "no proof comes");
            while self.sent < total.min(self.proven + in_flight) {
                self.send();
            }
            self.run_round();
        }
        assert_eq!(self.received, total);
    }

    fn send(&mut self) {
        let mut payload = [0; PAYLOAD_LEN];
        payload[..4].copy_from_slice(&self.sent.to_le_bytes());
        let message = Outgoing::new(self.hosts[RECIPIENT].engine.address(), &payload);
        let engine = &mut self.hosts[SENDER].engine;
        let accepted = engine.send_or_wait(self.now, Port::default(), message);
        accepted.expect("the message is accepted");
        self.sent += 1;
    }

    /// Each engine has one turn, and more while it has inputs.
    fn run_round(&mut self) {
        for number in [SENDER, RELAY, RECIPIENT] {
            self.take_turn(number);
        }
        while let Some(number) = self.hosts.iter().position(|host| !host.inputs.is_empty()) {
            self.take_turn(number);
        }
    }

    fn take_turn(&mut self, number: usize) {
        self.hosts[number].feed(self.now);
        while let Some(output) = self.hosts[number].engine.poll() {
            self.carry_out(number, output);
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the rest needs no answer")]
    fn carry_out(&mut self, number: usize, output: Output) {
        let host = &mut self.hosts[number];
        match output {
            Output::Transmit(transmit) => {
                let datagram = Input::Datagram(LinkId(number as u32), transmit.bytes);
                self.hosts[transmit.link.0 as usize].inputs.push(datagram);
            }
            Output::Store { key, version, .. } => host.inputs.push(Input::Stored(key, version)),
            Output::Message(message) => {
                assert!(message.payload.starts_with(&self.received.to_le_bytes()));
                self.received += 1;
                host.inputs.push(Input::Confirmed(message.id));
            }
            Output::Event(Event::Message { id, state, .. })
                if state.0 == MessageState::Delivered =>
            {
                // A client is told the protection of each message.
                let report = host.engine.core().message_path(id).expect("a report");
                assert_eq!(report.protection, Some(Protection::Hybrid));
                self.proven += 1;
                self.last_proof = self.now;
            }
            _ => {}
        }
    }

    pub(crate) fn assert_tables_are_full(&mut self) {
        for (number, table) in [
            (SENDER, TableName::Proofs),
            (RELAY, TableName::Returns),
            (RECIPIENT, TableName::Delivered),
        ] {
            let mut tables = self.hosts[number].engine.core().table_usage();
            let usage = tables.find(|usage| usage.table == table).expect("a table");
            assert_eq!(usage.len, usage.capacity, "{table:?}");
        }
    }
}
