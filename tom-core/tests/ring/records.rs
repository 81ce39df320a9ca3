//! Peer records travel along the ring, and lead to shortcuts. Spec: overlay.

use tom_core::config::TraversalSettings;
use tom_core::wire::open::{Beat, FoundWriter};

use super::*;

/// The owners of the records with which the host answers a FIND.
fn found(stage: &mut Stage, who: Who, hop: u8) -> Vec<Who> {
    stage.clear();
    stage.tell(CLIENT, &route(1, hop, point(who), &find(who)));
    let Ok(OpenFrame::Found {
        beats, contacts, ..
    }) = OpenFrame::parse(FOUND, &stage.answer()[3..])
    else {
        panic!("FOUND")
    };
    assert_eq!(contacts.count(), 0);
    sorted(beats.map(|it| owner(&PublicKey::from_bytes(it.key).expect("a key").handle().0)))
}

/// Answers the host's latest FIND.
pub fn answer_find(stage: &mut Stage, who: Who, relays: &[Who]) {
    let request = stage.requests(FIND).pop().expect("FIND");
    let found = made(|out| {
        let mut frame = FoundWriter::start(out, 0)?;
        assert!(frame.push(&stage.record(who, relays)));
        frame.finish(|_| ())
    });
    assert_eq!(
        stage.tell(request.to, &reply(request.nonce, 9, point(who), &found)),
        USED
    );
}

/// OVL-19.
// Covers: OVL-19
#[test]
fn find_is_answered_with_the_record_or_four_near_it() {
    let mut stage = Stage::ring();
    for who in [-70, -71, 70, 71, 73, 74] {
        let keep = frame(KEEP, &stage.record(who, &[]));
        assert_eq!(stage.tell(1, &route(1, 0, point(who), &keep)), USED);
    }
    assert!(stage.told(REPLY).is_empty());
    assert_eq!(found(&mut stage, 70, 0), [70]);
    assert_eq!(found(&mut stage, 72, 0), [70, 71, 73, 74]);
    assert_eq!(found(&mut stage, 0, 9), [0]);
}

/// RNG-24.
// Covers: RNG-24
#[test]
fn a_home_answers_find_for_its_client_once_it_has_the_record() {
    let mut stage = Stage::ring();
    stage.join_as_client(70);
    stage.tell(CLIENT, &route(2, 9, point(70), &find(70)));
    assert_eq!(stage.told(ROUTE), [70]);
    stage.keep(70, 70);
    assert_eq!(found(&mut stage, 70, 9), [70]);
}

/// OVL-21, OVL-39.
// Covers: OVL-21, OVL-39
#[test]
fn a_record_goes_to_the_neighbours_at_once_and_along_the_ring_at_a_slower_pace() {
    let mut stage = Stage::new(client());
    stage.join(1, &[]);
    stage.join(2, &[]);
    assert_eq!(stage.told(KEEP), [1, 2]);
    stage.run(10_000);
    stage.sent.retain(|it| it.frame[0] != KEEP);
    stage.move_to("10.0.0.9");
    stage.run(1_000);
    assert_eq!(stage.told(KEEP), [1, 2]);
    stage.run(800_000);
    let routed = stage.requests(KEEP);
    let seconds: Vec<_> = routed.iter().map(|it| it.at / 1_000).collect();
    assert!(matches!(seconds[..], [5, 35, 485..=785]), "{seconds:?}");
    assert!(routed.iter().all(|it| it.target == point(0)));
}

const NOBODY: [Who; 0] = [];

/// To whom the host passes on a record that 1 gives it.
fn passed_on(stage: &mut Stage, who: Who, at: &str) -> Vec<Who> {
    let keep = frame(KEEP, &stage.record_at(who, &[], at));
    stage.clear();
    assert_eq!(stage.tell(1, &keep), USED);
    let copies = stage.all(KEEP).filter(|it| it.frame == keep);
    copies.map(|it| it.to).collect()
}

/// OVL-44.
// Covers: OVL-44
#[test]
fn a_small_network_hears_of_each_members_moves_at_a_limited_rate() {
    let mut stage = Stage::new(computer());
    for (who, seen) in [(1, "10.0.0.2"), (60, "10.0.0.2"), (-60, "")] {
        stage.peer(who).seen = packed(seen);
        stage.join(who, &[]);
    }
    for who in [70, 71] {
        assert_eq!(passed_on(&mut stage, who, "10.0.0.2"), NOBODY, "it is new");
    }
    stage.run(1_000);
    assert_eq!(passed_on(&mut stage, 70, "10.0.0.2 10.0.0.3"), NOBODY);
    stage.run(1_000);
    assert_eq!(passed_on(&mut stage, 70, "10.0.0.4"), [60]);
    assert_eq!(passed_on(&mut stage, 71, "10.0.0.4"), [60]);
    stage.run(7_000);
    assert_eq!(passed_on(&mut stage, 71, "10.0.0.3"), NOBODY, "too soon");
    stage.run(1_000);
    assert_eq!(
        passed_on(&mut stage, 70, "10.0.0.4"),
        NOBODY,
        "it has stayed"
    );
    assert_eq!(passed_on(&mut stage, 71, "10.0.0.5"), [60]);

    (72..88).for_each(|who| stage.keep(1, who));
    stage.run(1_000);
    assert_eq!(
        passed_on(&mut stage, 70, "10.0.0.6"),
        NOBODY,
        "it knows many"
    );
}

