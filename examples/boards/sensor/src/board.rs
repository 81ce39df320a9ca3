//! What the three boards share.

use embassy_time::{Delay, Timer};
use static_cell::ConstStaticCell;
use tom_core::entropy::Seed;
use tom_core::storage::Sensor;
use tom_core::time::Instant;
use tom_device::{Memory, Page, Start};
use tom_radio::Clock;
use tom_radio::phy::{Chip, Phy, Tuning};

use crate::{repeater, sensor};

struct Embassy;

impl Clock for Embassy {
    fn now(&self) -> Instant {
        Instant::from_millis(embassy_time::Instant::now().as_millis())
    }

    async fn sleep_until(&self, at: Instant) {
        // Ticks are rounded down. One more keeps the timer from firing before `at`.
        let at = embassy_time::Instant::from_millis(at.as_millis());
        Timer::at(at + embassy_time::Duration::from_ticks(1)).await;
    }
}

struct Door<F>(F);

impl<F: FnMut() -> bool> sensor::Hardware for Door<F> {
    fn read<'b>(&mut self, _: &'b mut [u8]) -> &'b [u8] {
        if self.0() { b"open" } else { b"closed" }
    }
}

/// Reports whether a door is open, or repeats for others. `entropy` must be new at every start.
///
/// If the radio fails or the page has no channel, this returns an hour later, and the board should restart. A new mesh
/// does not know the airtime used so far, so an earlier restart could break the duty cycle.
pub async fn run(
    chip: impl Chip,
    (secret, page): ([u8; 32], Option<Page>),
    entropy: [u8; 32],
    is_open: impl FnMut() -> bool,
) {
    static SENSOR: ConstStaticCell<sensor::Memory> =
        ConstStaticCell::new(Memory::new(Sensor::new()));
    static REPEATER: ConstStaticCell<repeater::Memory> =
        ConstStaticCell::new(Memory::new(Sensor::new()));
    let start = Start::new(&secret, Seed::new(entropy), Embassy.now());
    if let Some(page) = page
        && let Some(channel) = page.channel
        && let tuning = (Tuning {
            lora: channel.lora,
            frequency: channel.frequency,
            power: channel.power,
            busy_above: -80,
        })
        && let Ok(radio) = Phy::new(chip, Delay, tuning).await
    {
        let start = start.owned_by(page.recipient);
        if cfg!(feature = "repeater") {
            repeater::run(REPEATER.take(), &start, &page, radio, Embassy).await;
        } else {
            sensor::run(SENSOR.take(), &start, &page, radio, Embassy, Door(is_open)).await;
        }
    }
    Timer::after_secs(3_600).await;
}
