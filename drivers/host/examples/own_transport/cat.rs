//! A node that has only UDP.

use std::net::UdpSocket;
use std::thread::{sleep, spawn};
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_engine::Output;
use tom_engine::api::request::Join;
use tom_host::clock::now;

use super::{Engine, Result, drive_udp, line, start};

/// Starts the node, and returns its address.
pub(super) fn join(invite: String) -> Result<PublicKey> {
    let (mut cat, socket) = (start()?, line::udp_socket()?);
    cat.request(now(), Join::new(invite).into())?;
    let address = cat.address();
    spawn(move || receive_one(&mut cat, &socket));
    Ok(address)
}

fn receive_one(cat: &mut Engine, socket: &UdpSocket) -> Result<()> {
    let mut has_message = false;
    while !has_message {
        sleep(Duration::from_millis(2));
        cat.tick(now());
        while let Some(output) = cat.poll() {
            if let Output::Message(message) = output {
                println!("Cat has received {} bytes", message.payload.len());
                // Only this lets the proof leave.
                cat.confirm(now(), message.id)?;
                has_message = true;
            }
        }
        drive_udp(cat, socket);
    }
    Ok(())
}
