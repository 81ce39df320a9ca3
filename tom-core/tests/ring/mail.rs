//! Custody along the ring. Spec: custody.

use tom_core::wire::open::proof_of;

use super::messages::nearest_to_one;
use super::*;

const LEAF_SET: [Who; 4] = [-20, -10, 10, 20];

pub fn store(envelope: &[u8]) -> Vec<u8> {
    frame(STORE, &[&[0; 4], envelope].concat())
}

/// The STORED that answers a CHECK for one envelope with "no".
fn lacks(check: &[u8]) -> Vec<u8> {
    frame(STORED, &[&check[3..7], &check[8..], &[0; 8]].concat())
}

/// The STORED that answers a STORE with a proof.
fn holds(store: &[u8]) -> Vec<u8> {
    let (nonce, envelope) = store[3..].split_first_chunk().expect("a nonce");
    let mut envelope = envelope.to_vec();
    tom_core::wire::set_path(&mut envelope, 0, 0);
    let proof = proof_of(u32::from_le_bytes(*nonce), [&envelope[..]].into_iter());
    frame(
        STORED,
        &[&nonce[..], &wire::reference(&envelope).0, &proof].concat(),
    )
}

/// Every peer that was sent CHECK takes the envelope.
pub fn accept(stage: &mut Stage) {
    for check in stage.all(CHECK).cloned().collect::<Vec<_>>() {
        stage.tell(check.to, &lacks(&check.frame));
        let stored = holds(&stage.all(STORE).last().expect("STORE").frame);
        assert_eq!(stage.tell(check.to, &stored), USED);
    }
}

/// A ring in which the rounds after joining are over.
fn at_rest() -> Stage {
    let mut stage = Stage::ring();
    stage.run(60_000);
    stage
}

/// The host, as the nearest member, has given a letter for 1 to its leaves.
pub fn holder() -> Stage {
    let mut stage = nearest_to_one();
    let store = store(&letter(1, 1));
    stage.tell(CLIENT, &route(1, 9, point(1), &store));
    assert_eq!(stage.answer(), holds(&store));
    stage.run(700);
    accept(&mut stage);
    stage
}

/// CUS-4.
// Covers: CUS-4
#[test]
fn a_sender_asks_its_homes_and_the_nearest_member_and_counts_each_once() {
    for (nearest, expected) in [(69, 3), (2, 2)] {
        let mut stage = Stage::new(client());
        stage.join(1, &[]);
        stage.join(2, &[]);
        stage.send(70);
        stage.run_until(10_000, |it| !it.requests(CHECK).is_empty());
        assert_eq!(stage.told(CHECK), [1, 2]);
        accept(&mut stage);
        let check = stage.requests(CHECK).remove(0);
        assert_eq!(check.target, point(70));
        stage.tell(
            check.to,
            &reply(check.nonce, 9, point(nearest), &lacks(&check.inner)),
        );
        for store in stage.requests(STORE) {
            stage.tell(
                store.to,
                &reply(store.nonce, 9, point(nearest), &holds(&store.inner)),
            );
        }
        let last = stage.events.last();
        assert!(
            matches!(last, Some(Event::Kept { holders, .. }) if *holders == expected),
            "{last:?}"
        );
    }
}

/// CUS-4, CUS-9.
// Covers: CUS-4, CUS-9
#[test]
fn mail_follows_the_leaf_set() {
    let mut stage = holder();
    assert_eq!(stage.told(STORE), LEAF_SET);
    stage.run(60_000);
    stage.clear();
    stage.join(15, &[10, 20]);
    for wait in [6_000, 31_000] {
        stage.run(wait);
        assert_eq!(stage.told(CHECK), [-20, -10, 10, 15]);
        stage.clear();
    }
}

/// CUS-4, CUS-9.
#[test]
fn mail_spreads_while_a_list_still_shows_a_nearer_member_that_has_left() {
    let mut stage = nearest_to_one();
    stage.peer(1).member = true;
    stage.list(20, &[10, 30, 1]);
    stage.tell(CLIENT, &store(&letter(1, 1)));
    stage.run(700);
    assert_eq!(stage.told(CHECK), LEAF_SET);
    assert_eq!(stage.requests(CHECK).len(), 1, "the list may be right");
}

/// CUS-4, CUS-9.
#[test]
fn mail_spreads_while_its_recipient_is_still_in_the_leaf_set() {
    let mut stage = nearest_to_one();
    stage.peer(1).member = true;
    stage.join(1, &[-10, 0, 10, 20]);
    stage.run(10_000);
    stage.clear();
    stage.tell(CLIENT, &store(&letter(1, 1)));
    stage.run(700);
    assert_eq!(stage.told(CHECK), [-20, -10, 10]);
}

