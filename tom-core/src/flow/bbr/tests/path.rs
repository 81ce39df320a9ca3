//! A path with one bottleneck, in steps of a millisecond, and the senders that share it.

#![expect(clippy::float_arithmetic, reason = "CUBIC is defined in real numbers")]

use std::collections::VecDeque;
use std::vec::Vec;

use super::super::{Bbr, Delivery};
use crate::time::Instant;

pub(super) const PACKET: u32 = 1_500;

/// RFC 9438, in packets.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cubic {
    window: f64,
    /// The window before the last cut, and when that was.
    cut: Option<(f64, u64)>,
    reno_window: f64,
}

impl Cubic {
    pub(super) const NEW: Self = Self {
        window: 10.0,
        cut: None,
        reno_window: 0.0,
    };

    fn on_delivery(&mut self, now: u64, round_trip: u64) {
        let Some((before, cut_at)) = self.cut else {
            self.window += 1.0;
            return;
        };
        let seconds = (now + round_trip - cut_at) as f64 / 1_000.0;
        let target = before + 0.4 * (seconds - (before * 0.75).cbrt()).powi(3);
        let target = target.clamp(self.window, 1.5 * self.window);
        self.reno_window += 0.53 / self.window;
        self.window += (target - self.window) / self.window;
        self.window = self.window.max(self.reno_window);
    }

    fn on_loss(&mut self, now: u64, sent: u64) {
        if self.cut.is_none_or(|(_, cut_at)| sent > cut_at) {
            self.cut = Some((self.window, now));
            self.window = (0.7 * self.window).max(2.0);
            self.reno_window = self.window;
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Rule {
    Bbr(Bbr),
    Cubic(Cubic),
}

#[derive(Debug)]
struct Sender {
    rule: Rule,
    in_flight: u32,
    round_trip: f64,
    /// The packets that its pace allows now.
    tokens: f64,
    /// When the packets left that were lost, and that it does not know of yet.
    lost: VecDeque<u64>,
    delivered: u64,
}

impl Sender {
    fn window(&self) -> u32 {
        match self.rule {
            Rule::Bbr(bbr) => bbr.window() / PACKET,
            Rule::Cubic(cubic) => cubic.window as u32,
        }
    }

    fn on_delivery(&mut self, now: u64, sent: u64) {
        while let Some(lost) = self.lost.pop_front_if(|lost| *lost < sent) {
            self.on_loss(now, lost);
        }
        self.in_flight -= 1;
        self.round_trip += ((now - sent) as f64 - self.round_trip) / 8.0;
        let delivery = Delivery {
            bytes: PACKET,
            sent: Some(Instant::from_millis(sent)),
            in_flight: self.in_flight * PACKET,
            is_limited: true,
        };
        match &mut self.rule {
            Rule::Bbr(bbr) => bbr.on_delivery(Instant::from_millis(now), delivery),
            Rule::Cubic(cubic) => cubic.on_delivery(now, now - sent),
        }
    }

    fn on_loss(&mut self, now: u64, sent: u64) {
        self.in_flight -= 1;
        match &mut self.rule {
            Rule::Bbr(bbr) => {
                bbr.on_loss(
                    Instant::from_millis(now),
                    Instant::from_millis(sent),
                    PACKET,
                );
            }
            Rule::Cubic(cubic) => cubic.on_loss(now, sent),
        }
    }

    /// How many packets leave in this millisecond.
    fn send(&mut self, now: u64) -> u32 {
        let timeout = 3 * self.round_trip as u64 + 200;
        while let Some(lost) = self.lost.pop_front_if(|lost| *lost + timeout < now) {
            self.on_loss(now, lost);
        }
        let pace = 1.25 * f64::from(self.window()) / self.round_trip.max(1.0);
        self.tokens = (self.tokens + pace).min((2.0 * pace).max(10.0));
        let count = (self.tokens as u32).min(self.window().saturating_sub(self.in_flight));
        self.tokens -= f64::from(count);
        self.in_flight += count;
        count
    }
}

pub(super) struct Path<'a> {
    /// The packets that can leave the queue in a given millisecond.
    pub(super) capacity: &'a dyn Fn(u64) -> u64,
    /// The time from leaving the queue to the ACK.
    pub(super) delay: &'a dyn Fn(u64) -> u64,
    pub(super) queue: usize,
    /// Of a thousand packets.
    pub(super) loss: u64,
}

#[derive(Clone, Copy, Debug)]
struct Packet {
    sender: usize,
    sent: u64,
}

#[derive(Debug)]
pub(super) struct Outcome {
    /// Each sender's part of the capacity, in percent.
    pub(super) shares: Vec<u64>,
    /// The median, in milliseconds.
    pub(super) round_trip: u64,
    pub(super) longest_round_trip: u64,
}

/// The same number for the same input, and another for each other.
pub(super) const fn scramble(input: u64) -> u64 {
    let mixed = (input ^ (input >> 7)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed ^ (mixed >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 32
}

impl Path<'_> {
    /// Each sender begins three seconds after the one before it. The outcome is that from `from` to `to`, in seconds.
    pub(super) fn run(&self, rules: &[Rule], from: u64, to: u64) -> Outcome {
        let new_sender = |rule: &Rule| Sender {
            rule: *rule,
            in_flight: 0,
            round_trip: (self.delay)(0) as f64,
            tokens: 10.0,
            lost: VecDeque::new(),
            delivered: 0,
        };
        let mut senders: Vec<Sender> = rules.iter().map(new_sender).collect();
        let mut queue = VecDeque::<Packet>::new();
        let mut under_way = VecDeque::<(u64, Packet)>::new();
        let mut round_trips = Vec::new();
        let mut capacity = 0;
        let mut serial = 0;
        for now in 0..1_000 * to {
            let counts = now >= 1_000 * from;
            let mut round_trip = None;
            while let Some((_, packet)) = under_way.pop_front_if(|(due, _)| *due <= now) {
                senders[packet.sender].on_delivery(now, packet.sent);
                round_trip = Some(now - packet.sent);
            }
            round_trips.extend(round_trip.filter(|_| counts));
            let begun = senders.len().min(1 + now as usize / 3_000);
            for turn in 0..begun {
                let sender = (turn + scramble(now) as usize) % begun;
                for _ in 0..senders[sender].send(now) {
                    serial += 1;
                    if queue.len() < self.queue && scramble(serial) % 1_000 >= self.loss {
                        queue.push_back(Packet { sender, sent: now });
                    } else {
                        senders[sender].lost.push_back(now);
                    }
                }
            }
            let chances = (self.capacity)(now);
            capacity += chances * u64::from(counts);
            for packet in queue.drain(..queue.len().min(chances as usize)) {
                senders[packet.sender].delivered += u64::from(counts);
                under_way.push_back((now + (self.delay)(now), packet));
            }
        }
        round_trips.sort_unstable();
        let share = |sender: &Sender| 100 * sender.delivered / capacity;
        Outcome {
            shares: senders.iter().map(share).collect(),
            round_trip: round_trips[round_trips.len() / 2],
            longest_round_trip: round_trips[round_trips.len() - 1],
        }
    }
}

/// The capacity of a link of so many Mbit/s.
pub(super) fn steady(mbit: u64) -> impl Fn(u64) -> u64 {
    move |now| (now + 1) * mbit / 12 - now * mbit / 12
}
