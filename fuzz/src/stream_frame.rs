//! The frames of streams: what is read is written as the same bytes.

use tom_engine::wire::stream::Frame;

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
    crate::named([
        ("ask", &b"\x01nonce..."[..]),
        ("token", b"\x02nonce...token..."),
        ("open", b"\x03stream..service.\x01\x88\x13\0\0grant"),
        ("segment", b"\x04stream..\x00\0\x40\0\0\0\0\0\0bytes"),
        (
            "last-offset",
            b"\x04stream..\x01\xfe\xff\xff\xff\xff\xff\xff\x3f.",
        ),
        ("credit", b"\x05stream..\x01\0\0\x20\0\0\0\0\0"),
        ("reset", b"\x06stream..\x00\x02\x10\x27\0\0"),
    ])
}
