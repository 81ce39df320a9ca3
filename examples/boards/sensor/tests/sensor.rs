//! The sensor and a gateway on radios in memory, in time that jumps from one wake-up to the next.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

#[path = "../../../../drivers/radio/tests/air.rs"]
mod air;

use std::cell::Cell;
use std::pin::{Pin, pin};
use std::task::{Context, Waker};

use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use tom_core::api::{Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::radio::{Lora, Medium, Mesh, MeshSettings};
use tom_core::storage::{RelayMcu, Sensor};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};
use tom_device::{Channel, Memory, Start};
use tom_radio::{Clock, Station};
use tom_sensor::{identity, provisioned, sensor};

use air::{Air, End};

const EVERY: Span = Span::from_secs(3_600);
const MEDIUM: Medium = Medium::Lora(Lora::sf(9).preamble(18));
/// A chip needs eight symbols to sense the channel, and then interrupts.
const SENSING: Span = Span::from_millis(33);
const SENSOR: usize = 0;
const GATEWAY: usize = 1;

#[derive(Default)]
struct Counts {
    readings: Cell<u64>,
    commands: Cell<u64>,
}

impl sensor::Hardware for &Counts {
    fn read<'b>(&mut self, _: &'b mut [u8]) -> &'b [u8] {
        b"open"
    }

    fn obey(&mut self, _: &[u8]) {
        self.commands.set(self.commands.get() + 1);
    }
}

/// It answers the tenth reading with a command.
async fn gateway(air: &Air, counts: &Counts, keys: &SoftKeys) {
    let (now, seed, unix) = (
        air.now.get(),
        Seed::new([3; 32]),
        UnixTime::from_secs(1_800_000_000),
    );
    let settings = MeshSettings::lora(9).medium(MEDIUM).gateway(true);
    let mut mesh = Mesh::<16, 2_560, 4>::new(keys.public(), settings, &seed, now).unwrap();
    let mut tables = Box::new(RelayMcu::new());
    let mut node =
        Node::with_settings(&mut *tables, keys, Settings::relay_mcu(), seed, now).unwrap();
    node.clock(now, unix);
    mesh.clock(now, unix);
    let mut station = Station {
        buf: &mut vec![0; node.max_output()],
        node: &mut node,
        mesh: &mut mesh,
        keys: &keys,
        radio: End(air, GATEWAY),
        clock: End(air, GATEWAY),
    };
    loop {
        let reading = station.run(None, |output| match output {
            Output::Deliver(it) if it.payload == b"open" => Some((it.id, it.from)),
            _ => None,
        });
        let (id, from) = reading.await.unwrap().unwrap();
        station.node.confirm(air.now.get(), id).unwrap();
        counts.readings.set(counts.readings.get() + 1);
        if counts.readings.get() == 10 {
            station
                .node
                .send_message(air.now.get(), Outgoing::new(from, b"lock"))
                .unwrap();
        }
    }
}

/// Runs the sensor for a day and two hours, with a gateway that starts this late. Returns the sensor's wake-ups in the
/// last 24 hours, and all readings that arrived. A wake-up is a timer or an interrupt of the radio.
fn day(late: Span) -> (u64, u64) {
    let (air, counts) = (&Air::new(MEDIUM, SENSING), &Counts::default());
    let keys = SoftKeys::from_seed([1; 32]);
    let (end, memory) = (
        End(air, SENSOR),
        Box::leak(Box::new(Memory::new(Sensor::new()))),
    );
    let mut page = tom_device::Page::new(*keys.public(), *keys.public());
    page.channel = Channel::new(868_300_000, 14, &MeshSettings::lora(9).medium(MEDIUM));
    let start = Start::new(&[2; 32], Seed::new([4; 32]), Instant::ZERO);
    let sensor = async {
        sensor::run(memory, &start, &page, end, end, counts).await;
    };
    let gateway = async {
        End(air, GATEWAY)
            .sleep_until(Instant::ZERO.plus(late))
            .await;
        air.ends[GATEWAY].arrived.take();
        gateway(air, counts, &keys).await;
    };
    let mut tasks: [Pin<&mut dyn Future<Output = ()>>; 2] = [pin!(sensor), pin!(gateway)];
    let [from, to] = [2, 26].map(|hours| Instant::ZERO.plus(EVERY.times(hours)));
    let (mut wake_ups, mut awake_ms) = (0, 0);
    for end in &air.ends {
        end.alarm.set(Some(Instant::ZERO));
    }
    while air.now.get() < to {
        // Twice, so that each hears what the other has just sent.
        for who in [SENSOR, GATEWAY, SENSOR] {
            let due = air.ends[who]
                .alarm
                .get()
                .is_some_and(|at| at <= air.now.get());
            if due || !air.ends[who].arrived.borrow().is_empty() {
                wake_ups += u64::from(who == SENSOR && air.now.get() >= from);
                air.ends[who].alarm.set(None);
                let context = &mut Context::from_waker(Waker::noop());
                assert!(tasks[who].as_mut().poll(context).is_pending());
            }
        }
        let alarms = air.ends.iter().filter_map(|end| end.alarm.get());
        let next = alarms.min().unwrap();
        if !air.ends[SENSOR].is_deaf.get() && air.now.get() >= from.plus(late) {
            awake_ms += next.since(air.now.get()).as_millis();
        }
        air.now.set(next);
    }
    println!("receiver on for {awake_ms} ms");
    // After the command it listens for a round trip, in case another follows.
    let (reading_ms, command_ms) = (500, 16_000);
    assert!(awake_ms < 24 * reading_ms + command_ms);
    assert_eq!(counts.commands.get(), 1);
    (wake_ups, counts.readings.get())
}

