//! What is not authenticated may cause a handshake, but never weaker protection for content.

use tom_core::api::{Event, Outgoing, Verdict};
use tom_core::config::NetworkSettings;
use tom_core::error::{DropReason, TableName};
use tom_core::wire::{Kind, NackCode};

use super::*;
use crate::common::node::Size;
use crate::common::wire::{kind, reference};

/// Longer than any envelope that has no payload.
const TEXT: [u8; 200] = [b'x'; 200];

fn forge_no_key(village: &mut Village, envelope: &[u8]) {
    let nack = Body::Nack {
        reference: reference(envelope),
        code: NackCode::NoKey,
        arg: 0,
    };
    forge(village, envelope, nack);
}

/// The key numbers of the 0-RTT messages in which [`TEXT`] has left Ann.
fn kids_of_text(village: &Village) -> Vec<u8> {
    let with_text = village.carried(ANN).into_iter();
    let with_text = with_text.filter(|envelope| envelope.len() > TEXT.len());
    let seals = with_text.filter(|envelope| kind(envelope) == Kind::Seal);
    seals.map(|seal| seal[15]).collect()
}

/// For a minute, everything of Ann's is lost and answered with NO_KEY.
fn refuse_everything(village: &mut Village) {
    for _ in 0..120 {
        for envelope in village.carried(ANN).iter().rev().take(4) {
            forge_no_key(village, envelope);
        }
        village.run(Span::from_millis(500));
    }
}

/// HRD-8, HRD-9.
#[test]
fn forged_nacks_move_no_content_out_of_its_session() {
    let mut village = pair(Settings::default(), Settings::default());
    swallow(&mut village);
    let first = village.send(ANN, BEN, &TEXT);
    refuse_everything(&mut village);
    let second = village.send(ANN, BEN, &TEXT);
    refuse_everything(&mut village);

    village.meddler = None;
    village.run(SECOND.times(300));
    assert!(village.is_delivered(ANN, first) && village.is_delivered(ANN, second));
    assert_eq!(village.times(BEN, &TEXT), 2);
    assert_eq!(kids_of_text(&village), [0_u8; 0]);
}

/// HRD-9.
#[test]
fn a_restart_during_a_renewal_moves_no_content_out_of_its_session() {
    let mut village = pair(durable(), durable());
    swallow(&mut village);
    let id = village.send(ANN, BEN, &TEXT);
    refuse_everything(&mut village);
    restart(&mut village, ANN, true);
    refuse_everything(&mut village);

    village.meddler = None;
    village.run(SECOND.times(300));
    assert!(village.is_delivered(ANN, id));
    assert_eq!(kids_of_text(&village), [0_u8; 0]);
}

/// HRD-8.
#[test]
fn a_forged_nack_does_not_delay_the_message() {
    let mut village = pair(Settings::default(), Settings::default());
    // Without handshakes only the first envelope can arrive.
    let mut is_first = true;
    village.meddler = Some(Box::new(move |from, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            from == ANN && (kind(envelope) == Kind::Seal || std::mem::take(&mut is_first))
        });
    }));
    let id = village.send(ANN, BEN, &TEXT);
    let envelope = last_carried(&village);
    forge_no_key(&mut village, &envelope);
    village.run(SECOND);
    assert!(village.is_delivered(ANN, id));
}

/// HRD-8, HRD-11.
#[test]
fn a_session_that_is_really_lost_is_replaced_within_three_round_trips() {
    let mut village = pair(Settings::default(), Settings::default());
    restart(&mut village, BEN, false);
    let id = village.send(ANN, BEN, &TEXT);
    village.run(Wire::default().delay.times(6));
    assert!(village.is_delivered(ANN, id));
    assert_eq!(kids_of_text(&village), [0_u8; 0]);
}

/// HRD-8.
#[test]
fn no_key_for_a_message_to_the_identity_key_is_ignored() {
    let mut village = Village::row(2, 1);
    village.keep_sent = true;
    swallow(&mut village);
    village.send(ANN, BEN, &TEXT);
    let envelope = last_carried(&village);
    forge_no_key(&mut village, &envelope);
    assert_eq!(village.drops(ANN, DropReason::BadNack), 1);
    assert_eq!(village.carried(ANN), [envelope]);
}

