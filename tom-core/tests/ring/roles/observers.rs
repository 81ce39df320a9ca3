//! The entries that a member keeps. Spec: presence, "Frames" and "Observers".

use super::*;

/// An identity that the host observes in its ring.
const OWNER: Who = 3;

/// An entry with today's claim and no anchor.
fn present(who: Who) -> Presence {
    entry(who, &[claim(who, TODAY, 0, 0)])
}

/// The host as a member of a small ring, with room for so many entries. Its leaf is 1.
fn small_ring(entries: u32) -> Stage {
    let mut stage = alone(with(|it| it.peers(2 * entries)));
    stage.join(1, &[]);
    stage.join_as_client(CLIENT);
    stage.run(10_000);
    stage
}

fn has(stage: &mut Stage, who: Who) -> bool {
    stage.held(who) != entry(who, &[])
}

/// An owner calls with its claim. Returns whether the host then has an entry.
fn calls(stage: &mut Stage, who: Who, day: u16) -> bool {
    stage.connect(who, false);
    assert_eq!(stage.show(who, entry(who, &[claim(who, day, 0, 0)])), USED);
    stage.cut(who);
    stage.now += 500;
    has(stage, who)
}

/// Returns the days since `first`, and `days`, after a vote for these two.
fn vote(stage: &mut Stage, from: Who, ago: u16, days: u16) -> (u16, u16) {
    stage.show(
        from,
        Presence {
            first: TODAY - ago,
            days,
            ..present(OWNER)
        },
    );
    let held = stage.held(OWNER);
    (TODAY - held.first, held.days)
}

/// PRS-2.
// Covers: PRS-2
#[test]
fn questions_count_as_requests_and_entries_as_peer_records() {
    let mut stage = ring();
    let limited = Verdict::Dropped(DropReason::RateLimited);
    for _ in 0..32 {
        assert_eq!(stage.held(OWNER), entry(OWNER, &[]));
    }
    assert_eq!(stage.tell(CLIENT, &frame(PRESENCE_ASK, &[0; 32])), limited);
    assert_eq!(stage.tell(CLIENT, &find(70)), limited);
    for _ in 0..64 {
        assert_eq!(stage.show(40, entry(OWNER, &[])), USED);
    }
    assert_eq!(stage.show(40, present(OWNER)), limited);
    assert_eq!(
        stage.tell(40, &frame(KEEP, &stage.record(70, &[]))),
        limited
    );
}

/// PRS-3.
// Covers: PRS-3
#[test]
fn one_bad_claim_spoils_its_frame() {
    let mut stage = ring();
    let (good, early) = (claim(OWNER, TODAY, 1, 1), claim(OWNER, TODAY + 1, 1, 1));
    stage.skip(16 * HOUR - 6 * MINUTE);
    for (bad, reason) in [
        (early, DropReason::StaleBeat),
        (claim(4, TODAY, 1, 1), DropReason::BadBeat),
        (
            Claim {
                day: TODAY - 1,
                ..good
            },
            DropReason::BadBeat,
        ),
        (Claim { version: 2, ..good }, DropReason::BadBeat),
        (
            Claim {
                state: [2; 32],
                ..good
            },
            DropReason::BadBeat,
        ),
    ] {
        assert_eq!(
            stage.show(1, entry(OWNER, &[good, good, bad])),
            Verdict::Dropped(reason)
        );
    }
    let weak = Presence {
        key: [0; 32],
        ..present(OWNER)
    };
    assert_eq!(stage.show(1, weak), Verdict::Dropped(DropReason::BadBeat));
    assert!(!has(&mut stage, OWNER));
    stage.run(MINUTE);
    assert_eq!(stage.show(1, entry(OWNER, &[early])), USED);
}

/// PRS-7.
// Covers: PRS-7
#[test]
fn a_member_observes_four_sectors_on_each_side_or_all_of_a_small_ring() {
    let mut stage = messages::nearest_to_one();
    stage.peer(CLIENT).features |= 1 << 4;
    stage.vitals(CLIENT);
    assert_eq!(
        [-70, -39, 39, 70].map(|it| calls(&mut stage, it, TODAY)),
        [false, true, true, false]
    );
    stage.list(10, &[2, 3, 4, 5]);
    assert!(
        calls(&mut stage, 25, TODAY),
        "a false list does not shrink it"
    );
    assert!(calls(&mut small_ring(16), 127, TODAY));
    assert!(!calls(&mut alone(client()).in_ring(), OWNER, TODAY));
}

/// PRS-8.
#[test]
fn only_the_owner_or_a_leaf_starts_an_entry_and_anybody_adds_to_it() {
    let mut stage = ring();
    for (from, starts) in [(CLIENT, false), (40, false), (2, true)] {
        stage.show(from, present(OWNER));
        assert_eq!(has(&mut stage, OWNER), starts);
    }
    let newer = entry(OWNER, &[claim(OWNER, TODAY, 1, 1)]);
    stage.show(CLIENT, newer);
    assert_eq!(
        stage.held(OWNER),
        Presence {
            first: TODAY,
            days: 1,
            ..newer
        }
    );
}

