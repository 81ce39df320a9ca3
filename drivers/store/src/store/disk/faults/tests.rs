//! What the store does on a disk in trouble, one fault at a time.
// Covers: DRV-51

use tom_core::api::RecordKind;
use tom_core::time::Span;
use tom_engine::StoreKey;
use tom_host::beside;

use super::bench::{Bench, SESSION, contents, key, path, puts, spooled};
use crate::store::disk;
use crate::store::mail::Mail;
use crate::store::record::Key;

const LEN: usize = 3_000;
const BLOCK: Key = [0x90; 17];
const A_WHILE: Span = Span::from_secs(6);

/// Stores so many messages, each by a commit of its own.
fn store(bench: &mut Bench, count: usize, len: usize) -> Vec<Key> {
    let keys: Vec<Key> = (0..count).map(|at| spooled(Mail::Received, at)).collect();
    for key in &keys {
        bench.serve(puts(&[(*key, len)]));
    }
    keys
}

/// Returns the stored messages, and the one that is refused.
fn fill(bench: &mut Bench, mail: Mail) -> (Vec<Key>, Key) {
    bench.machine.leave_free(400_000);
    let mut keys = Vec::new();
    while !bench.fails {
        keys.push(spooled(mail, keys.len()));
        bench.serve(puts(&[(keys[keys.len() - 1], LEN)]));
    }
    let refused = keys.pop().unwrap();
    assert!(keys.len() > 30 && !bench.durable.contains(&refused));
    (keys, refused)
}

#[test]
fn reading_makes_room_in_a_store_that_has_filled_its_disk() {
    let mut bench = Bench::new(false);
    let (keys, refused) = fill(&mut bench, Mail::Received);
    assert!(bench.error().contains("full") && bench.damage().is_empty());
    for key in keys {
        assert_eq!(bench.load(key), Some(Some(contents(&key, LEN))));
        assert!(bench.take(key));
    }
    bench.wait(A_WHILE);
    assert!(!bench.fails && bench.durable.contains(&refused));
    assert!(bench.machine.used() < 100_000);
}

#[test]
fn confirmed_messages_that_the_disk_has_no_room_for_are_answered_with_their_confirmations() {
    let mut bench = Bench::new(false);
    bench.machine.leave_free(400_000);
    let in_core = |number| (key(RecordKind::Inbox.code(), number), LEN);
    let messages: Vec<_> = (0..300).map(in_core).collect();
    bench.serve(puts(&messages));
    bench.wait(A_WHILE);
    assert!(bench.fails && bench.durable.is_empty());
    for (number, ([_, id @ ..], _)) in messages.iter().enumerate().skip(1) {
        let mut confirmation = puts(&[(key(0, number), 12)]);
        confirmation.taken.push(*id);
        bench.serve(confirmation);
        bench.wait(Span::from_millis(100));
    }
    bench.wait(A_WHILE);
    assert!(!bench.fails && messages.iter().all(|(key, _)| bench.durable.contains(key)));
    bench.kill();
    let found = bench.start();
    assert!(found.contains_key(&messages[0].0) && found.contains_key(&key(0, 1)));
}

#[test]
fn on_a_wholly_full_disk_each_message_is_removed_for_good_also_across_kills() {
    for is_locked in [false, true] {
        let mut bench = Bench::new(is_locked);
        let keys = store(&mut bench, 1_000, 10);
        bench.stop();
        bench.machine.leave_free(0);
        for (run, part) in keys.chunks(250).enumerate() {
            let found = bench.start();
            assert!(
                found
                    .keys()
                    .filter(|key| Mail::of(key).is_some())
                    .eq(&keys[run * 250..])
            );
            bench.serve(puts(&[(spooled(Mail::Received, 5_000), 60_000)]));
            for key in part {
                assert_eq!(bench.load(*key), Some(Some(contents(key, 10))));
                assert!(bench.take(*key));
            }
            assert!(bench.fails);
            bench.kill();
        }
    }
}

