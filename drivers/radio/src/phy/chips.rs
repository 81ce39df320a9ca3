//! The two families of chips: `lora-phy`'s driver for each, and the few registers that it does not show.

use core::pin::pin;
use core::task::{Context, Poll, Waker};

use embedded_hal::spi::{ErrorType, Operation, SpiDevice};
use lora_phy::DelayNs;
use lora_phy::mod_params::RadioError;
use lora_phy::mod_traits::{InterfaceVariant, RadioKind};
use lora_phy::{sx126x, sx127x};

use super::Outcome;

/// How often a busy chip is asked before it counts as broken. That is 0.1 s at the least, and the
/// longest command, a calibration, takes 15 ms.
const PATIENCE: u32 = 1 << 20;

/// Runs an exchange with the chip to its end without yielding, so that nothing can cancel it halfway.
pub(super) fn finish<T>(exchange: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    let mut exchange = pin!(exchange);
    let mut context = Context::from_waker(Waker::noop());
    for _ in 0..PATIENCE {
        if let Poll::Ready(outcome) = exchange.as_mut().poll(&mut context) {
            return outcome;
        }
    }
    Err(RadioError::Busy)
}

/// What the receiver is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Receiver {
    /// It hears no packet.
    Idle,
    /// A packet is coming in.
    Busy,
    /// A packet has ended, with a wrong checksum or a wrong header.
    Damaged,
    /// A packet waits to be read.
    Done,
}

/// A chip on its SPI bus, with its pins. Only [`Sx126x`] and [`Sx127x`] implement this trait.
pub trait Chip {
    /// The highest power that the driver sets rightly, in dBm.
    #[doc(hidden)]
    const MOST_POWER: u8 = u8::MAX;
    /// Lends `lora-phy`'s driver, which keeps no state of its own.
    #[doc(hidden)]
    fn driver(&mut self) -> impl RadioKind;
    /// Whether such a chip answers, just after a reset.
    #[doc(hidden)]
    fn answers(&mut self) -> Outcome<bool>;
    /// Corrects the modulation that the driver has set, where an RNode's differs.
    #[doc(hidden)]
    fn follow_rnode(&mut self, spreading: u8, bandwidth_hz: u32, coding: u8) -> Outcome<()>;
    /// Makes only the end of a packet raise the interrupt line.
    #[doc(hidden)]
    fn wake_at_end(&mut self) -> Outcome<()>;
    /// The driver would hand over a packet with a wrong checksum, so the flags are read here.
    #[doc(hidden)]
    fn receiver(&mut self) -> Outcome<Receiver>;
    /// The power on the channel now, in dBm.
    #[doc(hidden)]
    fn rssi(&mut self, frequency_hz: u32) -> Outcome<i16>;
}

/// An SX1261 or SX1262.
pub struct Sx126x<S, P, V: sx126x::Sx126xVariant> {
    /// The bus.
    pub spi: S,
    /// Reset, DIO1, BUSY and the antenna switch: a `lora_phy::iv::GenericSx126xInterfaceVariant`.
    pub pins: P,
    /// Returns the chip's configuration for this board.
    pub config: fn() -> sx126x::Config<V>,
}

/// An SX1276, SX1277, SX1278 or SX1279.
pub struct Sx127x<S, P> {
    /// The bus.
    pub spi: S,
    /// Reset, DIO0 and the antenna switch: a `lora_phy::iv::GenericSx127xInterfaceVariant`.
    pub pins: P,
    /// Returns the chip's configuration for this board.
    pub config: fn() -> sx127x::Config<sx127x::Sx1276>,
}

/// Commands and interrupt flags of the SX126x.
mod x6 {
    pub(super) const CLEAR_IRQ: u8 = 0x02;
    pub(super) const SET_IRQ: u8 = 0x08;
    pub(super) const GET_IRQ: u8 = 0x12;
    pub(super) const GET_RSSI: u8 = 0x15;
    pub(super) const READ_REGISTER: u8 = 0x1D;
    pub(super) const SET_MODULATION: u8 = 0x8B;

