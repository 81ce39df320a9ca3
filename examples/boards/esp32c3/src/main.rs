//! The sensor on a Heltec HT-CT62: an ESP32-C3 with an SX1262. The door's contact is between GPIO 1 and ground.
#![no_std]
#![no_main]

use embedded_hal_bus::spi::ExclusiveDevice;
use esp_hal::gpio::{Input, InputConfig, Level, Output, Pull};
use esp_hal::rng::{Rng, TrngSource};
use esp_hal::spi::master::Spi;
use esp_hal::timer::timg::TimerGroup;
use esp_storage::FlashStorage;
use lora_phy::iv::GenericSx126xInterfaceVariant;
use lora_phy::sx126x::{Config, Sx1262, TcxoCtrlVoltage};
use tom_radio::phy::Sx126x;

/// The first page of the partition `nvs` in the default table. Nothing else here uses that partition.
const IDENTITY: u32 = 0x9000;
/// Where the file from `tom provision` is flashed.
const SETTINGS: u32 = 0xA000;

esp_bootloader_esp_idf::esp_app_desc!();

#[esp_rtos::main]
async fn main(_spawner: embassy_executor::Spawner) {
    let p = esp_hal::init(Default::default());
    esp_rtos::start(TimerGroup::new(p.TIMG0).timer0, p.FROM_CPU_INTR0);
    // With Wi-Fi off, the generator is truly random only while the ADC feeds it noise.
    let noise = TrngSource::new(p.RNG, p.ADC1);
    let [for_identity, entropy] = [[0; 32]; 2].map(|mut bytes| {
        Rng::new().read(&mut bytes);
        bytes
    });
    drop(noise);
    let stored =
        tom_sensor::provisioned(&mut FlashStorage::new(p.FLASH), IDENTITY, SETTINGS, || {
            for_identity
        });

    let bus = Spi::new(p.SPI2, Default::default());
    let select = Output::new(p.GPIO8, Level::High, Default::default());
    let reset = Output::new(p.GPIO5, Level::High, Default::default());
    let dio1 = Input::new(p.GPIO3, Default::default());
    let busy = Input::new(p.GPIO4, Default::default());
    let pins = GenericSx126xInterfaceVariant::new(reset, dio1, busy, None, None);
    let config = || Config {
        chip: Sx1262,
        tcxo_ctrl: Some(TcxoCtrlVoltage::Ctrl1V8),
        use_dcdc: true,
        rx_boost: false,
    };

    let door = Input::new(p.GPIO1, InputConfig::default().with_pull(Pull::Up));
    if let (Ok(stored), Ok(bus), Ok(pins)) = (stored, bus, pins) {
        let bus = bus.with_sck(p.GPIO10).with_mosi(p.GPIO7).with_miso(p.GPIO6);
        let Ok(spi) = ExclusiveDevice::new_no_delay(bus, select);
        let chip = Sx126x { spi, pins, config };
        tom_sensor::board::run(chip, stored, entropy, || door.is_high()).await;
    }
    esp_hal::system::software_reset();
}

/// Halts. Restarting again and again could break the duty cycle.
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {
        core::hint::spin_loop();
    }
}
