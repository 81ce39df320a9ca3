//! A device's firmware as the manual describes it, with a supply that can fail at any point.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::rc::Rc;

use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use tom_core::api::{Incoming, Outgoing};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::radio::MEMO_LEN;
use tom_core::storage::Sensor;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{MessageId, Reference};
use tom_device::{
    Air, AirSettings, Application, Change, Device, Memory, Page, Pages, SendError, Sleep, Start,
    Uplink, UplinkSettings,
};
use tom_flash::{Store, simulated::at_once};

use crate::common::{EPOCH, secret};

pub(super) const DEVICE: usize = 100;
/// The firmware resets itself inside the callback for a command that ends with this byte.
pub(super) const POISON: u8 = b'!';
/// Its power fails just before the callback for one that ends with this byte, twice.
pub(super) const BROWN_OUT: u8 = b'?';
const BOOT_MS: u64 = 500;

/// What differs between devices.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is drawn by itself")]
pub(super) struct Model {
    /// The number of its key. Two nodes break their ties by their keys.
    pub(super) identity: usize,
    pub(super) has_radio: bool,
    pub(super) sleeps: bool,
    pub(super) powers_off: bool,
    pub(super) has_flash: bool,
    pub(super) has_clock: bool,
    pub(super) only_owner: bool,
    /// The lengths of a write and of an erasure.
    pub(super) flash_sizes: (u32, u32),
}

/// After a failure nothing has any effect, until the next start.
#[derive(Clone, Default)]
struct Supply {
    has_failed: Rc<Cell<bool>>,
    /// It fails in this many further callbacks, writes and erasures.
    fails_in: Rc<Cell<Option<u64>>>,
}

impl Supply {
    /// Returns how much of an effect of `len` takes place.
    fn spend(&self, len: usize) -> usize {
        if self.has_failed.get() {
            return 0;
        }
        let left = self.fails_in.take();
        self.fails_in.set(left.and_then(|it| it.checked_sub(1)));
        self.has_failed.set(left == Some(0));
        if left == Some(0) { len / 2 } else { len }
    }
}

#[derive(Clone)]
struct Chip {
    cells: Rc<RefCell<Vec<u8>>>,
    sizes: (u32, u32),
    supply: Supply,
}

impl ErrorType for Chip {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Chip {
    const READ_SIZE: usize = 8;

    async fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.cells.borrow()[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.cells.borrow().len()
    }
}

impl NorFlash for Chip {
    const WRITE_SIZE: usize = 8;
    const ERASE_SIZE: usize = 4_096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        assert_eq!((from | to) % self.sizes.1, 0);
        let len = self.supply.spend((to - from) as usize);
        self.cells.borrow_mut()[from as usize..][..len].fill(0xFF);
        Ok(())
    }

    async fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        assert_eq!((at | bytes.len() as u32) % self.sizes.0, 0);
        let len = self.supply.spend(bytes.len());
        self.cells.borrow_mut()[at as usize..][..len].copy_from_slice(&bytes[..len]);
        Ok(())
    }
}

type Records = Option<Store<Chip, 32>>;

enum AnyDevice {
    Udp(Device<'static, Sensor, Uplink, Records>),
    Radio(Device<'static, Sensor, Air, Records>),
}

macro_rules! with {
    ($any:expr, $device:ident => $work:expr) => {
        match $any {
            AnyDevice::Udp($device) => $work,
            AnyDevice::Radio($device) => $work,
        }
    };
}

/// A call of the handler of messages.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub(super) at: u64,
    pub(super) from: PublicKey,
    pub(super) id: Reference,
    pub(super) payload: Vec<u8>,
    /// `Pages` has left it to the firmware.
    pub(super) is_command: bool,
    pub(super) is_repeat: bool,
    pub(super) has_returned: bool,
    /// The number of the device's start.
    pub(super) life: usize,
}

/// All that an observer at the device sees.
#[derive(Default)]
pub(super) struct Witness {
    pub(super) runs: Vec<Run>,
    pub(super) accepted: Vec<(MessageId, Vec<u8>)>,
    pub(super) proven: Vec<MessageId>,
    pub(super) changes: Vec<Change>,
    pub(super) lives: usize,
    pub(super) cuts: usize,
}

struct App {
    now: u64,
    supply: Supply,
    pages: Pages,
    packets: Vec<Vec<u8>>,
    /// The readings of this life that have had no outcome.
    open: Vec<MessageId>,
    brown_outs: Vec<Reference>,
    witness: Witness,
}

impl App {
    fn handle(&mut self, message: &Incoming<'_>, is_repeat: bool) {
        let id = message.id.reference;
        let earlier = self.brown_outs.iter().filter(|it| **it == id).count();
        let is_page = self.supply.has_failed.get() || self.pages.offer(message);
        let last = message.payload.last().filter(|_| !is_page);
        if last == Some(&BROWN_OUT) && earlier < 2 {
            self.brown_outs.push(id);
            self.supply.has_failed.set(true);
        }
        if self.supply.has_failed.get() {
            return;
        }
        if last == Some(&POISON) {
            self.supply.fails_in.set(Some(0));
        }
        self.supply.spend(0);
        self.witness.runs.push(Run {
            at: self.now,
            from: message.from,
            id,
            payload: message.payload.to_vec(),
            is_command: !is_page,
            is_repeat,
            has_returned: !self.supply.has_failed.get(),
            life: self.witness.lives,
        });
    }
}

impl Application for App {
    fn on_message(&mut self, message: &Incoming<'_>) {
        self.handle(message, false);
    }

