//! Keys heal although the two nodes are never online together.

use tom_core::api::{Command, Event, Input, RecordKind};
use tom_core::error::TableName;
use tom_core::storage::Capacities;

use super::pin::assert_nothing_leaked;
use super::*;

/// Friends among holders that are hybrid too. Both are off.
fn absent_friends(seed: u64) -> Village {
    let mut village = friends(seed);
    for holder in [HUB, 3, 4] {
        village.houses[holder].config = settings(PREFER);
        village.restart(holder, false);
    }
    village.stop(ANN);
    village.stop(BEN);
    for holder in [3, 4] {
        village.link(holder, HUB, Wire::default());
    }
    village.run(MINUTE);
    village
}

fn turn(village: &mut Village, at: usize, text: Option<&[u8]>) {
    come_back(village, at, true);
    if let Some(text) = text {
        village.send(at, ANN + BEN - at, text);
    }
    village.run(MINUTE);
    village.stop(at);
    village.run(MINUTE);
}

/// The first turn after a restore, which has kept only the pin.
fn move_house(village: &mut Village, at: usize) {
    let friend = village.key(ANN + BEN - at);
    come_back(village, at, false);
    village.input(at, Input::Command(Command::Pin(friend)));
    village.input(at, Input::Command(Command::Prepare(friend)));
    village.run(MINUTE);
    village.stop(at);
}

fn pair_record_len(village: &Village, at: usize) -> usize {
    let mut store = village.houses[at].store.iter();
    let record = store.find(|(key, _)| key.kind == RecordKind::Pair);
    record.map_or(0, |(_, (_, bytes))| bytes.len())
}

/// LET-1, LET-2, LET-3, LET-4.
// Covers: LET-1, LET-2, LET-3, LET-4
#[test]
fn after_a_move_the_first_mail_arrives_both_ways() {
    for seed in 0..4 {
        let mut village = absent_friends(seed);
        turn(&mut village, ANN, Some(b"secret under the lost key"));
        move_house(&mut village, BEN);
        turn(&mut village, ANN, Some(b"secret for Ben"));
        turn(&mut village, BEN, Some(b"secret for Ann"));
        assert_eq!(village.times(BEN, b"secret under the lost key"), 1);
        assert_eq!(village.times(BEN, b"secret for Ben"), 1);
        turn(&mut village, ANN, None);
        assert_eq!(village.times(ANN, b"secret for Ann"), 1);
        assert_nothing_leaked(&village);
    }
}

/// CUS-12. His offer replaces her envelope before she has asked the holders about it.
#[test]
fn mail_that_was_read_before_a_move_is_proven_in_its_senders_next_turn() {
    for seed in 0..4 {
        let mut village = absent_friends(seed);
        come_back(&mut village, ANN, true);
        let id = village.send(ANN, BEN, b"secret mail");
        village.run(MINUTE);
        village.stop(ANN);
        turn(&mut village, BEN, None);
        assert_eq!(village.times(BEN, b"secret mail"), 1);
        move_house(&mut village, BEN);
        turn(&mut village, ANN, None);
        assert!(village.is_delivered(ANN, id), "{seed}");
    }
}

/// LET-3.
#[test]
fn both_may_move_at_once() {
    let mut village = absent_friends(5);
    move_house(&mut village, BEN);
    move_house(&mut village, ANN);
    turn(&mut village, BEN, Some(b"secret for Ann"));
    turn(&mut village, ANN, Some(b"secret for Ben"));
    turn(&mut village, BEN, None);
    assert_eq!(village.times(ANN, b"secret for Ann"), 1);
    assert_eq!(village.times(BEN, b"secret for Ben"), 1);
    assert_nothing_leaked(&village);
}

/// LET-4. Ann gets Ben's reply and his later offer in one turn, in an order that depends on the seed.
// Covers: LET-1, LET-2, LET-3, LET-4
#[test]
fn a_late_reply_does_not_bring_back_a_key_that_its_writer_has_lost() {
    for seed in 0..8 {
        let mut village = absent_friends(seed);
        move_house(&mut village, ANN);
        turn(&mut village, BEN, Some(b"secret for Ann"));
        move_house(&mut village, BEN);
        turn(&mut village, ANN, Some(b"secret for Ben"));
        turn(&mut village, BEN, None);
        assert_eq!(village.times(ANN, b"secret for Ann"), 1, "{seed}");
        assert_eq!(village.times(BEN, b"secret for Ben"), 1, "{seed}");
    }
}

