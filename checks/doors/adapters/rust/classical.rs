//! A node without post-quantum encryption, which no door can make: `classical FOLDER LISTEN SECRET`.
//!
//! It stores nothing, takes only the engine's requests, and confirms every message.

use std::net::UdpSocket;
use std::sync::mpsc;
use std::time::Duration;

use tom_core::api::SocketId;
use tom_engine::{Engine, Output, Setup, api};
use tom_host::Identity;
use tom_host::clock::{now, unix_ms};

type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

fn drain(engine: &mut Engine<Identity>, socket: &UdpSocket) -> Fallible<()> {
    loop {
        while let Some(batch) = engine.packets() {
            let _counts_as_loss = socket.send_to(&batch.bytes, batch.path.remote);
            engine.packets_sent();
        }
        match engine.poll() {
            Some(Output::Message(message)) => engine.confirm(now(), message.id)?,
            Some(Output::Reply { result, .. }) => println!("{}", api::to_json(&result)),
            None if engine.packets().is_none() => return Ok(()),
            Some(_) | None => {}
        }
    }
}

fn main() -> Fallible<()> {
    let socket = UdpSocket::bind(std::env::args().nth(2).ok_or("no address to listen at")?)?;
    socket.set_read_timeout(Some(Duration::from_millis(10)))?;
    let mut setup = Setup::volatile();
    setup.settings.hybrid = None;
    setup.settings.traversal = None;
    let mut engine = setup.start(Identity::generate()?, &tom_host::seed()?, now(), unix_ms())?;
    engine.advertise(now(), &[socket.local_addr()?]);

    let (sender, requests) = mpsc::channel();
    std::thread::spawn(move || {
        std::io::stdin()
            .lines()
            .try_for_each(|line| sender.send(line))
    });
    println!("null");
    let mut packet = [0; 2_048];
    loop {
        if let Ok((len, from)) = socket.recv_from(&mut packet) {
            engine.packet(now(), SocketId::LISTENER, from.into(), &mut packet[..len])?;
        }
        if let Ok(line) = requests.try_recv() {
            engine.request_json(now(), line?.as_bytes())?;
        }
        engine.tick(now());
        drain(&mut engine, &socket)?;
    }
}
