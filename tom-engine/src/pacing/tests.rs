use tom_core::identity::{Keys, SoftKeys};

use super::*;
use crate::wire::hash;

const DAY_SECS: u64 = 86_400;

fn key(number: usize) -> PublicKey {
    *SoftKeys::from_seed(hash(&[&number.to_le_bytes()])).public()
}

fn at(secs: u64) -> Instant {
    Instant::from_millis(1_000 * secs)
}

/// Returns how many of so many messages are taken at once.
fn offer(pacing: &mut Pacing, secs: u64, from: &PublicKey, most: usize) -> usize {
    pacing.tick(at(secs));
    let handle = from.handle();
    let mut taken = 0;
    while taken < most && pacing.admits(at(secs), handle) {
        pacing.charge(at(secs), from, handle);
        taken += 1;
    }
    taken
}

// Covers: PAC-1
#[test]
fn a_flood_slows_to_a_trickle_and_its_debt_fades() {
    let (mut pacing, flooder) = (Pacing::new(true, at(0)), key(0));
    let mut flood = |secs: core::ops::Range<u64>| -> usize {
        secs.step_by(5)
            .map(|secs| offer(&mut pacing, secs, &flooder, usize::MAX))
            .sum()
    };
    let at_once = flood(0..1);
    let in_an_hour = at_once + flood(1..3_600);
    let in_a_day = in_an_hour + flood(3_600..DAY_SECS);
    assert!((340..360).contains(&at_once), "{at_once}");
    assert!((790..810).contains(&in_an_hour), "{in_an_hour}");
    assert!((2_450..2_550).contains(&in_a_day), "{in_a_day}");
    assert_eq!(flood(6 * DAY_SECS..6 * DAY_SECS + 1), at_once);
}

// Covers: PAC-3, PAC-4
#[test]
fn one_message_a_minute_always_passes() {
    let (mut pacing, sensor) = (Pacing::new(true, at(0)), key(0));
    for secs in (0..7 * DAY_SECS).step_by(60) {
        assert_eq!(offer(&mut pacing, secs, &sensor, 1), 1, "at {secs} s");
    }
}

// Covers: PAC-2
#[test]
fn a_taken_message_lets_16_in_for_a_minute() {
    let (mut pacing, flooder) = (Pacing::new(true, at(0)), key(0));
    offer(&mut pacing, 0, &flooder, usize::MAX);
    for _ in 0..300 {
        pacing.note_taken(at(0), flooder.handle());
        assert!((16..=17).contains(&offer(&mut pacing, 0, &flooder, usize::MAX)));
    }
    pacing.note_taken(at(0), flooder.handle());
    assert_eq!(offer(&mut pacing, 60, &flooder, usize::MAX), 0);
}

// Covers: PAC-3, PAC-4
#[test]
fn new_keys_get_ever_less_and_flush_no_debt_and_a_newcomer_still_gets_in() {
    let mut pacing = Pacing::new(true, at(0));
    let keys = (0..MAX_STRANGERS + 100).map(key);
    let taken: Vec<_> = keys
        .map(|key| offer(&mut pacing, 0, &key, usize::MAX))
        .collect();
    assert!(taken.is_sorted_by(|earlier, later| earlier >= later));
    assert!((35..45).contains(&taken[MAX_STRANGERS]), "{taken:?}");
    assert_eq!(pacing.strangers.len(), MAX_STRANGERS);
    assert_eq!(pacing.slowed(at(0)).len(), MAX_LISTED);
    assert_eq!(offer(&mut pacing, 60, &key(0), 1), 0);
}

#[test]
fn only_the_latest_peers_that_slow_this_node_are_listed() {
    let mut pacing = Pacing::new(false, at(0));
    for number in 0..=MAX_LISTED {
        pacing.note_pause(at(0), &key(number), u32::MAX);
    }
    assert_eq!(pacing.slowed_by(at(DAY_SECS))[0], key(1).into());
    assert_eq!(pacing.slowed_by(at(DAY_SECS + 30)), []);
}