/// LET-5. Ben has lost his pin too, and leaves before he would mail an offer.
// Covers: LET-5
#[test]
fn a_sender_learns_that_her_mail_was_unreadable_and_seals_it_again() {
    let mut village = absent_friends(6);
    village.houses[BEN].store.clear();
    turn(&mut village, ANN, Some(b"secret mail"));
    come_back(&mut village, BEN, true);
    village.run(SECOND);
    village.stop(BEN);
    turn(&mut village, ANN, None);
    let mut events = village.houses[ANN].events.iter();
    assert!(events.any(|(_, event)| matches!(event, Event::Kept { holders: 0, .. })));
    for at in [BEN, ANN, BEN] {
        turn(&mut village, at, None);
    }
    assert_eq!(village.times(BEN, b"secret mail"), 1);
    assert_nothing_leaked(&village);
}

/// LET-8.
// Covers: LET-8
#[test]
fn mail_outlasts_a_run_of_its_recipient_without_the_store() {
    let mut village = absent_friends(7);
    turn(&mut village, ANN, Some(b"secret mail"));
    let disk = village.houses[BEN].store.clone();
    let config = village.houses[BEN].config;
    village.houses[BEN].config = config.durable(false);
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    village.stop(BEN);
    assert_eq!(village.times(BEN, b"secret mail"), 0);

    village.houses[BEN].config = config;
    village.houses[BEN].store = disk;
    turn(&mut village, BEN, None);
    assert_eq!(village.times(BEN, b"secret mail"), 1);
}

/// LET-8. Ann's newest key is one that Ben has lost, so she mails an offer.
// Covers: LET-8
#[test]
fn an_offer_outlasts_a_run_of_its_recipient_without_the_store() {
    let mut village = absent_friends(8);
    let disk = village.houses[BEN].store.clone();
    let config = village.houses[BEN].config;
    village.houses[BEN].config = config.durable(false);
    come_back(&mut village, BEN, false);
    come_back(&mut village, ANN, true);
    deliver(&mut village, ANN, BEN, b"secret under a key for one run");
    village.stop(BEN);
    village.send(ANN, BEN, b"secret mail");
    village.run(MINUTE);
    village.stop(ANN);
    turn(&mut village, BEN, None);

    village.houses[BEN].config = config;
    village.houses[BEN].store = disk;
    for at in [BEN, ANN, BEN] {
        turn(&mut village, at, None);
    }
    assert_eq!(village.times(BEN, b"secret mail"), 1);
}

/// LET-6, LET-7. She never hears of a refusal, since her envelope has expired when she is back.
// Covers: LET-6, LET-7
#[test]
fn mail_that_is_written_once_a_day_becomes_readable_again() {
    for has_older_key in [false, true] {
        let mut village = absent_friends(9);
        village.keep_sent = false;
        let mut disk = village.houses[BEN].store.clone();
        disk.retain(|key, _| has_older_key || key.kind != RecordKind::Pair);
        meet_with_a_new_key(&mut village);
        village.houses[BEN].store = disk;
        for day in 0..3 {
            turn(&mut village, ANN, Some(&[b"secret", &[day][..]].concat()));
            village.run(HOUR.times(12));
            turn(&mut village, BEN, None);
            village.run(HOUR.times(12));
        }
        let read = [0, 1, 2].map(|day| village.times(BEN, &[b"secret", &[day][..]].concat()));
        assert_eq!(read, [0, 1, 1], "{has_older_key}");
    }
}

/// Afterwards Ann has only a key that Ben's earlier records lack.
fn meet_with_a_new_key(village: &mut Village) {
    for at in [ANN, BEN] {
        come_back(village, at, true);
        let friend = village.key(ANN + BEN - at);
        village.input(at, Input::Command(Command::Unpin(friend)));
    }
    deliver(village, ANN, BEN, b"secret under a new key");
    village.run(MINUTE);
    village.stop(ANN);
    village.stop(BEN);
}

