//! A [`Radio`] on Semtech's SX126x and SX127x, over the crate [`lora_phy`].
//!
//! On the air it looks like an RNode: the private sync word, an explicit header, a checksum, and one lead byte.
//! Use [`like_rnode`](crate::like_rnode) for its timing. Between transmissions the receiver is on, unless it was put to sleep.
//!
//! It is tested against models of the chips' registers, and has never run on a chip.

mod chips;

use embassy_futures::select::{Either, select};
use lora_phy::DelayNs;
use lora_phy::mod_params::{
    Bandwidth, CodingRate, ModulationParams, PacketParams, RadioError, RadioMode, RxMode,
    SpreadingFactor,
};
use lora_phy::mod_traits::RadioKind;
use tom_core::radio::{Lora, Medium};

use crate::{Heard, Radio};
pub use chips::{Chip, Sx126x, Sx127x};
use chips::{Receiver, finish};

type Outcome<T> = Result<T, RadioError>;

/// In the lead byte: an RNode has split a long packet, and this is one half. No packet of the mesh is that long.
const SPLIT: u8 = 1;
/// One sample of the power would miss a signal with gaps. LoRaWAN stacks sense for as long in `AS923`.
const SENSE_MS: u8 = 6;
const LISTENING: RadioMode = RadioMode::Receive(RxMode::Continuous);

/// Where and how to transmit. The law of your country limits frequency and power.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tuning {
    /// The modulation. The bandwidth is 62.5, 125, 250 or 500 kHz.
    pub lora: Lora,
    /// The frequency in Hz.
    pub frequency: u32,
    /// The power in dBm. An SX126x limits it to its range, and an SX127x to 17.
    pub power: u8,
    /// The channel is busy while any signal is stronger than this, in dBm. −80 is usual.
    pub busy_above: i16,
}

/// A LoRa chip as a [`Radio`]. `C` is [`Sx126x`] or [`Sx127x`].
///
/// It sleeps while it waits for the chip's interrupt line. Commands block, so that dropping a future cannot interrupt
/// one.
pub struct Phy<C, D> {
    chip: C,
    delay: D,
    tuning: Tuning,
    modulation: ModulationParams,
    /// False after a failure or a dropped future, when the chip may be in any mode.
    listening: bool,
    is_asleep: bool,
}

impl<C: Chip, D: DelayNs> Phy<C, D> {
    /// Resets and tunes the chip, and starts to listen.
    ///
    /// # Errors
    /// The chip cannot use this modulation, or the bus failed. `Reset` means that no such chip answers.
    pub async fn new(mut chip: C, mut delay: D, tuning: Tuning) -> Outcome<Self> {
        let modulation = modulation(&chip.driver(), &tuning)?;
        chip.driver().reset(&mut delay).await?;
        finish(chip.driver().ensure_ready(RadioMode::Sleep))?;
        // The driver would panic on what a missing chip seems to answer.
        if !chip.answers()? {
            return Err(RadioError::Reset);
        }
        finish(async {
            let mut driver = chip.driver();
            driver.set_standby().await?;
            driver.init_lora(false).await?;
            driver.calibrate_image(tuning.frequency).await?;
            driver.set_channel(tuning.frequency).await?;
            driver.set_modulation_params(&modulation).await?;
            let power = tuning.power.min(C::MOST_POWER).into();
            driver
                .set_tx_power_and_ramp_time(power, Some(&modulation), true)
                .await
        })?;
        let lora = tuning.lora;
        chip.follow_rnode(lora.spreading, lora.bandwidth, lora.coding)?;
        let mut phy = Self {
            chip,
            delay,
            tuning,
            modulation,
            listening: false,
            is_asleep: false,
        };
        phy.listen()?;
        Ok(phy)
    }

    fn packet(&mut self, len: u8) -> Outcome<PacketParams> {
        let preamble = self.tuning.lora.preamble;
        let driver = self.chip.driver();
        driver.create_packet_params(preamble, false, len, true, false, &self.modulation)
    }

    /// Stops what the chip does, and prepares it for a mode with packets of this length.
    fn prepare(&mut self, mode: RadioMode, len: u8) -> Outcome<()> {
        self.listening = false;
        self.wake()?;
        let packet = self.packet(len)?;
        let mut driver = self.chip.driver();
        finish(driver.set_standby())?;
        finish(driver.set_packet_params(&packet))?;
        finish(driver.set_irq_params(Some(mode)))?;
        drop(driver);
        self.clear_flags()
    }

    /// A warm start keeps the configuration, but not every register.
    fn wake(&mut self) -> Outcome<()> {
        if self.is_asleep {
            finish(self.chip.driver().ensure_ready(RadioMode::Sleep))?;
            finish(self.chip.driver().set_standby())?;
            let lora = self.tuning.lora;
            self.chip
                .follow_rnode(lora.spreading, lora.bandwidth, lora.coding)?;
            self.is_asleep = false;
        }
        Ok(())
    }

    fn clear_flags(&mut self) -> Outcome<()> {
        // In this mode the driver takes no flag for an error.
        let mode = RadioMode::ChannelActivityDetection;
        finish(self.chip.driver().process_irq_event(mode, None, true)).map(drop)
    }

