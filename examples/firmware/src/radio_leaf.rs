//! The sensor of `examples/boards` on a Cortex-M4, with the serial port in place of its LoRa chip.
//!
//! It joins a gateway, sends a first message and one in session, and ends the emulator once both are proven.
#![no_std]
#![no_main]

mod clock;
mod host;
mod report;
mod stack;
mod uart;

use core::convert::Infallible;
use core::future::poll_fn;
use core::pin::pin;
use core::task::{Context, Poll, Waker};

use cortex_m_rt::entry;
use static_cell::ConstStaticCell;
use tom_core::entropy::Seed;
use tom_core::radio::{Lora, Medium};
use tom_core::time::{Instant, Span};
use tom_framing::{Deframer, Step, encoded};
use tom_radio::{Clock, Heard, Radio};
use tom_sensor::{Memory, Sensor};
use uart::Uart;

const PATIENCE: Span = Span::from_secs(60);

#[entry]
fn main() -> ! {
    let Some(mut sensor) = set_up() else {
        report::failure()
    };
    let mut work = pin!(async {
        for reading in [&b"a first reading"[..], b"and one in session"] {
            let Ok(id) = sensor.send(|| reading).await;
            if sensor.listen(PATIENCE, Some(id)).await != Ok(true) {
                report::failure();
            }
            // The handshake's answer may follow the proof. A stranger writes meanwhile.
            let Ok(_) = sensor.listen(Span::from_secs(2), None).await;
        }
    });
    let mut context = Context::from_waker(Waker::noop());
    while work.as_mut().poll(&mut context).is_pending() {
        Uart::take().wait();
    }
    report::success()
}

/// Not a part of `main`, so that what it takes of the stack is free afterwards.
#[inline(never)]
fn set_up() -> Option<Sensor<Line, Ticks>> {
    static MEMORY: ConstStaticCell<Memory> = ConstStaticCell::new(Memory::unused());
    clock::start(cortex_m::Peripherals::take()?.SYST);
    let (_gateway, to) = host::peers()?;
    let line = Line(Uart::take());
    let (secret, seed) = (host::entropy()?, Seed::new(host::entropy()?));
    Sensor::new(MEMORY.try_take()?, line, Ticks, secret, seed, to)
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
