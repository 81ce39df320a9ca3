//! A seed, two gateways, an owner beyond them, strangers, and one device: behind a NAT, or on the gateways' radio.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tom_core::api::{Outgoing, SocketId};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::PublicKey;
use tom_core::radio::MeshSettings;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_device::{Channel, Page, SecondGateway};

use super::computer::{Computer, socket};
use super::firmware::{DEVICE, Firmware, Model};
use crate::channel;
use crate::common::address;

pub(super) const GATEWAYS: [usize; 2] = [1, 2];
pub(super) const OWNER: usize = 3;
pub(super) const STRANGERS: std::ops::Range<usize> = 4..14;
/// Four more are switched on only for a theft.
const COMPUTERS: usize = STRANGERS.end + 4;
const DELAY_MS: u64 = 20;
/// The device is switched on when the computers have found each other.
const INSTALLED_AT: u64 = 30_000;

/// It forgets an idle mapping, and lets in only what comes from where the device has sent.
struct Nat {
    port: u16,
    remote: Option<SocketAddr>,
    used: u64,
    timeout: u64,
}

impl Nat {
    fn outside(&self) -> SocketAddr {
        ([12, 0, 0, 1], self.port).into()
    }

    fn map(&mut self, now: u64, to: SocketAddr) -> SocketAddr {
        self.port += u16::from(now > self.used + self.timeout);
        self.used = now;
        self.remote = Some(to);
        self.outside()
    }

    fn admits(&self, now: u64, from: SocketAddr, to: SocketAddr) -> bool {
        to == self.outside() && self.remote == Some(from) && now <= self.used + self.timeout
    }
}

enum Packet {
    Udp {
        from: SocketAddr,
        to: SocketAddr,
        bytes: Vec<u8>,
    },
    /// The next packet on the radio channel ends.
    Radio,
}

pub(super) struct World {
    pub(super) now: u64,
    pub(super) rng: Drbg,
    pub(super) computers: Vec<Computer>,
    pub(super) firmware: Firmware,
    /// On the device's link.
    pub(super) loss_percent: u64,
    /// Of the device and of all gateways, in milliseconds.
    pub(super) airtime: [u64; 2],
    nat: Nat,
    radio: MeshSettings,
    /// By their arrival, and then by their number.
    packets: BTreeMap<(u64, usize), Packet>,
    sent: usize,
    /// All radios hear each other.
    air: channel::Channel<u64>,
}

impl World {
    pub(super) fn new(seed: u64, model: Model, radio: MeshSettings, interval: u32) -> Self {
        let mut rng = Drbg::new(&Seed::new([7; 32]), &format!("world {seed}"));
        let has_radio = |number| model.has_radio && GATEWAYS.contains(&number);
        let computer = |number| Computer::new(number, has_radio(number).then_some(radio));
        let mut computers: Vec<_> = (0..COMPUTERS).map(computer).collect();
        for computer in &mut computers[..=OWNER] {
            computer.start(Instant::ZERO, &mut rng);
        }
        let mut page = page_for(GATEWAYS[0], radio);
        page.interval = interval;
        Self {
            now: 0,
            computers,
            firmware: Firmware::new(model, page, INSTALLED_AT),
            loss_percent: 0,
            airtime: [0; 2],
            nat: Nat {
                port: 1_024,
                remote: None,
                used: 0,
                timeout: 30_000 + rng.below(150_000),
            },
            radio,
            packets: BTreeMap::new(),
            sent: 0,
            air: channel::Channel::default(),
            rng,
        }
    }

    /// The device's page with other gateways.
    pub(super) fn page(&self, first: usize, second: Option<usize>) -> Page {
        let mut page = page_for(first, self.radio);
        page.interval = self.firmware.page().interval;
        page.recovery = self.firmware.page().recovery;
        page.second = second.map(|number| {
            let mut second = SecondGateway::new(address(number));
            second.address = page_for(number, self.radio).address;
            second
        });
        page
    }

    pub(super) const fn instant(&self) -> Instant {
        Instant::from_millis(self.now)
    }

    pub(super) fn start(&mut self, number: usize) {
        let now = self.instant();
        self.computers[number].start(now, &mut self.rng);
    }

    pub(super) fn send(&mut self, from: usize, payload: &[u8], life: Option<u64>) -> MessageId {
        let life = life.map(Span::from_millis);
        self.submit(from, Outgoing::new(self.device(), payload).lifetime(life))
    }

    pub(super) fn device(&self) -> PublicKey {
        address(self.firmware.model.identity)
    }

    pub(super) fn submit(&mut self, from: usize, message: Outgoing<'_>) -> MessageId {
        let now = self.computers[from].instant(self.now);
        let engine = &mut self.computers[from].running.as_mut().unwrap().engine;
        let id = engine.send(now, message).unwrap();
        self.step_computer(from);
        id
    }

