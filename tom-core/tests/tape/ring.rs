//! Forges the frames of the ring, and checks their codec. Spec: ring, "Frames".

use tom_core::identity::PublicKey;
use tom_core::wire::open::{LinksHead, Listed, Locator, OpenFrame, RingFrame, RingFrameType};
use tom_core::wire::{Candidates, TooShort};

/// What a writer puts into a buffer.
pub fn made(write: impl FnOnce(&mut [u8]) -> Result<usize, TooShort>) -> Vec<u8> {
    let mut out = vec![0; 4_000];
    let len = write(&mut out).expect("room");
    out.truncate(len);
    out
}

/// A frame of any type, with any body.
pub fn frame(ftype: u8, body: &[u8]) -> Vec<u8> {
    [&[ftype][..], &(body.len() as u16).to_le_bytes(), body].concat()
}

/// The whole frames at the start of a datagram.
pub fn frames(mut datagram: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let [_, low, high] = *datagram.first_chunk()?;
        datagram.split_off(..3 + usize::from(u16::from_le_bytes([low, high])))
    })
}

/// `None`: this whole frame is not a valid frame of the ring.
pub fn parse(frame: &[u8]) -> Option<RingFrame<'_>> {
    RingFrame::parse(RingFrameType::from_code(frame[0])?, &frame[3..]).ok()
}

fn wrapped(kind: RingFrameType, nonce: u32, hop: u8, point: u64, inner: &[u8]) -> Vec<u8> {
    let head = RingFrame::wrapper(kind, nonce, hop, point.to_be_bytes(), inner.len());
    [&head.expect("a short frame"), inner].concat()
}

pub fn route(nonce: u32, hop: u8, target: u64, inner: &[u8]) -> Vec<u8> {
    wrapped(RingFrameType::Route, nonce, hop, target, inner)
}

pub fn reply(nonce: u32, hop: u8, from: u64, inner: &[u8]) -> Vec<u8> {
    wrapped(RingFrameType::Reply, nonce, hop, from, inner)
}

/// A well-formed frame with false claims about a node. A REPLY gets `nonce`.
pub fn lie(kind: u8, about: &PublicKey, nonce: u32, with: u8) -> Vec<u8> {
    let point = u64::from_be_bytes(about.handle().0);
    let address = [1, 4, 6, with, 0, 2, 1, 9, 9];
    let locator = Locator {
        service: with % 5,
        coordinates: [i16::from_le_bytes([with; 2]), i16::MIN, i16::MAX],
        addresses: Candidates::parse(&address).expect("a list"),
    };
    let request = |inner: &[u8]| route(with.into(), with % 17, point, inner);
    let members = made(|out| RingFrame::members(out, [(*about.as_bytes(), locator)].into_iter()));
    match kind % 8 {
        0 => request(&RingFrame::NEAR),
        1 => request(&made(|out| OpenFrame::find(out, 0, about.handle()))),
        2 => request(&frame(21, &[0, 0, 0, 0, 1, with, 0, 0, 0, 0, 0, 0, 0])),
        3 => request(&request(&members)),
        4 => reply(nonce, with % 17, point, &members),
        5 => reply(nonce, 0, point, &frame(with % 32, &[with; 20])),
        _ => {
            let versions = [0, 1, 50, u32::MAX];
            let head = LinksHead {
                member: with & 1 != 0,
                keep: with & 2 != 0,
                resend: with & 4 != 0,
                since: versions[usize::from(with >> 3 & 3)],
                version: versions[usize::from(with >> 5 & 3)],
                locator,
            };
            let listed = |slot: u8| Listed {
                delay: slot,
                server: slot % 2 == 1,
                sector: ((point >> 32) as u32).wrapping_add(u32::from(slot) << (with % 32)),
                head: (point >> 32) as u32,
            };
            let slots = (0..with % 113).map(|slot| (slot, listed(slot)));
            made(|out| RingFrame::links(out, &head, slots))
        }
    }
}

/// Decodes a whole frame and encodes it again.
pub fn rewritten(frame: &[u8]) -> Option<Vec<u8>> {
    if let Some(frame) = super::roles::parse(frame) {
        return Some(super::roles::bytes(frame));
    }
    Some(match parse(frame)? {
        RingFrame::Links(head, slots) => made(|out| RingFrame::links(out, &head, slots)),
        RingFrame::Route {
            nonce,
            hop,
            target,
            frame,
        } => route(nonce, hop, target, frame),
        RingFrame::Reply {
            nonce,
            hop,
            from,
            frame,
        } => reply(nonce, hop, u64::from_be_bytes(from.0), frame),
        RingFrame::Members(members) => made(|out| RingFrame::members(out, members)),
        RingFrame::Near => RingFrame::NEAR.to_vec(),
        other => panic!("a frame that this test does not know: {other:?}"),
    })
}

/// Checks that each valid frame of type 24 to 33 in a datagram is written back, and returns their number.
pub fn round_trip(datagram: &[u8]) -> u64 {
    let mut valid = 0;
    for frame in frames(datagram) {
        let Some(again) = rewritten(frame) else {
            continue;
        };
        // Addresses of unknown kinds are not written back.
        assert!(again == frame || again.len() < frame.len());
        assert_eq!(rewritten(&again).as_ref(), Some(&again));
        valid += 1;
    }
    valid
}
