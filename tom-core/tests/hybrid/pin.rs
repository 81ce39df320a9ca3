//! Once two nodes have a pair key, nothing between them is classical again.

use tom_core::api::{Command, Input, RecordKey, RecordKind};
use tom_core::entropy::{Drbg, Seed};
use tom_core::identity::{Keys, SoftKeys};
use tom_core::wire::Kind;

use super::recorder::{contains, opened};
use super::*;
use crate::common::wire::{kind, lose_envelopes};

pub(super) fn assert_nothing_leaked(village: &Village) {
    assert!(
        !opened(village)
            .iter()
            .any(|plain| contains(plain, b"secret"))
    );
    for house in &village.houses[ANN..=BEN] {
        let mut received = house.received.iter();
        assert!(received.all(|message| message.protection == Protection::Hybrid));
    }
    village.assert_sound();
}

/// HYB-2, HYB-15.
// Covers: HYB-2, HYB-15
#[test]
fn a_peer_that_has_lost_its_keys_is_reached_again_within_seconds() {
    let mut village = friends(1);
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    let (took, _) = deliver(&mut village, ANN, BEN, b"secret again");
    assert!(took < SECOND.times(3), "{took:?}");
    deliver(&mut village, BEN, ANN, b"secret answer");
    assert_nothing_leaked(&village);
}

/// HYB-12, HYB-15. A round trip takes 10 ms, and the first retry would come after 300 ms.
// Covers: HYB-12
#[test]
fn a_message_that_got_no_key_leaves_as_soon_as_there_is_a_new_key() {
    let mut village = friends(7);
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    let id = village.send(ANN, BEN, b"secret again");
    let took = village.run_until_delivered(ANN, id, Span::from_millis(100));
    assert!(took.is_some());
    assert_eq!(village.times(BEN, b"secret again"), 1);
    assert_nothing_leaked(&village);
}

/// HYB-15.
// Covers: HYB-2, HYB-15
#[test]
fn it_is_reached_even_if_every_nack_is_lost() {
    let mut village = friends(2);
    village.meddler = Some(Box::new(|_, _, datagram| {
        lose_envelopes(datagram, |envelope| kind(envelope) == Kind::Nack);
    }));
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    let id = village.send(ANN, BEN, b"secret again");
    assert!(village.run_until_delivered(ANN, id, HOUR).is_some());
    assert_nothing_leaked(&village);
}

/// HYB-12.
// Covers: HYB-12
#[test]
fn a_peer_that_turns_classical_gets_nothing_until_the_user_clears_the_pin() {
    let mut village = friends(3);
    village.houses[BEN].config = settings(None);
    come_back(&mut village, BEN, false);
    let id = village.send(ANN, BEN, b"secret no more");
    village.run(HOUR);
    assert!(!village.is_delivered(ANN, id));
    assert!(status(&mut village, ANN, BEN).is_classical);
    assert_nothing_leaked(&village);

    let ben = village.key(BEN);
    village.input(ANN, Input::Command(Command::Unpin(ben)));
    assert!(village.run_until_delivered(ANN, id, MINUTE).is_some());
    let mut records = village.houses[ANN].store.keys();
    assert!(records.all(|key| key.kind != RecordKind::Pair));
}

/// HYB-13, HYB-14.
// Covers: HYB-13, HYB-14
#[test]
fn a_pair_key_is_replaced_daily_and_four_are_kept() {
    let mut village = friends(4);
    village.keep_sent = false;
    let record = |village: &Village| {
        let mut store = village.houses[ANN].store.iter();
        let pair = store.find(|(key, _)| key.kind == RecordKind::Pair);
        pair.map(|(_, (_, bytes))| bytes.clone()).expect("a record")
    };
    let first = record(&village);
    let first_key = first.last_chunk::<32>().expect("a key");
    for day in 1..=4 {
        assert!(contains(&record(&village), first_key));
        village.run(HOUR.times(24));
        deliver(&mut village, ANN, BEN, &[day]);
        village.run(SECOND);
    }
    assert!(!contains(&record(&village), first_key));
    assert_nothing_leaked(&village);
}

