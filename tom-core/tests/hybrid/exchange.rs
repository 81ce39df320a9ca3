//! How two nodes come by a pair key, and what a message does meanwhile.

use tom_core::api::{Input, MessageState, Verdict, Wait};
use tom_core::error::TableName;
use tom_core::storage::Capacities;
use tom_core::wire::message_id;

use super::*;
use crate::common::wire::{carries, lose_envelopes};
use crate::common::{Disk, small};

/// Two nodes with one link, whose round trip takes 100 ms.
fn neighbours(ann: Option<Policy>, ben: Option<Policy>) -> Village {
    let wire = Wire {
        delay: Span::from_millis(50),
        ..Wire::default()
    };
    linked(1, wire, ann, ben)
}

fn linked(seed: u64, wire: Wire, ann: Option<Policy>, ben: Option<Policy>) -> Village {
    let mut village = Village::new(seed);
    village.keep_sent = true;
    for hybrid in [None, ann, ben] {
        village.add(settings(hybrid));
    }
    village.link(ANN, BEN, wire);
    village.run(MINUTE);
    village
}

fn carried_bytes(village: &Village) -> usize {
    let envelopes = [ANN, BEN].into_iter().flat_map(|at| village.envelopes(at));
    envelopes.map(|(_, envelope)| envelope.len()).sum()
}

/// HYB-5, HYB-6, HYB-7, HYB-10.
// Covers: HYB-5, HYB-6, HYB-10
#[test]
fn first_contact_takes_one_more_round_trip_and_under_4_kb() {
    let [classical, hybrid] = [None, PREFER].map(|policy| {
        let mut village = neighbours(policy, policy);
        let (took, protection) = deliver(&mut village, ANN, BEN, b"hello");
        village.run(MINUTE);
        village.assert_sound();
        (took.as_millis(), carried_bytes(&village), protection)
    });
    assert_eq!(hybrid.2, Protection::Hybrid);
    assert!(hybrid.0 <= classical.0 + 110, "{hybrid:?} {classical:?}");
    assert!(hybrid.1 < classical.1 + 4_000, "{hybrid:?} {classical:?}");
}

#[test]
fn a_message_in_a_session_has_no_more_bytes() {
    let [classical, hybrid] = [None, PREFER].map(|policy| {
        let mut village = neighbours(policy, policy);
        deliver(&mut village, ANN, BEN, b"hello");
        village.run(MINUTE);
        let before = carried_bytes(&village);
        deliver(&mut village, ANN, BEN, b"again");
        carried_bytes(&village) - before
    });
    assert_eq!(hybrid, classical);
}

/// HYB-4.
// Covers: HYB-4
#[test]
fn a_classical_peer_costs_one_round_trip_and_no_timeout() {
    let mut village = neighbours(PREFER, None);
    let (took, protection) = deliver(&mut village, ANN, BEN, b"hello");
    assert!(took < Span::from_millis(300), "{took:?}");
    assert_eq!(protection, Protection::Classical);
    assert!(status(&mut village, ANN, BEN).is_classical);
    let (took, _) = deliver(&mut village, ANN, BEN, b"again");
    assert!(took < Span::from_millis(150), "{took:?}");
    deliver(&mut village, BEN, ANN, b"yes");
    assert_eq!(village.houses[BEN].received.len(), 2);
    village.assert_sound();
}

/// HYB-11, HYB-13.
// Covers: HYB-11
#[test]
fn a_peer_that_is_upgraded_becomes_hybrid_within_an_hour() {
    let mut village = town(2, PREFER, None);
    deliver(&mut village, ANN, BEN, b"hello");
    village.houses[BEN].config = settings(PREFER);
    come_back(&mut village, BEN, true);
    village.run(HOUR);
    deliver(&mut village, ANN, BEN, b"this one asks");
    village.run(SECOND);
    let (_, protection) = deliver(&mut village, ANN, BEN, b"and now?");
    assert_eq!(protection, Protection::Hybrid);
    village.assert_sound();
}

/// HYB-9, HYB-21.
// Covers: HYB-9, HYB-21
#[test]
fn mail_for_an_absent_stranger_leaves_classically_and_says_so() {
    let mut village = town(3, PREFER, PREFER);
    village.stop(BEN);
    village.run(MINUTE);
    let id = village.send(ANN, BEN, b"hello");
    assert!(village.houses[ANN].node.unsettled()[0].awaits_key);
    assert_eq!(village.houses[ANN].node.unsettled()[0].wait, Wait::PairKey);
    village.run(MINUTE);
    assert!(village.houses[ANN].node.unsettled()[0].holders > 0);
    come_back(&mut village, ANN, true);
    come_back(&mut village, BEN, true);
    assert!(village.run_until_delivered(ANN, id, HOUR).is_some());
    let report = village.houses[ANN].node.message_path(id).expect("a report");
    assert_eq!(report.protection, Some(Protection::Classical));
    village.assert_sound();
}