#[test]
fn no_session_and_no_removal_overtakes_the_message_that_it_stands_for() {
    let mut bench = Bench::new(false);
    let in_core = key(RecordKind::Inbox.code(), 1);
    bench.serve(puts(&[(in_core, 60_000)]));
    bench.machine.leave_free(0);
    let mut moved = puts(&[(spooled(Mail::Received, 1), 60_000), (SESSION, 10)]);
    moved.changes.insert(in_core, None);
    bench.serve(moved);
    bench.serve(puts(&[(spooled(Mail::Own, 2), 10)]));
    bench.wait(A_WHILE);
    bench.stop();
    let found = bench.start();
    assert!(found.contains_key(&in_core) && !found.contains_key(&SESSION));
}

#[test]
fn own_messages_that_have_filled_the_disk_can_leave_while_the_next_is_refused() {
    let mut bench = Bench::new(false);
    let (keys, _) = fill(&mut bench, Mail::Own);
    let refused = spooled(Mail::Own, 5_000);
    bench.serve(puts(&[(refused, 60_000)]));
    let in_core = key(RecordKind::Outbox.code(), 0);
    let barrier = StoreKey::BARRIER.0;
    let mut sending = puts(&[(SESSION, 500), (in_core, LEN + 100), (barrier, 0)]);
    sending.changes.extend([(keys[0], None), (barrier, None)]);
    bench.serve(sending);
    assert!(bench.durable.contains(&SESSION) && bench.durable.contains(&in_core));
    // Like a request for a session, it is no message of the application's.
    let request = key(RecordKind::Outbox.code(), 9_000);
    bench.serve(puts(&[(request, LEN)]));
    assert!(bench.durable.contains(&request));
    let sealed_again: Vec<_> = keys[1..20].iter().map(|key| (*key, LEN + 10)).collect();
    bench.durable.clear();
    bench.serve(puts(&sealed_again));
    assert!(bench.durable.contains(&keys[1]));
    bench.wait(A_WHILE);
    assert!(!bench.durable.contains(&refused) && !bench.durable.contains(&barrier));
    let mut proven = puts(&[]);
    proven.changes.extend(keys.iter().map(|key| (*key, None)));
    bench.serve(proven);
    bench.wait(A_WHILE);
    assert!(bench.durable.contains(&refused) && bench.durable.contains(&barrier));
}

#[test]
fn an_own_message_that_only_gets_another_key_needs_no_room_for_new_mail() {
    let mut bench = Bench::new(false);
    let [old, new] = Mail::Own.keys(&[0xff; 16]);
    bench.serve(puts(&[(old, LEN)]));
    fill(&mut bench, Mail::Own);
    bench.kill();
    bench.start();
    let request = key(RecordKind::Outbox.code(), 9_000);
    let mut moving = puts(&[(new, LEN), (request, LEN)]);
    moving.changes.insert(old, None);
    bench.serve(moving);
    assert!(bench.durable.contains(&new) && bench.durable.contains(&request));
}

#[test]
fn envelopes_that_find_no_room_in_custody_hold_up_no_session() {
    let mut bench = Bench::new(false);
    fill(&mut bench, Mail::Own);
    bench.kill();
    bench.start();
    let deposited = key(RecordKind::Custody.code(), 0);
    bench.serve(puts(&[(deposited, 200_000)]));
    bench.serve(puts(&[(SESSION, 500)]));
    assert!(bench.durable.contains(&SESSION) && !bench.durable.contains(&deposited));
}

#[test]
fn what_waits_for_a_full_disk_does_not_grow_with_changes_that_undo_each_other() {
    let mut bench = Bench::new(false);
    bench.machine.leave_free(0);
    for number in 0..500 {
        let passing = key(RecordKind::Inbox.code(), number);
        let mut batch = puts(&[(passing, 10), (SESSION, 10)]);
        batch.changes.insert(passing, None);
        bench.serve(batch);
    }
    bench.wait(A_WHILE);
    assert_eq!(bench.backlog(), 1);
}

#[test]
fn a_record_is_answered_at_the_first_retry_after_one_failed_write() {
    let mut bench = Bench::new(false);
    let message = key(RecordKind::Inbox.code(), 1);
    bench
        .machine
        .change_faults(|disk| disk.changes_left = Some(0));
    bench.serve(puts(&[(message, LEN)]));
    assert!(bench.error().contains("fails") && !bench.error().contains("full"));
    assert_eq!(bench.load(message), Some(Some(contents(&message, LEN))));
    bench.machine.change_faults(|disk| disk.changes_left = None);
    bench.wait(Span::from_millis(100));
    assert!(!bench.fails && bench.durable.contains(&message));
}

