//! Probes, link scores and silent links. Spec: ring, "Relays that drop".

use super::*;

/// A ring with a new neighbour, 70, that drops everything.
fn with_black_hole() -> Stage {
    let mut stage = Stage::ring();
    stage.peer(70).conduct = Conduct::Swallows;
    stage.join(70, &[0, 1]);
    stage
}

/// The seconds between the probes of 70.
fn pauses(stage: &Stage) -> Vec<u64> {
    gaps(
        stage
            .probes
            .iter()
            .filter(|it| it.to == 70)
            .map(|it| it.at / 1_000),
    )
}

/// RNG-27.
// Covers: RNG-27
#[test]
fn a_new_neighbour_is_probed_at_once_and_then_hourly() {
    let mut stage = Stage::ring();
    stage.join(70, &[0, 40, 71]);
    stage.run_until(1_000, |it| !it.probes.is_empty()).unwrap();
    let probe = wire::envelopes(&stage.probes[0].frame).remove(0);
    let head = Envelope::parse(&probe).unwrap().head;
    assert_eq!((head.dst, head.attempt, head.hop), (handle(40), 0, 8));
    assert_eq!(u64::from(head.expiry), stage.unix() + 360);
    assert!(
        forger::envelopes(&stage.answers_to(&probe), Kind::Resp).is_empty(),
        "no session is offered"
    );
    assert_eq!(stage.used(TableName::Outbox), 0);
    stage.run(4_600_000);
    assert!(matches!(pauses(&stage)[..], [2_700..=4_501]));
    assert!(
        stage
            .events
            .iter()
            .all(|it| !matches!(it, Event::Message { .. }))
    );
}

/// RNG-27.
// Covers: RNG-27
#[test]
fn near_finds_the_key_for_a_probe() {
    let mut stage = Stage::ring();
    stage.named = vec![71];
    stage.join(70, &[0, 71]);
    assert!(stage.run_until(5_000, |it| !it.probes.is_empty()).is_some());
}

/// RNG-27.
// Covers: RNG-27
#[test]
fn a_forged_proof_passes_no_probe() {
    let mut stage = with_black_hole();
    stage.run(500);
    let probe = wire::envelopes(&stage.probes[0].frame).remove(0);
    stage.tell(
        70,
        &forger::ack(wire::reference(&probe), [7; 16], forger::expiry(&probe)),
    );
    stage.run(4_000);
    assert!(!stage.listed()[&70]);
}

/// RNG-16, RNG-20, RNG-28.
// Covers: RNG-16, RNG-20, RNG-28
#[test]
fn after_two_lost_probes_a_neighbour_is_bypassed_until_it_passes_one() {
    let mut stage = with_black_hole();
    stage.run(3_000);
    assert!(stage.listed()[&70]);
    stage.run(1_000);
    assert!(!stage.listed()[&70]);
    assert_eq!(stage.next_hop(71), Some(50));
    assert_eq!(stage.next_hop(70), Some(70));
    assert_eq!(stage.forward(70, &letter(-70, 1), 0), Some(-60));
    stage.peer(70).conduct = Conduct::Honest;
    stage.run(2_000);
    assert!(stage.listed()[&70]);
    assert_eq!(stage.next_hop(71), Some(70));
}

/// RNG-29.
// Covers: RNG-29
#[test]
fn a_failed_relay_is_tried_after_a_minute_and_after_an_hour_and_can_recover() {
    let mut stage = with_black_hole();
    stage.run(100_000);
    stage.peer(70).conduct = Conduct::Honest;
    assert!(!stage.listed()[&70]);
    stage.run(3_600_000);
    assert_eq!(pauses(&stage), [2, 2, 2, 62, 2, 3_602]);
    assert!(stage.listed()[&70]);
}