/// HYB-9.
// Covers: HYB-9
#[test]
fn a_message_that_requires_a_key_waits_across_a_restart_until_its_recipient_is_back() {
    let mut village = town(4, PREFER, PREFER);
    village.stop(BEN);
    let id = send_with(&mut village, Policy::Require, b"secret");
    village.run(HOUR);
    come_back(&mut village, ANN, true);
    village.run(HOUR);
    assert!(village.houses[ANN].node.unsettled()[0].awaits_key);
    come_back(&mut village, BEN, true);
    assert!(
        village
            .run_until_delivered(ANN, id, MINUTE.times(3))
            .is_some()
    );
    let opened = recorder::opened(&village);
    assert!(
        !opened
            .iter()
            .any(|plain| recorder::contains(plain, b"secret"))
    );
    village.assert_sound();
}

/// HYB-9.
#[test]
fn a_message_that_requires_a_key_expires_for_a_classical_peer() {
    let mut village = neighbours(PREFER, None);
    deliver(&mut village, ANN, BEN, b"hello");
    let id = send_with(&mut village, Policy::Require, b"secret");
    village.run(HOUR.times(25));
    assert_eq!(village.state(ANN, id), Some(MessageState::Expired));
    assert_eq!(village.times(BEN, b"secret"), 0);
    village.assert_sound();
}

#[test]
fn a_classical_node_refuses_a_message_that_requires_a_key() {
    let mut village = neighbours(None, PREFER);
    let message = Outgoing::new(village.key(BEN), b"secret").policy(Some(Policy::Require));
    assert!(matches!(
        village.try_send(ANN, message),
        Verdict::Refused(_)
    ));
}

/// HYB-9.
// Covers: HYB-9
#[test]
fn a_message_that_takes_any_protection_causes_no_exchange() {
    let mut village = neighbours(PREFER, PREFER);
    let id = send_with(&mut village, Policy::Any, b"public");
    village.run(MINUTE);
    assert!(village.is_delivered(ANN, id));
    assert!(carried_bytes(&village) < 1_000);
}

/// HYB-20.
// Covers: HYB-20
#[test]
fn a_node_that_requires_a_key_neither_takes_nor_proves_classical_content() {
    let mut village = neighbours(None, Some(Policy::Require));
    let id = village.send(ANN, BEN, b"hello");
    village.run(HOUR);
    assert!(!village.is_delivered(ANN, id));
    assert!(village.houses[BEN].received.is_empty());
    village.assert_sound();
}

/// HYB-14.
// Covers: HYB-13, HYB-14
#[test]
fn two_nodes_that_ask_each_other_at_once_agree() {
    let mut village = neighbours(PREFER, PREFER);
    let there = village.send(ANN, BEN, b"there");
    let back = village.send(BEN, ANN, b"back");
    village.run(SECOND);
    assert!(village.is_delivered(ANN, there) && village.is_delivered(BEN, back));
    for (from, to, text) in [(ANN, BEN, b"one"), (BEN, ANN, b"two")] {
        assert_eq!(deliver(&mut village, from, to, text).1, Protection::Hybrid);
    }
    village.assert_sound();
}

#[test]
fn a_burst_of_long_and_short_first_messages_is_hybrid() {
    let mut village = neighbours(PREFER, PREFER);
    let text = |n: u8| vec![n; if n.is_multiple_of(3) { 5_000 } else { 10 }];
    let ids: Vec<_> = (0..30).map(|n| village.send(ANN, BEN, &text(n))).collect();
    village.run(SECOND.times(2));
    assert!(ids.iter().all(|id| village.is_delivered(ANN, *id)));
    for n in 0..30 {
        assert_eq!(arrived_as(&village, BEN, &text(n)), Protection::Hybrid);
    }
    village.assert_sound();
}

/// HYB-8.
// Covers: HYB-8
#[test]
fn nothing_leaves_under_a_key_that_is_not_stored() {
    let mut village = neighbours(PREFER, PREFER);
    village.houses[ANN].disk = Disk::Slow;
    let id = village.send(ANN, BEN, b"hello");
    village.run(SECOND);
    assert!(village.houses[BEN].received.is_empty());
    village.houses[ANN].disk = Disk::Works;
    village.flush(ANN);
    assert!(village.run_until_delivered(ANN, id, MINUTE).is_some());
    village.restart(ANN, true);
    assert!(status(&mut village, ANN, BEN).is_pinned);
}

