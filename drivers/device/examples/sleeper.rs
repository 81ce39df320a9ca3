//! A sleeping sensor on an RNode. It sends each line of its input as a reading, and prints the commands that it gets.
//!
//! ```sh
//! tom provision page.bin --gateway tom1... --radio
//! cargo run -p tom-device --example sleeper -- PORT page.bin
//! ```

use std::error::Error;
use std::sync::mpsc;
use std::time::Duration;

use tom_core::api::{Incoming, Outgoing};
use tom_core::storage::Sensor;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_device::{Air, AirSettings, Application, Device, Memory, Page, Start, Volatile};
use tom_host::clock;
use tom_radio::rnode::{RNode, RNodeSettings};
use tom_radio::{Clock, Radio};

const LOOK_AT_INPUT: Span = Span::from_millis(200);

struct Uptime;

impl Clock for Uptime {
    fn now(&self) -> Instant {
        clock::now()
    }

    async fn sleep_until(&self, at: Instant) {
        tokio::time::sleep(Duration::from_millis(at.since(self.now()).as_millis())).await;
    }
}

struct Printer;

impl Application for Printer {
    fn on_message(&mut self, message: &Incoming<'_>) {
        println!("command: {}", message.payload.escape_ascii());
    }

    fn on_outcome(&mut self, _: MessageId, is_proven: bool) {
        println!("{}", if is_proven { "proven" } else { "expired" });
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let [_, port, page] = &std::env::args().collect::<Vec<_>>()[..] else {
        return Err("usage: sleeper PORT PAGE".into());
    };
    let page = std::fs::read(page)?
        .first_chunk()
        .and_then(Page::parse)
        .ok_or("that is no page")?;
    let channel = page.channel.ok_or("the page has no channel")?;
    let mut modem = RNodeSettings::eu868(channel.lora.spreading);
    modem.frequency = channel.frequency;
    modem.bandwidth = channel.lora.bandwidth;
    modem.power = channel.power;
    modem.duty = channel.duty;
    let mut radio = RNode::open(port, modem).await?;

    let mut link = AirSettings::sleeper(channel.mesh());
    link.gateway = Some(page.gateway);
    let secret = tom_host::random()?;
    let start = Start::new(&secret, tom_host::seed()?, clock::now()).owned_by(page.recipient);
    let mut memory = Memory::<_, Air>::new(Sensor::new());
    let mut device = Device::start(&mut memory, &start, &link, Volatile, &mut Printer)?;
    println!("I am {}", device.address());

    let (typed, lines) = mpsc::channel();
    std::thread::spawn(move || {
        std::io::stdin()
            .lines()
            .map_while(Result::ok)
            .try_for_each(|line| typed.send(line))
    });
    loop {
        let until = clock::now().plus(LOOK_AT_INPUT);
        let sleep = device
            .step(&mut radio, &Uptime, Some(until), &mut Printer)
            .await?;
        // An RNode goes on listening, so what a real sleeper would miss is thrown away.
        if !sleep.listens {
            let _missed =
                tokio::time::timeout(Duration::from_millis(1), radio.receive(&mut [0; 255])).await;
        }
        if device.time(clock::now()).is_some()
            && let Ok(line) = lines.try_recv()
        {
            let reading = Outgoing::new(page.recipient, line.as_bytes());
            device.send(clock::now(), reading, &mut Printer)?;
        }
    }
}
