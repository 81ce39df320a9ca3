//! The ring's tables when they are full.

use super::*;

/// A request that the host forwards towards `to`, and that nobody answers.
fn request(nonce: u32, to: Who, len: usize) -> Vec<u8> {
    route(nonce, 9, point(to), &frame(99, &vec![0; len]))
}

/// OVL-31, RNG-16.
// Covers: OVL-31, RNG-16
#[test]
fn a_node_takes_112_neighbours_and_their_list_fits_one_datagram() {
    let mut stage =
        Stage::sized(computer(), small().links(160).routes(1_024).jobs(8_192)).in_ring();
    stage.peer(-90).features = 0;
    stage.connect(-90, false);
    for who in (-50..-10).chain(60..124) {
        stage.join_as_client(who);
    }
    stage.connect(124, false);
    stage.say(124, Need);
    assert_eq!((stage.heard(No), stage.heard(Bye)), (vec![124], vec![]));
    assert_eq!(stage.node.network_status().neighbours, 112);
    stage.links(1, (1, 1), true, &[]);
    stage.run(1_000);
    let (_, slots) = stage.lists(1).remove(0);
    let listed = sorted(slots.iter().map(|(_, it)| owner(&it.head.to_be_bytes())));
    assert!(listed.len() == 112 && !listed.contains(&-90));
    assert!(stage.all(LINKS).all(|it| it.frame.len() <= 1_200));
}

#[test]
fn a_full_table_of_members_keeps_the_neighbours_and_takes_newcomers() {
    let mut stage = messages::nearest_to_one();
    let others = (-126..-20).chain(21..=127).filter(|it| *it != CLIENT);
    for who in others {
        stage.now += 1;
        stage.visit(who, false);
        stage.cut(who);
    }
    stage.tell(CLIENT, &route(1, 0, point(0), &RingFrame::NEAR));
    let Some(RingFrame::Members(members)) = parse(stage.answer()) else {
        panic!("MEMBERS")
    };
    assert_eq!(sorted(members.map(|(key, _)| key)).len(), 5);
    stage.visit(5, false);
    stage.run(500);
    assert_eq!(stage.heard(Need), [5]);
}

/// RNG-25, FLW-29.
// Covers: FLW-29, RNG-25
#[test]
fn the_513th_request_takes_the_oldest_way_back_of_its_own_link() {
    let mut stage = Stage::ring();
    for (nonce, from) in (0..513).zip([-2, -1, 1, 2, CLIENT].into_iter().cycle()) {
        assert_eq!(stage.tell(from, &request(nonce, 70, 0)), USED);
    }
    let counts =
        [0, 1, 2, 512].map(|nonce| stage.tell(50, &reply(nonce, 0, 0, &frame(99, &[]))) == USED);
    assert_eq!(counts, [true, true, false, true]);
    assert_eq!(stage.used(TableName::Blocks), 0);
}

#[test]
fn requests_for_a_blocked_link_leave_room_for_others_and_leak_no_block() {
    let link = link(50);
    for end in [
        None,
        Some(LinkEvent::Writable { link }),
        Some(LinkEvent::Down { link }),
    ] {
        let mut stage = Stage::ring();
        stage.block(50);
        let taken = (0..100)
            .filter(|n| stage.tell(CLIENT, &request(*n, 70, 100)) == USED)
            .count();
        assert_eq!(
            (taken, stage.node.stats().drops(DropReason::ForwardFull)),
            (64, 36)
        );
        assert!(stage.used(TableName::Blocks) >= 64);
        stage.tell(CLIENT, &request(100, -70, 100));
        assert_eq!(stage.told(ROUTE), [-60]);
        let sent = if matches!(end, Some(LinkEvent::Writable { .. })) {
            65
        } else {
            1
        };
        if let Some(event) = end {
            stage.input(Input::Link(event));
        }
        // The host's own requests may wait for the link too.
        assert!(
            stage
                .run_until(60_000, |it| it.used(TableName::Blocks) == 0)
                .is_some()
        );
        assert_eq!(stage.requests(99).len(), sent);
    }
}

#[test]
fn at_most_128_requests_wait_for_the_driver() {
    let mut stage = Stage::ring();
    let ways = [(1, 70), (2, -70), (-1, 39)].into_iter().cycle();
    for (nonce, (from, to)) in (0..150).zip(ways) {
        let (link, bytes) = (link(from), &mut request(nonce, to, 100));
        stage.node.handle_input(
            Instant::from_millis(stage.now),
            Input::Datagram { link, bytes },
        );
    }
    stage.input(Input::Tick);
    assert_eq!(stage.requests(99).len(), 128);
    assert_eq!(stage.node.stats().drops(DropReason::ForwardFull), 22);
    assert_eq!(stage.used(TableName::Blocks), 0);
}

#[test]
fn requests_for_a_blocked_link_leave_half_the_pool_to_messages() {
    let mut stage =
        Stage::sized(computer(), small().scratch(2_048).outbox(16).blocks(128)).in_ring();
    stage.block(50);
    for nonce in 0..60 {
        stage.tell(CLIENT, &request(nonce, 70, 1_000));
    }
    assert!((56..=64).contains(&stage.used(TableName::Blocks)));
    stage.send_one_way(-70);
    assert_eq!(stage.told(ENVELOPE), [-60]);
}

/// RNG-30.
// Covers: RNG-30
#[test]
fn only_the_latest_sixteen_retries_count_against_a_link() {
    let mut stage = Stage::ring();
    stage.list(50, &sorted(70..92));
    stage.list(40, &[69]);
    let letters: Vec<_> = (70..92).map(|dst| letter(dst, 1)).collect();
    for (attempt, to) in [(0, 50), (1, 40)] {
        for (letter, from) in letters.iter().zip([-1, -60].into_iter().cycle()) {
            assert_eq!(stage.forward(from, letter, attempt), Some(to));
            stage.run(20);
        }
    }
    for (proven, trusted) in letters.chunks(6).zip([true, false]) {
        for letter in proven {
            let proof = stage.answers_to(letter);
            assert_eq!(stage.tell(40, &proof), USED);
        }
        assert_eq!(stage.listed()[&50], trusted);
    }
}

/// OVL-15.
#[test]
fn a_released_link_makes_room_for_a_newcomer_at_once() {
    let mut stage = Stage::ring();
    (70..94).for_each(|who| stage.connect(who, false));
    stage.say(40, Bye);
    stage.connect(94, false);
    assert_eq!(stage.closed, [40]);
}

/// OVL-42.
#[test]
fn sixteen_finds_are_repeated_four_times_and_another_is_sent_once() {
    let mut stage = Stage::ring();
    for who in 70..87 {
        stage.input(Input::Command(Command::LookUp(handle(who))));
    }
    stage.run(20_000);
    assert_eq!(stage.requests(FIND).len(), 16 * 5 + 1);
}
