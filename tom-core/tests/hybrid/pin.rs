//! Once two nodes have a pair key, nothing between them is classical again.

use tom_core::api::{Command, Input, RecordKind};
use tom_core::entropy::{Drbg, Seed};
use tom_core::wire::Kind;

use super::recorder::{contains, opened};
use super::*;
use crate::common::wire::{kind, lose_envelopes};

fn assert_nothing_leaked(village: &Village) {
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

/// HYB-15.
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
#[test]
fn no_loss_restart_or_restore_makes_content_classical() {
    for seed in 0..12 {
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
