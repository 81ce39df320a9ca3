//! Neighbours tell each other their lists. Spec: ring, "Lists".

use super::*;

/// RNG-16.
// Covers: RNG-16
#[test]
fn a_list_names_neighbours_and_outsiders_but_no_friends() {
    let listed = |settings| {
        let mut stage = Stage::new(settings);
        stage.join(1, &[]);
        stage.join(2, &[]);
        stage.join_as_client(70);
        stage.peer(80).features = 0;
        stage.connect(80, false);
        stage.connect(90, true);
        sorted(stage.listed())
    };
    assert_eq!(
        listed(computer()),
        [(1, true), (2, true), (70, false), (80, false)]
    );
    assert_eq!(listed(client()), [(70, false), (80, false)]);
    assert_eq!(listed(computer().profile(Profile::Leaf)), []);
}

/// RNG-17.
// Covers: RNG-17
#[test]
fn a_new_neighbour_gets_the_whole_list_and_then_only_changes() {
    let mut stage = Stage::ring();
    stage.join_as_client(70);
    stage.run(30_000);
    stage.cut(40);
    stage.run(30_000);
    let lists = stage.lists(70);
    assert_eq!(
        (lists[0].0.version, lists[0].1.len()),
        (0, 0),
        "after HELLO"
    );
    assert_eq!((lists[1].0.since, lists[1].1.len()), (0, 8));
    assert!(lists.windows(2).all(|it| it[1].0.since == it[0].0.version));
    let (slot, _) = lists[1]
        .1
        .iter()
        .find(|(_, it)| owner(&it.head.to_be_bytes()) == 40)
        .unwrap();
    assert_eq!(lists.last().unwrap().1, [(*slot, Listed::default())]);
}

/// RNG-17.
// Covers: RNG-17
#[test]
fn leaves_hear_of_a_change_at_once_and_others_in_batches() {
    let mut stage = Stage::ring();
    stage.run(200_000);
    stage.join_as_client(70);
    stage.run(1_000);
    stage.clear();
    stage.cut(70);
    stage.run(600);
    assert_eq!(stage.told(LINKS), LEAVES);
    stage.run(25_000);
    assert_eq!(stage.told(LINKS).len(), 8);
}

/// RNG-17.
// Covers: RNG-17
#[test]
fn an_unchanged_list_costs_one_empty_frame_an_epoch() {
    let mut stage = Stage::ring();
    stage.run(60_000);
    stage.clear();
    stage.run(800_000);
    let lists = stage.lists(40);
    assert!(
        matches!(&lists[..], [(head, slots)] if head.since == head.version && slots.is_empty()),
        "{lists:?}"
    );
}

/// RNG-18.
// Covers: RNG-18
#[test]
fn a_list_counts_as_yes_or_is_answered_with_bye() {
    let mut stage = Stage::new(client());
    stage.visit(1, true);
    stage.run(500);
    assert_eq!(stage.list(1, &[]), USED);
    stage.connect(90, false);
    assert_eq!(stage.list(90, &[]), Verdict::Dropped(DropReason::WrongLink));
    assert_eq!(stage.heard(Bye), [90]);
    assert_eq!(stage.node.network_status().neighbours, 1);
}

/// RNG-18.
// Covers: RNG-18
#[test]
fn slots_change_or_replace_a_list_and_an_older_version_is_ignored() {
    let mut stage = Stage::ring();
    let all = [70, 71, 72];
    all.into_iter()
        .for_each(|who| stage.peer(who).member = false);
    let mut named_after = |versions, slot| {
        assert_eq!(stage.links(-60, versions, false, &[slot]), USED);
        all.map(|who| stage.next_hop(who) == Some(-60))
    };
    assert_eq!(named_after((1, 2), (5, 70)), [true, false, false]);
    assert_eq!(named_after((2, 3), (111, 71)), [true, true, false]);
    assert_eq!(named_after((0, 2), (0, 72)), [true, true, false]);
    assert_eq!(named_after((3, 4), (5, 72)), [false, true, true]);
    assert_eq!(named_after((0, 5), (0, 70)), [true, false, false]);
}

/// RNG-18.
// Covers: RNG-18
#[test]
fn after_a_gap_the_list_is_asked_for_until_it_comes() {
    let mut stage = Stage::ring();
    let requests = |it: &Stage| it.lists(40).iter().filter(|it| it.0.resend).count();
    stage.links(40, (2, 3), false, &[]);
    stage.links(40, (3, 4), false, &[]);
    assert!(stage.run_until(80_000, |it| requests(it) == 3).is_some());
    stage.links(40, (0, 4), false, &[]);
    stage.run(60_000);
    assert_eq!(requests(&stage), 3);
}

/// RNG-18.
// Covers: RNG-18
#[test]
fn resend_is_answered_with_the_whole_list() {
    let mut stage = Stage::ring();
    stage.links(40, (1, 1), true, &[]);
    stage.run(25_000);
    let (head, slots) = stage.lists(40).remove(0);
    assert_eq!((head.since, slots.len()), (0, 8));
}
