//! ROUTE and REPLY. Spec: ring, "Requests".

use super::*;

const UNEXPECTED: Verdict = Verdict::Dropped(DropReason::ReachUnknown);

/// RNG-24.
// Covers: RNG-24
#[test]
fn a_request_starts_with_a_fresh_nonce_and_sixteen_hops() {
    let mut stage = Stage::ring();
    for who in [70, 71] {
        stage.input(Input::Command(Command::LookUp(handle(who))));
    }
    let [first, second] = &stage.requests(FIND)[..] else {
        panic!("two requests")
    };
    assert_eq!((first.to, first.hop, first.target), (50, 16, point(70)));
    assert_ne!(first.nonce, second.nonce);
    assert_eq!(stage.node.network_status().look_ups, 2);
    stage.run(11_000);
    assert_eq!(stage.node.network_status().look_ups, 0);
}

/// RNG-24, RNG-25.
// Covers: RNG-24, RNG-25
#[test]
fn a_relay_passes_any_request_on_and_its_reply_back() {
    let mut stage = Stage::ring();
    let unknown = frame(99, b"of a later release");
    let answer = reply(7, 2, point(70), &unknown);
    stage.tell(CLIENT, &route(7, 5, point(70), &unknown));
    stage.tell(50, &answer);
    let sent: Vec<_> = stage.sent.iter().map(|it| (it.to, &it.frame)).collect();
    assert_eq!(
        sent,
        [(50, &route(7, 4, point(70), &unknown)), (CLIENT, &answer)]
    );
    let ends_here = stage.tell(CLIENT, &route(8, 5, point(0), &unknown));
    assert_eq!(ends_here, Verdict::Dropped(DropReason::UnknownFrame));
}

/// RNG-24.
// Covers: RNG-24
#[test]
fn a_request_that_cannot_go_on_is_answered() {
    let answers = |stage: &mut Stage, nonce, hop, target| {
        stage.clear();
        stage.tell(CLIENT, &route(nonce, hop, point(target), &RingFrame::NEAR));
        assert_eq!(stage.sent.len(), 1);
        stage.told(REPLY) == [CLIENT]
    };
    let stage = &mut Stage::ring();
    assert!(!answers(stage, 1, 1, 70));
    assert!(answers(stage, 1, 1, 70), "it has gone in a circle");
    assert!(answers(stage, 2, 0, 70), "no hop is left");
    assert!(answers(stage, 3, 9, 0), "nobody is nearer");
    let leaf = &mut Stage::new(computer().profile(Profile::Leaf)).in_ring();
    assert!(answers(leaf, 1, 9, 70));
}

/// RNG-19.
// Covers: RNG-19
#[test]
fn a_request_for_a_members_own_position_ends_next_to_it() {
    let mut stage = Stage::ring();
    let target = stage.position(50);
    stage.tell(CLIENT, &route(1, 9, target, &RingFrame::NEAR));
    assert_eq!(stage.told(ROUTE), [40]);
}

/// RNG-24.
// Covers: RNG-24
#[test]
fn near_is_answered_with_the_eight_nearest_members() {
    let mut stage = Stage::ring();
    stage.join(20, &[21]);
    stage.join_as_client(22);
    stage.tell(CLIENT, &route(1, 0, point(21), &RingFrame::NEAR));
    let Some(RingFrame::Members(members)) = parse(stage.answer()) else {
        panic!("MEMBERS")
    };
    let expected = [-2, -1, 0, 1, 2, 20, 40, 50].map(|who| *key(who).as_bytes());
    assert_eq!(sorted(members.map(|(key, _)| key)), sorted(expected));
}

/// RNG-25.
// Covers: RNG-25
#[test]
fn a_reply_counts_only_over_the_out_link_in_time_and_sixteen_times() {
    let mut stage = Stage::ring();
    let answer = |nonce| reply(nonce, 0, point(70), &frame(STORED, &[0; 20]));
    for nonce in [1, 2] {
        stage.tell(CLIENT, &route(nonce, 9, point(70), &frame(CHECK, &[])));
    }
    assert_eq!(stage.tell(40, &answer(1)), UNEXPECTED);
    assert_eq!(stage.tell(50, &answer(3)), UNEXPECTED);
    stage.run(4_999);
    (0..16).for_each(|_| assert_eq!(stage.tell(50, &answer(1)), USED));
    assert_eq!(stage.tell(50, &answer(1)), UNEXPECTED);
    stage.run(1);
    assert_eq!(stage.tell(50, &answer(2)), UNEXPECTED);
    assert_eq!(
        (stage.all(REPLY).count(), stage.requests(CHECK).len()),
        (16, 2)
    );
}

/// RNG-26.
// Covers: RNG-26
#[test]
fn a_neighbour_that_sends_too_many_requests_or_lists_waits() {
    let mut stage = Stage::ring();
    let near = route(1, 0, 0, &RingFrame::NEAR);
    let requests = (0..200)
        .filter(|_| stage.tell(CLIENT, &near) == USED)
        .count();
    let lists = (0..200).filter(|_| stage.list(CLIENT, &[]) == USED).count();
    assert_eq!((requests, lists), (128, 64));
    let limited = stage.node.stats().drops(DropReason::RateLimited);
    assert_eq!(limited as usize, 400 - requests - lists);
    assert_eq!(stage.tell(50, &near), USED);
    stage.run(1_000);
    assert_eq!(
        (stage.tell(CLIENT, &near), stage.list(CLIENT, &[])),
        (USED, USED)
    );
}

/// RNG-25.
// Covers: RNG-25
#[test]
fn only_the_first_reply_to_near_is_used() {
    let mut stage = Stage::ring();
    stage.connect(90, true);
    let answer = reply(stage.requests(NEAR)[0].nonce, 9, 0, &stage.members(&[3]));
    assert_eq!(
        [stage.tell(90, &answer), stage.tell(90, &answer)],
        [USED, UNEXPECTED]
    );
}
