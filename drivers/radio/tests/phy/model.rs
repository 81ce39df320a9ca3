//! The two families of chips as their SPI bus shows them, as far as the driver uses them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::task::Poll;

use embedded_hal::spi::{ErrorType, Operation, SpiDevice};
use lora_phy::DelayNs;
use lora_phy::mod_params::RadioError;
use lora_phy::mod_traits::InterfaceVariant;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Mode {
    #[default]
    Standby,
    Listening,
    Transmitting,
    Asleep,
}

/// What decides whether another radio understands a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Signal {
    pub(super) sync: u8,
    pub(super) preamble: u8,
    pub(super) spreading: u8,
    pub(super) low_rate: bool,
    pub(super) header_and_checksum: bool,
}

#[derive(Default)]
pub(super) struct Model {
    pub(super) sx126x: bool,
    pub(super) mode: Mode,
    pub(super) sent: Vec<(Signal, Vec<u8>)>,
    /// The power on the channel in dBm.
    pub(super) rssi: i16,
    /// What channel activity detection finds.
    pub(super) active: bool,
    /// No transmission ever ends.
    pub(super) hangs: bool,
    /// The bus reads all ones.
    pub(super) missing: bool,
    /// A packet is coming in. Leaving the receive mode loses it.
    arriving: bool,
    registers: BTreeMap<u16, u8>,
    /// The SX126x's latest arguments of each command.
    commands: BTreeMap<u8, Vec<u8>>,
    fifo: Vec<u8>,
    flags: u16,
}

impl Model {
    pub(super) fn new(sx126x: bool) -> RefCell<Self> {
        RefCell::new(Self {
            sx126x,
            rssi: -120,
            registers: [(0x740, 0x14), (0x741, 0x24), (0x42, 0x12)].into(),
            ..Self::default()
        })
    }

    /// The preamble and header of a packet arrive.
    pub(super) fn begin(&mut self) {
        assert_eq!(self.mode, Mode::Listening);
        self.arriving = true;
        self.raise(0x14, 0x10);
    }

    /// Its end arrives, 6 dB above the noise.
    pub(super) fn end(&mut self, packet: &[u8], intact: bool) {
        assert!(std::mem::take(&mut self.arriving), "reception was aborted");
        self.fifo = packet.into();
        self.raise(0x02, 0x40);
        if !intact {
            self.raise(0x40, 0x20);
        }
    }

    pub(super) fn raise(&mut self, on_sx126x: u16, on_sx127x: u16) {
        self.flags |= if self.sx126x {
            on_sx126x & self.word(0x08, 0)
        } else {
            on_sx127x & !u16::from(self.register(0x11))
        };
    }

    pub(super) fn irq(&self) -> bool {
        let routed = if self.sx126x {
            self.word(0x08, 2)
        } else {
            [0x40, 0x08, 0x04, 0][usize::from(self.register(0x40) >> 6)]
        };
        self.flags & routed != 0
    }

    fn word(&self, command: u8, at: usize) -> u16 {
        u16::from_be_bytes([at, at + 1].map(|at| self.commands[&command][at]))
    }

    fn register(&self, at: u16) -> u8 {
        self.registers.get(&at).copied().unwrap_or(0)
    }

    fn enter(&mut self, mode: Mode) {
        (self.mode, self.arriving) = (mode, false);
    }

    fn transmit(&mut self, signal: Signal, len: u8) {
        self.sent.push((signal, self.fifo[..len.into()].into()));
        if self.hangs {
            return self.enter(Mode::Transmitting);
        }
        self.enter(Mode::Standby);
        self.raise(0x01, 0x08);
    }

    fn detect(&mut self) {
        self.enter(Mode::Standby);
        self.raise(0x80, 0x04);
        if self.active {
            self.raise(0x100, 0x01);
        }
    }

