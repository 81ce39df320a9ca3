//! KISS frames from a modem: what is written is read back, whatever came before it.

#[expect(dead_code, reason = "the commands are for the driver")]
#[path = "../../drivers/radio/src/rnode/kiss.rs"]
mod framing;

use framing::{DATA, Decoder, frame};

/// The longest packet that a modem hands over.
const LONGEST: usize = 508;

/// The bytes are noise on the line, and then a packet.
pub fn run(bytes: &[u8]) -> u64 {
    let mut decoder = Decoder::default();
    let mut read = |stream: &[u8]| -> Vec<_> {
        stream
            .iter()
            .filter_map(|byte| decoder.push(*byte))
            .collect()
    };
    let found = read(bytes);
    assert!(
        found
            .iter()
            .all(|frame| (1..=1 + LONGEST).contains(&frame.len()))
    );
    let packet = &bytes[..bytes.len().min(LONGEST)];
    assert_eq!(
        read(&frame(DATA, packet)).pop(),
        Some([&[DATA], packet].concat())
    );
    found.len() as u64
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let escapes: Vec<u8> = (0xBF..=0xDE).collect();
    let packets = [
        ("escapes", escapes),
        ("longest", vec![1; LONGEST]),
        ("too-long", vec![1; LONGEST + 1]),
    ];
    packets
        .map(|(name, packet)| (name.into(), frame(DATA, &packet)))
        .into()
}
