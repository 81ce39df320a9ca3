//! The faults in frames of the ring and of roles. Spec RNG-2, ACC-2.

use tom_core::wire::open::RingFrame;

use super::*;
use crate::tape::ring::{frame, reply, route};

/// The body of a valid LINKS with no address and one slot.
const LINKS: [u8; 28] = [
    1, 0, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 111, 1, 1, 2, 3, 4, 1, 2, 3, 4,
];

pub(super) fn ring() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::BadFlags, || links(0, 8)),
        // The class, the number of addresses, the number of slots, and a slot's number.
        (DropReason::BadFlags, || links(9, 5)),
        (DropReason::BadCount, || links(16, 5)),
        (DropReason::BadCount, || links(17, 113)),
        (DropReason::Truncated, || links(17, 2)),
        (DropReason::BadLength, || links(17, 0)),
        (DropReason::BadCount, || links(18, 112)),
        (DropReason::BadCount, || {
            open(&route(1, 17, 1, &RingFrame::NEAR))
        }),
        (DropReason::Truncated, || open(&route(1, 16, 1, &[27, 0]))),
        (DropReason::BadLength, || {
            open(&route(1, 16, 1, &[27, 1, 0]))
        }),
        (DropReason::BadLength, || {
            open(&reply(1, 16, 1, &[27, 0, 0, 0]))
        }),
        (DropReason::UnknownFrame, || {
            open(&route(1, 16, 1, &route(2, 16, 1, &RingFrame::NEAR)))
        }),
        (DropReason::ReachUnknown, || {
            open(&reply(1, 16, 1, &frame(28, &[0])))
        }),
        (DropReason::BadCount, || open(&frame(28, &[9]))),
        (DropReason::WrongLink, || open(&frame(28, &[0]))),
        (DropReason::WrongLink, || open(&RingFrame::NEAR)),
    ]
}

pub(super) fn roles() -> Vec<(DropReason, Producer)> {
    vec![
        (DropReason::Truncated, || open(&frame(29, &[0; 4]))),
        (DropReason::BadCount, || open(&frame(29, &[101]))),
        (DropReason::BadLength, || open(&frame(30, &[0; 33]))),
        (DropReason::BadCount, || open(&frame(31, &[4; 37]))),
        (DropReason::Truncated, || open(&frame(31, &[1; 138]))),
        (DropReason::BadBeat, || open(&frame(31, &[1; 139]))),
        (DropReason::Truncated, || {
            open(&route(1, 0, 1, &frame(32, &[0; 139])))
        }),
        (DropReason::BadCount, || {
            open(&route(1, 0, 1, &frame(33, &[2; 9])))
        }),
        (DropReason::WrongLink, || open(&frame(33, &[1; 9]))),
        (DropReason::UnknownFrame, || {
            open(&route(1, 0, 1, &frame(30, &[0; 32])))
        }),
    ]
}

/// An open node gets LINKS with one byte changed.
fn links(at: usize, with: u8) -> Stats {
    let mut body = LINKS;
    assert_eq!(open(&frame(24, &body)).drops_total(), 0);
    body[at] = with;
    open(&frame(24, &body))
}

fn open(datagram: &[u8]) -> Stats {
    let mut lab = Lab::new(Options {
        open: true,
        ..Options::starved(9)
    });
    lab.link(NEAR, public(1));
    lab.tell(NEAR, datagram);
    stats(&lab)
}
