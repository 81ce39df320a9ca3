//! A node sets its anchor, and reads those of others. Spec: presence, "Owners" and "Reading".

use tom_core::error::{Misuse, Refusal};
use tom_core::report::AnchorReport;
use tom_core::time::UnixTime;

use super::*;

/// The observers of 70.
const OBSERVERS: [Who; 8] = [66, 67, 68, 69, 71, 72, 73, 74];

fn with_homes(settings: Settings) -> Stage {
    let mut stage = alone(settings);
    stage.join(1, &[]);
    stage.join(2, &[]);
    stage
}

fn set(stage: &mut Stage, state: u8) -> Verdict {
    stage.input(Input::Command(Command::SetAnchor([state; 32])))
}

fn start_reading(stage: &mut Stage, of: Who) -> Verdict {
    stage.input(Input::Command(Command::ReadAnchor(key(of))))
}

/// The versions and states that the host has signed.
fn signed(stage: &Stage) -> Vec<(u32, u8)> {
    sorted(
        stage
            .shown(0)
            .iter()
            .filter_map(|it| it.2.claims[0])
            .map(|it| (it.version, it.state[0])),
    )
}

fn reader() -> Stage {
    let mut stage = alone(client()).in_ring();
    stage.named = OBSERVERS.to_vec();
    for who in OBSERVERS {
        let days = who as u16 - 60;
        stage.peer(who).entry = Some(Presence {
            first: TODAY - days,
            days,
            ..entry(70, &[claim(70, TODAY, 1, 1)])
        });
    }
    stage
}

/// Reads the anchor of 70, while every dial succeeds. Also returns the seconds that it took.
fn read(stage: &mut Stage) -> (AnchorReport, u64) {
    let start = stage.now;
    assert_eq!(start_reading(stage, 70), USED);
    while !stage.events.contains(&Event::AnchorRead { peer: key(70) }) {
        assert!(stage.node.anchor(&key(70)).is_none() && stage.now < start + 31_000);
        stage.run(250);
        for (_, who, _) in std::mem::take(&mut stage.dials) {
            stage.connect(who, true);
        }
    }
    (
        stage.node.anchor(&key(70)).expect("a report"),
        (stage.now - start) / 1_000,
    )
}

// Covers: PRS-4, MRT-3
#[test]
fn a_node_claims_at_its_homes_at_once_and_then_hourly() {
    let mut stage = with_homes(client());
    stage.peer(1).entry = Some(entry(0, &[claim(0, TODAY, 0, 0)]));
    stage.join_as_client(CLIENT);
    stage.run(80 * MINUTE);
    let claims = stage.shown(0);
    assert!(claims[0].0 <= 30_000);
    assert!(matches!(
        gaps(claims.iter().map(|it| it.0 / MINUTE))[..],
        [45..=75]
    ));
    assert!(
        claims
            .iter()
            .all(|it| it.2 == entry(0, &[claim(0, TODAY, 0, 0)]))
    );
    assert_eq!(
        [stage.told(PRESENCE), stage.told(PRESENCE_ASK)],
        [[1, 2]; 2]
    );

    let mut member = ring();
    member.skip(20 * MINUTE);
    assert_eq!(member.held(0).days, 1);
}

/// PRS-4.
// Covers: PRS-4
#[test]
fn a_new_anchor_goes_to_all_observers_and_is_repeated_until_a_home_shows_it() {
    let mut stage = alone(client()).in_ring();
    set(&mut stage, 7);
    stage.run(20_000);
    assert_eq!(stage.told(PRESENCE), [-60, -2, -1, 1, 2, 40, 50]);
    let home = stage.shown(0).pop().unwrap().1;
    stage.peer(home).entry = Some(entry(0, &[claim(0, TODAY, 1, 7)]));
    stage.run(5 * MINUTE);
    assert_eq!(
        gaps(stage.shown(0).iter().map(|it| it.0)),
        [2_000, 4_000, 8_000, 16_000]
    );
    assert_eq!(stage.shown(0).len(), 7 + 4 * 2);
}

/// PRS-4, PRS-5.
// Covers: PRS-4, PRS-5
#[test]
fn a_node_adopts_its_own_later_anchor() {
    let mut stage = with_homes(client().durable(true));
    for (signer, version, state) in [(0, 5, 7), (0, 4, 8), (0, 5, 9), (1, 6, 9)] {
        stage.show(1, entry(0, &[claim(signer, TODAY - 1, version, state)]));
    }
    stage.skip(2 * HOUR);
    assert_eq!(signed(&stage), [(5, 7)]);
    stage.clear();
    stage.restart(0);
    stage.join(1, &[]);
    stage.run(5_000);
    assert_eq!(signed(&stage), [(5, 7)]);
}

