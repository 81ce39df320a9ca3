//! The sensor on a RAK4631: an nRF52840 with an SX1262. The door's contact is between P0.17 and ground.
#![no_std]
#![no_main]

use embassy_nrf::gpio::{Input, Level, Output, OutputDrive, Pull};
use embassy_nrf::{bind_interrupts, nvmc::Nvmc, peripherals, rng::Rng, spim};
use embedded_hal_bus::spi::ExclusiveDevice;
use lora_phy::iv::GenericSx126xInterfaceVariant;
use lora_phy::sx126x::{Config, Sx1262, TcxoCtrlVoltage};
use tom_radio::phy::Sx126x;

/// The page that `memory.x` leaves free.
const IDENTITY: u32 = 1_020 * 1_024;
/// Where the file from `tom provision` is flashed.
const SETTINGS: u32 = 1_016 * 1_024;

bind_interrupts!(struct Irqs {
    TWISPI1 => spim::InterruptHandler<peripherals::TWISPI1>;
});

#[embassy_executor::main]
async fn main(_spawner: embassy_executor::Spawner) {
    let mut clocks = embassy_nrf::config::Config::default();
    // The default, an RC oscillator, would leave the sensor's clock minutes off within a day.
    clocks.lfclk_source = embassy_nrf::config::LfclkSource::ExternalXtal;
    let p = embassy_nrf::init(clocks);
    let mut rng = Rng::new_blocking(p.RNG);
    rng.set_bias_correction(true);
    let mut entropy = || {
        let mut bytes = [0; 32];
        rng.blocking_fill_bytes(&mut bytes);
        bytes
    };
    let stored = tom_sensor::provisioned(&mut Nvmc::new(p.NVMC), IDENTITY, SETTINGS, &mut entropy);

    let bus = spim::Spim::new(
        p.TWISPI1,
        Irqs,
        p.P1_11,
        p.P1_13,
        p.P1_12,
        Default::default(),
    );
    let select = Output::new(p.P1_10, Level::High, OutputDrive::Standard);
    let reset = Output::new(p.P1_06, Level::High, OutputDrive::Standard);
    let _antenna_power = Output::new(p.P1_05, Level::High, OutputDrive::Standard);
    let (dio1, busy) = (
        Input::new(p.P1_15, Pull::Down),
        Input::new(p.P1_14, Pull::Down),
    );
    let Ok(spi) = ExclusiveDevice::new_no_delay(bus, select);
    let pins = GenericSx126xInterfaceVariant::new(reset, dio1, busy, None, None);
    let config = || Config {
        chip: Sx1262,
        tcxo_ctrl: Some(TcxoCtrlVoltage::Ctrl1V8),
        use_dcdc: true,
        rx_boost: false,
    };

    let door = Input::new(p.P0_17, Pull::Up);
    if let (Ok(stored), Ok(pins)) = (stored, pins) {
        let chip = Sx126x { spi, pins, config };
        tom_sensor::board::run(chip, stored, entropy(), || door.is_high()).await;
    }
    cortex_m::peripheral::SCB::sys_reset();
}

/// Halts. Restarting again and again could break the duty cycle.
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {
        cortex_m::asm::wfi();
    }
}
