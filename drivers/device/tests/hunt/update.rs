//! The exchange of `examples/firmware/c/update.c` on LoRa. `--nocapture` prints its time.

use tom_core::radio::MeshSettings;

use super::episodes::model;
use super::firmware::Model;
use super::world::{OWNER, World};
use crate::common::{HOUR, MINUTE};

const IMAGE_LEN: usize = 200_000;
const PIECE_LEN: usize = 960;
const HEAD_LEN: usize = 9;

/// Returns the milliseconds that it takes.
fn fetch_image(radio: MeshSettings) -> u64 {
    let model = Model {
        powers_off: false,
        has_flash: false,
        ..model(true, true)
    };
    let mut world = World::new(1, model, radio, 3_600);
    world.run(30 * MINUTE);
    let began = world.now;
    for offset in (0..IMAGE_LEN).step_by(PIECE_LEN) {
        let request = format!("{offset:HEAD_LEN$}").into_bytes();
        world.firmware.request(world.now, request.clone());
        let is_asked = |it: &World| it.computers[OWNER].received.contains(&request);
        assert!(world.run_until(4 * HOUR, is_asked), "{offset} is not asked");
        let mut piece = request;
        piece.resize(HEAD_LEN + PIECE_LEN.min(IMAGE_LEN - offset), 7);
        world.send(OWNER, &piece, None);
        let has_come = |it: &World| {
            let last = it.firmware.witness().runs.last();
            last.is_some_and(|run| run.payload == piece)
        };
        assert!(world.run_until(4 * HOUR, has_come), "{offset} has not come");
    }
    world.now - began
}

#[test]
fn an_image_of_200_kb_crosses_lora_within_a_few_times_what_the_duty_cycle_allows() {
    for (spreading, duty) in [(7, 100), (9, 100), (7, 10)] {
        let radio = MeshSettings::lora(spreading).duty(duty);
        let airtime = radio.medium.airtime(250).as_millis() * IMAGE_LEN as u64 / 250;
        let least = airtime * 1_000 / u64::from(duty);
        let took = fetch_image(radio);
        let [took_min, least_min] = [took / MINUTE, least / MINUTE];
        println!("SF{spreading} at {duty} of 1000: {took_min} min; the airtime needs {least_min}");
        assert!(took < 3 * least);
    }
}
