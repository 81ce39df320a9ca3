//! A repeater for sensors that do not reach their gateway. It always listens, so it needs a solar panel or mains.

use tom_core::api::Incoming;
use tom_core::storage::Sensor;
use tom_device::{Air, AirSettings, Application, Device, Page, Start, Volatile};
use tom_radio::{Clock, Radio};

/// All that is large.
pub type Memory = tom_device::Memory<'static, Sensor, Air<32, 4_096>>;

struct NoCommands;

impl Application for NoCommands {
    fn on_message(&mut self, _: &Incoming<'_>) {}
}

/// Repeats on the page's channel until the radio fails.
pub async fn run(
    memory: &'static mut Memory,
    start: &Start<'_>,
    page: &Page,
    mut radio: impl Radio,
    clock: impl Clock,
) -> Option<()> {
    let app = &mut NoCommands;
    let link = AirSettings::new(page.channel?.mesh());
    let mut device = Device::start(memory, start, &link, Volatile, app).ok()?;
    loop {
        device.step(&mut radio, &clock, None, app).await.ok()?;
    }
}