/// HRD-9.
#[test]
fn withheld_proofs_move_no_content_out_of_a_full_window() {
    let mut village = pair(Settings::relay_mcu(), Settings::leaf());
    village.meddler = Some(Box::new(|from, _, bytes| {
        lose_envelopes(bytes, |_| from == BEN);
    }));
    let beyond_the_window = 140;
    let ids: Vec<_> = (0..beyond_the_window)
        .map(|_| village.send(ANN, BEN, &TEXT))
        .collect();
    village.run(SECOND);
    village.meddler = None;
    village.run(SECOND.times(5));
    assert!(ids.iter().all(|id| village.is_delivered(ANN, *id)));
    assert_eq!(kids_of_text(&village), [0_u8; 0]);
}

// Covers: HRD-13
#[test]
fn a_leaf_with_a_full_outbox_still_gets_a_new_session() {
    let mut village = Village::new(1);
    village.add_sized(Settings::leaf(), Size::Leaf);
    village.add(Settings::default());
    village.link(ANN, BEN, Wire::default());
    deliver(&mut village, b"hello");
    village.stop(BEN);
    let outgoing = Outgoing::new(village.key(BEN), b"open");
    let mut accepted = 0;
    while let Verdict::Accepted(_) = village.try_send(ANN, outgoing) {
        accepted += 1;
    }
    let tables = village.houses[ANN].node.table_usage();
    let outbox = tables.iter().find(|it| it.table == TableName::Outbox);
    assert!(outbox.is_some_and(|outbox| outbox.len == outbox.capacity));

    restart(&mut village, BEN, false);
    village.run(SECOND.times(5));
    assert_eq!(village.times(BEN, b"open"), accepted);
}

/// Five durable nodes of the open network. Ann knows Ben's prekey, and has no session with him.
fn with_prekeys() -> Village {
    let mut village = Village::new(2);
    village.dial = Some(Span::from_millis(30));
    let network = Some(NetworkSettings::default());
    for house in 0..5 {
        village.add(Settings::default().open(network).durable(true));
        if house > 0 {
            village.link(house, 0, Wire::default());
        }
    }
    village.run(SECOND.times(120));
    village.keep_sent = true;
    village
}

/// HRD-8, HRD-10.
// Covers: HRD-10
#[test]
fn forged_nacks_do_not_make_a_sender_give_up_a_prekey() {
    let mut village = with_prekeys();
    swallow(&mut village);
    let id = village.send(ANN, BEN, &TEXT);
    refuse_everything(&mut village);
    village.meddler = None;
    village.run(SECOND.times(300));
    assert!(village.is_delivered(ANN, id));

    let kids = kids_of_text(&village);
    assert!(!kids.is_empty() && !kids.contains(&0), "{kids:?}");
    let mut events = village.houses[ANN].events.iter();
    assert!(!events.any(|(_, event)| matches!(event, Event::NoPrekey { .. })));
}

/// HRD-12.
// Covers: HRD-12
#[test]
fn a_newer_peer_record_without_a_prekey_ends_the_use_of_the_old_one() {
    let mut village = with_prekeys();
    deliver(&mut village, b"hello");
    village.houses[BEN].config.durable = false;
    restart(&mut village, BEN, false);
    village.run(SECOND.times(60));

    village.stop(BEN);
    village.send(ANN, BEN, &TEXT);
    village.run(SECOND.times(60));
    village.stop(ANN);
    village.restart(BEN, false);
    village.link(BEN, 2, Wire::default());
    village.run(SECOND.times(60));
    assert_eq!(village.times(BEN, &TEXT), 1);
}

/// HRD-8, step 6.
#[test]
fn a_refused_message_asks_again_if_its_requests_bring_no_session() {
    let mut village = pair(Settings::default(), Settings::default());
    restart(&mut village, BEN, false);
    // The requests are proven, and only the first NO_KEY arrives.
    let mut has_refused = false;
    village.meddler = Some(Box::new(move |_, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            kind(envelope) == Kind::Resp
                || kind(envelope) == Kind::Nack && std::mem::replace(&mut has_refused, true)
        });
    }));
    let id = village.send(ANN, BEN, &TEXT);
    village.run(SECOND.times(30));
    village.meddler = Some(Box::new(|_, _, bytes| {
        lose_envelopes(bytes, |envelope| kind(envelope) == Kind::Nack);
    }));
    village.run(SECOND.times(150));
    assert!(village.is_delivered(ANN, id));
}
