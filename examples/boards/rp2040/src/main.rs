//! The sensor on an Adafruit Feather RP2040 RFM95: an RP2040 with an SX1276. The door's contact is between GPIO 5
//! and ground.
#![no_std]
#![no_main]

use embassy_rp::clocks::RoscRng;
use embassy_rp::flash::{Blocking, Flash};
use embassy_rp::gpio::{Input, Level, Output, Pull};
use embassy_rp::spi::Spi;
use embedded_hal_bus::spi::ExclusiveDevice;
use lora_phy::iv::GenericSx127xInterfaceVariant;
use lora_phy::sx127x::{Config, Sx1276};
use tom_core::crypto::{Suite, Tom1};
use tom_radio::phy::Sx127x;

const FLASH: usize = 2_048 * 1_024;
/// The page that `memory.x` leaves free.
const IDENTITY: u32 = 2_044 * 1_024;
/// Where the file from `tom provision` is flashed.
const SETTINGS: u32 = 2_040 * 1_024;

/// The RP2040 has no random number generator, only the jitter of its ring oscillator. Those bits are biased and
/// related, so 65,536 of them are hashed, with a pause after every eight.
fn entropy() -> [u8; 32] {
    (0..64).fold([0; 32], |pool, _| {
        let noise: [u8; 128] = core::array::from_fn(|_| {
            cortex_m::asm::delay(1_000);
            RoscRng::next_u8()
        });
        Tom1::sha256(&[&pool, &noise])
    })
}

#[embassy_executor::main]
async fn main(_spawner: embassy_executor::Spawner) {
    let p = embassy_rp::init(Default::default());
    let mut flash = Flash::<_, Blocking, FLASH>::new_blocking(p.FLASH);
    let stored = tom_sensor::provisioned(&mut flash, IDENTITY, SETTINGS, entropy);

    let bus = Spi::new_blocking(p.SPI1, p.PIN_14, p.PIN_15, p.PIN_8, Default::default());
    let Ok(spi) = ExclusiveDevice::new_no_delay(bus, Output::new(p.PIN_16, Level::High));
    let (reset, dio0) = (
        Output::new(p.PIN_17, Level::High),
        Input::new(p.PIN_21, Pull::Down),
    );
    let pins = GenericSx127xInterfaceVariant::new(reset, dio0, None, None);
    let config = || Config {
        chip: Sx1276,
        tcxo_used: false,
        tx_boost: true,
        rx_boost: false,
    };

    let door = Input::new(p.PIN_5, Pull::Up);
    if let (Ok(stored), Ok(pins)) = (stored, pins) {
        let chip = Sx127x { spi, pins, config };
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