    fn on_repeated_message(&mut self, message: &Incoming<'_>) {
        self.handle(message, true);
    }

    fn on_outcome(&mut self, id: MessageId, is_proven: bool) {
        self.open.retain(|other| *other != id);
        self.witness.proven.extend(is_proven.then_some(id));
        self.supply.spend(0);
    }

    fn transmit(&mut self, packet: &[u8], _: Option<SocketAddr>) {
        if self.supply.spend(1) == 1 {
            self.packets.push(packet.to_vec());
        }
    }
}

pub(super) struct Firmware {
    pub(super) model: Model,
    pub(super) stored_page: Page,
    pub(super) listens: bool,
    pub(super) due: u64,
    /// Of its messages, in milliseconds.
    pub(super) lifetime: Option<u64>,
    /// What its clock showed when the world began, if it has one.
    pub(super) epoch: u64,
    next_reading: u64,
    /// What it sends once it may, before any reading.
    requests: Vec<Vec<u8>>,
    device: Option<AnyDevice>,
    booted: u64,
    memo: Option<([u8; MEMO_LEN], u64)>,
    chip: Chip,
    app: App,
}

impl Firmware {
    pub(super) fn new(model: Model, page: Page, starts: u64) -> Self {
        let supply = Supply::default();
        let len = 16_384.max(2 * model.flash_sizes.1 as usize);
        Self {
            model,
            stored_page: page,
            listens: false,
            due: starts,
            lifetime: None,
            epoch: EPOCH,
            next_reading: starts,
            requests: Vec::new(),
            device: None,
            booted: 0,
            memo: None,
            chip: Chip {
                cells: Rc::new(RefCell::new(vec![0xFF; len])),
                sizes: model.flash_sizes,
                supply: supply.clone(),
            },
            app: App {
                now: 0,
                supply,
                pages: Pages::new(page),
                packets: Vec::new(),
                open: Vec::new(),
                brown_outs: Vec::new(),
                witness: Witness::default(),
            },
        }
    }

    pub(super) const fn witness(&self) -> &Witness {
        &self.app.witness
    }

    pub(super) const fn page(&self) -> &Page {
        self.app.pages.current()
    }

    pub(super) fn request(&mut self, now: u64, payload: Vec<u8>) {
        self.requests.push(payload);
        self.due = now;
    }

    /// The supply fails after so many further callbacks, writes and erasures, or with `None` no more.
    pub(super) fn plan_failure(&self, after: Option<u64>) {
        self.app.supply.fails_in.set(after);
    }

    /// It takes its next reading now.
    pub(super) const fn wake_early(&mut self, now: u64) {
        self.next_reading = now;
        self.due = now;
    }

    pub(super) fn cut_power(&mut self, now: u64) {
        self.app.witness.cuts += 1;
        self.device = None;
        self.listens = false;
        self.due = now + BOOT_MS;
    }

