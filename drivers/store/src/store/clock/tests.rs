#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use super::super::testing::{Place, owner};
use super::*;

const DAY: u64 = 24 * 3_600;

fn near(a: UnixTime, b: u64) -> bool {
    a.as_secs().abs_diff(b) <= 5
}

#[test]
fn reading_goes_on_while_the_machine_runs() {
    let boot = boot::id();
    assert!(boot.is_some() || !cfg!(target_os = "linux"));
    let then = UnixTime::from_secs(clock::unix().as_secs() - 2 * DAY);
    let reading = Reading::new(then);
    assert_eq!(Reading::read(&reading.to_bytes()), Some(reading));
    assert!(boot.is_none() || near(reading.now(), then.as_secs()));
}

#[test]
fn after_a_start_of_the_machine_time_does_not_go_back() {
    let unix = clock::unix().as_secs();
    for (said, now) in [(unix - DAY, unix), (unix + DAY, unix + DAY)] {
        let reading = Reading {
            boot: Some(1),
            ..Reading::new(UnixTime::from_secs(said))
        };
        assert!(near(reading.now(), now));
    }
}

// Covers: DRV-31
#[test]
#[cfg(target_os = "linux")]
fn records_end_by_the_clock_they_were_written_by() {
    let place = Place::new("clock");
    let then = clock::unix().as_secs() - 2 * DAY;
    let key = |id| {
        let mut key = [id; 17];
        key[0] = 2;
        key
    };
    let end = |secs| Some(UnixTime::from_secs(then + secs));
    let (mut store, _) = Store::open(place.path(), owner(), || {}).unwrap();
    store.set_time(UnixTime::from_secs(then));
    store.write(key(1), 1, end(DAY), "lives by that clock");
    drop(store);
    let (mut store, left) = Store::open(place.path(), owner(), || {}).unwrap();
    assert_eq!(left.len(), 1);
    assert!(near(store.time(), then));
    // The clock is set right, and the record written anew.
    store.set_time(clock::unix());
    store.write(key(1), 2, end(3 * DAY), "lives by this one");
    store.write(key(2), 1, end(DAY), "has ended");
    drop(store);
    let (_store, left) = Store::open(place.path(), owner(), || {}).unwrap();
    assert_eq!(left.len(), 1);
    assert_eq!(left[0].1.version, 2);
}

/// DRV-45. The reading is that of another boot and of three days ago, so the wall clock seems three days ahead.
#[test]
fn only_the_confirmed_time_erases_records() {
    let place = Place::new("confirmed");
    let then = UnixTime::from_secs(clock::unix().as_secs() - 3 * DAY);
    let open = || Store::open(place.path(), owner(), || {}).unwrap();
    let (mut store, _) = open();
    store.set_time(then);
    store.write([2; 17], 1, Some(then.plus(Span::from_secs(DAY))), "mail");
    let reading = Reading {
        boot: Some(1),
        ..Reading::new(then)
    };
    store.write(KEY, 1, None, reading.to_bytes());
    drop(store);
    for confirmed in [then, clock::unix()] {
        let (mut store, left) = open();
        assert_eq!(left.len(), 1);
        store.set_times(clock::unix(), confirmed);
    }
    assert!(open().1.is_empty());
}
