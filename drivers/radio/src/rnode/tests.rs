//! What needs no modem. `.ci/steps/radio` tests the rest on the emulator.

use std::vec::Vec;

use super::{RNodeSettings, kiss};

fn decode(bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut decoder = kiss::Decoder::default();
    bytes.iter().filter_map(|it| decoder.push(*it)).collect()
}

#[test]
fn every_byte_survives_framing() {
    let body: Vec<u8> = (0..=255).chain([0xDB, 0xDC, 0xDB, 0xDB, 0xC0]).collect();
    let frames = decode(&kiss::frame(kiss::DATA, &body));
    assert_eq!(frames, [[&[kiss::DATA], &body[..]].concat()]);
}

#[test]
fn boot_text_wrong_escapes_and_endless_frames_are_skipped() {
    let stream = [
        b"rst:0x1 (POWERON_RESET)\r\n".to_vec(),
        [0xC0, 0, 0xDB, 1, 0xC0].to_vec(),
        kiss::frame(kiss::DATA, &[7; 509]),
        kiss::frame(kiss::DETECT, &[0x46]),
    ];
    assert_eq!(decode(&stream.concat()), [[kiss::DETECT, 0x46]]);
}

#[test]
fn the_preamble_and_the_back_off_are_those_of_the_firmware() {
    for (spreading, bandwidth, expected) in [
        (7, 500_000, (94, 384)),
        (7, 125_000, (24, 384)),
        (9, 125_000, (18, 800)),
        (12, 125_000, (18, 1_600)),
    ] {
        let mut settings = RNodeSettings::eu868(spreading);
        settings.bandwidth = bandwidth;
        assert_eq!((settings.lora().preamble, settings.lora().delay), expected);
    }
}

#[test]
fn packets_are_as_long_as_the_dwell_time_allows() {
    for spreading in 7..=9 {
        let mut settings = RNodeSettings::eu868(spreading);
        settings.dwell = Some(300);
        let mesh = settings.mesh();
        let lasts = |len: u8| mesh.medium.airtime(len.into()).as_millis();
        assert!(
            lasts(mesh.packet - 1) <= 300 && lasts(mesh.packet) > 300,
            "SF{spreading}"
        );
    }
}
