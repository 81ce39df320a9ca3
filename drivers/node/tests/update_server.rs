//! `examples/firmware/update_server.py` beside the owner's `tom listen`. A node stands for the device.

use std::process::Command;

use tom::api::Hex;

use crate::services::{Running, pair};

const SERVER: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../examples/firmware/update_server.py"
);

#[test]
fn the_devices_other_messages_reach_the_owners_listener_during_an_update() {
    let (owner, device) = pair();
    let image = format!("{}/image", owner.dir.text());
    std::fs::write(&image, [7; 100]).unwrap();
    let mut python = Command::new("python3");
    python.args([
        "-B",
        SERVER,
        owner.dir.text(),
        device.node.address(),
        &image,
    ]);
    let mut server = Running::of(python);
    let commands = device.start(&["listen"]);
    let next_command = || {
        let Hex(bytes) = commands.next().unwrap()["hex"]
            .as_str()
            .unwrap()
            .parse()
            .unwrap();
        bytes
    };
    let offer = next_command();
    let report = |status: &[u8]| [status, &offer[1..5], &[0; 4]].concat();

    // The first is as long as a report, and begins like one.
    let alarms = ["Intruder!".to_owned(), "x".repeat(60_000)];
    device.sends(&owner, alarms.clone());
    assert_eq!(owner.takes(2), alarms);
    device.sends(&owner, ["forced".into(), report(b"F")]);
    assert_eq!(next_command()[0], b'P');
    device.sends(&owner, [report(b"R")]);
    assert_eq!(server.exit_code(), Some(0));
    assert_eq!(owner.takes(1), ["forced"]);
}
