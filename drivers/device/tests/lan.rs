//! Members and sleepers on a network that takes 5 ms for each packet. Member 0 is the seed and the gateway.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddrV4};

use tom_core::Node;
use tom_core::api::Outgoing;
use tom_core::entropy::{Drbg, Seed};
use tom_core::storage::{Heap, Sensor};
use tom_core::time::{Instant, UnixTime};
use tom_core::wire::MessageId;
use tom_device::{
    Device, Member, MemberSettings, Memory, SendError, Start, Uplink, UplinkSettings, Volatile,
};

use crate::common::{EPOCH, Log, address, secret};

const FIRST_PORT: u16 = 1_000;

#[derive(Default)]
enum AnyDevice {
    #[default]
    Off,
    Member(Device<'static, Heap, Member>),
    Sleeper(Device<'static, Sensor, Uplink>),
}

#[derive(Default)]
pub(crate) struct Host {
    device: AnyDevice,
    due: Option<u64>,
    pub(crate) listens: bool,
    pub(crate) sent: usize,
    pub(crate) log: Log,
}

pub(crate) struct Lan {
    pub(crate) hosts: Vec<Host>,
    pub(crate) now: u64,
    pub(crate) epoch: u64,
    /// By devices that had started.
    pub(crate) allocations: u64,
    pub(crate) rng: Drbg,
    /// Arrival, sender, recipient and bytes.
    pub(crate) packets: VecDeque<(u64, usize, usize, Vec<u8>)>,
}

fn socket(number: usize) -> SocketAddrV4 {
    SocketAddrV4::new(
        Ipv4Addr::new(11, number as u8, 0, 1),
        FIRST_PORT + number as u16,
    )
}

impl Lan {
    pub(crate) fn new(hosts: usize, members: usize) -> Self {
        let mut lan = Self {
            hosts: (0..hosts).map(|_| Host::default()).collect(),
            now: 0,
            epoch: EPOCH,
            allocations: 0,
            rng: Drbg::new(&Seed::new([1; 32]), "lan"),
            packets: VecDeque::new(),
        };
        for number in 0..members {
            lan.start_member(number);
            lan.run(10_000);
        }
        lan
    }

    /// Only the seed has a clock.
    pub(crate) fn start_member(&mut self, number: usize) {
        let secret = secret(number);
        let mut start = Start::new(&secret, self.rng.seed(), Instant::from_millis(self.now));
        start.time = (number == 0).then(|| UnixTime::from_secs(self.epoch + self.now / 1_000));
        let settings = MemberSettings::new(
            socket(number),
            (number > 0).then(|| (address(0), socket(0))),
        );
        let memory = Box::leak(Box::new(Memory::new(Heap::with_capacities(
            Member::CAPACITIES,
        ))));
        let host = &mut self.hosts[number];
        host.device = AnyDevice::Member(
            Device::start(memory, &start, &settings, Volatile, &mut host.log).unwrap(),
        );
        self.step(number, None);
    }

    pub(crate) fn start_sleeper(&mut self, number: usize) {
        let secret = secret(number);
        let start = Start::new(&secret, self.rng.seed(), Instant::from_millis(self.now));
        let settings = UplinkSettings::new(address(0)).sleeps(true);
        let memory = Box::leak(Box::new(Memory::new(Sensor::new())));
        let host = &mut self.hosts[number];
        host.device = AnyDevice::Sleeper(
            Device::start(memory, &start, &settings, Volatile, &mut host.log).unwrap(),
        );
        self.step(number, None);
    }

    pub(crate) fn stop(&mut self, number: usize) {
        self.hosts[number] = Host::default();
    }

    pub(crate) fn members(&mut self) -> impl Iterator<Item = &mut Node<&'static mut Heap>> {
        self.hosts
            .iter_mut()
            .filter_map(|host| match &mut host.device {
                AnyDevice::Member(device) => Some(device.node()),
                AnyDevice::Off | AnyDevice::Sleeper(_) => None,
            })
    }

    pub(crate) fn send(
        &mut self,
        from: usize,
        message: Outgoing<'_>,
    ) -> Result<MessageId, SendError> {
        let now = Instant::from_millis(self.now);
        let host = &mut self.hosts[from];
        let id = match &mut host.device {
            AnyDevice::Member(device) => device.send(now, message, &mut host.log),
            AnyDevice::Sleeper(device) => device.send(now, message, &mut host.log),
            AnyDevice::Off => panic!("{from} is off"),
        };
        self.step(from, None);
        id
    }

    pub(crate) fn proves(&mut self, from: usize, to: usize, within: u64) -> bool {
        let id = self
            .send(from, Outgoing::new(address(to), b"hello"))
            .unwrap();
        self.run(within);
        self.hosts[from].log.proven.contains(&id)
    }

    pub(crate) fn run(&mut self, span: u64) {
        let end = self.now + span;
        while self.now < end {
            let dues = self.hosts.iter().map(|host| host.due.unwrap_or(u64::MAX));
            let (due, number) = dues.zip(0..).min().unwrap();
            let arrival = self.packets.front().map_or(u64::MAX, |packet| packet.0);
            self.now = due.min(arrival).min(end).max(self.now);
            if arrival <= self.now {
                let (_, from, to, bytes) = self.packets.pop_front().unwrap();
                self.step(to, Some((from, bytes)));
            } else if due <= self.now {
                self.step(number, None);
            }
        }
    }

    fn step(&mut self, number: usize, mut packet: Option<(usize, Vec<u8>)>) {
        let now = Instant::from_millis(self.now);
        let host = &mut self.hosts[number];
        let mut sleep = None;
        let allocated = allocation_counter::measure(|| match &mut host.device {
            AnyDevice::Member(device) => {
                if let Some((from, bytes)) = &mut packet {
                    device.receive(now, bytes, socket(*from), &mut host.log);
                }
                sleep = Some(device.run(now, &mut host.log));
            }
            AnyDevice::Sleeper(device) => {
                if let Some((_, bytes)) = packet.as_mut().filter(|_| host.listens) {
                    device.receive(now, bytes, (), &mut host.log);
                }
                sleep = Some(device.run(now, &mut host.log));
            }
            AnyDevice::Off => {}
        });
        self.allocations += allocated.count_total;
        host.listens = sleep.is_some_and(|sleep| sleep.listens);
        host.due = sleep
            .and_then(|sleep| sleep.wake_at)
            .map(Instant::as_millis);
        host.sent += host.log.packets.len();
        for (bytes, to) in host.log.packets.drain(..) {
            let to = to.map_or(0, |to| usize::from(to.port() - FIRST_PORT));
            self.packets.push_back((self.now + 5, number, to, bytes));
        }
    }
}
