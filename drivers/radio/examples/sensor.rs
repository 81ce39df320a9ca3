//! A sensor without IP and without a wall clock: a leaf on an RNode.
//!
//! It gets the time from a gateway, sends one reading, and waits for the proof and for an answer.
//!
//! ```sh
//! cargo run -p tom-radio --features rnode --example sensor -- PORT RECIPIENT [SF [BANDWIDTH_KHZ]]
//! ```

use std::error::Error;
use std::time::Duration;

use tom_core::api::{Event, MessageState, Outgoing, Output};
use tom_core::entropy::Seed;
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::SmallMesh;
use tom_core::storage::Leaf;
use tom_core::time::{Instant, Span};
use tom_core::{Node, Settings};
use tom_host::{clock, random};
use tom_radio::rnode::{RNode, RNodeSettings};
use tom_radio::{Clock, Station};

type Sensor<'a> = Station<'a, Leaf, SoftKeys, RNode, Uptime, 16, 2_560, 0>;

struct Uptime;

impl Clock for Uptime {
    fn now(&self) -> Instant {
        clock::now()
    }

    async fn sleep_until(&self, at: Instant) {
        tokio::time::sleep(Duration::from_millis(at.since(self.now()).as_millis())).await;
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [port, to, rest @ ..] = &args[..] else {
        return Err("usage: sensor PORT RECIPIENT [SF [BANDWIDTH_KHZ]]".into());
    };
    let mut settings = RNodeSettings::eu868(rest.first().map_or(Ok(9), |sf| sf.parse())?);
    if let Some(khz) = rest.get(1) {
        settings.bandwidth = u32::from(khz.parse::<u16>()?) * 1_000;
    }
    let radio = RNode::open(port, settings).await;
    let radio = radio.map_err(|why| why.to_string())?;

    let (secret, now) = (random()?, clock::now());
    let (keys, seed) = (|| SoftKeys::from_seed(secret), Seed::new(random()?));
    let mut node = Node::with_settings(Leaf::new(), keys(), Settings::leaf(), seed, now)
        .map_err(|why| format!("{why:?}"))?;
    let (keys, seed) = (keys(), Seed::new(random()?));
    let mut mesh = SmallMesh::new(keys.public(), radio.mesh().join(true), &seed, now)?;
    println!("I am {}", keys.public());
    let mut sensor = Station {
        buf: &mut vec![0; node.max_output()],
        node: &mut node,
        mesh: &mut mesh,
        keys: &keys,
        radio,
        clock: Uptime,
    };
    report(&mut sensor, to.parse()?).await?;
    // The proof of the answer has yet to leave, and may have to be repeated.
    pause(&mut sensor, 30).await
}

async fn report(sensor: &mut Sensor<'_>, to: PublicKey) -> Result<(), Box<dyn Error>> {
    let reading = Outgoing::new(to, b"21.5 C");
    let sent = loop {
        match sensor.node.send_message(clock::now(), reading) {
            Err(Refusal::NoClock) => pause(sensor, 1).await?,
            other => break other.map_err(|why| why.to_string())?,
        }
    };
    let (mut proven, mut answered) = (false, false);
    while !(proven && answered) {
        let news = sensor.run(None, |output| {
            if let Output::Deliver(answer) = output {
                println!("answer: {}", answer.payload.escape_ascii());
                return Some(Some(answer.id));
            }
            let (id, state) = (sent, MessageState::Delivered);
            matches!(output, Output::Notify(it) if it == Event::Message { id, state })
                .then_some(None)
        });
        if let Some(answer) = news.await?.flatten() {
            let confirmed = sensor.node.confirm(clock::now(), answer);
            confirmed.map_err(|why| why.to_string())?;
            answered = true;
        } else {
            println!("proven");
            proven = true;
        }
    }
    Ok(())
}

async fn pause(sensor: &mut Sensor<'_>, seconds: u64) -> Result<(), Box<dyn Error>> {
    let until = clock::now().plus(Span::from_secs(seconds));
    sensor.run(Some(until), |_| None::<()>).await?;
    Ok(())
}