/// RNG-29.
// Covers: RNG-29
#[test]
fn a_new_link_does_not_clear_a_failed_relay() {
    let mut stage = with_black_hole();
    stage.run(10_000);
    stage.cut(70);
    stage.peer(70).conduct = Conduct::Honest;
    stage.join(70, &[0, 1]);
    assert_eq!(stage.next_hop(71), Some(50));
    stage.run(50_000);
    assert!(!stage.listed()[&70]);
    stage.run(10_000);
    assert_eq!(stage.next_hop(71), Some(70));
}

/// RNG-29.
// Covers: RNG-29
#[test]
fn a_failed_leaf_is_replaced() {
    let mut stage = Stage::new(computer());
    stage.peer(2).conduct = Conduct::Swallows;
    stage.named = vec![3];
    let mut stage = stage.in_ring();
    stage.visit(3, true);
    stage.run(1_000);
    assert_eq!(stage.heard(Need), [3]);
}

/// Copies from two neighbours are lost at 50, and their retries go to 40. Returns whether 50 is still trusted.
fn survives(from: [Who; 2], copies: Who, attempt: u8, proven: bool) -> bool {
    let mut stage = Stage::ring();
    stage.list(50, &sorted(70..80));
    stage.list(40, &[69]);
    for (dst, from) in (70..70 + copies).zip(from.into_iter().cycle()) {
        let letter = letter(dst, 1);
        assert_eq!(stage.forward(from, &letter, 0), Some(50));
        stage.run(500);
        assert_eq!(stage.forward(from, &letter, attempt), Some(40));
        if proven {
            stage.prove();
        }
    }
    stage.listed()[&50]
}

/// RNG-30.
// Covers: RNG-30
#[test]
fn a_relay_that_passes_probes_but_drops_messages_fails() {
    assert!(survives([-1, -60], 4, 1, true));
    assert!(!survives([-1, -60], 6, 1, true));
}

/// RNG-30.
// Covers: RNG-30
#[test]
fn an_absent_recipient_harms_no_relay() {
    assert!(survives([-1, -60], 10, 1, false));
    assert!(survives([-1, -60], 10, 3, true));
}

/// RNG-20, RNG-31.
// Covers: RNG-20, RNG-31
#[test]
fn a_silent_link_is_pinged_bypassed_and_closed() {
    let mut stage = Stage::ring();
    stage.peer(50).conduct = Conduct::Mute;
    assert_eq!(stage.next_hop(70), Some(50));
    stage.run(1_100);
    assert_eq!(stage.next_hop(71), Some(40));
    stage.run(6_000);
    assert!(stage.closed.is_empty());
    stage.run(1_000);
    assert_eq!(stage.closed, [50]);
    assert_eq!(gaps(stage.all(PING).map(|it| it.at)), [1_000; 6]);
}

/// RNG-31.
// Covers: RNG-31
#[test]
fn any_answer_ends_the_silence() {
    let mut stage = Stage::ring();
    stage.tell(CLIENT, &route(1, 9, point(70), &find(70)));
    stage.run(20_000);
    assert_eq!((stage.all(PING).count(), stage.closed.len()), (1, 0));
    assert_eq!(stage.next_hop(70), Some(50));
}

/// RNG-31.
// Covers: RNG-31
#[test]
fn slow_and_blocked_links_are_left_to_their_transport() {
    let mut stage = Stage::new(computer());
    stage.peer(-60).rtt = 600;
    let mut stage = stage.in_ring();
    for who in [-60, 50] {
        stage.peer(who).conduct = Conduct::Mute;
        assert_eq!(stage.next_hop(who), Some(who));
    }
    stage.block(50);
    stage.run(9_000);
    assert!(stage.closed.is_empty() && stage.told(PING).is_empty());
}

/// RNG-30.
// Covers: RNG-30
#[test]
fn one_neighbour_alone_cannot_make_another_fail() {
    assert!(survives([CLIENT; 2], 10, 1, true));
}

/// RNG-31.
// Covers: RNG-31
#[test]
fn a_node_that_routes_may_ping_every_second() {
    let mut stage = Stage::ring();
    for _ in 0..30 {
        assert_eq!(stage.tell(CLIENT, &frame(PING, &[0, 0])), USED);
        stage.run(1_000);
    }
}