/// LET-2.
// Covers: LET-1, LET-2, LET-3, LET-4
#[test]
fn the_secret_of_an_offer_leaves_the_record_after_two_days() {
    let mut village = absent_friends(7);
    village.keep_sent = false;
    move_house(&mut village, BEN);
    for holder in [HUB, 3, 4] {
        village.stop(holder);
    }
    let with_secret = pair_record_len(&village, BEN);
    village.restart(BEN, true);
    village.run(HOUR.times(47));
    assert_eq!(pair_record_len(&village, BEN), with_secret);
    village.run(HOUR.times(2));
    assert_eq!(pair_record_len(&village, BEN), with_secret - 4 - 64);
    village.restart(BEN, true);
    assert!(status(&mut village, BEN, ANN).is_pinned);
}

/// HYB-16.
#[test]
fn mail_waits_while_a_pinned_friend_stores_no_key() {
    let mut village = friends(8);
    village.houses[BEN].config = settings(PREFER).durable(false);
    come_back(&mut village, BEN, false);
    village.run(MINUTE);
    deliver(&mut village, ANN, BEN, b"secret while he is there");
    village.stop(BEN);
    let id = village.send(ANN, BEN, b"secret mail");
    village.run(MINUTE);
    let waiting = village.houses[ANN].node.unsettled().remove(0);
    assert_eq!((waiting.holders, waiting.awaits_key), (0, true));
    come_back(&mut village, BEN, false);
    assert!(village.run_until_delivered(ANN, id, HOUR).is_some());
    assert_nothing_leaked(&village);
}

/// HYB-26.
// Covers: HYB-26
#[test]
fn the_recipient_is_told_of_a_classical_copy_that_it_has_refused() {
    let mut village = town(9, PREFER, Some(Policy::Require));
    village.stop(BEN);
    let id = village.send(ANN, BEN, b"first");
    village.run(MINUTE);
    come_back(&mut village, BEN, true);
    assert!(village.run_until_delivered(ANN, id, HOUR).is_some());
    assert_eq!(arrived_as(&village, BEN, b"first"), Protection::Classical);
    assert_eq!(
        deliver(&mut village, ANN, BEN, b"next").1,
        Protection::Hybrid
    );
}

/// HYB-24.
// Covers: HYB-24
#[test]
fn a_key_that_was_asked_for_without_a_link_makes_the_first_mail_hybrid() {
    let mut village = town(10, PREFER, PREFER);
    let ben = village.key(BEN);
    village.restart(ANN, true);
    village.input(ANN, Input::Command(Command::Prepare(ben)));
    village.run(MINUTE.times(5));
    village.link(ANN, HUB, Wire::default());
    village.run(SECOND.times(5));
    village.stop(BEN);
    turn(&mut village, ANN, Some(b"secret mail"));
    turn(&mut village, BEN, None);
    assert_eq!(village.times(BEN, b"secret mail"), 1);
    assert_nothing_leaked(&village);
}

/// CUS-20.
// Covers: CUS-20
#[test]
fn long_mail_for_one_absent_recipient_leaves_room_for_anothers() {
    let mut village = absent_friends(11);
    let sender = village.add_with(settings(PREFER), Capacities::desktop());
    village.link(sender, HUB, Wire::default());
    for _ in 0..10 {
        village.send(sender, ANN, &[1; 60_000]);
    }
    village.run(MINUTE);
    village.send(sender, BEN, &[2; 60_000]);
    village.run(MINUTE);
    let unsettled = village.houses[sender].node.unsettled();
    let ben = village.key(BEN);
    let mut held = unsettled.iter().filter(|it| it.holders > 0);
    assert!(held.clone().count() < 10);
    assert!(held.any(|it| it.to == ben));
}

/// CUS-20.
#[test]
fn a_node_with_little_room_uses_all_of_it_for_one_absent_recipient() {
    let mut village = absent_friends(11);
    let sender = village.add_with(settings(None), Capacities::desktop());
    village.link(sender, HUB, Wire::default());
    for _ in 0..4 {
        village.send(sender, ANN, &[1; 60_000]);
    }
    village.run(MINUTE);
    assert_eq!(village.used(sender, TableName::Custody), 4);
}