/// PRS-8.
#[test]
fn a_day_counts_once_and_only_on_that_day() {
    let mut stage = ring();
    for (today, before) in [(TODAY, 0), (TODAY + 30, 1)] {
        for (day, more) in [(today - 1, 0), (today, 1), (today, 1)] {
            assert!(calls(&mut stage, OWNER, day));
            let held = stage.held(OWNER);
            assert_eq!((held.first, held.days), (TODAY, before + more));
        }
        stage.skip(30 * DAY);
    }
}

/// PRS-9.
#[test]
fn the_latest_claim_is_current_and_the_first_conflict_is_evidence() {
    let mut stage = ring();
    // A claim's age, version and state, and the rows whose claims are held after it.
    let rows: [(u16, u32, u8, &[usize]); 10] = [
        (41, 9, 1, &[]),
        (40, 0, 1, &[1]),
        (5, 0, 2, &[1]),
        (5, 2, 1, &[3]),
        (0, 1, 1, &[3]),
        (4, 2, 1, &[5]),
        (6, 2, 1, &[5]),
        (0, 2, 2, &[5, 5, 7]),
        (9, 3, 3, &[8, 5, 7]),
        (0, 3, 4, &[8, 5, 7]),
    ];
    let claims = rows.map(|(ago, version, state, _)| claim(OWNER, TODAY - ago, version, state));
    for (n, (.., held)) in rows.iter().enumerate() {
        stage.show(1, entry(OWNER, &[claims[n]]));
        let held: Vec<_> = held.iter().map(|it| claims[*it]).collect();
        assert_eq!(
            stage.held(OWNER).claims,
            entry(OWNER, &held).claims,
            "row {n}"
        );
    }
    assert_eq!(stage.node.vital_signs().evidence, 1);
}

/// PRS-10.
#[test]
fn two_leaves_vouch_for_a_new_entry() {
    let mut stage = ring();
    for from in [1, 1, 40, CLIENT] {
        assert_eq!(vote(&mut stage, from, 100, 500), (0, 1));
    }
    assert_eq!(vote(&mut stage, 2, 100, 0), (0, 1));
    assert_eq!(vote(&mut stage, 2, 20, 9), (20, 9));
    assert_eq!(vote(&mut stage, 2, 20, 500), (20, 21));
    for from in LEAVES {
        assert_eq!(vote(&mut stage, from, 2, 2), (20, 21));
    }
}

/// PRS-10.
#[test]
fn after_an_hour_it_takes_three_leaves() {
    let mut stage = ring();
    stage.show(1, present(OWNER));
    stage.hours(1);
    assert_eq!(
        [1, 2, -1].map(|it| vote(&mut stage, it, 20, 9)),
        [(0, 1), (0, 1), (20, 9)]
    );
}

/// PRS-11.
// Covers: PRS-11
#[test]
fn a_change_goes_to_the_leaves_that_lack_it() {
    let mut stage = ring();
    // Its own first claim goes to all leaves.
    stage.run(30_000);
    stage.clear();
    for receivers in [&[-2, -1, 2][..], &[]] {
        stage.show(
            1,
            Presence {
                first: TODAY,
                days: 1,
                ..present(OWNER)
            },
        );
        stage.run(5_000);
        assert_eq!(stage.told(PRESENCE), receivers);
        stage.clear();
    }
}

/// PRS-11.
// Covers: PRS-11
#[test]
fn a_new_leaf_gets_all_entries_four_at_a_time_and_again_after_six_hours() {
    let mut stage = small_ring(32);
    assert!((10..20).all(|it| calls(&mut stage, it, TODAY)));
    stage.run(10_000);
    stage.join(2, &[1]);
    let start = stage.now;
    let seconds = |stage: &Stage| {
        let all = (10..20)
            .flat_map(|it| stage.shown(it))
            .filter(|it| it.1 == 2);
        all.map(|it| (it.0 - start) / 1_000).collect::<Vec<_>>()
    };
    stage.run(6 * HOUR + 4 * MINUTE);
    assert_eq!(
        seconds(&stage),
        [300, 300, 300, 300, 302, 302, 302, 302, 304, 304]
    );
    stage.run(2 * MINUTE);
    assert_eq!(seconds(&stage).len(), 20);
}

