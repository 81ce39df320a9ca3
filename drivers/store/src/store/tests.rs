#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

use std::sync::mpsc;
use std::time::Duration;

use tom_core::api::RecordKind;

use super::testing::{Place, owner};
use super::*;

fn open(place: &Place) -> (Store, Vec<(RecordKey, Kept)>, mpsc::Receiver<()>) {
    let (wake, woken) = mpsc::channel();
    let wake = move || {
        let _nobody_waits = wake.send(());
    };
    let (store, left) = Store::open(place.path(), owner(), wake).unwrap();
    (store, left, woken)
}

fn key(kind: RecordKind, id: u8) -> RecordKey {
    RecordKey { kind, id: [id; 16] }
}

fn put(store: &mut Store, key: RecordKey, version: u32) {
    store.put(&Record {
        key,
        version,
        bytes: b"bytes",
    });
}

/// Waits until the store has answered for this many records.
fn answers(store: &Store, woken: &mpsc::Receiver<()>, count: usize) -> Vec<Answer> {
    let mut all = Vec::new();
    while all.len() < count {
        woken.recv_timeout(Duration::from_secs(30)).unwrap();
        store.answers(&mut all);
    }
    all
}

#[test]
fn a_lazy_record_is_answered_in_its_turn_and_also_if_nothing_follows_it() {
    let place = Place::new("lazy");
    let (mut store, _, woken) = open(&place);
    let session = key(RecordKind::Session, 1);
    let persisted = |version| Answer::Persisted {
        key: session,
        version,
    };
    store.write_lazily(session.to_bytes(), 1, None, b"bytes");
    put(&mut store, session, 2);
    assert_eq!(answers(&store, &woken, 2), [persisted(1), persisted(2)]);
    store.write_lazily(session.to_bytes(), 3, None, b"bytes");
    store.flush();
    assert_eq!(answers(&store, &woken, 1), [persisted(3)]);
}

#[test]
fn accounts_and_the_own_anchor_outlast_a_year() {
    let place = Place::new("year");
    let (mut store, ..) = open(&place);
    let keys = [RecordKind::Accounts, RecordKind::Anchor].map(|kind| key(kind, 0));
    for key in keys {
        put(&mut store, key, 1);
    }
    store.set_time(UnixTime::from_secs(store.time().as_secs() + 366 * 86_400));
    drop(store);
    assert!(open(&place).1.iter().map(|(key, _)| *key).eq(keys));
}

#[test]
fn records_come_back_by_kind_and_in_the_order_they_were_put() {
    let place = Place::new("order");
    let (mut store, left, woken) = open(&place);
    assert!(left.is_empty());
    let inbox = [9, 3, 7, 1].map(|id| key(RecordKind::Inbox, id));
    for key in inbox {
        put(&mut store, key, 1);
    }
    let session = key(RecordKind::Session, 200);
    put(&mut store, session, 4);
    answers(&store, &woken, 5);
    drop(store);
    let (mut store, left, _woken) = open(&place);
    let keys = |left: &[(RecordKey, Kept)]| left.iter().map(|it| it.0).collect::<Vec<_>>();
    let all = [&[session][..], &inbox].concat();
    assert_eq!(keys(&left), all);
    // Records added after a restart come last, and dropping the store writes them first.
    put(&mut store, key(RecordKind::Inbox, 0), 1);
    store.forget(session);
    drop(store);
    let (_store, left, _woken) = open(&place);
    let all = [&inbox[..], &[key(RecordKind::Inbox, 0)]].concat();
    assert_eq!(keys(&left), all);
}

#[test]
fn a_record_is_called_durable_when_it_is_and_deeds_wait_for_it() {
    let place = Place::new("durable");
    let (mut store, _, woken) = open(&place);
    let outbox = key(RecordKind::Outbox, 1);
    put(&mut store, outbox, 3);
    // Answers come in insertion order, however the commits were batched. Spec DRV-18.
    let inbox = key(RecordKind::Inbox, 9);
    let session = key(RecordKind::Session, 7);
    let all = [(inbox, 1), (session, 1), (inbox, 2), (outbox, 4)];
    for (key, version) in all {
        put(&mut store, key, version);
    }
    store.forget(inbox);
    store.forget(session);
    let told = [&[(outbox, 3)][..], &all].concat();
    let told = told
        .into_iter()
        .map(|(key, version)| Answer::Persisted { key, version });
    assert_eq!(answers(&store, &woken, 5), told.collect::<Vec<_>>());
    let (done, sure) = mpsc::channel();
    store.forget(outbox);
    store.then(move || done.send(()).unwrap());
    sure.recv_timeout(Duration::from_secs(30)).unwrap();
    // As a process that is killed here leaves it.
    let copy = place.copy("durable-copy");
    assert!(open(&copy).1.is_empty());
}

#[test]
fn a_copy_is_noticed_once_and_a_store_that_only_moved_is_not() {
    let place = Place::new("copied");
    assert!(!open(&place).0.was_copied());
    assert!(!open(&place).0.was_copied());
    let copy = place.copy("copied-copy");
    let away = place.path().with_file_name("away");
    std::fs::rename(place.path(), &away).unwrap();
    std::fs::rename(away, place.path()).unwrap();
    assert!(!open(&place).0.was_copied());
    let (mut store, _, woken) = open(&copy);
    assert!(store.was_copied());
    put(&mut store, key(RecordKind::Session, 1), 1);
    answers(&store, &woken, 1);
    drop(store);
    let (store, left, _woken) = open(&copy);
    assert!(!store.was_copied() && left.len() == 1);
}

/// A killed node leaves removed data in the file. The next start erases it, as a clean shutdown does.
#[test]
fn what_was_forgotten_cannot_be_read_with_any_key_that_is_left() {
    let place = Place::new("forgotten");
    let (mut store, _, woken) = open(&place);
    put(&mut store, key(RecordKind::Session, 1), 1);
    answers(&store, &woken, 1);
    let killed = place.copy("forgotten-killed");
    drop(store);
    for (place, which) in [(place, "ended"), (killed, "killed")] {
        let keys = std::fs::read(place.keys()).unwrap();
        let (store, left, _woken) = open(&place);
        assert_eq!(left.len(), 1, "{which}");
        store.forget(key(RecordKind::Session, 1));
        drop(store);
        let now = std::fs::read(place.keys()).unwrap();
        let old = keys[16..].chunks(32).filter(|key| **key != [0; 32]);
        for key in old {
            assert!(!now.chunks(32).any(|it| it == key), "{which}");
            assert!(!place.holds(key), "{which}");
        }
    }
}