/// HYB-20.
// Covers: HYB-20
#[test]
fn a_node_that_requires_a_key_asks_a_sender_that_does_not() {
    let mut village = neighbours(Some(Policy::Any), Some(Policy::Require));
    let id = village.send(ANN, BEN, b"hello");
    assert!(
        village
            .run_until_delivered(ANN, id, SECOND.times(5))
            .is_some()
    );
    // Its first envelope was classical. Spec HYB-26.
    assert_eq!(arrived_as(&village, BEN, b"hello"), Protection::Classical);
    assert_eq!(
        deliver(&mut village, ANN, BEN, b"next").1,
        Protection::Hybrid
    );
}

/// HYB-20.
// Covers: HYB-20
#[test]
fn it_also_asks_a_sender_whose_classical_session_is_older_than_its_policy() {
    let mut village = neighbours(Some(Policy::Any), Some(Policy::Any));
    deliver(&mut village, ANN, BEN, b"hello");
    village.run(MINUTE);
    village.houses[BEN].config = settings(Some(Policy::Require));
    village.restart(BEN, true);
    village.link(ANN, BEN, Wire::default());
    village.run(SECOND);
    let id = village.send(ANN, BEN, b"again");
    let took = village.run_until_delivered(ANN, id, SECOND.times(5));
    assert!(took.is_some());
    // Its first envelope was classical. Spec HYB-26.
    assert_eq!(arrived_as(&village, BEN, b"again"), Protection::Classical);
    assert_eq!(
        deliver(&mut village, ANN, BEN, b"next").1,
        Protection::Hybrid
    );
}

/// HYB-25. Whether it overtakes depends on the seed.
// Covers: HYB-25
#[test]
fn a_message_that_overtakes_its_ciphertext_is_kept_and_costs_no_round_trip() {
    for seed in 1..=20 {
        let wire = Wire {
            delay: Span::from_millis(40),
            jitter_ms: 10,
            ..Wire::default()
        };
        let mut village = linked(seed, wire, PREFER, PREFER);
        let (took, protection) = deliver(&mut village, ANN, BEN, b"hello");
        assert_eq!(protection, Protection::Hybrid);
        assert!(took <= Span::from_millis(230), "seed {seed}: {took:?}");
        village.run(MINUTE);
        assert!(carried_bytes(&village) < 5_000, "seed {seed}");
    }
}

/// HYB-15, HYB-25.
// Covers: HYB-2, HYB-15
#[test]
fn a_seal_whose_ciphertext_is_late_gets_no_key_after_two_seconds_and_is_repeated() {
    use crate::common::wire::{kind, lose_envelopes};

    let mut village = neighbours(PREFER, PREFER);
    village.meddler = Some(Box::new(|from, _, datagram| {
        lose_envelopes(datagram, |envelope| from == ANN && envelope.len() > 500);
    }));
    let has_refused = |village: &Village| {
        let mut sent = village.envelopes(BEN).into_iter();
        sent.any(|(_, envelope)| kind(&envelope) == tom_core::wire::Kind::Nack)
    };
    let id = village.send(ANN, BEN, b"hello");
    let waited = village.run_until(MINUTE, has_refused);
    assert_eq!(waited.map(Span::as_secs), Some(2));
    village.meddler = None;
    assert!(village.run_until_delivered(ANN, id, MINUTE).is_some());
    assert_eq!(arrived_as(&village, BEN, b"hello"), Protection::Hybrid);
}

/// HYB-19.
// Covers: HYB-19
#[test]
fn a_slow_link_is_spent_on_an_exchange_only_if_a_message_requires_it() {
    for slow_end in [ANN, BEN] {
        let mut village = neighbours(PREFER, PREFER);
        let speed = Input::Speed {
            link: village.links(slow_end, ANN + BEN - slow_end)[0],
            bytes_per_second: 600,
            round_trip: SECOND,
        };
        village.input(slow_end, speed);
        assert_eq!(
            deliver(&mut village, ANN, BEN, b"hello").1,
            Protection::Classical
        );
        assert!(carried_bytes(&village) < 1_000);
        let id = send_with(&mut village, Policy::Require, b"secret");
        assert!(
            village
                .run_until_delivered(ANN, id, MINUTE.times(5))
                .is_some()
        );
        assert_eq!(arrived_as(&village, BEN, b"secret"), Protection::Hybrid);
    }
}

/// HYB-18.
// Covers: HYB-18
#[test]
fn strangers_who_never_finish_their_exchanges_get_a_share_and_keep_nobody_out() {
    let mut village = Village::new(5);
    for _ in 0..=BEN {
        village.add_with(settings(PREFER), small().outbox(64));
    }
    village.link(ANN, BEN, Wire::default());
    village.link(ANN, HUB, Wire::default());
    send_with(&mut village, Policy::Any, b"Ann knows Ben");
    village.run(SECOND);
    for _ in 0..12 {
        let stranger = village.add(settings(PREFER));
        village.link(stranger, ANN, Wire::default());
        village.run(Span::from_millis(50));
        village.send(stranger, ANN, b"hello");
        village.run(Span::from_millis(6));
        village.stop(stranger);
    }
    assert_eq!(village.used(ANN, TableName::Outbox), 64 / 4);
    let (took, protection) = deliver(&mut village, BEN, ANN, b"from a contact");
    assert!(took < Span::from_millis(100), "{took:?}");
    assert_eq!(protection, Protection::Hybrid);
    let (_, protection) = deliver(&mut village, HUB, ANN, b"from one more stranger");
    assert_eq!(protection, Protection::Hybrid);
    village.assert_sound();
}

