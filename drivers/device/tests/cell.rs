//! A gateway, a repeater and hourly sleepers on one channel.

use std::cell::RefCell;
use std::rc::Rc;

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use tom_core::api::Outgoing;
use tom_core::entropy::{Drbg, Seed};
use tom_core::radio::{LargeMesh, Lora, MEMO_LEN, Medium, MeshSettings};
use tom_core::storage::{Capacities, Heap, Sensor};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::MessageId;
use tom_device::{Air, AirSettings, Device, Memory, Start, Volatile};
use tom_flash::{Store, simulated::at_once};

use crate::channel::{Channel, Transmission};
use crate::common::{EPOCH, HOUR, Log, address, secret};

pub(crate) const GATEWAY: usize = 0;
const REPEATER: usize = 1;
pub(crate) const SENSOR: usize = 2;
const MEDIUM: Medium = Medium::Lora(Lora::sf(9).preamble(18));
const FLASH_LEN: usize = 16_384;

/// The bytes of a flash, and how often a page was erased.
#[derive(Clone)]
pub(crate) struct Chip(pub(crate) Rc<RefCell<(Vec<u8>, usize)>>);

impl ErrorType for Chip {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Chip {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0.borrow().0[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        FLASH_LEN
    }
}

impl NorFlash for Chip {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4_096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        let (cells, erases) = &mut *self.0.borrow_mut();
        cells[from as usize..to as usize].fill(0xFF);
        *erases += (to - from) as usize / Self::ERASE_SIZE;
        Ok(())
    }

    async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        self.0.borrow_mut().0[at as usize..][..bytes.len()].copy_from_slice(bytes);
        Ok(())
    }
}

#[expect(clippy::large_enum_variant, reason = "nearly all are small devices")]
enum AnyDevice {
    Gateway(Device<'static, Heap, LargeMesh>),
    Small(Device<'static, Sensor, Air, Option<Store<Chip, 32>>>),
}

macro_rules! call {
    ($device:expr, $($call:tt)+) => {
        match $device {
            AnyDevice::Gateway(device) => device.$($call)+,
            AnyDevice::Small(device) => device.$($call)+,
        }
    };
}

pub(crate) struct Station {
    device: Option<AnyDevice>,
    pub(crate) log: Log,
    pub(crate) chip: Chip,
    pub(crate) listened: u64,
    pub(crate) airtime: u64,
    readings: Vec<(u64, MessageId)>,
    memo: Option<([u8; MEMO_LEN], u64)>,
    booted: u64,
    due: u64,
    next_reading: u64,
    listens_since: Option<u64>,
    sends_until: u64,
}

/// What a sensor keeps between readings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keeps {
    Ram,
    MemoAndFlash,
    Flash,
}

pub(crate) struct Cell {
    pub(crate) stations: Vec<Station>,
    pub(crate) now: u64,
    pub(crate) duty: u16,
    pub(crate) interval: u64,
    pub(crate) keeps: Keeps,
    pub(crate) is_pinned: bool,
    /// Whether sensors and gateway hear only the repeater. Otherwise nobody hears it.
    pub(crate) has_repeater: bool,
    /// Whether sensors hear only the gateway, and so cannot wait for each other.
    pub(crate) are_hidden: bool,
    pub(crate) loss_percent: u64,
    /// The seconds by which the gateway's clock is wrong from its next start.
    pub(crate) clock_error: i64,
    channel: Channel<u64>,
    rng: Drbg,
}

impl Cell {
    /// The sensors are switched on within an hour.
    pub(crate) fn new(sensors: usize) -> Self {
        let mut rng = Drbg::new(&Seed::new([1; 32]), "cell");
        let station = |number| {
            let first_reading = (number >= SENSOR).then(|| rng.below(HOUR));
            Station {
                device: None,
                log: Log::default(),
                chip: Chip(Rc::new(RefCell::new((vec![0xFF; FLASH_LEN], 0)))),
                listened: 0,
                airtime: 0,
                readings: Vec::new(),
                memo: None,
                booted: 0,
                due: first_reading.unwrap_or(0),
                next_reading: first_reading.unwrap_or(u64::MAX),
                listens_since: None,
                sends_until: 0,
            }
        };
        Self {
            stations: (0..SENSOR + sensors).map(station).collect(),
            now: 0,
            duty: 10,
            interval: HOUR,
            keeps: Keeps::Ram,
            is_pinned: true,
            has_repeater: false,
            are_hidden: false,
            loss_percent: 0,
            clock_error: 0,
            channel: Channel::default(),
            rng,
        }
    }

    /// Each sensor takes its readings within two seconds of the full hour.
    pub(crate) fn wake_together(&mut self) {
        for station in &mut self.stations[SENSOR..] {
            station.next_reading = self.rng.below(2_000);
            station.due = station.next_reading;
        }
    }

    /// The gateway is off for so long, and forgets its sessions and its guests.
    pub(crate) fn restart_gateway(&mut self, pause: u64) {
        let gateway = &mut self.stations[GATEWAY];
        gateway.device = None;
        gateway.listens_since = None;
        gateway.due = self.now + pause;
    }

    pub(crate) fn command(&mut self, to: usize, payload: &[u8]) -> MessageId {
        let gateway = &mut self.stations[GATEWAY];
        let now = Instant::from_millis(self.now - gateway.booted);
        let message = Outgoing::new(address(to), payload);
        let device = gateway.device.as_mut().unwrap();
        let id = call!(device, send(now, message, &mut gateway.log)).unwrap();
        self.step(GATEWAY);
        id
    }