/// PRS-6.
#[test]
fn empty_answers_count_only_if_half_of_the_observers_answer() {
    for (members, signs) in [(2, true), (3, false)] {
        let mut stage = alone(client());
        for who in 1..=members {
            stage.peer(who).observes = who == 1;
            stage.join(who, &[]);
        }
        set(&mut stage, 7);
        stage.run(MINUTE);
        assert_eq!(signed(&stage) == [(1, 7)], signs);
    }
}

/// PRS-6.
#[test]
fn a_node_signs_no_anchor_before_an_observer_has_told_it_the_version() {
    let mut stage = with_homes(client());
    (stage.peer(1).observes, stage.peer(2).observes) = (false, false);
    assert_eq!(set(&mut stage, 7), USED);
    stage.run(150_000);
    assert_eq!(set(&mut stage, 8), USED);
    // Version 0 claims only that the node is there.
    assert_eq!(signed(&stage), [(0, 0)]);
    stage.peer(2).observes = true;
    stage.peer(2).entry = Some(entry(0, &[claim(0, TODAY, 5, 1)]));
    stage.run(MINUTE);
    assert!(stage.events.contains(&Event::AnchorSet { version: 6 }));
    assert_eq!(signed(&stage), [(0, 0), (5, 1), (6, 8)]);
}

/// PRS-6.
#[test]
fn an_anchor_is_signed_only_once_it_is_stored_and_its_version_is_never_reused() {
    let mut stage = with_homes(client().durable(true));
    stage.disk_works = false;
    set(&mut stage, 7);
    stage.run(21 * MINUTE);
    assert_eq!(signed(&stage), [(0, 0)]);
    assert_eq!(set(&mut stage, 9), USED);
    stage.disk_works = true;
    stage.run(MINUTE);
    stage.restart(0);
    stage.join(1, &[]);
    set(&mut stage, 8);
    stage.run(5_000);
    assert_eq!(signed(&stage), [(0, 0), (1, 9), (2, 8)]);
}

/// PRS-5, PRS-6.
// Covers: PRS-5
#[test]
fn a_version_that_proves_to_be_taken_while_it_is_stored_is_not_signed() {
    let mut stage = with_homes(client().durable(true));
    stage.disk_works = false;
    set(&mut stage, 7);
    stage.run(5_000);
    stage.show(1, entry(0, &[claim(0, TODAY, 1, 3)]));
    stage.disk_works = true;
    stage.run(2 * MINUTE);
    assert_eq!(signed(&stage), [(1, 3), (2, 7)]);
}

/// PRS-5, PRS-6.
// Covers: PRS-5
#[test]
fn a_restart_does_not_revive_a_version_that_proved_to_be_taken() {
    let mut stage = with_homes(client().durable(true));
    stage.disk_works = false;
    set(&mut stage, 7);
    stage.run(5_000);
    stage.show(1, entry(0, &[claim(0, TODAY, 1, 3)]));
    stage.cut(1);
    stage.cut(2);
    stage.disk_works = true;
    stage.run(2 * MINUTE);
    stage.restart(0);
    stage.join(1, &[]);
    stage.run(21 * MINUTE);
    assert!(!signed(&stage).contains(&(1, 7)));
}

/// PRS-6.
#[test]
fn the_last_version_has_no_successor() {
    let mut stage = with_homes(client());
    stage.peer(1).entry = Some(entry(0, &[claim(0, TODAY, u32::MAX, 1)]));
    set(&mut stage, 7);
    stage.run(2 * MINUTE);
    assert_eq!(signed(&stage), [(u32::MAX, 1)]);
}

/// PRS-13, PRS-14.
// Covers: PRS-13, PRS-14
#[test]
fn a_reader_asks_eight_observers_and_one_is_enough_for_the_latest_version() {
    let mut stage = reader();
    stage.peer(66).entry = None;
    stage.peer(74).entry.as_mut().unwrap().claims[0] = Some(claim(70, TODAY, 2, 9));
    let (report, seconds) = read(&mut stage);
    assert_eq!(
        (report.version, report.state, report.evidence),
        (2, [9; 32], None)
    );
    assert_eq!((report.answered, report.agree, report.days), (8, 1, 11));
    assert_eq!(
        report.known_since,
        Some(UnixTime::from_secs(u64::from(TODAY - 11) * 86_400))
    );
    assert!(seconds < 5 && stage.told(PRESENCE).is_empty());
    let near = stage.requests(NEAR);
    assert!(sorted(near.iter().filter(|it| it.hop == 0).map(|it| it.to)).ends_with(&OBSERVERS));
}

