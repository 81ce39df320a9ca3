//! Adds carriers to a story that has been told: spare lines beside UDP, and guests behind a gateway.

use super::dice::Dice;
use super::features::message;
use crate::draw::Chance;
use crate::play::{SETTLING, TURN};
use crate::scenario::{Action, CarrierEntry, Event, HUNT_NODES, Medium, Plan};
use crate::time::Span;

/// One seed in so many has carriers.
const RARITY: u32 = 5;
const MAX_GUESTS: u32 = 2;
/// The services of the rest of the story have lower numbers.
const FIRST_SERVICE: u32 = 1_000;
/// The last promises fall due within this time, and then a rest is judged.
const LAST_WAIT: Span = Span::from_secs(10 * 60);

/// The part of a story that is about carriers.
struct Subplot<'a> {
    plan: &'a mut Plan,
    dice: Dice,
    cast: [u32; 3],
    /// The times at which somebody writes. The network is not paused then.
    moments: Vec<Span>,
}

pub(super) fn draw(plan: &mut Plan, cast: [u32; 3], seed: u64) {
    let mut dice = Dice::for_carriers(seed);
    if !dice.one_in(RARITY) {
        return;
    }
    let is_send = |event: &&Event| matches!(event.action, Action::Send { .. });
    let moments = plan.events.iter().filter(is_send).map(|it| it.at).collect();
    let mut subplot = Subplot {
        plan,
        dice,
        cast,
        moments,
    };
    let (has_spare, has_guests) = subplot
        .dice
        .pick(&[(true, false), (false, true), (true, true)]);
    if has_spare {
        subplot.add_spare_line();
    }
    if has_guests {
        subplot.add_guests();
    }
    subplot.extend(LAST_WAIT);
    plan.events.sort_by_key(|event| event.at);
}

/// A clean byte stream of 9,600 baud.
pub(super) fn serial(nodes: Vec<u32>) -> CarrierEntry {
    CarrierEntry {
        nodes,
        without_udp: Vec::new(),
        medium: Medium::Bytes,
        longest: None,
        speed: 7_680,
        delay: Span::from_millis(10),
        bit_errors: Chance::NEVER,
        loss: Chance::NEVER,
        queue: 4_096,
        metered: false,
        undeclared: false,
        twin: false,
    }
}

