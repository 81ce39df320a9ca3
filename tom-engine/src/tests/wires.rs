//! Models of carriers between the engines of a test, driven through the four calls.

use super::*;
use crate::{Carrier, CarrierId};

/// How a carrier behaves, and what its users say of it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Model {
    pub(super) carrier: Carrier,
    pub(super) bytes_per_second: u64,
    pub(super) delay: Span,
    /// The most that one write takes.
    pub(super) write_len: usize,
    /// It takes all that it is given, like a socket. Otherwise it takes a write only when it is idle.
    pub(super) has_deep_queue: bool,
    /// One bit in so many is wrong.
    pub(super) bits_per_error: Option<u64>,
    pub(super) loss_percent: u64,
    /// Packets are late by up to this much, and one in ten comes twice.
    pub(super) jitter: Option<Span>,
    /// A sender hears itself.
    pub(super) has_echo: bool,
}

impl Model {
    pub(super) fn new(carrier: Carrier, write_len: usize, speed: u32, round_trip: Span) -> Self {
        Self {
            carrier: carrier.speed(speed, round_trip),
            bytes_per_second: speed.into(),
            delay: Span::from_millis(round_trip.as_millis() / 2),
            write_len,
            has_deep_queue: false,
            bits_per_error: None,
            loss_percent: 0,
            jitter: None,
            has_echo: false,
        }
    }
}

#[derive(Debug)]
struct End {
    node: u8,
    carrier: Carrier,
    id: Option<CarrierId>,
    /// In microseconds.
    idle_at: u64,
}

#[derive(Clone, Debug)]
struct Write {
    from: u8,
    /// In microseconds.
    lasts: Range<u64>,
    bytes: Vec<u8>,
}

/// Two ends, or the many of a bus, on which writes that overlap are lost.
pub(super) struct Wire {
    pub(super) model: Model,
    pub(super) is_cut: bool,
    pub(super) bytes_sent: usize,
    ends: Vec<End>,
    under_way: Network<Instant, Write>,
    /// When the latest writes began and ended.
    recent: VecDeque<Range<u64>>,
}

/// A node hears that a bus is busy only after this many microseconds.
const SENSING: u64 = 1_000;

impl Wire {
    pub(super) fn new(model: Model, ends: impl IntoIterator<Item = (u8, Carrier)>) -> Self {
        let end = |(node, carrier)| End {
            node,
            carrier,
            id: None,
            idle_at: 0,
        };
        Self {
            model,
            is_cut: false,
            bytes_sent: 0,
            ends: ends.into_iter().map(end).collect(),
            under_way: Network::new(),
            recent: VecDeque::new(),
        }
    }

    /// The node is attached again once it runs.
    pub(super) fn forget(&mut self, node: u8) -> Option<CarrierId> {
        self.ends.iter_mut().find(|end| end.node == node)?.id.take()
    }

    pub(super) fn inject(&mut self, now: Instant, from: u8, bytes: Vec<u8>) {
        let lasts = 0..0;
        self.under_way.send(now, Write { from, lasts, bytes });
    }

    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        let idle = self
            .ends
            .iter()
            .map(|end| Instant::from_millis(end.idle_at / 1_000));
        let arrival = self.under_way.front().map(|(at, _)| *at);
        idle.filter(|at| *at > now).chain(arrival).min()
    }

    fn is_bus(&self) -> bool {
        self.ends.len() > 2 || self.model.carrier.gateway().check().is_ok()
    }

    /// Hands over what has arrived.
    pub(super) fn deliver(&mut self, now: Instant, hosts: &mut BTreeMap<u8, Host>) {
        while let Some(write) = self.under_way.receive(now) {
            let overlaps = |other: &&Range<u64>| {
                other.start < write.lasts.end && write.lasts.start < other.end
            };
            if self.is_bus() && self.recent.iter().filter(overlaps).count() > 1 {
                continue;
            }
            let hears = |end: &&End| self.model.has_echo || end.node != write.from;
            for end in self.ends.iter().filter(hears) {
                if let Some((host, id)) = hosts.get_mut(&end.node).zip(end.id) {
                    host.engine.carrier_input(now, id, &write.bytes);
                    host.drain(now);
                }
            }
        }
    }

    /// Takes what the nodes have to send.
    pub(super) fn collect(&mut self, now: Instant, hosts: &mut BTreeMap<u8, Host>, rng: &mut Drbg) {
        let mut buf = vec![0; self.model.write_len];
        for at in 0..self.ends.len() {
            let end = &mut self.ends[at];
            let Some(host) = hosts.get_mut(&end.node) else {
                continue;
            };
            let attach = || host.engine.attach(now, end.carrier).unwrap();
            let id = *end.id.get_or_insert_with(attach);
            while self.is_free(now, at)
                && let Some(len) = host.engine.carrier_output(now, id, &mut buf)
            {
                self.write(now, at, buf[..len].to_vec(), rng);
            }
        }
    }

    fn is_free(&self, now: Instant, at: usize) -> bool {
        let micros = 1_000 * now.as_millis();
        let is_heard = |it: &Range<u64>| it.start + SENSING < micros && micros + 1_000 <= it.end;
        let is_idle = self.model.has_deep_queue || self.ends[at].idle_at < micros + 1_000;
        is_idle && !(self.is_bus() && self.recent.iter().any(is_heard))
    }

    fn write(&mut self, now: Instant, at: usize, mut bytes: Vec<u8>, rng: &mut Drbg) {
        let (model, end) = (self.model, &mut self.ends[at]);
        let begins = end.idle_at.max(1_000 * now.as_millis());
        end.idle_at = begins + 1_000_000 * bytes.len() as u64 / model.bytes_per_second;
        let lasts = begins..end.idle_at;
        self.bytes_sent += bytes.len();
        self.recent.truncate(32);
        self.recent.push_front(lasts.clone());
        if self.is_cut || rng.below(100) < model.loss_percent {
            return;
        }
        for byte in &mut bytes {
            if model
                .bits_per_error
                .is_some_and(|bits| rng.below(bits / 8) == 0)
            {
                *byte ^= 1 << rng.below(8);
            }
        }
        let arrival = Instant::from_millis(lasts.end.div_ceil(1_000)).plus(model.delay);
        let from = end.node;
        let write = Write { from, lasts, bytes };
        let copies = if model.jitter.is_some() && rng.below(10) == 0 {
            2
        } else {
            1
        };
        for _ in 0..copies {
            let late = model.jitter.map_or(0, |most| rng.below(most.as_millis()));
            self.under_way
                .send(arrival.plus(Span::from_millis(late)), write.clone());
        }
    }
}
