//! The frames of topics: what is read is written as the same bytes.

use tom_core::identity::{Keys, SoftKeys};
use tom_engine::wire::topic::Frame;

pub fn run(bytes: &[u8]) -> u64 {
    let Some((topic, frame)) = Frame::parse(bytes) else {
        return 0;
    };
    let mut written = Vec::new();
    frame.write(&topic, &mut written);
    assert_eq!(written, bytes);
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let pk = *SoftKeys::from_seed([1; 32]).public().as_bytes();
    let (refer, rest) = (
        b"\x03topic...proof...........",
        b"nonce...time\x05\0grantbody",
    );
    crate::named([
        ("join", &b"\x01topic...proof..........."[..]),
        ("welcome", b"\x02topic...proof..........."),
        ("refer", &[&refer[..], &pk, &pk].concat()),
        (
            "publish",
            &[&b"\x04topic..."[..], &[7; 64], &pk, rest].concat(),
        ),
        ("have", b"\x05topic...first...second.."),
        ("graft", b"\x06topic...first..."),
        ("prune", b"\x07topic..."),
    ])
}
