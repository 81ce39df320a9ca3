//! A ring without room. Spec: ring, "No room".

use super::*;

const MINUTE: u64 = 60_000;
const NEAREST: Who = 3;
const FULL: [Who; 3] = [-40, NEAREST, 50];

/// Lets time pass. Every dial succeeds, every idle link may close, and only `with_room` says YES.
fn run_refused(stage: &mut Stage, span: u64, with_room: Option<Who>) {
    let end = stage.now + span;
    let mut dials = stage.dials.len();
    let mut words = stage.all(NEIGHBOUR).count();
    while stage.now < end {
        stage.run(500);
        let dialled: Vec<Who> = stage.dials[dials..].iter().map(|dial| dial.1).collect();
        dials = stage.dials.len();
        for who in dialled {
            stage.visit(who, true);
        }
        let new: Vec<Sent> = stage.all(NEIGHBOUR).skip(words).cloned().collect();
        words += new.len();
        for need in new.iter().filter(|sent| sent.frame[3] == Need as u8) {
            if with_room == Some(need.to) {
                stage.say(need.to, Yes);
                stage.list(need.to, &FULL);
            } else {
                stage.say(need.to, No);
            }
        }
    }
}

/// A node that all members have refused for three minutes. Its driver has closed the link to its seed.
fn refused() -> Stage {
    let mut stage = Stage::new(client());
    stage.named = FULL.into();
    stage.visit(50, true);
    run_refused(&mut stage, 3 * MINUTE, None);
    stage.cut(50);
    run_refused(&mut stage, MINUTE, None);
    stage.clear();
    stage
}

/// RNG-33, RNG-34, RNG-35.
// Covers: RNG-32, RNG-33, RNG-34, RNG-35
#[test]
fn a_node_that_finds_no_room_says_so_and_dials_once_in_ten_minutes() {
    let mut stage = refused();
    run_refused(&mut stage, 40 * MINUTE, None);
    assert!((3..=5).contains(&stage.dials.len()), "{:?}", stage.dials);
    assert!(!stage.closed.contains(&NEAREST));
    assert!(stage.node.network_status().no_room);
}

/// RNG-33.
// Covers: RNG-32, RNG-33, RNG-34, RNG-35
#[test]
fn a_node_that_waits_sends_through_its_nearest_member() {
    let mut stage = refused();
    stage.visit(50, true);
    stage.send(70);
    assert_eq!(stage.told(ENVELOPE), [NEAREST]);
    assert!(stage.told(REACH).is_empty());
}

/// RNG-34.
// Covers: RNG-32, RNG-33, RNG-34, RNG-35
#[test]
fn a_node_that_waits_soon_finds_room_that_has_become_free_and_a_new_member() {
    for with_room in [NEAREST, -9] {
        let mut stage = refused();
        stage.named = sorted(FULL.into_iter().chain([with_room]));
        run_refused(&mut stage, MINUTE + 5_000, Some(with_room));
        let status = stage.node.network_status();
        assert_eq!((status.homes, status.no_room), (1, false), "{with_room}");
    }
}

/// RNG-34.
// Covers: RNG-32, RNG-33, RNG-34, RNG-35
#[test]
fn a_node_comes_back_ever_more_slowly_to_a_member_that_closes_its_link() {
    let mut stage = refused();
    stage.visit(50, true);
    let mut is_linked = true;
    for _ in 0..90 {
        if is_linked {
            stage.cut(NEAREST);
        }
        let before = stage.dials.len();
        run_refused(&mut stage, MINUTE / 3, None);
        is_linked = stage.dials[before..].iter().any(|dial| dial.1 == NEAREST);
    }
    let dials = stage.dials.iter().filter(|dial| dial.1 == NEAREST);
    let pauses = gaps(dials.map(|dial| dial.0));
    assert!(pauses.len() <= 8, "{pauses:?}");
    assert!(pauses.last() >= Some(&(8 * MINUTE)), "{pauses:?}");
}

/// OVL-10, OVL-32.
#[test]
fn a_full_member_drops_a_node_with_a_nearer_home_for_one_without_any() {
    // There is room for 15 neighbours, and eight are there.
    let mut stage = Stage::sized(computer(), small().links(20)).in_ring();
    for who in (70..76).chain([-70, 80, 81]) {
        stage.peer(who).member = false;
    }
    for who in (70..76).chain([-70]) {
        stage.join_as_client(who);
    }
    // The leaf is nearer than the host to 72, and further from -70. It also is a home of 81.
    stage.list(2, &[0, 1, 3, 4, 72, -70, 81]);
    stage.clear();
    stage.connect(81, false);
    stage.say(81, Need);
    stage.say(81, Need);
    assert_eq!((stage.heard(No), stage.heard(Bye)), (vec![81], vec![]));
    assert_eq!(stage.all(PEERS).filter(|sent| sent.to == 81).count(), 1);

    stage.connect(80, false);
    stage.say(80, Need);
    assert_eq!((stage.heard(Yes), stage.heard(Bye)), (vec![80], vec![72]));

    stage.connect(82, false);
    stage.say(82, Need);
    assert_eq!(stage.heard(No), [81, 82]);
}
