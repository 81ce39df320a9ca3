//! Which links a node keeps. Spec: ring, "Links". Spec: overlay, "Neighbours".

use super::*;

/// RNG-7, RNG-14.
// Covers: RNG-7, RNG-14
#[test]
fn the_homes_are_the_two_cheapest_members_around_the_handle() {
    for (server, homes) in [(3, [-2, 2]), (1, [-2, 1])] {
        let mut stage = Stage::new(client());
        stage.peer(server).service = 4;
        for (who, rtt) in [(-3, 2), (-2, 20), (-1, 90), (1, 70), (2, 50), (3, 2)] {
            stage.peer(who).coordinates = [0, 0, rtt];
            stage.visit(who, true);
        }
        stage.run(1_000);
        assert_eq!(stage.heard(Need), homes);
        homes.into_iter().for_each(|who| stage.say(who, Yes));
        assert_eq!(stage.node.network_status().homes, 2);
    }
}

/// RNG-14.
// Covers: RNG-14
#[test]
fn a_measured_round_trip_counts_more_than_coordinates() {
    let mut stage = Stage::new(client());
    for (who, height, rtt) in [(-2, 200, 10), (-1, 0, 400), (1, 0, 400), (2, 200, 10)] {
        (stage.peer(who).coordinates, stage.peer(who).rtt) = ([0, 0, height], rtt);
        stage.join(who, &[]);
    }
    stage.run(5_000);
    let kept = LEAVES.map(|who| stage.lists(who).pop().unwrap().0.keep);
    assert_eq!(kept, [true, false, false, true]);
}

/// RNG-14.
// Covers: RNG-14
#[test]
fn a_negative_height_gains_nothing() {
    let mut stage = Stage::new(client());
    stage.peer(1).coordinates = [300, 0, i16::MIN];
    stage.peer(-1).coordinates = [i16::MIN; 3];
    LEAVES.into_iter().for_each(|who| stage.visit(who, true));
    stage.run(1_000);
    assert_eq!(stage.heard(Need), [-2, 2]);
}

/// RNG-14.
// Covers: RNG-14
#[test]
fn coordinates_come_to_fit_the_measured_round_trips() {
    let mut stage = Stage::new(computer());
    // Each is 100 ms from (60, 80).
    let places = [[0, 0, 0], [120, 0, 0], [0, 160, 0], [120, 160, 0]];
    for (who, place) in LEAVES.into_iter().zip(places) {
        (stage.peer(who).coordinates, stage.peer(who).rtt) = (place, 100);
        stage.join(who, &[]);
    }
    stage.run(60_000);
    let own @ [x, y, height] = stage.lists(1).pop().unwrap().0.locator.coordinates;
    assert!(
        x.abs_diff(60) < 15 && y.abs_diff(80) < 15 && height < 15,
        "{own:?}"
    );
}

/// RNG-7.
// Covers: RNG-7
#[test]
fn any_forwarding_participant_stands_in_for_a_home() {
    let mut stage = Stage::new(client());
    stage.peer(1).features = 0;
    stage.peer(2).profile = tom_core::wire::Profile::LEAF;
    [1, 2, 90]
        .into_iter()
        .for_each(|who| stage.connect(who, true));
    stage.run(1_000);
    assert_eq!(stage.heard(Need), [90]);
}

/// RNG-8.
// Covers: RNG-8
#[test]
fn a_member_asks_two_members_on_each_side_to_be_its_leaves() {
    let mut stage = Stage::new(computer());
    [-30, -20, -10, 1, 2, 3, 4]
        .into_iter()
        .for_each(|who| stage.visit(who, false));
    stage.run(1_000);
    assert_eq!(stage.heard(Need), [-20, -10, 1, 2]);
}

/// RNG-8, RNG-12.
// Covers: RNG-8, RNG-12
#[test]
fn a_replaced_leaf_stays_until_its_successor_is_a_neighbour() {
    let mut stage = Stage::new(computer());
    for who in [-2, -1, 2, 3] {
        stage.peer(who).keep = false;
        stage.join(who, &[-1, 2, 4]);
    }
    stage.run(3_000);
    stage.visit(1, false);
    stage.run(3_000);
    assert_eq!((stage.heard(Need), stage.heard(Bye)), (vec![1], vec![]));
    stage.say(1, Yes);
    stage.list(1, &[2]);
    stage.run(3_000);
    assert_eq!(stage.heard(Bye), [3]);
}

/// RNG-9.
// Covers: RNG-9
#[test]
fn an_unknown_member_nearby_is_sought_ever_less_often_and_then_dialled() {
    let mut stage = Stage::new(client());
    stage.join(2, &[1]);
    stage.run(200_000);
    let asked = stage.requests(NEAR);
    let seconds = gaps(asked.iter().map(|it| it.at / 1_000));
    assert_eq!(seconds, [1, 2, 4, 8, 16, 32, 60, 60]);
    let in_turn = [point(0), stage.position(1)].into_iter().cycle();
    assert!(
        asked
            .iter()
            .zip(in_turn)
            .all(|(it, target)| it.target == target)
    );
    stage.named = vec![1];
    stage.run(60_000);
    assert_eq!(stage.dialled(), [1]);
}

