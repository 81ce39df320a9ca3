//! Notices about files: what is read is written as the same bytes.

use tom_engine::wire::notice::Notice;

pub fn run(bytes: &[u8]) -> u64 {
    let Some(notice) = Notice::parse(bytes) else {
        return 0;
    };
    let mut written = Vec::new();
    notice.write(&mut written);
    assert_eq!(written, bytes);
    1
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let mut offer = Vec::new();
    let notice = Notice::Offer {
        transfer: *b"transfer",
        root: [7; 32],
        size: 70_000,
        manifest: 16,
        files: 1,
        name: "a.txt",
    };
    notice.write(&mut offer);
    crate::named([
        ("offer", &offer),
        ("done", b"\x02transfer"),
        ("cancel", b"\x03transfer\x01"),
    ])
}