#[test]
fn a_read_that_fails_loses_nothing_and_is_answered_later() {
    let mut bench = Bench::new(false);
    let keys = store(&mut bench, 2, LEN);
    bench.machine.change_faults(|disk| disk.reads_fail = true);
    assert_eq!(bench.load(keys[0]), None);
    assert!(bench.fails);
    bench.machine.change_faults(|disk| disk.reads_fail = false);
    bench.wait(A_WHILE);
    assert_eq!(bench.loaded, [(keys[0], Some(contents(&keys[0], LEN)))]);
    assert!(!bench.fails && bench.damage().is_empty());
}

#[test]
fn a_running_store_repairs_a_bad_bit_and_counts_what_it_has_lost() {
    for is_locked in [false, true] {
        let mut bench = Bench::new(is_locked);
        let before = bench.machine.log_len(path());
        let harmed = [1, 2].map(|number| spooled(Mail::Own, number));
        bench.serve(puts(&[(harmed[0], 10), (harmed[1], 10), (BLOCK, 10)]));
        let keys = store(&mut bench, 5, LEN);
        bench.machine.flip(path(), before + 60);
        assert_eq!(bench.load(harmed[0]), Some(None));
        bench.wait(A_WHILE);
        // The decision and the count of decisions come back from their second copy.
        assert!(
            bench.damage().contains("has lost 4 of its records"),
            "{}",
            bench.damage()
        );
        assert!(!bench.fails);
        bench.kill();
        disk::remove(&beside(path(), ".decisions")).unwrap();
        let found = bench.start();
        assert!(
            keys.iter()
                .chain([&BLOCK])
                .all(|key| found.contains_key(key))
        );
        assert_eq!(bench.damage(), "");
    }
}

#[test]
fn a_running_store_repairs_the_second_copy_of_its_decisions() {
    let mut bench = Bench::new(false);
    let second = beside(path(), ".decisions");
    let before = bench.machine.log_len(&second);
    bench.serve(puts(&[(BLOCK, 10)]));
    bench.serve(puts(&[(key(BLOCK[0], 1), 10)]));
    bench.machine.flip(&second, before + 60);
    bench.wait(A_WHILE);
    assert!(bench.damage().contains("second copy"), "{}", bench.damage());
    bench.kill();
    disk::remove(path()).unwrap();
    assert!(bench.start().contains_key(&BLOCK));
}

#[test]
fn a_damaged_store_opens_on_a_wholly_full_disk_and_is_repaired_once_there_is_room() {
    for (at, lost) in [(20, 0), (2 * LEN, 1)] {
        let mut bench = Bench::new(false);
        let keys = store(&mut bench, 5, LEN);
        bench.wait(Span::from_millis(30));
        bench.kill();
        bench.machine.flip(path(), at);
        bench.machine.leave_free(0);
        let count = |bench: &mut Bench| bench.start().keys().filter_map(Mail::of).count();
        assert_eq!(count(&mut bench), 5 - lost);
        assert!(bench.damage().contains("was damaged"));
        assert!(bench.load(keys[4]).flatten().is_some() && bench.take(keys[4]));
        bench.stop();
        assert_eq!(count(&mut bench), 4 - lost);
        bench.machine.leave_free(1 << 20);
        bench.wait(A_WHILE);
        bench.stop();
        assert_eq!(count(&mut bench), 4 - lost);
        assert_eq!(bench.damage(), "");
    }
}

#[test]
fn a_cut_after_a_kill_is_reported_if_it_is_large_or_the_store_has_had_a_pause() {
    for (pause, tenths_left) in [(Span::ZERO, 5), (Span::from_millis(30), 10)] {
        let mut bench = Bench::new(false);
        store(&mut bench, 100, 100);
        bench.wait(pause);
        bench.kill();
        let len = bench.machine.log_len(path());
        bench.machine.truncate(path(), len * tenths_left / 10 - 1);
        bench.start();
        assert!(bench.damage().contains("may be lost"), "{tenths_left}");
    }
}