/// HYB-16, HYB-17.
// Covers: HYB-16, HYB-17
#[test]
fn a_peer_without_storage_is_not_pinned_and_gets_its_mail() {
    let mut village = town(5, PREFER, PREFER);
    village.houses[BEN].config = settings(PREFER).durable(false);
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    assert_eq!(
        deliver(&mut village, ANN, BEN, b"hello").1,
        Protection::Hybrid
    );
    assert!(!status(&mut village, ANN, BEN).is_pinned);
    village.stop(BEN);
    let id = village.send(ANN, BEN, b"mail");
    village.run(HOUR);
    let report = village.houses[ANN].node.message_path(id).expect("a report");
    assert_eq!(report.protection, Some(Protection::Classical));
}

/// HYB-12. Ann keeps her pin, though she may go back to an older copy of her records. Ben may lose all of his.
// Covers: HYB-12
#[test]
fn no_loss_restart_or_restore_makes_content_classical() {
    for seed in 0..5 {
        let mut village = friends(10 + seed);
        let mut dice = Drbg::new(&Seed::new([seed as u8; 32]), "faults");
        let mut loss = Drbg::new(&Seed::new([seed as u8; 32]), "loss");
        village.meddler = Some(Box::new(move |_, _, datagram| {
            lose_envelopes(datagram, |_| loss.array::<1>()[0] < 50);
        }));
        let backups = [ANN, BEN].map(|at| village.houses[at].store.clone());
        for round in 0..12 {
            let [fault, pause] = dice.array();
            match fault % 8 {
                0 => come_back(&mut village, ANN, true),
                1 => come_back(&mut village, BEN, true),
                2 => come_back(&mut village, BEN, false),
                3 | 4 => {
                    let which = usize::from(fault % 2);
                    village.houses[ANN + which].store = backups[which].clone();
                    come_back(&mut village, ANN + which, true);
                }
                5 => village.stop(BEN),
                _ => {}
            }
            village.send(ANN, BEN, format!("secret {round}").as_bytes());
            village.run(Span::from_millis(u64::from(pause).pow(2)));
        }
        village.meddler = None;
        come_back(&mut village, BEN, true);
        village.run(MINUTE.times(30));
        deliver(&mut village, ANN, BEN, b"secret at last");
        assert_eq!(village.houses[ANN].node.unsettled(), [], "seed {seed}");
        assert_nothing_leaked(&village);
    }
}

/// Gives Ann more pairs like the one with Ben, and starts her again.
fn add_pairs(village: &mut Village, count: u16, are_chosen: bool) {
    let ben = village.key(BEN);
    let store = &mut village.houses[ANN].store;
    let of_ben = |(key, (_, bytes)): (&RecordKey, &(u32, Vec<u8>))| {
        let at = bytes.windows(32).position(|key| key == ben.as_bytes());
        at.filter(|_| key.kind == RecordKind::Pair)
            .map(|at| (at, bytes.clone()))
    };
    let (at, mut record) = store.iter().find_map(of_ben).expect("a record");
    record[at + 32] &= !u8::from(!are_chosen);
    for number in 0..count {
        let mut seed = [u8::from(are_chosen); 32];
        seed[..2].copy_from_slice(&number.to_le_bytes());
        let peer = *SoftKeys::from_seed(seed).public();
        record[at..at + 32].copy_from_slice(peer.as_bytes());
        let key = RecordKey {
            kind: RecordKind::Pair,
            id: *peer.as_bytes().first_chunk().expect("16 of 32 bytes"),
        };
        store.insert(key, (1, record.clone()));
    }
    come_back(village, ANN, true);
}

/// HYB-17.
// Covers: HYB-16, HYB-17
#[test]
fn a_full_table_keeps_promises_and_the_pins_of_contacts() {
    let mut village = friends(6);
    let greet = |village: &mut Village, text: &[u8]| {
        let stranger = village.add(settings(PREFER));
        village.link(stranger, ANN, Wire::default());
        village.run(SECOND);
        let (_, protection) = deliver(village, stranger, ANN, text);
        (protection, status(village, stranger, ANN).is_pinned)
    };
    add_pairs(&mut village, 2_047, false);
    assert_eq!(
        greet(&mut village, b"the last promise"),
        (Protection::Hybrid, true)
    );
    assert_eq!(
        greet(&mut village, b"no promise"),
        (Protection::Hybrid, false)
    );
    add_pairs(&mut village, 2_047, true);
    assert_eq!(greet(&mut village, b"no room"), (Protection::Hybrid, false));
    assert!(status(&mut village, ANN, BEN).is_pinned);
    village.assert_sound();
}