/// CUS-7, CUS-8, CUS-9.
// Covers: CUS-7, CUS-8, CUS-9
#[test]
fn mail_is_handed_over_when_a_list_names_its_recipient_and_the_leaves_get_the_proof() {
    let mut stage = holder();
    stage.list(20, &[10, 30, 1]);
    stage
        .run_until(6_000, |it| it.told(ENVELOPE) == [20])
        .unwrap();
    stage.prove();
    assert_eq!(stage.node.network_status().kept, 0);
    stage.clear();
    stage.run(3_000);
    assert_eq!(
        (stage.told(ENVELOPE), stage.copies().len()),
        (LEAF_SET.to_vec(), 0)
    );
    stage.tell(CLIENT, &route(2, 9, point(1), &store(&letter(1, 1))));
    assert_eq!(forger::envelopes(stage.answer(), Kind::Ack).len(), 1);
    assert_eq!(stage.node.network_status().kept, 0);
}

/// CUS-9.
// Covers: CUS-9
#[test]
fn a_holder_that_hands_mail_over_tells_the_nearest_member() {
    let mut stage = Stage::ring();
    stage.tell(CLIENT, &store(&letter(70, 1)));
    stage.connect(70, false);
    stage.prove();
    stage.run(3_000);
    let told = stage.requests(ENVELOPE).remove(0);
    assert_eq!(told.target, point(70));
    assert_eq!(forger::envelopes(&told.inner, Kind::Ack).len(), 1);
}

/// CUS-9.
// Covers: CUS-9
#[test]
fn only_a_check_from_a_leaf_postpones_a_round() {
    for (from, postpones) in [(1, true), (CLIENT, false)] {
        let mut stage = at_rest();
        let letter = letter(70, 1);
        stage.tell(from, &store(&letter));
        let check = frame(
            CHECK,
            &[&[0, 0, 0, 0, 1][..], &wire::reference(&letter).0].concat(),
        );
        for _ in 0..3 {
            stage.tell(from, &check);
            stage.run(300_000);
        }
        assert_eq!(stage.requests(CHECK).is_empty(), postpones);
    }
}

/// CUS-12.
// Covers: CUS-12
#[test]
fn a_sender_that_finds_a_neighbour_asks_for_news() {
    let mut stage = Stage::new(client());
    stage.send(70);
    stage.run(1_200_000);
    stage.join(1, &[]);
    for wait in [1_500, 2_000] {
        stage.clear();
        stage.run(wait);
        assert_eq!(stage.told(CHECK), [1]);
        stage.run(58_000);
    }
}

/// CUS-4.
// Covers: CUS-4
#[test]
fn an_unanswered_check_along_the_ring_is_repeated_three_times() {
    let mut stage = at_rest();
    stage.send(70);
    stage.run(45_000);
    let waits = gaps(stage.requests(CHECK).iter().map(|it| it.at));
    assert_eq!(waits, [5_000; 3]);
}

/// CUS-7.
// Covers: CUS-7
#[test]
fn a_reply_from_the_recipient_starts_a_hand_over() {
    let mut stage = Stage::ring();
    stage.tell(CLIENT, &store(&letter(70, 1)));
    stage.run_until(800_000, |it| !it.requests(CHECK).is_empty());
    let check = stage.requests(CHECK).remove(0);
    stage.tell(50, &reply(check.nonce, 9, point(70), &lacks(&check.inner)));
    assert_eq!(stage.copies(), [(50, letter(70, 1))]);
}

#[test]
fn mail_from_one_sender_draws_one_return_notice() {
    let mut stage = Stage::ring();
    let mut sender = Forger::new(1);
    let contents = [b"\x81a message", b"\xC1orig one.", b"\xC1orig two."];
    let notices = contents.map(|content| {
        let (envelope, _) = sender.seal(&key(0), Shot::new(content));
        assert_eq!(stage.tell(1, &wire::framed(&envelope)), USED);
        stage.run(3_000);
        stage.copies().len()
    });
    assert_eq!(notices, [0, 1, 1]);
    assert_eq!(
        Envelope::parse(&stage.copies()[0].1).unwrap().head.dst,
        sender.public().handle()
    );
    assert_eq!(stage.used(TableName::Outbox), 0);
}

// Covers: CUS-6
#[test]
fn only_a_seal_for_another_node_is_stored() {
    let mut data = letter(70, 1);
    data[0] = Kind::Data.vt();
    for (envelope, is_stored) in [(letter(70, 1), true), (letter(0, 1), false), (data, false)] {
        let mut stage = at_rest();
        let store = store(&envelope);
        assert_eq!(stage.tell(CLIENT, &store), USED);
        let answer = stage.all(STORED).last().expect("STORED");
        assert_eq!(answer.frame == holds(&store), is_stored);
        assert_eq!(stage.used(TableName::Custody), u32::from(is_stored));
    }
}