    /// Runs these hours and one more, and returns how many of their readings were proven.
    pub(crate) fn proven_in(&mut self, hours: u64) -> usize {
        let counted = self.now..self.now + hours * HOUR;
        self.run((hours + 1) * HOUR);
        let proven = |station: &Station| {
            let readings = station.readings.iter();
            readings
                .filter(|(at, id)| counted.contains(at) && station.log.proven.contains(id))
                .count()
        };
        self.stations.iter().map(proven).sum()
    }

    pub(crate) fn run(&mut self, span: u64) {
        let end = self.now + span;
        while self.now < end {
            let (due, station) = self
                .stations
                .iter()
                .map(|it| it.due)
                .zip(0..)
                .min()
                .unwrap();
            let lands = self.channel.next_end().unwrap_or(u64::MAX);
            self.now = due.min(lands).min(end);
            if let Some(packet) = self.channel.take_ended(self.now) {
                self.land(packet);
            } else if due == self.now {
                self.step(station);
            }
        }
    }

    fn hears(&self, one: usize, other: usize) -> bool {
        let is_hidden = self.are_hidden && one.min(other) >= SENSOR;
        one != other && !is_hidden && self.has_repeater == [one, other].contains(&REPEATER)
    }

    fn boot(&mut self, number: usize) {
        let station = &mut self.stations[number];
        let mesh = MeshSettings::lora(9).medium(MEDIUM).duty(self.duty);
        let secret = secret(number);
        let mut start = Start::new(&secret, self.rng.seed(), Instant::ZERO);
        station.booted = self.now;
        if number == GATEWAY {
            let unix = (EPOCH + self.now / 1_000).saturating_add_signed(self.clock_error);
            start.time = Some(UnixTime::from_secs(unix));
            let tables = Heap::on_demand(Capacities::desktop().scratch(1_200));
            let memory = Box::leak(Box::new(Memory::new(tables)));
            let settings = AirSettings::new(mesh.gateway(true));
            let device = Device::start(memory, &start, &settings, Volatile, &mut station.log);
            station.device = Some(AnyDevice::Gateway(device.unwrap()));
            return;
        }
        let mut settings = if number == REPEATER {
            AirSettings::new(mesh)
        } else {
            AirSettings::sleeper(mesh)
        };
        settings.gateway = self.is_pinned.then(|| address(GATEWAY));
        settings.memo = station
            .memo
            .map(|(memo, at)| (memo, Span::from_millis(self.now - at)));
        let open = || at_once(Store::open(station.chip.clone(), 0..FLASH_LEN as u32)).unwrap();
        let store = (self.keeps != Keeps::Ram).then(open);
        let memory = Box::leak(Box::new(Memory::new(Sensor::new())));
        let device = Device::start(memory, &start, &settings, store, &mut station.log);
        station.device = Some(AnyDevice::Small(device.unwrap()));
    }

    fn step(&mut self, number: usize) {
        if self.stations[number].device.is_none() {
            self.boot(number);
        }
        let time = self.now;
        let is_busy = self.channel.is_busy(time, |by| self.hears(by, number));
        let station = &mut self.stations[number];
        let now = Instant::from_millis(time - station.booted);
        let device = station.device.as_mut().unwrap();
        call!(device, run(now, &mut station.log));
        if station.next_reading <= time {
            let reading = Outgoing::new(address(GATEWAY), b"21.5 C 40%");
            let reading = reading.lifetime(Some(Span::from_millis(self.interval)));
            if let Ok(id) = call!(device, send(now, reading, &mut station.log)) {
                station.readings.push((station.next_reading, id));
                station.next_reading +=
                    ((time - station.next_reading) / self.interval + 1) * self.interval;
                call!(device, run(now, &mut station.log));
            }
        }
        if call!(device, wants_air(now))
            && let Some(bytes) = call!(device, packet(now, !is_busy))
        {
            station.sends_until = time + MEDIUM.airtime(bytes.len()).as_millis();
            station.airtime += station.sends_until - time;
            station.listened += station.listens_since.take().map_or(0, |since| time - since);
            self.channel
                .transmit(number, time, station.sends_until, bytes.to_vec());
        }
        let sleep = call!(device, run(now, &mut station.log));
        if sleep.listens {
            station
                .listens_since
                .get_or_insert(station.sends_until.max(time));
        } else if let Some(since) = station.listens_since.take() {
            station.listened += time.saturating_sub(since);
        }
        let wake_at = sleep
            .wake_at
            .map_or(u64::MAX, |at| station.booted + at.as_millis());
        station.due = wake_at.max(time + 1);
        if station.next_reading > time {
            station.due = station.due.min(station.next_reading);
            if sleep.may_power_off && self.keeps != Keeps::Ram {
                station.memo =
                    (self.keeps == Keeps::MemoAndFlash).then(|| (call!(device, memo(now)), time));
                station.device = None;
                station.due = station.next_reading;
            }
        }
    }

    fn land(&mut self, mut packet: Transmission<u64>) {
        for number in 0..self.stations.len() {
            if self.stations[number]
                .listens_since
                .is_none_or(|since| since > packet.from)
                || !packet.reaches(number, |by| self.hears(by, number))
                || self.rng.below(100) < self.loss_percent
            {
                continue;
            }
            let station = &mut self.stations[number];
            let now = Instant::from_millis(packet.until - station.booted);
            call!(
                station.device.as_mut().unwrap(),
                receive(now, &mut packet.bytes, 0, &mut station.log)
            );
            self.step(number);
        }
    }
}
