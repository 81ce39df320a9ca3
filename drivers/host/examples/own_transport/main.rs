//! Ann has only a slow, noisy line to Ben. Ben is also on UDP, so her message reaches Cat through him.
//!
//! ```sh
//! cargo run -p tom-host --example own_transport
//! ```
//!
//! The engine frames, authenticates, repairs and paces what crosses the line. `line.rs` stands for your medium, and
//! `cat.rs` for the rest of the network.

mod cat;
mod line;

use std::{net::UdpSocket, thread::sleep, time::Duration};

use tom_core::api::{MessageState, Outgoing, SocketId};
use tom_core::time::Span;
use tom_engine::{Carrier, CarrierId, Output, Setup, api::Event};
use tom_host::{Identity, clock::now, clock::unix_ms, seed};

type Engine = tom_engine::Engine<Identity>;
type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

fn start() -> Result<Engine> {
    Ok(Setup::volatile().start(Identity::generate()?, &seed()?, now(), unix_ms())?)
}

fn drive_line(node: &mut Engine, id: CarrierId, line: &mut line::End) {
    let mut buf = [0; 256];
    while let Some(len) = node.carrier_output(now(), id, &mut buf) {
        line.write(&buf[..len]);
    }
    node.carrier_input(now(), id, &line.read());
}

fn drive_udp(node: &mut Engine, socket: &UdpSocket) {
    while let Some(batch) = node.packets() {
        for packet in batch.packets() {
            let _counts_as_loss = socket.send_to(packet, batch.path.remote);
        }
        node.packets_sent();
    }
    let mut buf = [0; 2_048];
    if let Ok((len, from)) = socket.recv_from(&mut buf) {
        let _may_be_noise = node.packet(now(), SocketId::LISTENER, from.into(), &mut buf[..len]);
    }
}

pub(crate) fn main() -> Result<()> {
    let (mut ann, mut ben) = (start()?, start()?);
    let serial = Carrier::bytes().speed(line::BYTES_PER_SECOND, Span::from_millis(20));
    let (anns_id, bens_id) = (ann.attach(now(), serial)?, ben.attach(now(), serial)?);
    let (mut anns_end, mut bens_end) = line::pair();
    let socket = line::udp_socket()?;
    let cat = cat::join(format!("tom://{}@{}", ben.address(), socket.local_addr()?))?;

    println!("Ann writes to Cat: to Ben at 9,600 baud with bit errors, and from there over UDP");
    ann.send(now(), Outgoing::new(cat, &[7; 1_000]))?;
    loop {
        for node in [&mut ann, &mut ben] {
            node.tick(now());
            while let Some(output) = node.poll() {
                if let Output::Event(Event::Message { state, .. }) = output
                    && state == MessageState::Delivered.into()
                {
                    println!("Ann has the proof: her message is delivered");
                    return Ok(());
                }
            }
        }
        drive_line(&mut ann, anns_id, &mut anns_end);
        drive_line(&mut ben, bens_id, &mut bens_end);
        drive_udp(&mut ben, &socket);
        // A real driver sleeps until input comes, or until `Engine::deadline`.
        sleep(Duration::from_millis(2));
    }
}