/// OVL-44.
// Covers: OVL-44
#[test]
fn a_node_without_neighbours_dials_a_member_where_it_has_moved() {
    let mut stage = Stage::new(client());
    stage.join(100, &[]);
    stage.join(-100, &[]);
    stage.keep(100, 100);
    stage.cut(100);
    stage.run(1_000);
    // After a restart it does not know yet that it serves.
    let record = stage.record_at(100, &[-100], "10.0.0.7");
    assert_eq!(stage.tell(-100, &frame(KEEP, &record)), USED);
    stage.cut(-100);
    stage.clear();
    stage.run(150_000);
    let dials = stage.dials.iter().filter(|(_, who, _)| *who == 100);
    let mut places: Vec<_> = dials.map(|(.., place)| place.clone()).collect();
    places.dedup();
    assert_eq!(places, [packed("10.0.0.7")]);
}

/// OVL-41.
// Covers: OVL-41
#[test]
fn a_record_names_the_homes_with_the_best_first() {
    let mut stage = Stage::new(client());
    for (who, rtt) in [(-2, 400), (-1, 60), (1, 400), (2, 10), (40, 2)] {
        stage.peer(who).rtt = rtt;
        stage.join(who, &[]);
        stage.keep(who, who);
    }
    stage.run(5_000);
    let record = Beat::parse(&stage.all(KEEP).last().unwrap().frame[3..]).unwrap();
    let relays: Vec<_> = record.relays.unwrap().map(|it| it.key).collect();
    assert_eq!(relays, [2, -1].map(|who| *key(who).as_bytes()));
}

/// OVL-22, OVL-23.
// Covers: OVL-22, OVL-23
#[test]
fn after_two_lost_copies_the_destination_or_its_relays_are_dialled() {
    for (relays, dialled) in [(&[][..], &[70][..]), (&[71, 72, 73], &[71, 72])] {
        let mut stage = Stage::ring();
        stage.send_one_way(70);
        stage.run_until(30_000, |it| !it.requests(FIND).is_empty());
        assert_eq!(stage.copies().len(), 3, "no copy waits for the answer");
        answer_find(&mut stage, 70, relays);
        assert_eq!(stage.dialled(), dialled);
        stage.clear();
        stage.connect(dialled[0], true);
        stage.run_until(10_000, |it| !it.copies().is_empty());
        assert_eq!(stage.copies()[0].0, dialled[0]);
    }
}

/// The host talks to 70, and has dialled its home, 71.
fn conversation(settings: Settings) -> Stage {
    let mut stage = Stage::new(settings).in_ring();
    for _ in 0..4 {
        stage.send(70);
        stage.prove();
    }
    answer_find(&mut stage, 70, &[71, 72]);
    assert_eq!(stage.dialled(), [71]);
    stage.connect(71, true);
    stage.send(70);
    stage
}

/// OVL-22.
// Covers: OVL-22
#[test]
fn a_conversation_over_several_relays_moves_to_the_recipients_home() {
    assert_eq!(conversation(computer()).copies().pop().unwrap().0, 71);
}

/// NAT-28.
// Covers: NAT-28
#[test]
fn the_relay_stays_linked_for_as_long_as_the_direct_link() {
    let mut stage = conversation(computer().traversal(Some(TraversalSettings::default())));
    // The offer of a punch is proven too.
    for (_, envelope) in stage.copies() {
        let proof = stage.answers_to(&envelope);
        stage.tell(71, &proof);
    }
    stage.connect(70, false);
    stage.run(400_000);
    assert!(stage.closed.is_empty());
    stage.cut(70);
    stage.run(20_000);
    assert_eq!(stage.closed, [71]);
}

/// OVL-24.
// Covers: OVL-24
#[test]
fn an_absent_destination_is_sought_ever_less_often() {
    let mut stage = Stage::ring();
    stage.send(70);
    for n in 1..=4 {
        stage.run_until(600_000, |it| it.requests(FIND).len() == n);
        answer_find(&mut stage, 71, &[]);
    }
    let waits = gaps(stage.requests(FIND).iter().map(|it| it.at));
    assert!(
        matches!(waits[..], [(10_000..), (30_000..), (90_000..)]),
        "{waits:?}"
    );
}

/// OVL-42.
// Covers: OVL-42
#[test]
fn find_is_repeated_over_other_links_until_the_record_comes() {
    let mut stage = Stage::ring();
    stage.input(Input::Command(Command::LookUp(handle(70))));
    stage.run(2_500);
    answer_find(&mut stage, 71, &[]);
    stage.run(2_500);
    answer_find(&mut stage, 70, &[]);
    stage.run(10_000);
    let hops: Vec<_> = stage.requests(FIND).iter().map(|it| it.to).collect();
    assert!(
        matches!(hops[..], [50, other, 50] if other != 50),
        "{hops:?}"
    );
}
