//! The frames of groups: what is read is written as the same bytes, and a roster is offered their entries.

use tom_engine::wire::group::{Frame, Post};
use tom_engine::wire::roster::Roster;

use crate::roster::{charter, check, signed};

pub fn run(bytes: &[u8]) -> u64 {
    let Some((group, frame)) = Frame::parse(bytes) else {
        return 0;
    };
    let mut written = Vec::new();
    frame.write(&group, &mut written);
    assert_eq!(written, bytes);
    let mut roster = Roster::new(charter());
    if let Frame::Entries { entries, .. } = frame {
        entries.iter().for_each(|entry| _ = roster.insert(entry));
        check(&roster);
    }
    1 + roster.entries.len() as u64
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let written = |frame: Frame<'_>| {
        let mut bytes = Vec::new();
        frame.write(charter().hash().first_chunk().unwrap(), &mut bytes);
        bytes
    };
    let (stay, charter, view) = (1, charter(), &[*b"first...", *b"second.."]);
    let entries = signed(crate::roster::CLOSED).entries;
    let entries = &Vec::from_iter(entries.iter().map(|entry| entry.bytes));
    let post = Post {
        author: 1,
        number: 2,
        clock: 3_000,
        expiry: 3,
        kind: 0,
        view,
        body: b"body",
    };
    let post = |role, signature| {
        written(Frame::Post {
            role,
            signature,
            post,
        })
    };
    let sums = [7; 128];
    crate::named([
        ("invite", &written(Frame::Invite { stay, charter })[..]),
        ("accept", b"\x02group...stay\x03"),
        ("decline", b"\x03group...stay"),
        ("leave", b"\x04group...stay"),
        ("sync", b"\x05group...\0\0\x1cfirst..."),
        ("entries", &written(Frame::Entries { next: 0, entries })),
        ("post", &post(0, None)),
        ("post-signed", &post(4, Some([7; 64]))),
        ("receipts", b"\x08group...post....\x01\0receipt."),
        ("owed", b"\x09group...post....\x05"),
        ("here", &written(Frame::Here { sums, view })),
        ("have", b"\x0bgroup...\x01first...second.."),
        ("want", b"\x0cgroup...first..."),
        ("fetch", b"\x0dgroup...post...."),
    ])
}