    pub(super) const RX_DONE: u8 = 0x02;
    pub(super) const PREAMBLE: u8 = 0x04;
    pub(super) const HEADER_VALID: u8 = 0x10;
    pub(super) const HEADER_ERROR: u8 = 0x20;
    pub(super) const CRC_ERROR: u8 = 0x40;
}

/// Registers and flags of the SX127x.
mod x7 {
    pub(super) const IRQ_FLAGS: u8 = 0x12;
    pub(super) const MODEM_STATUS: u8 = 0x18;
    pub(super) const RSSI: u8 = 0x1B;
    pub(super) const HOP_CHANNEL: u8 = 0x1C;
    pub(super) const VERSION: u8 = 0x42;

    pub(super) const RX_DONE: u8 = 0x40;
    pub(super) const CRC_ERROR: u8 = 0x20;
    /// In `HOP_CHANNEL`: the header announced a checksum.
    pub(super) const HAS_CRC: u8 = 0x40;
    /// In `MODEM_STATUS`: a signal is detected or synchronised, or its header is valid.
    pub(super) const RECEIVING: u8 = 0x0B;
}

fn exchange<const N: usize>(spi: &mut impl SpiDevice, command: &[u8]) -> Outcome<[u8; N]> {
    let mut answer = [0; N];
    let done = match N {
        0 => spi.write(command),
        _ => spi.transaction(&mut [Operation::Write(command), Operation::Read(&mut answer)]),
    };
    done.map(|()| answer).map_err(|_| RadioError::SPI)
}

impl<S: SpiDevice, P: InterfaceVariant, V: sx126x::Sx126xVariant> Sx126x<S, P, V> {
    fn command<const N: usize>(&mut self, command: &[u8]) -> Outcome<[u8; N]> {
        let answer = exchange(&mut self.spi, command)?;
        finish(self.pins.wait_on_busy())?;
        Ok(answer)
    }
}

impl<S: SpiDevice, P: InterfaceVariant, V: sx126x::Sx126xVariant> Chip for Sx126x<S, P, V> {
    fn driver(&mut self) -> impl RadioKind {
        sx126x::Sx126x::new(Lent(&mut self.spi), Lent(&mut self.pins), (self.config)())
    }

    fn answers(&mut self) -> Outcome<bool> {
        // The sync word has this value after a reset.
        Ok(self.command(&[x6::READ_REGISTER, 0x07, 0x40, 0])? == [0x14, 0x24])
    }

    fn follow_rnode(&mut self, spreading: u8, bandwidth_hz: u32, coding: u8) -> Outcome<()> {
        let bandwidth = match bandwidth_hz {
            62_500 => 3,
            125_000 => 4,
            250_000 => 5,
            500_000 => 6,
            _ => return Err(RadioError::UnavailableBandwidth),
        };
        // Both ends must agree on the low data rate optimisation. An RNode rounds a symbol down to whole
        // milliseconds, so it is off at 16.4 ms, where the driver switches it on.
        let low_rate = (1_u32 << spreading) / (bandwidth_hz / 1_000) > 16;
        let set = x6::SET_MODULATION;
        self.command(&[set, spreading, bandwidth, coding - 4, low_rate.into()])
            .map(|[]| ())
    }

    fn wake_at_end(&mut self) -> Outcome<()> {
        let ends = x6::RX_DONE | x6::HEADER_ERROR;
        let noted = ends | x6::PREAMBLE | x6::HEADER_VALID | x6::CRC_ERROR;
        self.command(&[x6::SET_IRQ, 0, noted, 0, ends, 0, 0, 0, 0])
            .map(|[]| ())
    }