/// HYB-18.
#[test]
fn contacts_can_fill_the_table_of_exchanges_and_the_next_one_waits_for_room() {
    const EXCHANGES: u32 = 256;
    let mut village = Village::new(5);
    village.add(settings(None));
    village.add_with(settings(PREFER), Capacities::desktop());
    let meet = |village: &mut Village| {
        let contact = village.add(settings(Some(Policy::Any)));
        village.link(contact, ANN, Wire::default());
        let hello = Outgoing::new(village.key(contact), b"hello").policy(Some(Policy::Any));
        village.send_to(ANN, hello);
        village.run(Span::from_millis(50));
        let answer = Outgoing::new(village.key(ANN), b"secret").policy(Some(Policy::Require));
        (contact, village.send_to(contact, answer))
    };
    for _ in 0..EXCHANGES {
        let (contact, _) = meet(&mut village);
        village.run(Span::from_millis(6));
        village.stop(contact);
    }
    let (last, id) = meet(&mut village);
    let early = village.run_until_delivered(last, id, SECOND.times(10));
    assert_eq!(early, None);
    assert_eq!(village.used(ANN, TableName::Outbox), 2 * EXCHANGES);
    let late = village.run_until_delivered(last, id, MINUTE.times(2));
    assert!(late.is_some());
    assert_eq!(arrived_as(&village, ANN, b"secret"), Protection::Hybrid);
    village.assert_sound();
}

/// HYB-6. Ann restarts and gets the same key again, so she makes two ciphertexts for it.
// Covers: HYB-5, HYB-6, HYB-10
#[test]
fn the_halves_of_two_ciphertexts_make_no_key() {
    let mut village = neighbours(PREFER, PREFER);
    let mut halves = Vec::new();
    village.meddler = Some(Box::new(move |from, _, datagram| {
        lose_envelopes(datagram, |envelope| {
            if from != ANN {
                return false;
            }
            // Her ACKs are lost, so he repeats his key. So is all else after her first question, except the
            // first half of her first ciphertext and the second half of the next.
            if envelope.len() < 600 {
                return !(carries(envelope) && halves.is_empty());
            }
            let id = message_id(envelope);
            if !halves.contains(&id) {
                halves.push(id);
            }
            !matches!(halves.iter().position(|half| *half == id), Some(0 | 3))
        });
    }));
    village.send(ANN, BEN, b"first");
    village.run(Span::from_millis(300));
    village.restart(ANN, false);
    village.link(ANN, BEN, Wire::default());
    village.send(ANN, BEN, b"second");
    village.run(SECOND.times(20));
    assert_eq!(
        status(&mut village, ANN, BEN).protection,
        Protection::Hybrid
    );
    assert_eq!(
        status(&mut village, BEN, ANN).protection,
        Protection::Classical
    );
    assert!(!status(&mut village, ANN, BEN).is_pinned);
}

/// HYB-18, HYB-20.
#[test]
fn questions_to_strangers_whose_content_is_refused_get_a_share_of_the_outbox() {
    let mut village = Village::new(7);
    village.add_with(settings(Some(Policy::Require)), small().outbox(64));
    for round in 0..2 {
        for _ in 0..12 {
            let stranger = village.add(settings(None));
            village.link(stranger, HUB, Wire::default());
            village.run(Span::from_millis(50));
            village.send(stranger, HUB, b"classical");
            village.run(Span::from_millis(6));
            village.stop(stranger);
        }
        assert_eq!(village.used(HUB, TableName::Outbox), 64 / 8, "{round}");
        village.run(SECOND.times(3));
    }
    village.assert_sound();
}

/// HYB-12, HYB-19.
#[test]
fn a_pin_without_a_key_causes_a_question_under_any_policy_and_on_a_slow_link() {
    for policy in [Policy::Any, Policy::Prefer] {
        let mut village = neighbours(Some(policy), PREFER);
        let speed = Input::Speed {
            link: village.links(ANN, BEN)[0],
            bytes_per_second: 600,
            round_trip: SECOND,
        };
        village.input(ANN, speed);
        let pin = tom_core::api::Command::Pin(village.key(BEN));
        village.input(ANN, Input::Command(pin));
        assert_eq!(
            deliver(&mut village, ANN, BEN, b"hello").1,
            Protection::Hybrid
        );
    }
}
