//! A leaf on a Cortex-M4: a serial port, COBS frames, the Noise link, no allocator.
//!
//! It sends somebody a one-shot, who may be the one at the other end of the line or anybody beyond, takes
//! what they answer, sends one more message inside the session, and ends the emulator once both were
//! acknowledged and a message in session was taken.
#![no_std]
#![no_main]

mod clock;
mod host;
mod memmove;
mod report;
mod stack;
mod uart;

use core::net::SocketAddr;

use cortex_m_rt::entry;
use static_cell::ConstStaticCell;
use tom_core::api::{Incoming, Outgoing};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::storage::Sensor;
use tom_core::time::Instant;
use tom_core::wire::MessageId;
use tom_device::{
    Application, Device, MAX_PACKET, Memory, Start, Uplink, UplinkSettings, Volatile,
};
use tom_framing::{Deframer, Step, encoded};
use uart::Uart;

/// When it must be over, in time since the start.
const LATEST: Instant = Instant::from_millis(60_000);

type Leaf = Device<'static, Sensor, Uplink>;

struct Board {
    uart: Uart,
    proofs: u8,
    is_answered: bool,
}

impl Application for Board {
    fn on_message(&mut self, message: &Incoming<'_>) {
        self.is_answered |= message.in_session;
    }

    fn on_outcome(&mut self, _: MessageId, is_proven: bool) {
        self.proofs += u8::from(is_proven);
    }

    fn transmit(&mut self, packet: &[u8], _: Option<SocketAddr>) {
        encoded(packet).for_each(|byte| self.uart.write(byte));
    }
}

#[entry]
fn main() -> ! {
    let mut board = Board {
        uart: Uart::take(),
        proofs: 0,
        is_answered: false,
    };
    match set_up(&mut board).and_then(|(mut device, to)| run(&mut device, &mut board, to)) {
        Some(()) => report::success(),
        None => report::failure(),
    }
}

/// Makes the device, and says whom to talk to. Not a part of `main`, so that what it takes of the stack is free
/// afterwards.
#[inline(never)]
fn set_up(board: &mut Board) -> Option<(Leaf, PublicKey)> {
    static MEMORY: ConstStaticCell<Memory<Sensor, Uplink>> =
        ConstStaticCell::new(Memory::new(Sensor::new()));
    clock::start(cortex_m::Peripherals::take()?.SYST);
    let (gateway, to) = host::peers()?;
    let secret = host::entropy()?;
    let start = Start::new(&secret, Seed::new(host::entropy()?), clock::now());
    let link = UplinkSettings::new(gateway);
    let device = Device::start(MEMORY.try_take()?, &start, &link, Volatile, board);
    Some((device.ok()?, to))
}

/// Plays the whole exchange; `None` when it takes too long.
fn run(device: &mut Leaf, board: &mut Board, to: PublicKey) -> Option<()> {
    static PACKET: ConstStaticCell<[u8; MAX_PACKET]> = ConstStaticCell::new([0; MAX_PACKET]);
    let packet = PACKET.try_take()?;
    let mut deframer = Deframer::new();
    let mut sent = 0;
    while board.proofs < 2 {
        let now = Some(clock::now()).filter(|now| *now <= LATEST)?;
        match board.uart.read().map(|byte| deframer.feed(byte, packet)) {
            Some(Step::Frame(packet)) => device.receive(now, packet, (), board),
            Some(_) => continue,
            // Nothing changes before the next byte or the next millisecond.
            None => board.uart.wait(),
        }
        device.run(now, board);
        let text: &[u8] = match sent {
            0 => b"a one-shot from a leaf",
            1 if board.is_answered => b"and one in session",
            _ => continue,
        };
        // It is refused until the gateway has told the time.
        sent += u8::from(device.send(now, Outgoing::new(to, text), board).is_ok());
    }
    Some(())
}