/// RNG-10.
// Covers: RNG-10
#[test]
fn a_member_checks_its_position_at_growing_intervals() {
    let mut stage = Stage::new(computer());
    LEAVES.into_iter().for_each(|who| stage.join(who, &[]));
    stage.run(1_700_000);
    let (own, mut asked) = (stage.position(0), stage.requests(NEAR));
    asked.retain(|it| it.target == own);
    let seconds = gaps(asked.iter().map(|it| it.at / 1_000));
    assert_eq!(seconds, [4, 8, 16, 32, 64, 128, 256, 512, 600]);
    assert!(sorted(asked.iter().map(|it| it.to)).len() > 1);
}

/// RNG-10.
// Covers: RNG-10
#[test]
fn a_node_dialled_without_need_is_asked_who_is_near() {
    let mut stage = Stage::ring();
    stage.connect(90, true);
    stage.connect(91, false);
    assert_eq!(stage.told(ROUTE), [90]);
    assert_eq!(stage.requests(NEAR)[0].target, stage.position(0));
}

/// RNG-11.
// Covers: RNG-11
#[test]
fn long_links_go_to_both_sides_and_to_all_distances() {
    let long_links = |settings| {
        let mut stage = Stage::sized(settings, small().links(64));
        stage.named = (-120..=120).collect();
        for who in LEAVES {
            stage.join(who, &[who - 2, who - 1, who + 1, who + 2]);
        }
        stage.run(10_000);
        stage
            .dialled()
            .into_iter()
            .for_each(|who| stage.visit(who, true));
        stage.run(500);
        assert_eq!(stage.heard(Ask), stage.dialled());
        stage.dialled()
    };
    let few = long_links(computer());
    assert!((2..=4).contains(&few.len()), "{few:?}");
    let many = long_links(with(|it| it.service(4).most(112)));
    for range in [-120..-50, -50..0, 0..50, 50..121] {
        assert!(many.iter().any(|it| range.contains(it)), "{many:?}");
    }
    assert!(many.len() >= 8, "{many:?}");
}

/// RNG-12.
// Covers: RNG-12
#[test]
fn a_link_that_neither_end_needs_is_released() {
    let mut stage = Stage::ring();
    for who in [1, 40] {
        stage.peer(who).keep = false;
        stage.list(who, &[2, 3]);
    }
    stage.run(1_000);
    assert_eq!(stage.heard(Bye), [40]);
}

/// RNG-13.
// Covers: RNG-13
#[test]
fn a_lost_member_is_left_alone_for_a_while() {
    let mut stage = Stage::ring();
    let redialled = |it: &Stage| it.dialled().contains(&1);
    stage.cut(1);
    assert_eq!(stage.run_until(90_000, redialled).unwrap() / 5_000, 6);
    stage.clear();
    stage.input(Input::Link(LinkEvent::DialFailed { peer: key(1) }));
    assert_eq!(stage.run_until(90_000, redialled).unwrap() / 5_000, 12);
}

/// RNG-13.
// Covers: RNG-13
#[test]
fn a_lost_member_that_returns_is_chosen_at_once() {
    let mut stage = Stage::ring();
    stage.cut(1);
    stage.run(1_000);
    stage.join(1, &[2, 3]);
    stage.run(2_000);
    assert!(stage.lists(1).pop().unwrap().0.keep);
}

/// RNG-13, OVL-33.
// Covers: OVL-33, RNG-13
#[test]
fn a_request_is_sent_four_times_and_then_counts_as_refused() {
    let mut stage = Stage::new(client());
    stage.visit(1, true);
    stage.run_until(200_000, |it| it.all(NEIGHBOUR).count() == 5);
    let seconds = gaps(stage.all(NEIGHBOUR).map(|it| it.at / 1_000));
    assert!(matches!(seconds[..], [2, 2, 2, (32..)]), "{seconds:?}");
    stage.say(1, No);
    stage.clear();
    let waited = stage.run_until(200_000, |it| it.heard(Need) == [1]);
    assert!(waited >= Some(30_000));
}

/// RNG-15.
// Covers: RNG-15
#[test]
fn a_member_dials_a_remembered_node_once_an_epoch_and_a_client_never() {
    for (settings, dials) in [(computer(), 1..=2), (client(), 0..=0)] {
        let mut stage = Stage::new(settings).in_ring();
        (70..80).for_each(|who| stage.keep(1, who));
        stage.run(1_000_000);
        assert!(dials.contains(&stage.dials.len()), "{:?}", stage.dials);
    }
}