#[test]
fn a_reading_an_hour_arrives_and_costs_few_wake_ups() {
    let (wake_ups, readings) = day(Span::ZERO);
    println!("wake-ups in 24 hours, a reading an hour: {wake_ups}");
    assert_eq!(readings, 26);
    assert!(wake_ups <= 24 * 70);
}

#[test]
fn a_sensor_that_starts_before_its_gateway_reports_later() {
    let (_, readings) = day(EVERY.times(5));
    assert!(readings >= 20, "{readings}");
}

/// Two pages of flash whose power fails after this many written bytes.
struct Page([u8; 256], usize);

impl ErrorType for Page {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Page {
    const READ_SIZE: usize = 4;

    fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        256
    }
}

impl NorFlash for Page {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 128;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.0[from as usize..to as usize].fill(0xFF);
        Ok(())
    }

    fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        for (cell, byte) in self.0[at as usize..].iter_mut().zip(bytes) {
            self.1 = self.1.checked_sub(1).ok_or(NorFlashErrorKind::Other)?;
            *cell &= byte;
        }
        Ok(())
    }
}

#[test]
fn an_identity_survives_restarts_and_is_never_half_written() {
    for power in 0..=36 {
        let mut page = Page([0x55; 256], power);
        let first = identity(&mut page, 0, || [1; 32]);
        page.1 = usize::MAX;
        let kept = first.or(Ok([2; 32]));
        assert_eq!(first.is_ok(), power == 36);
        assert_eq!(identity(&mut page, 0, || [2; 32]), kept);
        assert_eq!(identity(&mut page, 0, || [3; 32]), kept);
    }
}

#[test]
fn a_device_reads_its_settings_and_leaves_its_address_for_the_label() {
    let address = *SoftKeys::from_seed([1; 32]).public();
    let mut flash = Page([0xFF; 256], usize::MAX);
    assert_eq!(
        provisioned(&mut flash, 128, 0, || [1; 32]),
        Ok(([1; 32], None))
    );
    assert_eq!(flash.0[192..], *format!("{address}\n").as_bytes());
    let page = tom_device::Page::new(address, address);
    flash.write(0, &page.to_bytes()).unwrap();
    assert_eq!(
        provisioned(&mut flash, 128, 0, || [2; 32]),
        Ok(([1; 32], Some(page)))
    );
}

/// SLP-19. Only this workspace tests the core without its open network.
// Covers: SLP-19
#[test]
fn readings_from_a_wrong_year_do_not_block_the_outbox() {
    let (keys, to) = (
        SoftKeys::from_seed([1; 32]),
        *SoftKeys::from_seed([2; 32]).public(),
    );
    let (start, later) = (Instant::ZERO, Instant::ZERO.plus(EVERY));
    let mut node = Node::with_settings(
        Sensor::new(),
        keys,
        Settings::leaf(),
        Seed::new([3; 32]),
        start,
    )
    .unwrap();
    node.clock(start, UnixTime::from_secs(1_900_000_000));
    while node.send_message(start, Outgoing::new(to, b"open")).is_ok() {}
    node.clock(start, UnixTime::from_secs(1_800_000_000));
    node.tick(later);
    assert_eq!(node.stats().expired, 2);
}
