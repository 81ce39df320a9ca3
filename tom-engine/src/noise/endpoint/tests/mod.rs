//! Endpoints on a network made of a queue, in time that passes when it is told to.

mod bounds;
mod links;
mod punched;

use alloc::collections::BTreeMap;
use core::net::SocketAddr;

use tom_core::api::LinkId;
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::{Instant, Span};

use super::{Config, Endpoint, Event, Sending};
use crate::tests::network::Network;

/// One packet takes this long.
const DELAY: Span = Span::from_millis(10);

struct End {
    endpoint: Endpoint<SoftKeys>,
    at: SocketAddr,
    events: Vec<Event>,
    datagrams: Vec<(LinkId, Vec<u8>)>,
    /// Its socket takes nothing.
    stuck: bool,
}

impl End {
    fn public(&self) -> PublicKey {
        *self.endpoint.keys.public()
    }

    /// The links that are up.
    fn links(&self) -> Vec<LinkId> {
        let mut up = Vec::new();
        for event in &self.events {
            match event {
                Event::Up { link, .. } => up.push(*link),
                Event::Down { link } => up.retain(|other| other != link),
                Event::Writable { .. } | Event::DialFailed { .. } => {}
            }
        }
        up
    }

    /// The newest of them.
    fn link(&self) -> Option<LinkId> {
        self.links().last().copied()
    }
}

/// A packet under way: from, to, bytes.
type Flying = (SocketAddr, SocketAddr, Vec<u8>);

struct World {
    now: Instant,
    ends: Vec<End>,
    flying: Network<Instant, Flying>,
    /// Every packet there ever was.
    tape: Vec<Flying>,
    starts: u8,
}

fn addr(n: u8) -> SocketAddr {
    SocketAddr::from(([192, 0, 2, n], 4_433))
}

fn keys(n: u8) -> SoftKeys {
    SoftKeys::from_seed([n; 32])
}

impl World {
    fn new(count: u8, config: Config) -> Self {
        let mut world = Self {
            now: Instant::from_millis(1_000),
            ends: Vec::new(),
            flying: Network::new(),
            tape: Vec::new(),
            starts: 0,
        };
        for n in 1..=count {
            let end = world.start(n, config);
            world.ends.push(end);
        }
        world
    }

    fn start(&mut self, n: u8, config: Config) -> End {
        self.starts += 1;
        let seed = Seed::new([self.starts; 32]);
        let mut endpoint = Endpoint::new(keys(n), config, &seed, self.now);
        endpoint.clock(self.now, 1_800_000_000_000 + self.now.as_millis());
        End {
            endpoint,
            at: addr(n),
            events: Vec::new(),
            datagrams: Vec::new(),
            stuck: false,
        }
    }

    /// The first end dials all others, and all are linked.
    fn connected(count: u8) -> Self {
        let mut world = Self::new(count, Config::default());
        for other in 1..usize::from(count) {
            world.dial(0, other);
        }
        world.run(DELAY.times(4));
        assert!(world.ends.iter().all(|end| end.link().is_some()));
        world
    }

    fn dial(&mut self, from: usize, to: usize) {
        let (peer, at) = (self.ends[to].public(), self.ends[to].at);
        self.ends[from]
            .endpoint
            .dial(self.now, &peer, &[at])
            .unwrap();
        self.flush(from);
    }

    fn keep(&mut self, from: usize, to: usize) {
        let (peer, at) = (self.ends[to].public(), self.ends[to].at);
        self.ends[from]
            .endpoint
            .keep(self.now, &peer, &[at])
            .unwrap();
        self.flush(from);
    }

    fn send(&mut self, from: usize, bytes: &[u8]) {
        assert_eq!(self.offer(from, bytes), Sending::Taken);
    }

    /// Over the newest link of `from`.
    fn offer(&mut self, from: usize, bytes: &[u8]) -> Sending {
        let link = self.ends[from].link().unwrap();
        let sending = self.ends[from].endpoint.send(self.now, link, bytes);
        self.flush(from);
        sending
    }

    fn flush(&mut self, from: usize) {
        let end = &mut self.ends[from];
        end.events
            .extend(core::iter::from_fn(|| end.endpoint.event()));
        while !end.stuck
            && let Some(batch) = end.endpoint.outgoing()
        {
            for packet in batch.packets() {
                let flying = (end.at, batch.path.remote, packet.to_vec());
                self.tape.push(flying.clone());
                self.flying.send(self.now.plus(DELAY), flying);
            }
            end.endpoint.sent();
        }
        end.events
            .extend(core::iter::from_fn(|| end.endpoint.event()));
    }

    /// Gives a packet to whoever is at its address.
    fn deliver(&mut self, (from, to, mut bytes): Flying) {
        let Some(at) = self.ends.iter().position(|end| end.at == to) else {
            return;
        };
        let end = &mut self.ends[at];
        let datagram = end.endpoint.receive(self.now, from.into(), &mut bytes);
        let datagram = datagram.map(|datagram| (datagram.link, datagram.bytes.to_vec()));
        end.events
            .extend(core::iter::from_fn(|| end.endpoint.event()));
        if let Some((link, bytes)) = datagram {
            assert!(
                end.links().contains(&link),
                "a datagram of no link that is up"
            );
            end.datagrams.push((link, bytes));
        }
        self.flush(at);
    }

    /// Lets `span` pass, waking ends at their deadlines alone.
    fn run(&mut self, span: Span) {
        let end = self.now.plus(span);
        loop {
            for at in 0..self.ends.len() {
                let due = self.ends[at].endpoint.deadline();
                if due.is_some_and(|due| due <= self.now) {
                    self.ends[at].endpoint.tick(self.now);
                    self.flush(at);
                }
            }
            let due = self.ends.iter().filter_map(|end| end.endpoint.deadline());
            if !self.flying.advance(due, &mut self.now, end) {
                return;
            }
            while let Some(flying) = self.flying.receive(self.now) {
                self.deliver(flying);
            }
        }
    }

    fn got(&self, at: usize) -> Vec<&[u8]> {
        let all = self.ends[at].datagrams.iter();
        all.map(|(_, bytes)| bytes.as_slice()).collect()
    }

    /// Bytes that went from one address to another.
    fn bytes(&self) -> BTreeMap<(SocketAddr, SocketAddr), usize> {
        let mut all = BTreeMap::new();
        for (from, to, bytes) in &self.tape {
            *all.entry((*from, *to)).or_default() += bytes.len();
        }
        all
    }
}
