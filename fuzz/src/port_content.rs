//! The content PORT: what is read is written as the same bytes.

use tom_core::wire::port::{PortContent, PortHeader};

pub fn run(bytes: &[u8]) -> u64 {
    let Some(Ok(content)) = PortContent::parse(bytes) else {
        return 0;
    };
    let kind = u8::from(content.asks_ack) << 7 | u8::from(content.orig.is_some()) << 6 | 6;
    let mut written = vec![kind];
    written.extend(content.orig.iter().flat_map(|orig| orig.0));
    written.extend(content.header.to_bytes());
    written.extend(&content.body[PortHeader::LEN..]);
    assert_eq!(written, bytes);
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    crate::named([
        ("plain", &b"\x86\x00porthello"[..]),
        ("orig", b"\x46original\x07port"),
        ("reserved-flag", b"\x06\x08port"),
    ])
}