/// PRS-13.
// Covers: PRS-13
#[test]
fn a_silent_or_misplaced_observer_gives_way_to_the_next() {
    let mut stage = reader();
    stage.peer(68).observes = false;
    stage.seen_in(69, 1);
    let (report, seconds) = read(&mut stage);
    assert_eq!((report.answered, report.agree), (8, 6));
    assert!((5..10).contains(&seconds), "{seconds}");
}

/// PRS-13.
// Covers: PRS-13
#[test]
fn a_reading_among_silent_members_ends() {
    let mut stage = Stage::sized(client(), small().links(64)).in_ring();
    stage.named = (10..120).collect();
    assert_eq!(read(&mut stage).0.answered, 0);
    assert!(stage.used(TableName::Links) <= 8 + 32);
}

/// PRS-13.
// Covers: PRS-13
#[test]
fn a_reader_that_observes_counts_itself_unless_it_is_cut_off() {
    for (observes, answered) in [(true, 3), (false, 0)] {
        let mut stage = with_homes(computer());
        stage.run(5_000);
        (stage.peer(1).observes, stage.peer(2).observes) = (observes, observes);
        assert_eq!(read(&mut stage).0.answered, answered);
    }
}

/// PRS-14.
// Covers: PRS-14
#[test]
fn a_reader_that_finds_two_states_tells_the_observers_without_evidence() {
    let claims = [1, 1, 2].map(|state| claim(70, TODAY, 1, state));
    for (held, told) in [(&claims[2..], 8), (&claims[..], 7)] {
        let mut stage = reader();
        stage.peer(74).entry = Some(entry(70, held));
        let evidence = read(&mut stage).0.evidence.unwrap();
        assert!(claims.iter().all(|it| evidence.contains(it)));
        assert_eq!(stage.told(PRESENCE), OBSERVERS[..told]);
        assert!(
            stage
                .shown(70)
                .iter()
                .all(|it| it.2.claims[1..] == evidence.map(Some))
        );
    }
}

#[test]
fn eight_readings_run_at_once_and_the_oldest_report_makes_room() {
    let mut stage = with_homes(client());
    assert!(
        (70..78)
            .chain([70])
            .all(|of| start_reading(&mut stage, of) == USED)
    );
    assert!(matches!(start_reading(&mut stage, 78), Verdict::Refused(_)));
    assert!(matches!(set(&mut stage, 1), Verdict::Refused(_)));
    stage.run(5_000);
    assert_eq!(set(&mut stage, 1), USED);
    assert_eq!(
        [70, 71].map(|of| stage.node.anchor(&key(of)).is_some()),
        [false, true]
    );
    assert_eq!(stage.used(TableName::Readings), 8);
}

/// PRS-3.
// Covers: PRS-3
#[test]
fn anchors_need_the_open_network_and_wall_time() {
    let mut village = crate::common::Village::of(1, 1);
    village.add_clockless(computer());
    for command in [Command::SetAnchor([1; 32]), Command::ReadAnchor(key(1))] {
        let verdicts = [0, 1].map(|at| village.input(at, Input::Command(command)));
        assert_eq!(
            verdicts,
            [Refusal::Misuse(Misuse::NotOpen), Refusal::NoClock].map(Verdict::Refused)
        );
    }
    village.input(
        1,
        crate::common::up(link(1), key(1), Default::default(), false),
    );
    let forged = bytes(RoleFrame::Presence(entry(1, &[claim(2, TODAY, 1, 1)])));
    assert_eq!(village.inject(1, link(1), &forged), USED);
    assert_eq!(village.used(1, TableName::Presence), 0);
}

// Covers: MRT-3
#[test]
fn a_claim_that_no_home_shows_is_repeated_at_doubling_intervals() {
    let mut stage = with_homes(client());
    stage.run(6 * MINUTE);
    let claims = sorted(stage.shown(0).iter().map(|it| it.0 / 1_000));
    assert_eq!(claims, [20, 40, 80, 160, 320]);
    let questions = sorted(stage.all(PRESENCE_ASK).map(|it| it.at / 1_000));
    assert_eq!(questions, claims);
}

// Covers: MRT-5
#[test]
fn an_anchor_is_confirmed_by_more_than_half_of_the_answers_unless_its_version_is_0() {
    for (version, holders, confirmed) in [(1, 5, true), (1, 4, false), (0, 8, false)] {
        let mut stage = reader();
        for (n, who) in OBSERVERS.into_iter().enumerate() {
            let held = if n < holders { version } else { 0 };
            let entry = stage.peer(who).entry.as_mut().unwrap();
            entry.claims[0] = Some(claim(70, TODAY, held, held as u8));
        }
        let (report, _) = read(&mut stage);
        assert_eq!((report.version, report.confirmed), (version, confirmed));
    }
}
