//! The event loop. Nodes lie on a plane, each in its own /24, and 1 % of datagrams are lost.
//! 60 % of the nodes cannot be dialled, and there is no hole punching.

use std::collections::BTreeMap;

use fastrand::Rng;
use new::wire::{Candidate, CandidateList, Candidates};

use crate::cores::{self, Core, In, Key, Out, Time};

pub const SECOND: Time = 1_000;
/// The first nodes are the seeds.
pub const SEEDS: usize = 3;
const DIAL_TIMEOUT: Time = 5 * SECOND;
const SEED_VISIT: Time = 30 * SECOND;
const LINK_TIMEOUT: Time = 10 * SECOND;

pub struct Host {
    pub old: bool,
    core: Box<dyn Core>,
    dialable: bool,
    /// Coordinates in milliseconds.
    at: [Time; 2],
    online: bool,
    links: BTreeMap<u32, usize>,
    wake: Option<Time>,
}

enum Event {
    Input(In),
    Wake,
    /// Dials a seed if the node has no link.
    Join,
    /// Closes this link to a seed unless the two are neighbours, as today's drivers do.
    LeaveSeed(u32),
}

pub struct Net {
    pub hosts: Vec<Host>,
    pub now: Time,
    pub rng: Rng,
    /// When a node first received a number.
    pub received: BTreeMap<(usize, usize), Time>,
    /// When a message was proven.
    pub proven: BTreeMap<usize, Time>,
    pub dials: u32,
    pub bytes: usize,
    by_key: BTreeMap<Key, usize>,
    events: BTreeMap<(Time, u64), (usize, Event)>,
    scheduled: u64,
}

fn address(node: usize) -> Candidate {
    let address = [11, (node >> 8) as u8, node as u8, 1];
    Candidate::V4 { address, port: 1 }
}

fn list_of(candidate: Candidate) -> Vec<u8> {
    let (mut list, mut bytes) = (CandidateList::new(), [0; 32]);
    assert!(list.push(candidate));
    let len = list.emit(&mut bytes).expect("room for one");
    bytes[..len].to_vec()
}

impl Net {
    /// A network in which nobody is online yet.
    pub fn new(nodes: usize, old: usize, seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let mut releases: Vec<bool> = (0..nodes).map(|node| node < old).collect();
        rng.shuffle(&mut releases);
        let host = |(node, old)| {
            let identity = std::array::from_fn(|_| rng.u8(..));
            Host {
                old,
                core: if old {
                    Box::new(cores::old::Driver::new(identity))
                } else {
                    Box::new(cores::new::Driver::new(identity))
                },
                dialable: node < SEEDS.max(nodes * 2 / 5),
                at: [rng.u64(..100), rng.u64(..100)],
                online: false,
                links: BTreeMap::new(),
                wake: None,
            }
        };
        let hosts: Vec<Host> = releases.into_iter().enumerate().map(host).collect();
        Self {
            by_key: hosts.iter().map(|it| it.core.key()).zip(0..).collect(),
            hosts,
            now: SECOND,
            rng,
            received: BTreeMap::new(),
            proven: BTreeMap::new(),
            dials: 0,
            bytes: 0,
            events: BTreeMap::new(),
            scheduled: 0,
        }
    }

    pub fn key(&self, node: usize) -> Key {
        self.hosts[node].core.key()
    }

    pub fn start(&mut self, node: usize) {
        self.hosts[node].online = true;
        let private = Candidate::V4 {
            address: [192, 168, 0, 2],
            port: 1,
        };
        let dialable = self.hosts[node].dialable;
        let candidates = list_of(if dialable { address(node) } else { private });
        let entropy = std::array::from_fn(|_| self.rng.u8(..));
        self.feed(
            node,
            In::Start {
                entropy,
                candidates,
            },
        );
        if node < SEEDS {
            (0..node).for_each(|seed| self.connect(node, seed));
        } else {
            self.schedule(0, node, Event::Join);
        }
    }

    /// Switches a node off. Its neighbours notice only when their links time out.
    pub fn stop(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        (host.online, host.wake) = (false, None);
        for (link, peer) in std::mem::take(&mut host.links) {
            self.input(LINK_TIMEOUT, peer, In::Down(link));
        }
    }

