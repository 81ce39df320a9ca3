//! The frames of the directory: what is read is written as the same bytes.

use tom_core::identity::{Keys, SoftKeys};
use tom_engine::wire::directory::Frame;

pub fn run(bytes: &[u8]) -> u64 {
    let Some(frame) = Frame::parse(bytes) else {
        return 0;
    };
    let mut written = Vec::new();
    frame.write(&mut written);
    assert_eq!(written, bytes);
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let pk = *SoftKeys::from_seed([1; 32]).public().as_bytes();
    let (list, listing) = (&b"\x02nonce...service.\x02eu"[..], b"\x06eu,gpu\x05\0grant");
    crate::named([
        (
            "offer",
            &[&b"\x01nonce...service.\x1e"[..], listing].concat(),
        ),
        ("list", list),
        ("list-owned", &[list, &pk].concat()),
        (
            "entries",
            &[&b"\x03nonce..."[..], &pk, listing, &pk, &[0; 3]].concat(),
        ),
    ])
}
