//! An [RNode](https://unsigned.io/rnode) on a serial port: a LoRa modem for computers. It needs a tokio runtime.
//!
//! The modem adds the lead byte and listens before it talks. The example `sensor` runs a node on one.

mod error;
mod kiss;
mod settings;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::time::Duration;
use std::vec::Vec;

use serial2_tokio::SerialPort;
use tokio::time::{Instant, timeout};
use tom_core::radio::{Lora, Medium, MeshSettings};

use crate::{Heard, Radio};

pub use error::RNodeError;
pub use settings::RNodeSettings;

const BAUD: u32 = 115_200;
/// Many boards restart when their port is opened, so the modem is asked this often.
const KNOCKS: u32 = 12;
const KNOCK: Duration = Duration::from_millis(500);
/// How long an echo or a write may take.
const PATIENCE: Duration = Duration::from_secs(3);
/// After this time, the modem's count of airtime includes a packet that it was given.
const COUNTED: Duration = Duration::from_secs(15);
/// The modem counts airtime in ten-thousandths of an hour.
const AIRTIME_UNIT_MS: u64 = 360;
/// The longest packet that the modem does not split.
const LONGEST: usize = 254;

/// How strongly a packet was heard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Signal {
    /// Its power in dBm.
    pub rssi: i16,
    /// Its signal-to-noise ratio in dB.
    pub snr: i8,
}

/// An open modem whose radio is on.
///
/// The radio stays on when this is dropped, because starting it again would clear the modem's count of airtime.
#[derive(Debug)]
pub struct RNode {
    port: SerialPort,
    settings: RNodeSettings,
    lora: Lora,
    decoder: kiss::Decoder,
    /// What one read has brought, as far as it is not decoded.
    unread: VecDeque<u8>,
    signal: Signal,
    /// The airtime of the last hour in milliseconds, by the modem's count.
    used: u64,
    last_sent: Option<Instant>,
}

impl RNode {
    /// Finds the modem on this port, sets it up and turns its radio on. The modem gets the duty cycle as a limit of
    /// its own, which outlasts this process.
    ///
    /// # Errors
    /// There is no modem, or it does not take a setting.
    pub async fn open(port: impl AsRef<Path>, settings: RNodeSettings) -> Result<Self, RNodeError> {
        let port = SerialPort::open(port, BAUD).map_err(RNodeError::Open)?;
        port.discard_input_buffer().map_err(RNodeError::Open)?;
        let mut modem = Self {
            port,
            settings,
            lora: settings.lora(),
            decoder: kiss::Decoder::default(),
            unread: VecDeque::new(),
            signal: Signal::default(),
            used: 0,
            last_sent: None,
        };
        modem.detect().await?;
        modem.configure().await?;
        if modem.ask(kiss::STATE, &[1], PATIENCE).await? != Some(1) {
            return Err(RNodeError::Off);
        }
        // Only a running radio echoes what its chip has made of a setting.
        modem.configure().await?;
        modem.lora.preamble = modem.lora.preamble.max(settings.lora().preamble);
        // The count of airtime comes every second, except from the oldest boards.
        let counted = timeout(PATIENCE / 2, modem.wait_for(kiss::AIRTIME)).await;
        counted.unwrap_or(Ok(0))?;
        Ok(modem)
    }

    /// The settings of a mesh on this modem.
    #[must_use]
    pub fn mesh(&self) -> MeshSettings {
        self.settings.mesh().medium(self.medium())
    }

    /// How strongly the last packet was heard.
    #[must_use]
    pub const fn signal(&self) -> Signal {
        self.signal
    }

    /// Whether the modem's own count leaves no airtime for the mesh's longest packet. That happens after a restart,
    /// since a new mesh knows nothing of earlier airtime. It is updated during [`receive`](Radio::receive).
    #[must_use]
    pub fn is_spent(&self) -> bool {
        let longest = usize::from(self.mesh().packet) - 1;
        let need = self.medium().airtime(longest).as_millis();
        self.settings.duty < 1_000 && self.used + need > 3_600 * u64::from(self.settings.duty)
    }

    async fn detect(&mut self) -> Result<(), RNodeError> {
        for _ in 0..KNOCKS {
            if self.ask(kiss::DETECT, &[0x73], KNOCK).await? == Some(0x46) {
                return Ok(());
            }
        }
        Err(RNodeError::NoRNode)
    }

