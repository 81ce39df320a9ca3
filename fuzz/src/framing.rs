//! COBS frames on a byte stream: what is written is read back, whatever came before it.

use tom_framing::{Deframer, Step, encoded};

fn frames(stream: impl Iterator<Item = u8>, room: usize) -> Vec<Vec<u8>> {
    let (mut deframer, mut buf) = (Deframer::new(), vec![0; room]);
    let frame = |byte| match deframer.feed(byte, &mut buf) {
        Step::Frame(frame) => Some(frame.to_vec()),
        Step::More | Step::Bad => None,
    };
    stream.filter_map(frame).collect()
}

/// The bytes are noise on the line, and then a frame.
pub fn run(bytes: &[u8]) -> u64 {
    let noise = || bytes.iter().copied();
    if !bytes.is_empty() {
        let read = frames(noise().chain([0]).chain(encoded(bytes)), bytes.len());
        assert_eq!(read.last().map(Vec::as_slice), Some(bytes));
        assert!(frames(encoded(bytes), bytes.len() - 1).is_empty());
    }
    frames(noise(), 300).len() as u64
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let stream = |len: usize| encoded(&vec![1; len]).chain(encoded(&[0, 1, 0])).collect();
    [1, 253, 254, 255, 301]
        .map(|len| (format!("run-{len}"), stream(len)))
        .into()
}
