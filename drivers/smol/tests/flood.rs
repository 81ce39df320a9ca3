//! A relay under a flood of handshakes from forged addresses goes on carrying messages.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

#[path = "common/flood.rs"]
mod sender;

use std::sync::atomic::{AtomicBool, Ordering};

use crate::common::{at, linked, settings, start, within};
use sender::Flood;
use tom_core::api::MessageState;

/// INITs at least.
const COUNT: u32 = 50_000;

#[test]
fn a_flood_of_handshakes_fills_no_table_earns_no_bytes_and_stops_no_message() {
    let relay = start(settings(&[]));
    let [a, b] = [0, 1].map(|_| start(settings(&[at(&relay)])));
    within(20, linked(&relay, 2));
    let mut flood = Flood::new(at(&relay));
    let over = AtomicBool::new(false);
    let most = std::thread::scope(|scope| {
        scope.spawn(|| {
            while !over.load(Ordering::Relaxed) || flood.sent < COUNT {
                flood.send();
                flood.hear();
                let (sent, back) = (flood.bytes(), flood.back.1);
                assert!(back <= sent, "{back} bytes came back for {sent}");
            }
        });
        let mut most = 0;
        for number in 0..200u32 {
            let talk = futures_lite::future::zip(
                a.send_message(b.address(), number.to_le_bytes()),
                b.next(),
            );
            let (state, message) = within(30, talk);
            assert_eq!(state.unwrap(), MessageState::Delivered);
            assert_eq!(message.unwrap().bytes, number.to_le_bytes());
            most = most.max(within(20, relay.status()).unwrap().peers);
        }
        over.store(true, Ordering::Relaxed);
        most
    });
    assert_eq!(most, 2, "who is no peer takes no place");
    assert!(flood.back.0 > 0, "nobody was asked for a cookie");
    assert_eq!(within(20, relay.status()).unwrap().links.len(), 2);
    eprintln!("{} forged handshakes, {:?} back", flood.sent, flood.back);
}
