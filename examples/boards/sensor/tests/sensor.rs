//! The sensor and a gateway on radios in memory, in time that jumps from one wake-up to the next.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};

use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use tom_core::api::Output;
use tom_core::entropy::Seed;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::radio::{Lora, Medium, Mesh, MeshSettings};
use tom_core::storage::RelayMcu;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::{Node, Settings};
use tom_radio::{Clock, Heard, Radio, Station};
use tom_sensor::{EVERY, Memory, Sensor, identity};

const MEDIUM: Medium = Medium::Lora(Lora::sf(9).preamble(18));
const SENSOR: usize = 0;
const GATEWAY: usize = 1;

#[derive(Default)]
struct Air {
    now: Cell<Instant>,
    alarms: [Cell<Option<Instant>>; 2],
    arrived: [RefCell<VecDeque<Vec<u8>>>; 2],
    readings: Cell<u64>,
}

#[derive(Clone, Copy)]
struct End<'a>(&'a Air, usize);

impl Clock for End<'_> {
    fn now(&self) -> Instant {
        self.0.now.get()
    }

    async fn sleep_until(&self, at: Instant) {
        poll_fn(|_| {
            self.0.alarms[self.1].set(Some(at));
            if self.now() < at {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        })
        .await;
    }
}

impl Radio for End<'_> {
    type Error = Infallible;

    fn medium(&self) -> Medium {
        MEDIUM
    }

    async fn send(&mut self, packet: &[u8]) -> Result<(), Infallible> {
        self.sleep_until(self.now().plus(MEDIUM.airtime(packet.len())))
            .await;
        self.0.arrived[1 - self.1]
            .borrow_mut()
            .push_back(packet.into());
        Ok(())
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, Infallible> {
        let next = || self.0.arrived[self.1].borrow_mut().pop_front();
        let packet = poll_fn(|_| next().map_or(Poll::Pending, Poll::Ready)).await;
        let len = packet.len();
        buf[..len].copy_from_slice(&packet);
        Ok(Heard { len, snr: 0 })
    }

    /// A chip needs eight symbols for this, and then interrupts.
    async fn is_clear(&mut self) -> Result<bool, Infallible> {
        self.sleep_until(self.now().plus(Span::from_millis(33)))
            .await;
        Ok(true)
    }
}

async fn gateway(air: &Air, keys: &SoftKeys) {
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
            Output::Deliver(it) if it.payload == b"open" => Some(it.id),
            _ => None,
        });
        let id = reading.await.unwrap().unwrap();
        station.node.confirm(air.now.get(), id).unwrap();
        air.readings.set(air.readings.get() + 1);
    }
}

/// Runs `app` for a day and two hours, with a gateway that starts this late. Returns the sensor's wake-ups in the
/// last 24 hours, and all readings that arrived. A wake-up is a timer or an interrupt of the radio.
fn day(late: Span, app: impl AsyncFnOnce(&mut Sensor<End<'_>, End<'_>>)) -> (u64, u64) {
    let (air, keys) = (&Air::default(), SoftKeys::from_seed([1; 32]));
    let (end, memory) = (End(air, SENSOR), Box::leak(Box::new(Memory::unused())));
    let sensor = Sensor::new(
        memory,
        end,
        end,
        [2; 32],
        Seed::new([4; 32]),
        *keys.public(),
    );
    let mut sensor = sensor.unwrap();
    let gateway = async {
        End(air, GATEWAY)
            .sleep_until(Instant::ZERO.plus(late))
            .await;
        air.arrived[GATEWAY].take();
        gateway(air, &keys).await;
    };
    let mut tasks: [Pin<&mut dyn Future<Output = ()>>; 2] = [pin!(app(&mut sensor)), pin!(gateway)];
    let [from, to] = [2, 26].map(|hours| Instant::ZERO.plus(EVERY.times(hours)));
    let mut wake_ups = 0;
    air.alarms.iter().for_each(|it| it.set(Some(Instant::ZERO)));
    while air.now.get() < to {
        // Twice, so that each hears what the other has just sent.
        for who in [SENSOR, GATEWAY, SENSOR] {
            let due = air.alarms[who].get().is_some_and(|at| at <= air.now.get());
            if due || !air.arrived[who].borrow().is_empty() {
                wake_ups += u64::from(who == SENSOR && air.now.get() >= from);
                air.alarms[who].set(None);
                let context = &mut Context::from_waker(Waker::noop());
                assert!(tasks[who].as_mut().poll(context).is_pending());
            }
        }
        air.now
            .set(air.alarms.iter().filter_map(Cell::get).min().unwrap());
    }
    (wake_ups, air.readings.get())
}

#[test]
fn a_sensor_that_has_only_joined_never_wakes() {
    let (wake_ups, _) = day(Span::ZERO, async |sensor| {
        let Ok(_) = sensor.listen(EVERY.times(99), None).await;
    });
    println!("wake-ups in 24 hours, joined and idle: {wake_ups}");
    assert!(wake_ups <= 3);
}

#[test]
fn a_sensor_with_a_session_wakes_once_a_minute() {
    let (wake_ups, readings) = day(Span::ZERO, async |sensor| {
        let Ok(_) = sensor.send(|| b"open").await;
        let Ok(_) = sensor.listen(EVERY.times(99), None).await;
    });
    println!("wake-ups in 24 hours, idle with a session: {wake_ups}");
    assert!(readings == 1 && wake_ups <= 24 * 61);
}

#[test]
fn a_reading_an_hour_arrives_and_costs_few_wake_ups() {
    let (wake_ups, readings) = day(Span::ZERO, async |sensor| {
        let Ok(_) = sensor.run(|| b"open").await;
    });
    println!("wake-ups in 24 hours, a reading an hour: {wake_ups}");
    assert_eq!(readings, 26);
    assert!(wake_ups <= 24 * 70);
}

#[test]
fn a_sensor_that_starts_before_its_gateway_reports_later() {
    let (_, readings) = day(EVERY.times(5), async |sensor| {
        let Ok(_) = sensor.run(|| b"open").await;
    });
    assert!(readings >= 20, "{readings}");
}

/// One page of flash whose power fails after this many written bytes.
struct Page([u8; 64], usize);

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
        64
    }
}

impl NorFlash for Page {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 64;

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
        let mut page = Page([0x55; 64], power);
        let first = identity(&mut page, 0, || [1; 32]);
        page.1 = usize::MAX;
        let kept = first.or(Ok([2; 32]));
        assert_eq!(first.is_ok(), power == 36);
        assert_eq!(identity(&mut page, 0, || [2; 32]), kept);
        assert_eq!(identity(&mut page, 0, || [3; 32]), kept);
    }
}