    /// Returns false if it was too late.
    pub(super) fn recall(&mut self, id: MessageId) -> bool {
        let now = self.computers[OWNER].instant(self.now);
        let engine = &mut self.computers[OWNER].running.as_mut().unwrap().engine;
        engine.advance(now);
        let is_recalled = engine.core().recall(now, id).is_ok();
        self.step_computer(OWNER);
        is_recalled
    }

    pub(super) fn run(&mut self, span: u64) {
        self.run_until(span, |_| false);
    }

    /// Returns whether it was done in time.
    pub(super) fn run_until(&mut self, span: u64, is_done: impl Fn(&Self) -> bool) -> bool {
        let end = self.now + span;
        while self.now < end && !is_done(self) {
            let dues = self.computers.iter().map(|computer| computer.due);
            let (due, number) = dues
                .zip(0..)
                .chain([(self.firmware.due, DEVICE)])
                .min()
                .unwrap();
            let arrival = self.packets.keys().next().map_or(u64::MAX, |key| key.0);
            self.now = due.min(arrival).min(end).max(self.now);
            if arrival <= self.now {
                let (_, packet) = self.packets.pop_first().unwrap();
                self.deliver(packet);
            } else if due <= self.now && number == DEVICE {
                self.step_device(None);
            } else if due <= self.now {
                self.step_computer(number);
            }
        }
        is_done(self)
    }

    fn is_lost(&mut self) -> bool {
        self.rng.below(100) < self.loss_percent
    }

    fn deliver(&mut self, packet: Packet) {
        match packet {
            Packet::Udp {
                from,
                to,
                mut bytes,
            } if self.nat.admits(self.now, from, to) => self.reach_device(&mut bytes),
            Packet::Udp {
                from,
                to,
                mut bytes,
            } => {
                if let Some(number) = (0..COMPUTERS).find(|number| socket(*number) == to)
                    && let now = self.computers[number].instant(self.now)
                    && let Some(running) = &mut self.computers[number].running
                {
                    let engine = &mut running.engine;
                    engine
                        .packet(now, SocketId::LISTENER, from.into(), &mut bytes)
                        .unwrap();
                    self.step_computer(number);
                }
            }
            Packet::Radio => {
                let mut packet = self.air.take_ended(self.now).unwrap();
                if !packet.has_collided() {
                    self.spread(packet.by, &mut packet.bytes);
                }
            }
        }
    }

    fn spread(&mut self, by: usize, bytes: &mut [u8]) {
        let now = self.instant();
        for number in GATEWAYS {
            let is_lost = number == by || by == DEVICE && self.is_lost();
            let computer = &mut self.computers[number];
            if let Some(mesh) = computer.running.as_mut().and_then(|it| it.mesh.as_mut())
                && !is_lost
            {
                let _noise = mesh.receive(now, computer.keys, bytes, 0);
                self.step_computer(number);
            }
        }
        if by != DEVICE {
            self.reach_device(bytes);
        }
    }

    fn reach_device(&mut self, bytes: &mut [u8]) {
        if self.firmware.listens && !self.is_lost() {
            self.step_device(Some(bytes));
        }
    }

    fn is_clear(&self) -> bool {
        !self.air.is_busy(self.now, |_| true)
    }

    fn step_device(&mut self, packet: Option<&mut [u8]>) {
        let (seed, is_clear) = (self.rng.seed(), self.is_clear());
        let to = self.firmware.page().address.unwrap().into();
        for bytes in self.firmware.step(self.now, seed, packet, is_clear) {
            if self.firmware.model.has_radio {
                self.transmit(DEVICE, bytes);
            } else if !self.is_lost() {
                let from = self.nat.map(self.now, to);
                self.launch(DELAY_MS, Packet::Udp { from, to, bytes });
            }
        }
    }

    fn step_computer(&mut self, number: usize) {
        let now = self.computers[number].instant(self.now);
        let (is_clear, from) = (self.is_clear(), socket(number));
        let (packets, on_air) = self.computers[number].step(now, is_clear);
        for (to, bytes) in packets {
            self.launch(DELAY_MS, Packet::Udp { from, to, bytes });
        }
        if let Some(bytes) = on_air {
            self.transmit(number, bytes);
        }
    }

    fn transmit(&mut self, by: usize, bytes: Vec<u8>) {
        let takes = self.radio.medium.airtime(bytes.len()).as_millis();
        self.airtime[usize::from(by != DEVICE)] += takes;
        self.air.transmit(by, self.now, self.now + takes, bytes);
        self.launch(takes, Packet::Radio);
    }

    fn launch(&mut self, takes: u64, packet: Packet) {
        self.sent += 1;
        self.packets.insert((self.now + takes, self.sent), packet);
    }
}

fn page_for(gateway: usize, radio: MeshSettings) -> Page {
    let mut page = Page::new(address(OWNER), address(gateway));
    page.address = socket(gateway).to_string().parse().ok();
    page.channel = Channel::new(869_525_000, 14, &radio);
    page
}