    /// Returns the bytes that follow the command byte on the bus.
    fn sx126x(&mut self, command: u8, args: &[u8]) -> Vec<u8> {
        // The command that wakes the chip is lost.
        if self.mode == Mode::Asleep {
            self.enter(Mode::Standby);
            return Vec::new();
        }
        self.commands.insert(command, args.into());
        match command {
            0x02 => self.flags &= !self.word(command, 0),
            0x0D => self
                .registers
                .extend((self.word(command, 0)..).zip(args[2..].iter().copied())),
            0x0E => self.fifo = args[1..].into(),
            0x12 => return [&[0][..], &self.flags.to_be_bytes()].concat(),
            0x13 => return vec![0, self.fifo.len() as u8, 0],
            0x14 => return vec![0, 200, 24, 200],
            0x15 => return vec![0, (-2 * self.rssi) as u8],
            0x1D => {
                let values = (self.word(command, 0)..).map(|at| self.register(at));
                return [0; 3].into_iter().chain(values.take(9)).collect();
            }
            0x1E => return [&[0, 0], &self.fifo[..]].concat(),
            0x80 => self.enter(Mode::Standby),
            0x82 => self.enter(Mode::Listening),
            0x83 => {
                let (modulation, packet) = (&self.commands[&0x8B], &self.commands[&0x8C]);
                let signal = Signal {
                    sync: self.register(0x740) & 0xF0 | self.register(0x741) >> 4,
                    preamble: packet[1],
                    spreading: modulation[0],
                    low_rate: modulation[3] == 1,
                    header_and_checksum: (packet[2], packet[4]) == (0, 1),
                };
                self.transmit(signal, packet[3]);
            }
            0x84 => self.enter(Mode::Asleep),
            0xC5 => self.detect(),
            _ => {}
        }
        Vec::new()
    }

    fn sx127x(&mut self, command: u8, args: &[u8]) -> Vec<u8> {
        match (command, args) {
            (0x00, _) => return self.fifo.clone(),
            (0x12, _) => return vec![self.flags as u8],
            (0x13, _) => return vec![self.fifo.len() as u8],
            (0x18, _) => return vec![if self.arriving { 0x0B } else { 0x04 }],
            (0x19, _) => return vec![24],
            (0x1B, _) => return vec![(self.rssi + 157) as u8],
            (0x1C, _) => return vec![0x40],
            (..0x80, _) => return vec![self.register(command.into())],
            (0x80, _) => self.fifo = args.into(),
            (0x81, [0x83]) => {
                let signal = Signal {
                    sync: self.register(0x39),
                    preamble: self.register(0x21),
                    spreading: self.register(0x1E) >> 4,
                    low_rate: self.register(0x26) & 8 != 0,
                    header_and_checksum: (self.register(0x1D) & 1, self.register(0x1E) & 4)
                        == (0, 4),
                };
                self.transmit(signal, self.register(0x22));
            }
            (0x81, [0x80]) => self.enter(Mode::Asleep),
            (0x81, [0x85]) => self.enter(Mode::Listening),
            (0x81, [0x87]) => self.detect(),
            (0x81, _) => self.enter(Mode::Standby),
            (0x92, _) => self.flags &= !u16::from(args[0]),
            _ => drop(self.registers.insert(u16::from(command & 0x7F), args[0])),
        }
        Vec::new()
    }
}

/// The bus, the pins and a timer of a model.
#[derive(Clone, Copy)]
pub(super) struct Wires<'a>(pub(super) &'a RefCell<Model>);

impl ErrorType for Wires<'_> {
    type Error = Infallible;
}

impl SpiDevice for Wires<'_> {
    fn transaction(&mut self, operations: &mut [Operation<'_, u8>]) -> Result<(), Infallible> {
        let (mut model, mut written) = (self.0.borrow_mut(), Vec::new());
        for operation in &*operations {
            if let Operation::Write(bytes) = operation {
                written.extend_from_slice(bytes);
            }
        }
        let answer = match (model.missing, model.sx126x) {
            (true, _) => vec![0xFF; 300],
            (false, true) => model.sx126x(written[0], &written[1..]),
            (false, false) => model.sx127x(written[0], &written[1..]),
        };
        let mut answer = answer.into_iter().skip(written.len() - 1);
        for operation in operations {
            if let Operation::Read(bytes) = operation {
                bytes.fill_with(|| answer.next().unwrap_or(0));
            }
        }
        Ok(())
    }
}

impl InterfaceVariant for Wires<'_> {
    async fn reset(&mut self, _: &mut impl DelayNs) -> Result<(), RadioError> {
        Ok(())
    }
    /// The chip is busy for a moment after every command.
    async fn wait_on_busy(&mut self) -> Result<(), RadioError> {
        embassy_futures::yield_now().await;
        Ok(())
    }
    async fn await_irq(&mut self) -> Result<(), RadioError> {
        std::future::poll_fn(|_| match self.0.borrow().irq() {
            true => Poll::Ready(Ok(())),
            false => Poll::Pending,
        })
        .await
    }
    async fn enable_rf_switch_rx(&mut self) -> Result<(), RadioError> {
        Ok(())
    }
    async fn enable_rf_switch_tx(&mut self) -> Result<(), RadioError> {
        Ok(())
    }
    async fn disable_rf_switch(&mut self) -> Result<(), RadioError> {
        Ok(())
    }
}

impl DelayNs for Wires<'_> {
    async fn delay_ns(&mut self, _: u32) {}
}