    async fn configure(&mut self) -> Result<(), RNodeError> {
        let it = self.settings;
        let lock = u32::from(if it.duty < 1_000 { it.duty * 10 } else { 0 });
        // Name, command, value, its bytes, and how far the modem may round it.
        for (setting, command, asked, len, slack) in [
            ("frequency in Hz", kiss::FREQUENCY, it.frequency, 4, 100),
            ("bandwidth in Hz", kiss::BANDWIDTH, it.bandwidth, 4, 0),
            ("power in dBm", kiss::POWER, it.power.into(), 1, 0),
            (
                "spreading factor",
                kiss::SPREADING,
                it.spreading.into(),
                1,
                0,
            ),
            ("coding rate", kiss::CODING, it.coding.into(), 1, 0),
            ("short-term airtime limit", kiss::SHORT_LOCK, 0, 2, 0),
            ("airtime limit in 0.01 %", kiss::LONG_LOCK, lock, 2, 1),
        ] {
            let value = &asked.to_be_bytes()[4 - len..];
            let got = self.ask(command, value, PATIENCE).await?;
            let got = got.ok_or(RNodeError::Unconfirmed(setting))?;
            if got.abs_diff(asked) > slack {
                return Err(RNodeError::Refused {
                    setting,
                    asked,
                    got,
                });
            }
        }
        Ok(())
    }

    /// Sends a command, and returns its echo if that comes in time.
    async fn ask(
        &mut self,
        command: u8,
        value: &[u8],
        limit: Duration,
    ) -> Result<Option<u32>, RNodeError> {
        self.write(&kiss::frame(command, value)).await?;
        let echo = timeout(limit, self.wait_for(command)).await;
        echo.ok().transpose()
    }

    /// Returns the number in the next frame with this command.
    async fn wait_for(&mut self, command: u8) -> Result<u32, RNodeError> {
        loop {
            match *self.next_frame().await? {
                [kiss::TIMING, _, _, _, _, high, low, ..] => {
                    self.lora.preamble = u16::from_be_bytes([high, low]);
                }
                [first, ref value @ ..] if first == command => {
                    return Ok(value.iter().fold(0, |sum, it| sum << 8 | u32::from(*it)));
                }
                _ => {}
            }
        }
    }

    async fn write(&self, bytes: &[u8]) -> Result<(), RNodeError> {
        let written = timeout(PATIENCE, self.port.write_all(bytes)).await;
        let written = written.unwrap_or_else(|late| Err(late.into()));
        written.map_err(RNodeError::Lost)
    }

    /// Safe to cancel.
    async fn next_frame(&mut self) -> Result<Vec<u8>, RNodeError> {
        loop {
            while let Some(byte) = self.unread.pop_front() {
                if let Some(frame) = self.decoder.push(byte) {
                    return self.note(&frame).map(|()| frame);
                }
            }
            let mut buf = [0; 512];
            match self.port.read(&mut buf).await.map_err(RNodeError::Lost)? {
                0 => return Err(RNodeError::Lost(io::ErrorKind::UnexpectedEof.into())),
                len => self.unread.extend(&buf[..len]),
            }
        }
    }

    /// Takes in what the modem reports of its own accord.
    fn note(&mut self, frame: &[u8]) -> Result<(), RNodeError> {
        match *frame {
            [kiss::RSSI, raw] => self.signal.rssi = i16::from(raw) - 157,
            [kiss::SNR, quarters] => self.signal.snr = quarters.cast_signed() / 4,
            [kiss::AIRTIME, _, _, high, low, ..] => {
                // The modem rounds down.
                let used = (u64::from(u16::from_be_bytes([high, low])) + 1) * AIRTIME_UNIT_MS;
                let lags = self.last_sent.is_some_and(|at| at.elapsed() < COUNTED);
                self.used = if lags { self.used.max(used) } else { used };
            }
            // The radio did not start, or did not transmit. The other errors cost a packet at most.
            [kiss::ERROR, code @ (1 | 2)] => return Err(RNodeError::Fault(code)),
            _ => {}
        }
        Ok(())
    }
}

impl Radio for RNode {
    type Error = RNodeError;

    fn medium(&self) -> Medium {
        Medium::Lora(self.lora)
    }

    /// Returns when the modem has the packet. It transmits after its back-off, which [`Lora::delay`] allows for.
    async fn send(&mut self, packet: &[u8]) -> Result<(), RNodeError> {
        if !(1..=LONGEST).contains(&packet.len()) {
            return Err(RNodeError::Length);
        }
        self.used += self.medium().airtime(packet.len()).as_millis();
        self.last_sent = Some(Instant::now());
        // A modem that has restarted would take packets without a word, so it is asked for its state too.
        let frames = [
            kiss::frame(kiss::DATA, packet),
            kiss::frame(kiss::STATE, &[0xFF]),
        ];
        self.write(&frames.concat()).await
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Result<Heard, RNodeError> {
        loop {
            match *self.next_frame().await? {
                [kiss::DATA, ref packet @ ..] if packet.len() <= LONGEST => {
                    let (len, snr) = (packet.len(), self.signal.snr);
                    buf[..len].copy_from_slice(packet);
                    return Ok(Heard { len, snr });
                }
                [kiss::STATE, 0] | [kiss::RESET, 0xF8] => return Err(RNodeError::Off),
                _ => {}
            }
        }
    }

    /// The modem listens by itself. This only keeps packets from piling up in one that [may not send](Self::is_spent).
    async fn is_clear(&mut self) -> Result<bool, RNodeError> {
        Ok(!self.is_spent())
    }
}
