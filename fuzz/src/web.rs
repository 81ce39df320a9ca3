//! What browsers and other tabs send: STUN, the starts of WebTransport's streams, and the frames for data channels.

#[path = "../../drivers/quinn/src/browsers/preface.rs"]
mod preface;

use preface::{MAX_LEN, Preface};
use tom_engine::wire::web::signal::{Description, Signal};
use tom_engine::wire::web::stun;

pub fn run(bytes: &[u8]) -> u64 {
    stun(bytes) + web_transport(bytes) + channel(bytes)
}

fn stun(bytes: &[u8]) -> u64 {
    let Some(answer) = stun::answer(bytes, ([192, 0, 2, 1], 9).into()) else {
        return 0;
    };
    assert_eq!((answer.len(), &answer[4..20]), (32, &bytes[4..20]));
    assert!(!stun::is_request(&answer));
    1
}

/// Reads as a node does: never more than is lacking, and never beyond the limit.
fn web_transport(bytes: &[u8]) -> u64 {
    let is_whole = |judge: fn(&[u8]) -> Preface| {
        let mut len = 0;
        while let Some(Preface::Lacks(more)) = bytes.get(..len).map(judge) {
            len += more;
            assert!(more > 0 && len <= MAX_LEN);
        }
        bytes.get(..len).map(judge) == Some(Preface::Whole)
    };
    u64::from(is_whole(preface::request)) + u64::from(is_whole(preface::stream))
}

/// A frame is written as the same bytes, and its SDP says no more and no less. The bytes also count as an SDP.
fn channel(bytes: &[u8]) -> u64 {
    let mut described = str::from_utf8(bytes).ok().and_then(Description::from_sdp);
    if let Some(signal) = Signal::parse(bytes) {
        let mut written = Vec::new();
        signal.write(&mut written);
        assert_eq!(written, bytes);
        if let Signal::Offer(_, description) | Signal::Answer(_, description) = signal {
            described = Some(description);
        }
    }
    described.map_or(0, |description| {
        assert_eq!(
            Description::from_sdp(&description.to_sdp(true)),
            Some(description)
        );
        1
    })
}

pub fn seeds() -> Vec<(String, Vec<u8>)> {
    let candidates = b"\x04four\x01\x02\x06sixteen of these\x03\x04\x01sixteen of these\x05\x06";
    let offer = [&[2; 41][..], b"\x04ufra\x16", &[b'p'; 22], candidates].concat();
    let sdp = match Signal::parse(&offer) {
        Some(Signal::Offer(_, description)) => description.to_sdp(true),
        _ => String::new(),
    };
    crate::named([
        ("stun", b"\0\x01\0\0\x21\x12\xa4\x42transaction."),
        ("request", b"\x21\x01x\x01\x03abc"),
        ("stream", b"\x40\x41\x00"),
        ("ask", b"\x01nonce..."),
        ("offer", &offer),
        ("sdp", sdp.as_bytes()),
    ])
}
