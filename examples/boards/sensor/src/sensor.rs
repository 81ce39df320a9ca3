//! A sensor that sleeps between its readings.

use tom_core::api::{Incoming, Outgoing};
use tom_core::{identity::PublicKey, storage::Sensor, time::Span, wire::MessageId};
use tom_device::{Air, AirSettings, Application, Device, Page, Start, Volatile};
use tom_radio::{Clock, Radio};

/// All that is large.
pub type Memory = tom_device::Memory<'static, Sensor, Air>;

/// What the sensor measures and switches.
pub trait Hardware {
    /// The next reading, which it may write to `buf`.
    fn read<'b>(&mut self, buf: &'b mut [u8]) -> &'b [u8];
    /// A command from the recipient.
    fn obey(&mut self, _command: &[u8]) {}
    /// A reading has arrived.
    fn on_proof(&mut self) {}
}

struct App<H> {
    hardware: H,
    recipient: PublicKey,
}

impl<H: Hardware> Application for App<H> {
    fn on_message(&mut self, message: &Incoming<'_>) {
        if message.from == self.recipient {
            self.hardware.obey(message.payload);
        }
    }

    fn on_outcome(&mut self, _: MessageId, is_proven: bool) {
        if is_proven {
            self.hardware.on_proof();
        }
    }
}

/// Reports until the radio fails.
pub async fn run(
    memory: &'static mut Memory,
    start: &Start<'_>,
    page: &Page,
    mut radio: impl Radio,
    clock: impl Clock,
    hardware: impl Hardware,
) -> Option<()> {
    let recipient = page.recipient;
    let app = &mut App {
        hardware,
        recipient,
    };
    let mut link = AirSettings::sleeper(page.channel?.mesh());
    link.gateway = Some(page.gateway);
    let mut device = Device::start(memory, start, &link, Volatile, app).ok()?;
    // An old reading must make room for the next.
    let lifetime = Span::from_secs(page.interval.clamp(600, 86_100).into());
    let mut next = start.now;
    loop {
        let now = clock.now();
        if next <= now && device.time(now).is_some() {
            let mut buf = [0; 32];
            let reading = Outgoing::new(recipient, app.hardware.read(&mut buf));
            let _skipped_if_full = device.send(now, reading.lifetime(Some(lifetime)), app);
            next = now.plus(Span::from_secs(page.interval.into()));
        }
        let until = (next > now).then_some(next);
        device.step(&mut radio, &clock, until, app).await.ok()?;
    }
}