    fn receiver(&mut self) -> Outcome<Receiver> {
        let [_, flags] = self.command(&[x6::GET_IRQ, 0])?;
        Ok(if flags & (x6::CRC_ERROR | x6::HEADER_ERROR) != 0 {
            Receiver::Damaged
        } else if flags & x6::RX_DONE != 0 {
            Receiver::Done
        } else if flags & x6::HEADER_VALID != 0 {
            Receiver::Busy
        } else if flags & x6::PREAMBLE != 0 {
            // Noise can look like a preamble, and then nothing else would clear the flag.
            let [] = self.command(&[x6::CLEAR_IRQ, 0, x6::PREAMBLE])?;
            Receiver::Busy
        } else {
            Receiver::Idle
        })
    }

    fn rssi(&mut self, _frequency_hz: u32) -> Outcome<i16> {
        let [half_dbm] = self.command(&[x6::GET_RSSI, 0])?;
        Ok(-i16::from(half_dbm / 2))
    }
}

impl<S: SpiDevice, P> Sx127x<S, P> {
    fn register(&mut self, register: u8) -> Outcome<u8> {
        exchange(&mut self.spi, &[register]).map(|[value]| value)
    }
}

impl<S: SpiDevice, P: InterfaceVariant> Chip for Sx127x<S, P> {
    /// Above this, `lora-phy` 3.0.1 overflows a register's field, and the chip sends with about 5 dBm.
    const MOST_POWER: u8 = 17;

    fn driver(&mut self) -> impl RadioKind {
        sx127x::Sx127x::new(Lent(&mut self.spi), Lent(&mut self.pins), (self.config)())
    }

    fn answers(&mut self) -> Outcome<bool> {
        Ok(self.register(x7::VERSION)? == 0x12)
    }

    /// For this family the driver rounds as an RNode does.
    fn follow_rnode(&mut self, _: u8, _: u32, _: u8) -> Outcome<()> {
        Ok(())
    }

    /// DIO0 shows nothing else.
    fn wake_at_end(&mut self) -> Outcome<()> {
        Ok(())
    }

    fn receiver(&mut self) -> Outcome<Receiver> {
        let flags = self.register(x7::IRQ_FLAGS)?;
        Ok(if flags & x7::RX_DONE != 0 {
            let checked = self.register(x7::HOP_CHANNEL)? & x7::HAS_CRC != 0;
            if checked && flags & x7::CRC_ERROR == 0 {
                Receiver::Done
            } else {
                Receiver::Damaged
            }
        } else if self.register(x7::MODEM_STATUS)? & x7::RECEIVING != 0 {
            Receiver::Busy
        } else {
            Receiver::Idle
        })
    }

    fn rssi(&mut self, frequency_hz: u32) -> Outcome<i16> {
        let high_band = frequency_hz > 525_000_000;
        Ok(i16::from(self.register(x7::RSSI)?) - if high_band { 157 } else { 164 })
    }
}

/// The bus or the pins, lent to a driver that wants to own them.
struct Lent<'a, T>(&'a mut T);

impl<S: SpiDevice> ErrorType for Lent<'_, S> {
    type Error = S::Error;
}

impl<S: SpiDevice> embedded_hal_async::spi::SpiDevice for Lent<'_, S> {
    async fn transaction(&mut self, operations: &mut [Operation<'_, u8>]) -> Result<(), S::Error> {
        self.0.transaction(operations)
    }
}

impl<P: InterfaceVariant> InterfaceVariant for Lent<'_, P> {
    async fn reset(&mut self, delay: &mut impl DelayNs) -> Outcome<()> {
        self.0.reset(delay).await
    }
    async fn wait_on_busy(&mut self) -> Outcome<()> {
        finish(self.0.wait_on_busy())
    }
    async fn await_irq(&mut self) -> Outcome<()> {
        self.0.await_irq().await
    }
    async fn enable_rf_switch_rx(&mut self) -> Outcome<()> {
        self.0.enable_rf_switch_rx().await
    }
    async fn enable_rf_switch_tx(&mut self) -> Outcome<()> {
        self.0.enable_rf_switch_tx().await
    }
    async fn disable_rf_switch(&mut self) -> Outcome<()> {
        self.0.disable_rf_switch().await
    }
}
