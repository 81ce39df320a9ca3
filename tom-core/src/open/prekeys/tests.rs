use std::vec::Vec;

use super::{LIFE, OWN, Prekey, Store, TURN, prekey_end, read_record};
use crate::crypto::Tom1;
use crate::entropy::Seed;
use crate::time::Instant;
use crate::wire::Handle;

const NOON: u64 = 1_800_000_000;

fn store() -> Store {
    Store::new(
        16,
        crate::open::maker::Maker::new(&Seed::new([7; 32]), "prekeys", false),
    )
}

const fn prekey(kid: u8, created: u32) -> Prekey {
    Prekey {
        kid,
        created,
        key: [9; 32],
    }
}

const fn hours(hours: u64) -> Instant {
    Instant::from_millis(hours * 3_600_000)
}

/// A machine that starts with its clock years ahead, and one that starts in 1970.
// Covers: PRE-11
#[test]
fn a_wrong_clock_costs_no_more_than_a_prekey() {
    for wrong in [NOON + 1_000_000_000, 5] {
        let mut store = store();
        let mut prekeys = store.view();
        let first = prekeys.renew::<Tom1>(hours(0), wrong).unwrap();
        assert_eq!(prekeys.renew::<Tom1>(hours(0), wrong - 5), None);
        let second = prekeys.renew::<Tom1>(hours(1), NOON).unwrap();
        assert!(prekeys.written(second));
        assert_eq!(prekeys.newest(NOON).unwrap().kid, second);
        while prekeys.wipe(hours(48), NOON + 47 * 3_600).is_some() {}
        assert!(prekeys.own(first).is_none() && prekeys.own(second).is_some());
    }
}

/// PRE-1: a prekey from a clock that was ahead sorts last after a restart, and is never published
/// again.
// Covers: PRE-10
#[test]
fn no_number_is_given_twice_after_a_clock_that_was_ahead() {
    let (mut before, mut after) = (store(), store());
    let (mut old, mut new) = (before.view(), after.view());
    let ahead = old.renew::<Tom1>(hours(0), NOON + 23 * 24 * 3_600).unwrap();
    let good = old.renew::<Tom1>(hours(0), NOON).unwrap();
    for kid in [ahead, good] {
        let mut record = [0; 64];
        let len = old.write(kid, &mut record).unwrap();
        let restored = read_record(&record[..len]).unwrap();
        assert!(new.restore::<Tom1>(restored, hours(0), NOON));
    }
    assert_eq!(new.newest(NOON).unwrap().kid, good);
    assert_eq!(new.renew::<Tom1>(hours(0), NOON), None);
    let next = new.renew::<Tom1>(hours(0), NOON + TURN).unwrap();
    assert!(next != ahead && next != good);
}

#[test]
fn there_is_a_new_one_each_day_and_none_lives_for_three() {
    let mut store = store();
    let mut prekeys = store.view();
    let mut kids = Vec::new();
    for hour in 0..24 * 400 {
        let unix = NOON + hour * 3_600;
        let now = hours(hour);
        while prekeys.wipe(now, unix).is_some() {}
        if let Some(kid) = prekeys.renew::<Tom1>(now, unix) {
            assert!(
                prekeys.newest(unix).is_none_or(|it| it.kid != kid),
                "not yet told"
            );
            assert!(prekeys.written(kid) && !prekeys.written(kid));
            kids.push(kid);
        }
        assert!(prekeys.state.own.len() < OWN);
        let oldest = prekeys.state.own.first().unwrap();
        assert!(u64::from(oldest.created) + LIFE > unix);
        let newest = prekeys.newest(unix).unwrap();
        assert!(u64::from(newest.created) + TURN > unix);
    }
    let all: Vec<u8> = (1..=255).cycle().take(kids.len()).collect();
    assert!(kids.len() > 255 && kids == all);
}

#[test]
fn the_newest_that_was_told_counts_and_no_other() {
    let mut store = store();
    let mut prekeys = store.view();
    let (who, time) = (Handle([1; 8]), 5_000);
    assert_eq!(prekeys.of(who, 6_000), None);
    assert!(!prekeys.is_news(who), "it never had one");
    prekeys.remember(who, prekey(2, 1_000), time);
    for other in [
        prekey(1, 999),
        prekey(3, 1_000),
        prekey(0, 1_001),
        prekey(4, 5_001),
    ] {
        prekeys.remember(who, other, time);
        assert_eq!(prekeys.of(who, 6_000), Some(prekey(2, 1_000)), "{other:?}");
    }
    assert_eq!(prekeys.of(who, 1_000 + LIFE), None, "wiped by then");
    assert!(prekeys.is_news(who) && !prekeys.is_news(who));
    prekeys.lost(who);
    assert_eq!(prekeys.of(who, 6_000), None);
    prekeys.remember(who, prekey(3, 2_000), time);
    assert_eq!(prekeys.of(who, 6_000), Some(prekey(3, 2_000)));
    assert!(prekeys.is_news(who), "of this one nobody was told");
}

#[test]
fn full_of_others_it_forgets_the_one_heard_of_longest_ago() {
    let mut store = store();
    let mut prekeys = store.view();
    for number in 0..17 {
        prekeys.remember(Handle([number; 8]), prekey(1, 1_000), 1_000);
    }
    for number in 0..17 {
        let known = prekeys.of(Handle([number; 8]), 1_000).is_some();
        assert_eq!(known, number > 0);
    }
}

#[test]
fn they_outlive_a_restart_and_end_all_the_same() {
    let (mut before, mut after) = (store(), store());
    let (mut old, mut new) = (before.view(), after.view());
    let mut records = Vec::new();
    for day in 0..3 {
        let kid = old.renew::<Tom1>(hours(0), NOON + day * TURN).unwrap();
        let mut record = [0; 64];
        let len = old.write(kid, &mut record).unwrap();
        assert_eq!(old.write(kid, &mut record[..len - 1]), None);
        old.written(kid);
        records.push(record[..len].to_vec());
    }
    let unix = NOON + LIFE;
    for (day, record) in records.iter().enumerate().rev() {
        let restored = read_record(record).unwrap();
        assert_eq!(
            new.restore::<Tom1>(restored, hours(0), unix),
            day > 0,
            "the first is over"
        );
        assert_eq!(prekey_end(record), Some(NOON + day as u64 * TURN + LIFE));
        assert!(read_record(&record[..record.len() - 1]).is_none());
    }
    assert_eq!(new.newest(unix), old.newest(unix));
    assert!(new.own(1).is_none() && new.own(2).is_some());
}