    fn boot(&mut self, now: u64, seed: Seed) -> Option<AnyDevice> {
        let (model, page, secret) = (self.model, self.stored_page, secret(self.model.identity));
        self.booted = now;
        self.app.supply.has_failed.set(false);
        self.app.pages = Pages::new(page);
        self.app.open.clear();
        self.app.witness.lives += 1;
        let mut start = Start::new(&secret, seed, Instant::ZERO).owned_by(page.recipient);
        start.only_owner = model.only_owner;
        start.time = model
            .has_clock
            .then(|| UnixTime::from_secs(self.epoch + now / 1_000));
        let (region, (write, erase)) = (0..self.chip.capacity() as u32, model.flash_sizes);
        let open = || at_once(Store::open_sized(self.chip.clone(), region, write, erase));
        let records = model.has_flash.then(open).transpose().ok()?;
        if !model.has_radio {
            let settings = UplinkSettings::new(page.gateway).sleeps(model.sleeps);
            let memory = Box::leak(Box::new(Memory::new(Sensor::new())));
            let device = Device::start(memory, &start, &settings, records, &mut self.app);
            return device.ok().map(AnyDevice::Udp);
        }
        let mut settings = AirSettings::sleeper(page.channel.unwrap().mesh());
        settings.mesh.sleeps = model.sleeps;
        settings.gateway = Some(page.gateway);
        settings.memo = self
            .memo
            .map(|(memo, at)| (memo, Span::from_millis(now - at)));
        let memory = Box::leak(Box::new(Memory::new(Sensor::new())));
        let device = Device::start(memory, &start, &settings, records, &mut self.app);
        device.ok().map(AnyDevice::Radio)
    }

    /// Takes a packet if there is one, does what is due, and returns the packets to send.
    pub(super) fn step(
        &mut self,
        now: u64,
        seed: Seed,
        packet: Option<&mut [u8]>,
        is_clear: bool,
    ) -> Vec<Vec<u8>> {
        self.app.now = now;
        let device = self.device.take().or_else(|| self.boot(now, seed));
        assert!(
            device.is_some() || self.app.supply.has_failed.get(),
            "the device does not start"
        );
        if let Some(mut device) = device {
            let clock = Instant::from_millis(now - self.booted);
            match (&mut device, packet) {
                (AnyDevice::Udp(device), Some(packet)) => {
                    device.receive(clock, packet, (), &mut self.app)
                }
                (AnyDevice::Radio(device), Some(packet)) => {
                    device.receive(clock, packet, 0, &mut self.app)
                }
                (_, None) => {}
            }
            let sleep = self.work(&mut device, clock, is_clear);
            self.rest(device, clock, sleep);
        }
        if self.app.supply.has_failed.get() {
            self.cut_power(now);
        }
        std::mem::take(&mut self.app.packets)
    }

    fn work(&mut self, device: &mut AnyDevice, clock: Instant, is_clear: bool) -> Sleep {
        with!(device, it => it.run(clock, &mut self.app));
        self.report(device, clock);
        with!(device, it => it.run(clock, &mut self.app));
        if let AnyDevice::Radio(device) = device
            && device.wants_air(clock)
            && let Some(packet) = device.packet(clock, is_clear)
        {
            self.app.transmit(packet, None);
        }
        let sleep = with!(device, it => it.run(clock, &mut self.app));
        let (sleep, change) = with!(device, it => self.app.pages.review(it, clock, sleep));
        if !self.app.supply.has_failed.get() {
            self.app.witness.changes.extend(change);
            if change == Some(Change::Kept) {
                self.stored_page = *self.page();
            }
        }
        sleep
    }

    fn report(&mut self, device: &mut AnyDevice, clock: Instant) {
        let now = self.app.now;
        let reading = (self.next_reading <= now).then(|| format!("reading {now}").into_bytes());
        let Some(payload) = self.requests.first().cloned().or(reading) else {
            return;
        };
        let lifetime = self.lifetime.map(Span::from_millis);
        let message = Outgoing::new(self.page().recipient, &payload).lifetime(lifetime);
        let id = match with!(device, it => it.send(clock, message, &mut self.app)) {
            Ok(id) | Err(SendError::NotStored(id)) => id,
            Err(_) => return,
        };
        if self.app.supply.has_failed.get() {
            return;
        }
        self.app.open.push(id);
        self.app.witness.accepted.push((id, payload));
        if self.requests.is_empty() {
            self.next_reading = now + 1_000 * u64::from(self.page().interval);
        } else {
            self.requests.remove(0);
        }
    }

    fn rest(&mut self, device: AnyDevice, clock: Instant, sleep: Sleep) {
        let now = self.app.now;
        assert!(
            !sleep.may_power_off || self.app.open.is_empty(),
            "it may power off before an outcome"
        );
        self.listens = sleep.listens;
        let wake_at = sleep
            .wake_at
            .map_or(u64::MAX, |at| self.booted + at.as_millis());
        let has_to_report = self.next_reading <= now || !self.requests.is_empty();
        let report_at = if has_to_report {
            u64::MAX
        } else {
            self.next_reading
        };
        self.due = wake_at.min(report_at).max(now + 1);
        if !(self.model.powers_off && sleep.may_power_off && !has_to_report) {
            self.device = Some(device);
            return;
        }
        self.due = self.next_reading;
        if let AnyDevice::Radio(device) = device {
            self.memo = Some((device.memo(clock), now));
        }
    }
}
