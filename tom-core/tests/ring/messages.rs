//! The next hop of an envelope. Spec: ring, "Next hop" and "Messages".

use tom_core::wire::{Body, NackCode};

use super::*;

/// RNG-19, RNG-21.
// Covers: RNG-19, RNG-21
#[test]
fn a_copy_goes_to_who_lists_its_destination_or_else_sees_nearer() {
    let mut stage = Stage::ring();
    assert_eq!(stage.next_hop(70), Some(50));
    assert_eq!(stage.next_hop(-70), Some(-60));
    stage.list(-60, &[69]);
    assert_eq!(stage.next_hop(70), Some(-60));
    stage.peer(70).member = false;
    stage.list(40, &[70]);
    assert_eq!(stage.next_hop(70), Some(40));
    assert!(stage.dials.is_empty() && stage.told(REACH).is_empty());
}

/// RNG-19.
// Covers: RNG-19
#[test]
fn a_copy_never_goes_back_over_its_in_link() {
    let mut stage = Stage::ring();
    stage.list(50, &[70]);
    assert_eq!(stage.forward(50, &letter(70, 1), 0), Some(40));
}

/// RNG-20.
// Covers: RNG-20
#[test]
fn a_relay_gives_the_next_attempt_to_another_neighbour() {
    let mut stage = Stage::ring();
    stage.list(50, &[70]);
    stage.list(40, &[69]);
    let letter = letter(70, 1);
    assert_eq!(stage.forward(CLIENT, &letter, 0), Some(50));
    stage.run(1_000);
    assert_eq!(stage.forward(CLIENT, &letter, 1), Some(40));
}

/// The host is the member nearest to 1, which has no link.
pub fn nearest_to_one() -> Stage {
    let mut stage = Stage::new(computer());
    for who in [-20, -10, 10, 20] {
        stage.join(who, &[who - 20, who - 10, who + 10, who + 20]);
    }
    stage.join_as_client(CLIENT);
    stage.peer(1).member = false;
    stage.run(10_000);
    stage.clear();
    stage
}

/// RNG-21.
// Covers: RNG-21
#[test]
fn where_the_way_ends_a_copy_waits_for_its_destination() {
    for to in [1, 10] {
        let mut stage = nearest_to_one();
        assert_eq!(stage.next_hop(1), None);
        stage.run(1_000);
        assert!(stage.told(ENVELOPE).is_empty() && stage.told(REACH).is_empty());
        if to == 1 {
            stage.connect(1, false);
        } else {
            stage.list(10, &[20, 30, 1]);
        }
        assert_eq!(stage.told(ENVELOPE), [to]);
    }
}

/// RNG-21.
// Covers: RNG-21
#[test]
fn a_copy_whose_destination_stays_away_is_refused() {
    let mut stage = nearest_to_one();
    stage.next_hop(1);
    stage.run(5_000);
    assert_eq!(stage.told(ENVELOPE), [CLIENT]);
    let nack = wire::envelopes(&stage.all(ENVELOPE).next().unwrap().frame).remove(0);
    let body = Envelope::parse(&nack).unwrap().body;
    assert!(matches!(
        body,
        Body::Nack {
            code: NackCode::NoRoute,
            ..
        }
    ));
    assert_eq!(stage.used(TableName::Blocks), 0);
}

/// RNG-22.
// Covers: RNG-22
#[test]
fn a_sender_tries_its_first_link_twice_and_then_another() {
    let mut stage = Stage::new(client()).in_ring();
    stage.send_one_way(70);
    stage
        .run_until(30_000, |it| it.copies().len() == 3)
        .unwrap();
    let hops: Vec<_> = stage.copies().iter().map(|it| it.0).collect();
    assert!(hops[..2] == [50, 50] && hops[2] != 50, "{hops:?}");
    let waits = gaps(stage.all(ENVELOPE).map(|it| it.at));
    assert!(
        waits[0] > 400,
        "the link's 10 ms say nothing about the way: {waits:?}"
    );
}

/// RNG-22.
// Covers: RNG-22
#[test]
fn a_sender_does_not_let_the_way_end_at_itself() {
    let mut stage = nearest_to_one();
    stage.send_one_way(1);
    assert_eq!(stage.copies().len(), 1);
}

/// RNG-22.
// Covers: RNG-22
#[test]
fn a_relay_outside_the_open_network_is_asked_at_the_second_attempt() {
    let mut stage = Stage::ring();
    stage.peer(90).features = 0;
    stage.connect(90, false);
    stage.send_one_way(70);
    assert_eq!(stage.told(REACH), [0; 0]);
    stage
        .run_until(10_000, |it| it.copies().len() == 2)
        .unwrap();
    assert!(stage.told(REACH).contains(&90));
}

/// RNG-23.
// Covers: RNG-23
#[test]
fn only_a_second_message_starts_an_introduction() {
    let mut tiny = Stage::new(computer());
    tiny.join(50, &[70]);
    let mut crowded = Stage::new(computer());
    let clients: Vec<_> = (70..103).collect();
    for who in &clients {
        crowded.peer(*who).member = false;
    }
    crowded.join(50, &clients);
    for (mut stage, messages) in [(Stage::ring(), 2), (tiny, 1), (crowded, 2)] {
        for n in 1..=messages {
            stage.send(70);
            stage.run(20);
            let before = stage.copies().len();
            stage.prove();
            stage.run(100);
            assert_eq!(
                stage.copies().len() > before,
                n == messages,
                "{n} of {messages}"
            );
        }
    }
}

/// RNG-20.
// Covers: RNG-20
#[test]
fn clients_that_list_a_destination_do_not_get_every_attempt() {
    let mut stage = Stage::ring();
    for who in [90, 91] {
        stage.join_as_client(who);
        stage.list(who, &[70]);
    }
    let letter = letter(70, 1);
    stage.forward(CLIENT, &letter, 0);
    stage.run(1_000);
    assert_eq!(stage.forward(CLIENT, &letter, 1), Some(50));
}