impl Subplot<'_> {
    /// A serial line, Bluetooth or a satellite.
    fn line(&mut self, one: u32, other: u32) -> CarrierEntry {
        let dice = &mut self.dice;
        let plain = serial(vec![one, other]);
        match dice.below(5) {
            0 | 1 => CarrierEntry {
                speed: dice.pick(&[7_680, 7_680, 92_160]),
                bit_errors: Chance::from_unit(dice.pick(&[0.0, 1e-5, 1e-4])),
                queue: dice.pick(&[64, 4_096, 100_000]),
                undeclared: dice.one_in(3),
                ..plain
            },
            2 | 3 => CarrierEntry {
                medium: Medium::Packets,
                longest: Some(dice.pick(&[20, 244])),
                speed: dice.pick(&[16_000, 200_000]),
                delay: Span::from_millis(30),
                loss: Chance::from_unit(dice.pick(&[0.0, 0.01])),
                undeclared: dice.one_in(3),
                ..plain
            },
            _ => CarrierEntry {
                medium: Medium::Packets,
                longest: Some(340),
                speed: 2_400,
                delay: Span::from_secs(dice.pick(&[1, 5])),
                metered: true,
                ..plain
            },
        }
    }

    fn add_spare_line(&mut self) {
        let mut cast = Vec::from(self.cast);
        let (one, other) = (self.dice.take(&mut cast), self.dice.take(&mut cast));
        let line = self.line(one, other);
        self.plan.carriers.push(line);
        for _ in 0..self.dice.below(3) {
            self.unplug(one);
        }
    }

    /// One on a line, a few on a bus, or one behind another. They are new nodes, so the rest of the story leaves them out.
    fn add_guests(&mut self) {
        let first = self.plan.scenario.topology.nodes;
        if first + MAX_GUESTS > *HUNT_NODES.end() {
            return;
        }
        let anybody = self.dice.below(first);
        let gateway = self.dice.pick(&[self.cast[0], self.cast[1], anybody]);
        let carriers = match self.dice.below(4) {
            0 => vec![self.bus(gateway, first)],
            1 => vec![self.line(gateway, first), self.line(first, first + 1)],
            _ => vec![self.line(gateway, first)],
        };
        let is_metered = carriers.iter().any(|carrier| carrier.metered);
        let mut guests = Vec::<u32>::new();
        for mut carrier in carriers {
            carrier.without_udp = carrier.nodes[1..].to_vec();
            guests.extend(&carrier.without_udp);
            self.plan.carriers.push(carrier);
        }
        self.plan.scenario.topology.nodes += guests.len() as u32;
        for guest in &guests {
            self.live(*guest, gateway);
        }
        for guest in &guests {
            self.try_everything(*guest, gateway, is_metered);
        }
    }

    fn bus(&mut self, gateway: u32, first: u32) -> CarrierEntry {
        let guests = first..=first + self.dice.below(MAX_GUESTS);
        CarrierEntry {
            medium: Medium::Bus,
            longest: Some(self.dice.pick(&[64, 255])),
            speed: 92_160,
            delay: Span::from_millis(1),
            bit_errors: Chance::from_unit(self.dice.pick(&[0.0, 1e-5])),
            ..serial([gateway].into_iter().chain(guests).collect())
        }
    }

    /// A guest writes and is written to among the story's faults, and has some of its own.
    fn live(&mut self, guest: u32, gateway: u32) {
        for _ in 0..=self.dice.below(4) {
            let friend = self.dice.pick(&self.cast);
            let other = self.dice.pick(&[gateway, friend]);
            let (from, to) = self.dice.pick(&[(guest, other), (other, guest)]);
            let size = self.dice.pick(&[16, 200, 2_000]);
            let at = self.dice.pick(&self.moments);
            self.add(at, message(from, to, size, None));
        }
        if self.dice.one_in(2) {
            let node = self.dice.pick(&[guest, gateway]);
            self.unplug(node);
        }
        if self.dice.one_in(2) {
            let at = self.dice.pick(&self.moments);
            self.add(at, Action::Crash { node: guest });
            self.add(at, Action::start(guest));
        }
    }

    /// In the calm at the end, with the gateway and with somebody beyond it, who may be a stranger.
    fn try_everything(&mut self, guest: u32, gateway: u32, is_metered: bool) {
        let mut others = Vec::from_iter(self.cast.into_iter().filter(|node| *node != gateway));
        let other = self.dice.take(&mut others);
        self.extend(SETTLING);
        for peer in [gateway, other] {
            // A listed service renews its entry in the directory, so its provider is never at rest.
            let (caller, provider) = if is_metered {
                (guest, peer)
            } else {
                (peer, guest)
            };
            let service = FIRST_SERVICE + provider;
            self.add_last(Action::Serve {
                node: provider,
                service,
                public: true,
                takes: None,
            });
            self.add_last(message(peer, guest, 200, None));
            self.extend(TURN);
            self.add_last(message(guest, peer, 2_000, None));
            self.add_last(Action::Call {
                from: caller,
                service,
                to: Some(provider),
                idempotent: false,
                grant_of: None,
            });
            self.extend(TURN);
        }
        let peer = self.dice.pick(&[gateway, other]);
        let (from, to) = self.dice.pick(&[(guest, peer), (peer, guest)]);
        let size = 5_000;
        self.add_last(Action::SendFile { from, to, size });
    }

    fn unplug(&mut self, node: u32) {
        let (at, lasts) = (self.dice.pick(&self.moments), self.dice.short_span());
        self.add(at, Action::Unplug { node, lasts });
    }

    fn add(&mut self, at: Span, action: Action) {
        self.plan.events.push(Event {
            at,
            action,
            times: None,
            apart: None,
        });
    }

    fn add_last(&mut self, action: Action) {
        self.add(self.plan.scenario.scenario.duration, action);
    }

    const fn extend(&mut self, span: Span) {
        self.plan.scenario.scenario.duration.0 += span.0;
    }
}
