//! The sensor of `examples/boards` on a Cortex-M4, with the serial port in place of its LoRa chip.
//!
//! It joins a gateway, and ends the emulator once four readings are proven.
#![no_std]
#![no_main]

mod clock;
mod host;
mod memmove;
mod report;
mod stack;
mod uart;

use core::convert::Infallible;
use core::future::poll_fn;
use core::pin::pin;
use core::sync::atomic::{AtomicBool, Ordering};
use core::task::{Context, Poll, Waker};

use cortex_m_rt::entry;
use static_cell::ConstStaticCell;
use tom_core::entropy::Seed;
use tom_core::radio::{Lora, Medium, MeshSettings};
use tom_core::storage::Sensor;
use tom_core::time::Instant;
use tom_device::{Channel, Memory, Page, Start};
use tom_framing::{Deframer, Step, encoded};
use tom_radio::{Clock, Heard, Radio};
use tom_sensor::sensor;
use uart::Uart;

/// Whether the line's bytes are thrown away, as a radio that is off would miss them.
static IS_ASLEEP: AtomicBool = AtomicBool::new(false);

#[entry]
fn main() -> ! {
    static MEMORY: ConstStaticCell<sensor::Memory> =
        ConstStaticCell::new(Memory::new(Sensor::new()));
    let line = Line(Uart::take());
    let (Some(page), Some(secret), Some(entropy)) =
        (set_up(&line), host::entropy(), host::entropy())
    else {
        report::failure()
    };
    let start = Start::new(&secret, Seed::new(entropy), clock::now());
    let mut work = pin!(sensor::run(
        MEMORY.take(),
        &start,
        &page,
        line,
        Ticks,
        Proofs(0)
    ));
    let mut context = Context::from_waker(Waker::noop());
    while work.as_mut().poll(&mut context).is_pending() {
        while IS_ASLEEP.load(Ordering::Relaxed) && Uart::take().read().is_some() {}
        Uart::take().wait();
    }
    report::failure()
}

/// Not a part of `main`, so that what it takes of the stack is free afterwards.
#[inline(never)]
fn set_up(line: &Line) -> Option<Page> {
    clock::start(cortex_m::Peripherals::take()?.SYST);
    let (gateway, to) = host::peers()?;
    let mut page = Page::new(to, gateway);
    page.interval = 3;
    page.channel = Channel::new(
        868_300_000,
        14,
        &MeshSettings::lora(7).medium(line.medium()),
    );
    Some(core::hint::black_box(page))
}

/// Counts the proofs.
struct Proofs(u8);

impl sensor::Hardware for Proofs {
    fn read<'b>(&mut self, _: &'b mut [u8]) -> &'b [u8] {
        if self.0 == 0 {
            b"a first reading"
        } else {
            b"and one in session"
        }
    }

    fn on_proof(&mut self) {
        self.0 += 1;
        if self.0 == 4 {
            report::success();
        }
    }
}

/// The serial port as a radio: one COBS frame is one packet.
struct Line(Uart);

impl Radio for Line {
    type Error = Infallible;

    /// The fastest there is, since the mesh waits in real time.
    fn medium(&self) -> Medium {
        core::hint::black_box(Medium::Lora(Lora::sf(7).bandwidth(500_000)))
    }

    async fn send(&mut self, packet: &[u8]) -> Result<(), Infallible> {
        encoded(packet).for_each(|byte| self.0.write(byte));
        Ok(())
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, Infallible> {
        IS_ASLEEP.store(false, Ordering::Relaxed);
        poll_fn(|_| {
            // A frame that has begun is read to its end, so that dropping the future loses nothing.
            let (mut deframer, mut begun) = (Deframer::new(), false);
            loop {
                match self.0.read() {
                    Some(byte) => {
                        begun = byte != 0;
                        if let Step::Frame(packet) = deframer.feed(byte, buf) {
                            let len = packet.len();
                            return Poll::Ready(Ok(Heard { len, snr: 0 }));
                        }
                    }
                    None if begun => self.0.wait(),
                    None => return Poll::Pending,
                }
            }
        })
        .await
    }

    async fn sleep(&mut self) -> Result<(), Infallible> {
        IS_ASLEEP.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn is_clear(&mut self) -> Result<bool, Infallible> {
        Ok(core::hint::black_box(true))
    }
}

/// The processor's timer, which ends every wait after a millisecond.
struct Ticks;

impl Clock for Ticks {
    fn now(&self) -> Instant {
        clock::now()
    }

    async fn sleep_until(&self, at: Instant) {
        poll_fn(|_| match clock::now() < at {
            true => Poll::Pending,
            false => Poll::Ready(()),
        })
        .await;
    }
}
