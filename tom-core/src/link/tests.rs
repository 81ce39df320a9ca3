//! Two ends, two gates and a medium that loses, repeats and delays.

mod behaviour;
mod chaos;
mod hostile;
#[path = "../../tests/network.rs"]
mod network;

use std::collections::VecDeque;
use std::format;
use std::string::String;
use std::vec;
use std::vec::Vec;

use self::network::Network;
use super::packet::{DATA_HEAD, DATA_OVERHEAD, POLL_MAX};
use super::{Accept, Admit, Gate, GateConfig, Heard, LinkOutput, NoiseLink, Reject, SealError};
use crate::crypto::Tom1;
use crate::entropy::Seed;
use crate::identity::testing::Counting;
use crate::identity::{Keys, PublicKey, SoftKeys};
use crate::time::{Instant, Span};

/// What an end saw.
#[derive(Clone, Debug, PartialEq)]
enum Event {
    Up(PublicKey),
    Down,
    Datagram(Vec<u8>),
}

struct End {
    keys: Counting,
    gate: Gate<Tom1>,
    link: NoiseLink,
    events: Vec<Event>,
    rejects: Vec<Reject>,
    /// Bytes that came in and went out since the last session was confirmed.
    received: usize,
    sent: usize,
}

fn keys(n: u8) -> SoftKeys {
    SoftKeys::from_seed([n; 32])
}

impl End {
    fn new(n: u8, accept: Accept, config: GateConfig, now: Instant) -> Self {
        let keys = Counting::new(keys(n));
        let own = *keys.public();
        let seed = Seed::new([n ^ 0x80; 32]);
        Self {
            gate: Gate::new(&own.to_x(), config, &seed, now),
            link: NoiseLink::new(&own, accept, &seed, now),
            keys,
            events: Vec::new(),
            rejects: Vec::new(),
            received: 0,
            sent: 0,
        }
    }

    fn public(&self) -> PublicKey {
        *self.keys.public()
    }

    /// The link's debug output without the time, to check that an input changed nothing.
    fn print(&self) -> String {
        let text = format!("{:?}", self.link);
        let (before, rest) = text.split_once("now: Instant(").unwrap();
        let (_time, after) = rest.split_once(')').unwrap();
        // Ignore the cached next key, which has no effect on behaviour.
        format!("{before}{after}").replace("next: Some(Key(..))", "next: None")
    }

    /// Feeds a packet and returns the gate's reply, if any.
    fn feed(&mut self, now: Instant, packet: &[u8]) -> Option<Vec<u8>> {
        self.received += packet.len();
        let mut bytes = packet.to_vec();
        let rejected = match self.gate.admit(now, b"the other end", &mut bytes) {
            Admit::Pass(admitted) => match self.link.handle(now, &self.keys, admitted) {
                Ok(Heard::Nothing) => None,
                Ok(Heard::Datagram(datagram)) => {
                    self.events.push(Event::Datagram(datagram.to_vec()));
                    None
                }
                Err(reject) => Some(reject),
            },
            Admit::Reply(reply) => {
                self.sent += reply.len();
                return Some(reply.to_vec());
            }
            Admit::Drop(reject) => Some(reject),
        };
        self.rejects.extend(rejected);
        None
    }

    /// Collects all packets waiting to be sent.
    fn drain(&mut self) -> Vec<Vec<u8>> {
        let mut buf = [0; POLL_MAX];
        let mut out = Vec::new();
        while let Some(output) = self.link.poll(&mut buf) {
            match output {
                LinkOutput::Send(packet) => {
                    self.sent += packet.len();
                    out.push(packet.to_vec());
                }
                LinkOutput::Up(peer) => self.events.push(Event::Up(peer)),
                LinkOutput::Down => self.events.push(Event::Down),
            }
            assert!(out.len() < 10, "poll does not end");
        }
        out
    }

    fn seal(&mut self, now: Instant, datagram: &[u8]) -> Result<Vec<u8>, SealError> {
        let mut buf = vec![0; datagram.len() + DATA_OVERHEAD];
        buf[DATA_HEAD..DATA_HEAD + datagram.len()].copy_from_slice(datagram);
        let len = self.link.seal(now, &mut buf, datagram.len())?;
        assert_eq!(len, buf.len());
        Ok(buf)
    }
}

