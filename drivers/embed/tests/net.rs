//! The network. It opens no socket.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use tom_core::api::{Event, MessageState, Outgoing};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_embed::{Engine, Error, Identity, Options, Polled};
use tom_engine::{Output, StoreKey};

use crate::network::Network;

#[derive(Default)]
pub(crate) struct Host {
    pub(crate) engine: Option<Engine>,
    pub(crate) disk: BTreeMap<StoreKey, (u32, Vec<u8>)>,
    pub(crate) disk_full: bool,
    /// Admits only packets from addresses that it has sent to.
    pub(crate) firewall: bool,
    pub(crate) sent_to: BTreeSet<SocketAddr>,
    pub(crate) received: Vec<Vec<u8>>,
    /// With a list, the ids of messages go there, and the test confirms them.
    pub(crate) unconfirmed: Option<Vec<[u8; 16]>>,
    pub(crate) events: Vec<Event>,
}

pub(crate) struct Net {
    pub(crate) hosts: [Host; 3],
    pub(crate) now: Instant,
    /// Sender, destination and bytes. They arrive without delay.
    packets: Network<Instant, (usize, SocketAddr, Vec<u8>)>,
    /// The seed of the latest start.
    pub(crate) starts: u8,
}

pub(crate) fn place(host: usize) -> SocketAddr {
    ([198, 51, 100 + host as u8, 1], 4433).into()
}

pub(crate) fn address(host: usize) -> PublicKey {
    Identity::from_seed([host as u8; 32]).address()
}

/// Closed and without hole punching, so that a line of nodes stays a line.
pub(crate) fn options(change: impl Fn(&mut Options)) -> Options {
    let mut options = Options::default();
    options.small = true;
    options.closed = true;
    options.no_punch = true;
    change(&mut options);
    options
}

impl Net {
    pub(crate) fn empty() -> Self {
        Self {
            hosts: Default::default(),
            now: Instant::ZERO,
            packets: Network::new(),
            starts: 0,
        }
    }

    /// Hosts 0 and 2 are linked with host 1.
    pub(crate) fn line(options: Options) -> Self {
        let mut net = Self::empty();
        (0..3).for_each(|host| net.start(host, [host as u8; 32], options));
        for host in [0, 2] {
            net.call(host, |it, now| it.peer(now, &address(1), &[place(1)]));
        }
        net.run(1);
        net
    }

    pub(crate) fn start(&mut self, host: usize, secret: [u8; 32], options: Options) {
        self.starts += 1;
        let (now, seed) = (self.now, Seed::new([self.starts; 32]));
        let mut engine = Engine::new(Identity::from_seed(secret), options, &seed, now).unwrap();
        engine
            .clock(now, 1_800_000_000_000 + now.as_millis())
            .unwrap();
        for (key, (version, bytes)) in &self.hosts[host].disk {
            engine.restore(now, *key, *version, bytes).unwrap();
        }
        self.hosts[host].engine = Some(engine);
    }

    pub(crate) fn engine(&mut self, host: usize) -> &mut Engine {
        self.hosts[host].engine.as_mut().unwrap()
    }

    pub(crate) fn call<T>(
        &mut self,
        host: usize,
        mut call: impl FnMut(&mut Engine, Instant) -> Result<T, Error>,
    ) -> T {
        let now = self.now;
        loop {
            match call(self.engine(host), now) {
                Err(Error::Busy) => self.drain(host),
                result => return result.unwrap(),
            }
        }
    }

    pub(crate) fn send(&mut self, host: usize, to: PublicKey, payload: &[u8]) -> [u8; 16] {
        self.call(host, |it, now| it.send(now, Outgoing::new(to, payload)))
    }

    pub(crate) fn is_proven(&self, host: usize, sent: [u8; 16]) -> bool {
        self.hosts[host].events.iter().any(|event| {
            matches!(event, Event::Message { id, state: MessageState::Delivered } if id.0 == sent)
        })
    }

    pub(crate) fn run(&mut self, seconds: u64) {
        self.run_for(Span::from_secs(seconds));
    }

    pub(crate) fn run_for(&mut self, span: Span) {
        let end = self.now.plus(span);
        loop {
            for host in 0..self.hosts.len() {
                self.drain(host);
            }
            let engines = self.hosts.iter().flat_map(|host| &host.engine);
            let deadlines = engines.filter_map(Engine::deadline);
            if !self.packets.advance(deadlines, &mut self.now, end) {
                return;
            }
            // An exchange takes no time, so it ends before any timer runs.
            if self.packets.is_empty() {
                for engine in self.hosts.iter_mut().flat_map(|it| &mut it.engine) {
                    engine.tick(self.now).unwrap();
                }
            }
            while let Some((from, to, mut bytes)) = self.packets.receive(self.now) {
                let from = place(from);
                let is_at = |host: &usize| place(*host) == to && self.hosts[*host].admits(from);
                if let Some(host) = (0..self.hosts.len()).find(is_at) {
                    self.call(host, |engine, now| engine.packet(now, from, &mut bytes));
                }
            }
        }
    }

    fn drain(&mut self, from: usize) {
        for (to, bytes) in self.hosts[from].drain(self.now) {
            self.packets.send(self.now, (from, to, bytes));
        }
    }
}

impl Host {
    fn admits(&self, from: SocketAddr) -> bool {
        self.engine.is_some() && (!self.firewall || self.sent_to.contains(&from))
    }

    fn drain(&mut self, now: Instant) -> Vec<(SocketAddr, Vec<u8>)> {
        let mut packets = Vec::new();
        while let Some(engine) = &mut self.engine
            && let Some(polled) = engine.poll()
        {
            match polled {
                Polled::Packet(to, bytes) => {
                    self.sent_to.insert(to);
                    packets.push((to, bytes));
                }
                Polled::Output(Output::Message(message)) => {
                    let id = message.id.id_bytes();
                    self.received.push(message.payload);
                    if let Some(unconfirmed) = &mut self.unconfirmed {
                        unconfirmed.push(id);
                    } else {
                        engine.done(now, id).unwrap();
                        assert_eq!(engine.done(now, id), Err(Error::UnknownId));
                    }
                }
                Polled::Output(Output::Event(event)) => self.events.extend(event.to_core()),
                Polled::Output(Output::Store {
                    key,
                    version,
                    bytes,
                    ..
                }) => {
                    if !self.disk_full {
                        self.disk.insert(key, (version, bytes.to_vec()));
                    }
                    engine.stored(now, key, version, !self.disk_full).unwrap();
                }
                Polled::Output(Output::Forget(key)) => _ = self.disk.remove(&key),
                Polled::Output(_) => {}
            }
        }
        packets
    }
}
