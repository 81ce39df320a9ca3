//! The recipient of an empty, traced message reports its relays to the sender.
#![cfg(feature = "open")]

use crate::common::{Village, Wire};
use tom_core::api::Outgoing;
use tom_core::config::{NetworkSettings, Settings};
use tom_core::time::Span;
use tom_core::wire::MessageId;

/// A row of nodes, of which only the two ends are in the open network.
fn row(relays: usize) -> Village {
    let mut village = Village::new(1);
    village.add(Settings::default().open(Some(NetworkSettings::default())));
    for at in 0..=relays {
        village.add(Settings::default().open((at == relays).then(NetworkSettings::default)));
        village.link(at, at + 1, Wire::default());
    }
    village.run(Span::from_secs(1));
    village
}

fn trace(village: &mut Village, to: usize, payload: &[u8]) -> MessageId {
    let id = village.send_to(0, Outgoing::new(village.key(to), payload).trace(true));
    village.run(Span::from_secs(20));
    assert!(village.is_delivered(0, id));
    id
}

fn relays(village: &mut Village, id: MessageId) -> Vec<[u8; 4]> {
    let path = village.houses[0].node.message_path(id).expect("known");
    path.relays().map(|relay| relay.handle).collect()
}

#[test]
fn the_sender_learns_eight_relays_in_order_and_its_application_gets_no_message() {
    let mut village = row(8);
    let id = trace(&mut village, 9, b"");
    let expected: Vec<_> = (1..9).map(|it| village.key(it).handle().head()).collect();
    assert_eq!(relays(&mut village, id), expected);
    assert!(village.payloads(0).is_empty());
}

#[test]
fn a_message_with_a_payload_or_for_a_closed_node_gets_no_receipt() {
    let mut village = row(2);
    for (to, payload) in [(3, &b"text"[..]), (2, b"")] {
        let id = trace(&mut village, to, payload);
        assert!(relays(&mut village, id).is_empty());
    }
}

#[test]
fn the_last_four_receipts_are_kept() {
    let mut village = row(1);
    let ids = [(); 5].map(|()| trace(&mut village, 2, b""));
    assert_eq!(
        ids.map(|id| relays(&mut village, id).len()),
        [0, 1, 1, 1, 1]
    );
}