    fn listen(&mut self) -> Outcome<()> {
        if !self.listening {
            self.prepare(LISTENING, u8::MAX)?;
            self.chip.wake_at_end()?;
            finish(self.chip.driver().do_rx(RxMode::Continuous))?;
            self.listening = true;
        }
        Ok(())
    }

    /// Sleeps until the chip has done what takes at most as long as a packet of `len` bytes.
    async fn done(&mut self, len: usize) -> Outcome<()> {
        let patience = 2 * self.medium().airtime(len).as_millis() as u32 + 100;
        let mut driver = self.chip.driver();
        match select(driver.await_irq(), self.delay.delay_ms(patience)).await {
            Either::First(raised) => raised,
            Either::Second(()) => {
                // A transmitter that hangs must not stay on the air.
                finish(driver.set_standby())?;
                Err(RadioError::TransmitTimeout)
            }
        }
    }

    /// Reads the packet that has ended, unless it is damaged or cannot be the mesh's.
    fn take(&mut self, buf: &mut [u8; 255]) -> Outcome<Option<Heard>> {
        let state = self.chip.receiver()?;
        self.clear_flags()?;
        if state != Receiver::Done {
            return Ok(None);
        }
        let packet = self.packet(u8::MAX)?;
        let mut driver = self.chip.driver();
        let len = usize::from(finish(driver.get_rx_payload(&packet, buf))?);
        let snr = finish(driver.get_rx_packet_status())?.snr as i8;
        if len == 0 || buf[0] & SPLIT != 0 {
            return Ok(None);
        }
        buf.copy_within(1..len, 0);
        Ok(Some(Heard { len: len - 1, snr }))
    }
}

impl<C: Chip, D: DelayNs> Radio for Phy<C, D> {
    type Error = RadioError;

    fn medium(&self) -> Medium {
        Medium::Lora(self.tuning.lora)
    }

    async fn send(&mut self, packet: &[u8]) -> Outcome<()> {
        {
            let len = u8::try_from(packet.len() + 1)
                .map_err(|_| RadioError::PayloadSizeUnexpected(packet.len()))?;
            let mut whole = [0; 255];
            let whole = &mut whole[..len.into()];
            whole[1..].copy_from_slice(packet);
            self.prepare(RadioMode::Transmit, len)?;
            finish(self.chip.driver().set_payload(whole))?;
            finish(self.chip.driver().do_tx())?;
        }
        self.done(packet.len()).await?;
        self.listen()
    }

    async fn receive(&mut self, buf: &mut [u8; 255]) -> Outcome<Heard> {
        loop {
            self.listen()?;
            self.chip.driver().await_irq().await?;
            if let Some(heard) = self.take(buf)? {
                return Ok(heard);
            }
        }
    }

    async fn sleep(&mut self) -> Outcome<()> {
        if !self.is_asleep {
            self.listening = false;
            self.is_asleep = true;
            let mut driver = self.chip.driver();
            finish(driver.set_standby())?;
            driver.set_sleep(true, &mut self.delay).await?;
        }
        Ok(())
    }

    /// Three tests. The receiver knows of a packet whose start it heard, the power shows other modulations, and
    /// channel activity detection finds LoRa below the noise. That comes last, since it stops the receiver.
    async fn is_clear(&mut self) -> Outcome<bool> {
        self.listen()?;
        match self.chip.receiver()? {
            Receiver::Busy | Receiver::Done => return Ok(false),
            Receiver::Idle | Receiver::Damaged => {}
        }
        for _ in 0..SENSE_MS {
            self.delay.delay_ms(1).await;
            if self.chip.rssi(self.tuning.frequency)? > self.tuning.busy_above {
                return Ok(false);
            }
        }
        let (mode, mut active) = (RadioMode::ChannelActivityDetection, true);
        self.prepare(mode, u8::MAX)?;
        finish(self.chip.driver().do_cad(&self.modulation))?;
        self.done(0).await?;
        let mut driver = self.chip.driver();
        finish(driver.process_irq_event(mode, Some(&mut active), true))?;
        drop(driver);
        // On a clear channel a transmission follows at once.
        if active {
            self.listen()?;
        }
        Ok(!active)
    }
}

fn modulation(driver: &impl RadioKind, tuning: &Tuning) -> Outcome<ModulationParams> {
    let spreading = match tuning.lora.spreading {
        7 => SpreadingFactor::_7,
        8 => SpreadingFactor::_8,
        9 => SpreadingFactor::_9,
        10 => SpreadingFactor::_10,
        11 => SpreadingFactor::_11,
        12 => SpreadingFactor::_12,
        _ => return Err(RadioError::UnavailableSpreadingFactor),
    };
    let bandwidth = match tuning.lora.bandwidth {
        62_500 => Bandwidth::_62KHz,
        125_000 => Bandwidth::_125KHz,
        250_000 => Bandwidth::_250KHz,
        500_000 => Bandwidth::_500KHz,
        _ => return Err(RadioError::UnavailableBandwidth),
    };
    let coding = match tuning.lora.coding {
        5 => CodingRate::_4_5,
        6 => CodingRate::_4_6,
        7 => CodingRate::_4_7,
        8 => CodingRate::_4_8,
        _ => return Err(RadioError::InvalidConfiguration),
    };
    driver.create_modulation_params(spreading, bandwidth, coding, tuning.frequency)
}
