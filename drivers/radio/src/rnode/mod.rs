//! An [RNode](https://unsigned.io/rnode) on a serial port: a LoRa modem for computers. It needs a tokio runtime.
//!
//! The modem adds the lead byte and listens before it talks. The example `sensor` runs a node on one.

mod error;
mod kiss;
mod port;
mod settings;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io;
use std::path::Path;
use std::time::Duration;
use std::vec::Vec;

use tokio::time::{Instant, timeout, timeout_at};
use tom_core::radio::{Lora, Medium, MeshSettings};

use crate::{Heard, Radio};

pub use error::RNodeError;
pub use settings::RNodeSettings;

/// Many boards restart when their port is opened, so the modem is asked this often.
const KNOCKS: u32 = 12;
const KNOCK: Duration = Duration::from_millis(500);
/// How long an echo or a write may take.
const PATIENCE: Duration = Duration::from_secs(3);
/// Most modems report every second. One that has said nothing for this long is asked.
const QUIET: Duration = Duration::from_secs(5);
/// After this time, the modem's count of airtime includes a packet that it was given.
const COUNTED: Duration = Duration::from_secs(15);
/// The modem counts airtime in ten-thousandths of an hour.
const AIRTIME_UNIT_MS: u64 = 360;
/// The longest packet that the modem does not split.
const LONGEST: usize = 254;

/// How strongly a packet was heard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Signal {
    /// The received power in dBm.
    pub rssi: i16,
    /// The signal-to-noise ratio in dB.
    pub snr: i8,
}

/// An open modem whose radio is on.
///
/// The radio stays on when this is dropped, because starting it again would clear the modem's count of airtime.
#[derive(Debug)]
pub struct RNode {
    port: port::Port,
    settings: RNodeSettings,
    lora: Lora,
    decoder: kiss::Decoder,
    /// What one read has brought, as far as it is not decoded.
    unread: VecDeque<u8>,
    signal: Signal,
    /// The airtime of the last hour in milliseconds, by the modem's count.
    used: u64,
    last_sent: Option<Instant>,
    last_heard: Instant,
    /// When it was asked for a sign of life that has not come yet.
    asked: Option<Instant>,
    has_told_timing: bool,
    keeps_limit: bool,
}

impl RNode {
    /// Finds the modem on this port, sets it up and turns its radio on. The modem gets the duty cycle as a limit of
    /// its own, which outlasts this process.
    ///
    /// # Errors
    /// There is no modem, another program is using it, or it rejects a setting.
    pub async fn open(port: impl AsRef<Path>, settings: RNodeSettings) -> Result<Self, RNodeError> {
        let mut modem = Self {
            port: port::Port::open(port.as_ref())?,
            settings,
            lora: settings.lora(),
            decoder: kiss::Decoder::default(),
            unread: VecDeque::new(),
            signal: Signal::default(),
            used: 0,
            last_sent: None,
            last_heard: Instant::now(),
            asked: None,
            has_told_timing: false,
            keeps_limit: true,
        };
        modem.detect().await?;
        modem.configure().await?;
        if modem.ask(kiss::STATE, &[1], PATIENCE).await? != Some(1) {
            return Err(RNodeError::Off);
        }
        // Only a running radio echoes what its chip has made of a setting.
        modem.configure().await?;
        if !modem.has_told_timing && modem.reports_timing().await? {
            return Err(RNodeError::Tnc);
        }
        modem.lora.preamble = modem.lora.preamble.max(settings.lora().preamble);
        // The count of airtime comes every second, except from the oldest boards.
        let counted = timeout(PATIENCE / 2, modem.wait_for(kiss::AIRTIME)).await;
        counted.unwrap_or(Ok(0))?;
        Ok(modem)
    }

    /// The settings of a mesh on this modem.
    #[must_use]
    pub fn mesh(&self) -> MeshSettings {
        self.settings.mesh_on(self.medium())
    }

    /// Whether the modem itself enforces the duty cycle. The mesh observes it in any case.
    #[must_use]
    pub const fn keeps_limit(&self) -> bool {
        self.keeps_limit
    }