/// PRS-11.
// Covers: PRS-11
#[test]
fn a_new_leaf_gets_what_it_already_has_only_after_six_hours() {
    let mut stage = small_ring(32);
    stage.join(2, &[1]);
    stage.run(10_000);
    let times = |stage: &Stage, owner| stage.shown(owner).iter().filter(|it| it.1 == 2).count();
    // Until the leaf has sent an entry, it may be dropping those of this node.
    assert!(calls(&mut stage, 10, TODAY));
    stage.run(10_000);
    let known = Presence {
        first: TODAY,
        days: 1,
        ..present(11)
    };
    stage.show(2, known);
    assert!(calls(&mut stage, 12, TODAY));
    stage.run(10_000);
    assert_eq!(times(&stage, 12), 1);
    stage.clear();
    stage.run(10 * MINUTE);
    assert_eq!([10, 11, 12].map(|it| times(&stage, it)), [1, 0, 0]);
    stage.run(6 * HOUR);
    assert_eq!([10, 11, 12].map(|it| times(&stage, it)), [2, 1, 1]);
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn evidence_and_entries_are_forgotten_after_forty_days() {
    let mut stage = alone(durable()).in_ring();
    stage.show(
        1,
        entry(
            OWNER,
            &[claim(OWNER, TODAY, 1, 1), claim(OWNER, TODAY - 10, 1, 2)],
        ),
    );
    for (days, claims) in [(30, 3), (1, 1), (9, 1), (1, 0)] {
        stage.skip(days * DAY);
        assert_eq!(stage.held(OWNER).claims.iter().flatten().count(), claims);
        let mut records = stage.records(RecordKind::Presence);
        records.retain(|record| record.windows(32).any(|part| part == key(OWNER).as_bytes()));
        assert_eq!(records.concat().len() / 102, claims);
    }
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn an_entry_that_is_no_longer_observed_goes_after_six_hours_or_when_room_is_short() {
    let mut stage = small_ring(8);
    assert!((70..78).all(|it| calls(&mut stage, it, TODAY)));
    stage.cut(1);
    stage.cut(CLIENT);
    let mut stage = stage.in_ring();
    assert!(calls(&mut stage, OWNER, TODAY));
    assert_eq!(stage.used(TableName::Presence), 8);
    stage.hours(5);
    assert!(has(&mut stage, 77));
    stage.hours(2);
    assert!(!has(&mut stage, 77) && has(&mut stage, OWNER));
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn in_a_table_that_is_half_full_a_block_gets_a_sixteenth() {
    let mut stage = small_ring(32);
    for (block, owners, taken) in [(1, 10..30, 16), (2, 30..35, 2)] {
        owners.clone().for_each(|it| stage.seen_in(it, block));
        assert_eq!(
            owners.filter(|it| calls(&mut stage, *it, TODAY)).count(),
            taken
        );
    }
    stage.skip(DAY);
    assert_eq!(
        (30..35)
            .filter(|it| calls(&mut stage, *it, TODAY + 1))
            .count(),
        2
    );
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn a_full_table_evicts_only_older_entries_of_one_day() {
    let mut stage = small_ring(8);
    assert_eq!(
        (10..20).filter(|it| calls(&mut stage, *it, TODAY)).count(),
        8
    );
    stage.skip(DAY);
    assert!((14..18).all(|it| calls(&mut stage, it, TODAY + 1)));
    stage.skip(DAY);
    // The host's own entry has taken one place.
    assert_eq!(
        (20..30)
            .filter(|it| calls(&mut stage, *it, TODAY + 2))
            .count(),
        3
    );
    assert!((14..18).all(|it| has(&mut stage, it)));
    assert_eq!(stage.used(TableName::Presence), 8);
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn on_its_first_day_only_an_entry_with_an_anchor_outlives_a_restart() {
    let mut stage = alone(durable()).in_ring();
    let two_faced = entry(OWNER, &[1, 2].map(|state| claim(OWNER, TODAY, 1, state)));
    stage.show(1, two_faced);
    stage.show(1, present(-3));
    let before = stage.held(OWNER);
    stage.restart(HOUR);
    stage.join_as_client(CLIENT);
    assert_eq!(stage.held(OWNER), before);
    assert!(!has(&mut stage, -3));
    stage.restart(41 * DAY);
    assert!(stage.records(RecordKind::Presence).is_empty());
}

/// PRS-12.
// Covers: PRS-12
#[test]
fn an_entry_that_could_not_be_written_is_served_and_written_at_its_next_change() {
    let mut stage = alone(durable()).in_ring();
    for (version, works) in [(1, false), (2, true)] {
        stage.disk_works = works;
        let told = entry(OWNER, &[claim(OWNER, TODAY, version, 1)]);
        stage.show(1, told);
        assert_eq!(stage.held(OWNER).claims, told.claims);
        assert_eq!(
            stage.records(RecordKind::Presence).len(),
            usize::from(works)
        );
    }
}

/// MRT-4.
#[test]
fn an_observer_that_is_off_at_night_remembers_the_first_day() {
    let mut stage = alone(durable()).in_ring();
    stage.show(1, present(OWNER));
    stage.skip(HOUR);
    stage.skip(HOUR);
    stage.skip(HOUR);
    stage.restart(DAY);
    stage.join_as_client(CLIENT);
    let held = stage.held(OWNER);
    assert_eq!((held.first, held.days), (TODAY, 1));
}

/// MRT-4.
// Covers: MRT-4
#[test]
fn an_entry_of_two_days_outlives_a_restart() {
    let mut stage = alone(durable()).in_ring();
    stage.show(1, present(OWNER));
    stage.skip(DAY);
    stage.show(1, entry(OWNER, &[claim(OWNER, TODAY + 1, 0, 0)]));
    stage.restart(HOUR);
    stage.join_as_client(CLIENT);
    let held = stage.held(OWNER);
    assert_eq!((held.first, held.days), (TODAY, 2));
}