    pub fn run(&mut self, span: Time) {
        let end = self.now + span;
        while let Some(next) = self.events.first_entry().filter(|it| it.key().0 <= end) {
            let ((now, _), (node, event)) = next.remove_entry();
            self.now = now;
            let host = &mut self.hosts[node];
            match event {
                Event::Input(In::Up { link, peer, .. }) if !host.online => {
                    self.input(LINK_TIMEOUT, self.by_key[&peer], In::Down(link));
                }
                _ if !host.online => {}
                Event::Input(input) => self.feed(node, input),
                Event::Wake if host.wake == Some(now) => {
                    host.wake = None;
                    self.feed(node, In::Tick);
                }
                Event::Wake => {}
                Event::LeaveSeed(link) => self.leave_seed(node, link),
                Event::Join => {
                    if host.links.is_empty() {
                        let seed = self.rng.usize(..SEEDS);
                        self.connect(node, seed);
                        self.schedule(SEED_VISIT, node, Event::LeaveSeed(self.dials));
                    }
                    self.schedule(DIAL_TIMEOUT, node, Event::Join);
                }
            }
        }
        self.now = end;
    }

    fn leave_seed(&mut self, node: usize, link: u32) {
        let host = &self.hosts[node];
        let Some(&seed) = host.links.get(&link).filter(|_| !host.old) else {
            return;
        };
        let key = self.key(seed);
        if self.hosts[node].core.is_neighbour(key) {
            self.schedule(SEED_VISIT, node, Event::LeaveSeed(link));
        } else {
            self.feed(node, In::Down(link));
            self.input(self.latency(node, seed), seed, In::Down(link));
        }
    }

    pub fn feed(&mut self, node: usize, input: In) {
        let host = &mut self.hosts[node];
        match &input {
            In::Up { link, peer, .. } => drop(host.links.insert(*link, self.by_key[peer])),
            In::Down(link) if host.links.remove(link).is_none() => return,
            In::Datagram(link, _) if !host.links.contains_key(link) => return,
            _ => {}
        }
        for output in host.core.feed(self.now, input) {
            self.carry_out(node, output);
        }
        let host = &mut self.hosts[node];
        if let Some(at) = host.core.deadline().map(|at| at.max(self.now + 1))
            && host.wake.is_none_or(|wake| at < wake)
        {
            host.wake = Some(at);
            self.schedule(at - self.now, node, Event::Wake);
        }
    }

    fn carry_out(&mut self, node: usize, output: Out) {
        match output {
            Out::Transmit(link, bytes) => {
                self.bytes += bytes.len();
                if let Some(&peer) = self.hosts[node].links.get(&link)
                    && self.rng.u8(..100) != 0
                {
                    self.input(self.latency(node, peer), peer, In::Datagram(link, bytes));
                }
            }
            Out::Dial(key, candidates) => {
                let peer = self.by_key[&key];
                let mut candidates = Candidates::parse(&candidates).expect("a valid list");
                let host = &self.hosts[peer];
                if host.online && host.dialable && candidates.any(|it| it == address(peer)) {
                    self.connect(node, peer);
                } else {
                    self.input(DIAL_TIMEOUT, node, In::DialFailed(key));
                }
            }
            Out::Close(link) => {
                if let Some(peer) = self.hosts[node].links.remove(&link) {
                    self.input(self.latency(node, peer), peer, In::Down(link));
                }
            }
            Out::Received(number) => {
                self.received.entry((node, number)).or_insert(self.now);
            }
            Out::Proven(number) => drop(self.proven.insert(number, self.now)),
        }
    }

    /// A handshake of three flights.
    fn connect(&mut self, from: usize, to: usize) {
        self.dials += 1;
        for (flights, node, peer) in [(2, from, to), (3, to, from)] {
            let up = In::Up {
                link: self.dials,
                peer: self.key(peer),
                dialed: node == from,
                observed: list_of(address(peer)),
            };
            self.input(flights * self.latency(from, to), node, up);
        }
    }

    fn latency(&self, from: usize, to: usize) -> Time {
        let ([a, b], [c, d]) = (self.hosts[from].at, self.hosts[to].at);
        5 + (a.abs_diff(c).pow(2) + b.abs_diff(d).pow(2)).isqrt()
    }

    fn input(&mut self, after: Time, node: usize, input: In) {
        self.schedule(after, node, Event::Input(input));
    }

    fn schedule(&mut self, after: Time, node: usize, event: Event) {
        self.scheduled += 1;
        self.events
            .insert((self.now + after, self.scheduled), (node, event));
    }
}
