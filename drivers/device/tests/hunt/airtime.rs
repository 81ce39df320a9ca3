//! What a sleeper's wake-up costs on LoRa, with and without a command. `--nocapture` prints it.

use super::episodes::model;
use super::firmware::Model;
use super::story::{INTERVAL, Story};
use super::world::{GATEWAYS, OWNER};

const WAKE_UPS: u64 = 20;

/// The mean airtime of the device and of its gateway, in milliseconds.
fn cost_of_a_wake_up(model: Model, has_command: bool) -> [u64; 2] {
    let mut story = Story::begin(1, model);
    story.world.computers[GATEWAYS[1]].stop();
    story.world.run(INTERVAL + INTERVAL / 2);
    story.world.airtime = [0; 2];
    for _ in 0..WAKE_UPS {
        let id = has_command.then(|| story.world.send(OWNER, b"on", None));
        story.world.run(INTERVAL);
        assert!(id.is_none_or(|id| story.await_proof(id, 0)));
    }
    story.world.airtime.map(|total| total / WAKE_UPS)
}

#[test]
fn each_command_comes_at_the_next_wake_up_for_under_two_seconds_of_airtime() {
    for (name, powers_off, has_flash) in [
        ("keeps its RAM", false, false),
        ("powers off, with a flash", true, true),
        ("powers off, without a flash", true, false),
    ] {
        let model = Model {
            powers_off,
            has_flash,
            ..model(true, true)
        };
        let [idle, commanded] = [false, true].map(|it| cost_of_a_wake_up(model, it));
        println!("{name}: {idle:?} ms, and {commanded:?} ms with a command");
        assert!(commanded.iter().sum::<u64>() < 2_000);
    }
}