/// What the medium does with a packet.
#[derive(Clone, Copy, Debug)]
enum Fate {
    Deliver(u64),
    Lose,
    Twice(u64, u64),
}

const DELAY_MS: u64 = 10;

struct World {
    now: Instant,
    ends: [End; 2],
    /// The packets in flight, each with its receiver.
    medium: Network<Instant, (usize, Vec<u8>)>,
    /// The fates of the next packets. All later ones arrive.
    fates: VecDeque<Fate>,
    /// Every packet sent, with its receiver, as an eavesdropper would record it.
    tape: Vec<(usize, Vec<u8>)>,
}

impl World {
    fn new(a: Accept, b: Accept) -> Self {
        Self::with(a, b, GateConfig::COMPUTER)
    }

    fn with(a: Accept, b: Accept, config: GateConfig) -> Self {
        let now = Instant::from_millis(5_000);
        Self {
            now,
            ends: [End::new(1, a, config, now), End::new(2, b, config, now)],
            medium: Network::new(),
            fates: VecDeque::new(),
            tape: Vec::new(),
        }
    }

    /// End 0 dials end 1, which answers anybody; both are up.
    fn connected() -> Self {
        let mut world = Self::new(Accept::Nobody, Accept::Anybody);
        world.dial(0);
        world.run(Span::from_millis(100));
        assert!(world.is_joined());
        world
    }

    fn dial(&mut self, end: usize) {
        let peer = self.ends[1 - end].public();
        self.ends[end].link.dial(self.now, &peer);
        self.flush(end);
    }

    /// Both ends use the same session.
    fn is_joined(&self) -> bool {
        let [a, b] = &self.ends;
        a.link.session_id().is_some() && a.link.session_id() == b.link.session_id()
    }

    fn put_on_medium(&mut self, to: usize, packet: &[u8]) {
        self.tape.push((to, packet.to_vec()));
        let fate = self.fates.pop_front().unwrap_or(Fate::Deliver(DELAY_MS));
        let delays = match fate {
            Fate::Deliver(delay) => vec![delay],
            Fate::Lose => vec![],
            Fate::Twice(first, second) => vec![first, second],
        };
        for delay in delays {
            let at = self.now.plus(Span::from_millis(delay));
            self.medium.send(at, (to, packet.to_vec()));
        }
    }

    fn flush(&mut self, end: usize) {
        for packet in self.ends[end].drain() {
            self.put_on_medium(1 - end, &packet);
        }
    }

    fn send(&mut self, end: usize, datagram: &[u8]) -> Result<(), SealError> {
        let packet = self.ends[end].seal(self.now, datagram)?;
        self.put_on_medium(1 - end, &packet);
        self.flush(end);
        Ok(())
    }

    /// Ticks an end that is due and checks that it has nothing due afterwards.
    fn tick(&mut self, end: usize) {
        if self.ends[end]
            .link
            .deadline()
            .is_none_or(|at| at > self.now)
        {
            return;
        }
        let End { link, keys, .. } = &mut self.ends[end];
        link.tick(self.now, keys);
        self.flush(end);
        let next = self.ends[end].link.deadline();
        assert!(
            next.is_none_or(|at| at > self.now),
            "still due after a tick: {next:?}"
        );
    }

    /// Advances time by `span`, and wakes the ends only at their deadlines.
    fn run(&mut self, span: Span) {
        let end = self.now.plus(span);
        loop {
            self.tick(0);
            self.tick(1);
            let deadlines = self.ends.iter().filter_map(|end| end.link.deadline());
            if !self.medium.advance(deadlines, &mut self.now, end) {
                break;
            }
            while let Some((to, packet)) = self.medium.receive(self.now) {
                self.deliver(to, &packet);
            }
        }
    }

    fn deliver(&mut self, to: usize, packet: &[u8]) {
        let now = self.now;
        if let Some(reply) = self.ends[to].feed(now, packet) {
            self.put_on_medium(1 - to, &reply);
        }
        self.flush(to);
    }

    fn datagrams(&self, end: usize) -> Vec<Vec<u8>> {
        let datagram = |event: &Event| match event {
            Event::Datagram(datagram) => Some(datagram.clone()),
            Event::Up(_) | Event::Down => None,
        };
        self.ends[end].events.iter().filter_map(datagram).collect()
    }
}