    /// How strongly the last packet was heard.
    #[must_use]
    pub const fn signal(&self) -> Signal {
        self.signal
    }

    /// Whether the modem's own count leaves no airtime for the mesh's longest packet. That happens when
    /// the mesh was not told of earlier airtime. It is updated during [`receive`](Radio::receive).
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
        for it in self.settings.commands() {
            let got = self
                .ask(it.command, &it.value.to_be_bytes()[4 - it.len..], PATIENCE)
                .await?;
            match got.ok_or(RNodeError::Unconfirmed(it.name))? {
                got if it.is_met_by(got) => {}
                // The Community Edition of the firmware rounds every limit down to none.
                0 if it.command == kiss::LONG_LOCK => self.keeps_limit = false,
                got => {
                    return Err(RNodeError::Refused {
                        setting: it.name,
                        asked: it.value,
                        got,
                    });
                }
            }
        }
        Ok(())
    }

    /// Whether its firmware reports the timing whenever the chip is tuned: from 1.80, on an ESP32 or an nRF52.
    async fn reports_timing(&mut self) -> Result<bool, RNodeError> {
        let platform = self.ask(kiss::PLATFORM, &[0], KNOCK).await?;
        let version = self.ask(kiss::VERSION, &[0], KNOCK).await?;
        Ok(matches!(platform, Some(0x70 | 0x80)) && version >= Some(1 << 8 | 80))
    }

    /// The next frame. A modem that is quiet is asked for its state, and has to answer. Safe to cancel.
    async fn next_sign_of_life(&mut self) -> Result<Vec<u8>, RNodeError> {
        loop {
            // It reads no command while it transmits.
            let busy = Duration::from_millis(2 * self.medium().airtime(LONGEST).as_millis());
            let until = self
                .asked
                .map_or(self.last_heard + QUIET, |at| at + PATIENCE + busy);
            if let Ok(frame) = timeout_at(until, self.next_frame()).await {
                return frame;
            }
            if self.asked.replace(Instant::now()).is_some() {
                return Err(RNodeError::Silent);
            }
            self.write(&kiss::frame(kiss::STATE, &[0xFF])).await?;
        }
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
                    self.has_told_timing = true;
                }
                [first, ref value @ ..] if first == command => {
                    return Ok(kiss::number(value));
                }
                _ => {}
            }
        }
    }

    async fn write(&self, bytes: &[u8]) -> Result<(), RNodeError> {
        let written = timeout(PATIENCE, self.port.serial.write_all(bytes)).await;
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
            match self
                .port
                .serial
                .read(&mut buf)
                .await
                .map_err(RNodeError::Lost)?
            {
                0 => return Err(RNodeError::Lost(io::ErrorKind::UnexpectedEof.into())),
                len => self.unread.extend(&buf[..len]),
            }
        }
    }

    /// Takes in what the modem reports of its own accord.
    fn note(&mut self, frame: &[u8]) -> Result<(), RNodeError> {
        (self.last_heard, self.asked) = (Instant::now(), None);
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

    /// Returns once the modem has the packet. The modem transmits it after its back-off, which [`Lora::delay`] allows
    /// for.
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
            match *self.next_sign_of_life().await? {
                [kiss::DATA, ref packet @ ..] if packet.len() <= LONGEST => {
                    let (len, snr) = (packet.len(), self.signal.snr);
                    buf[..len].copy_from_slice(packet);
                    return Ok(Heard { len, snr });
                }
                [kiss::STATE, 0] | [kiss::RESET, 0xF8] => return Err(RNodeError::Off),
                [command @ kiss::FREQUENCY..=kiss::CODING, ref echo @ ..] => {
                    let mut settings = self.settings.commands().into_iter();
                    if let Some(it) = settings
                        .find(|it| it.command == command && !it.is_met_by(kiss::number(echo)))
                    {
                        return Err(RNodeError::Retuned(it.name));
                    }
                }
                _ => {}
            }
        }
    }

    /// The modem listens before it transmits, so this only keeps packets from piling up while it
    /// [has no airtime left](Self::is_spent).
    async fn is_clear(&mut self) -> Result<bool, RNodeError> {
        Ok(!self.is_spent())
    }
}