/// RNG-15.
// Covers: RNG-15
#[test]
fn a_node_without_neighbours_dials_more_and_more_nodes_at_once() {
    let mut stage = Stage::new(client());
    stage.join(1, &[]);
    (70..94).for_each(|who| stage.keep(1, who));
    stage.cut(1);
    stage.run(40_000);
    let rounds: Vec<_> = stage
        .dials
        .chunk_by(|a, b| a.0 == b.0)
        .map(<[_]>::len)
        .collect();
    assert!(
        rounds[0] == 2 && rounds.iter().max() == Some(&8),
        "{rounds:?}"
    );
    assert!(stage.dials[0].0 < 1_000);
    assert!(gaps(stage.dials.iter().map(|it| it.0)).is_sorted());
}

/// OVL-10, OVL-31.
// Covers: OVL-10, OVL-31
#[test]
fn a_node_at_its_limit_refuses_ask_and_accepts_need() {
    let mut stage = Stage::new(with(|it| it.most(9))).in_ring();
    for (who, what) in [(70, Ask), (71, Ask), (72, Need), (73, Yes)] {
        stage.connect(who, false);
        stage.say(who, what);
    }
    stage.say(40, Ask);
    assert_eq!(stage.heard(Yes), [40, 70, 72]);
    assert_eq!((stage.heard(No), stage.heard(Bye)), (vec![71], vec![73]));
    assert!(!stage.told(PEERS).contains(&71));
}

/// OVL-31, OVL-32.
// Covers: OVL-31, OVL-32
#[test]
fn without_room_long_links_go_first_and_then_the_commonest_block() {
    // There is room for 15 neighbours, and eight are there.
    let mut stage = Stage::sized(computer(), small().links(20)).in_ring();
    let mut asks = |who, what, seen, rtt| {
        stage.clear();
        (stage.peer(who).seen, stage.peer(who).rtt) = (packed(seen), rtt);
        stage.connect(who, false);
        stage.say(who, what);
        stage.run(100);
        let accepted = stage.heard(Yes) == [who];
        assert!(accepted || stage.heard(No) == [who] && stage.told(PEERS).contains(&who));
        (accepted, stage.heard(Bye))
    };
    assert_eq!(asks(70, Ask, "192.0.2.1", 10), (true, vec![]));
    for who in 71..77 {
        let rtt = if who == 73 { 80 } else { 10 };
        assert_eq!(asks(who, Need, "198.51.100.1", rtt), (true, vec![]));
    }
    assert_eq!(asks(80, Need, "198.51.100.2", 10), (true, vec![70]));
    assert_eq!(asks(81, Need, "198.51.100.3", 10), (false, vec![]));
    assert_eq!(asks(82, Need, "203.0.113.1", 10), (true, vec![73]));
}

/// OVL-15.
// Covers: OVL-15
#[test]
fn a_dialled_link_of_no_more_use_is_closed() {
    let mut stage = Stage::ring();
    for who in [90, 91] {
        let record = stage.record(who, &[]);
        stage.tell(1, &made(|out| OpenFrame::meet(out, handle(0), &record)));
        stage.connect(who, true);
    }
    stage.connect(92, false);
    assert_eq!(stage.next_hop(91), Some(91));
    for (wait, closed) in [
        (14_000, &[][..]),
        (12_000, &[90]),
        (270_000, &[90]),
        (20_000, &[90, 91]),
    ] {
        stage.run(wait);
        assert_eq!(stage.closed, closed);
    }
}

/// OVL-34.
// Covers: OVL-34
#[test]
fn a_node_asks_four_times_to_be_dialled_and_starts_over_when_it_moves() {
    let mut stage = Stage::new(computer());
    stage.visit(1, true);
    stage.say(1, Need);
    for _ in 0..2 {
        stage.run(400_000);
        assert_eq!(stage.all(MEET).count(), 4);
        stage.clear();
        stage.move_to("10.0.0.9");
    }
}

/// OVL-35.
// Covers: OVL-35
#[test]
fn meet_is_passed_to_a_member_that_does_not_list_the_asker() {
    let mut stage = Stage::ring();
    let record = stage.record(1, &[]);
    for _ in 0..8 {
        stage.tell(1, &made(|out| OpenFrame::meet(out, Handle::NONE, &record)));
    }
    assert_eq!(stage.told(MEET), [-2]);
}

/// RNG-7.
#[test]
fn a_node_that_does_not_serve_also_asks_a_server() {
    let mut stage = Stage::new(client()).in_ring();
    stage.peer(90).service = 4;
    stage.visit(90, true);
    stage.run(1_000);
    assert_eq!(stage.heard(Ask), [90]);
}

/// RNG-15.
#[test]
fn after_a_mass_failure_members_from_all_over_the_ring_are_dialled() {
    let mut stage = Stage::new(computer());
    stage.named = (-120..=120).collect();
    let mut stage = stage.in_ring();
    stage.run(60_000);
    stage.named.clear();
    for who in LEAVES.into_iter().chain([40, 50, -60]) {
        stage.cut(who);
    }
    stage.run(30_000);
    let far = stage.dialled().iter().filter(|it| it.abs() > 20).count();
    assert!(far >= 8, "{:?}", stage.dialled());
}
