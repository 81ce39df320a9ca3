//! A sender is slowed to what the path and the reader take. Spec FLW-7 to FLW-16.

use tom_core::config::{NetworkSettings, Settings};
use tom_core::error::TableName;
use tom_core::storage::Capacities;
use tom_core::time::Span;
use tom_core::wire::{Body, Envelope, Head, Kind, NackCode};

use super::{MINUTE, numbers, offer, prove, read, star};
use crate::common::wire::{framed, lose_envelopes};
use crate::common::{Disk, Village, Wire};

fn at(bits_per_second: u64) -> Wire {
    Wire {
        bytes_per_second: bits_per_second / 8,
        ..Wire::default()
    }
}

fn rewire(village: &mut Village, house: usize, wire: Wire) {
    village.rewire(house, village.links(house, 0)[0], wire);
}

/// Keeps a sender's outbox full for a time. `next` is the number of its next message.
fn saturate(
    village: &mut Village,
    route: (usize, usize),
    next: &mut usize,
    len: usize,
    seconds: u64,
) {
    for _ in 0..seconds * 10 {
        *next = offer(village, route, *next..usize::MAX, len);
        village.run(Span::from_millis(100));
    }
}

/// Sends `count` messages to a reader that needs a millisecond for each. Returns its longest wait in milliseconds.
fn feed_slow_reader(village: &mut Village, count: usize) -> u64 {
    village.houses[0].takes = false;
    let (mut written, mut taken, mut idle, mut longest) = (0, 0, 0, 0);
    while taken < count && idle < 60_000 {
        written = offer(village, (1, 0), written..count, 100);
        village.run(Span::from_millis(1));
        (taken, idle) = if read(village, 0, taken) {
            (taken + 1, 0)
        } else {
            (taken, idle + 1)
        };
        longest = longest.max(idle);
    }
    longest
}

// Covers: FLW-10, FLW-13
#[test]
fn a_slow_reader_gets_every_message_once_and_never_waits_a_second() {
    for (durable, loss_percent) in [(true, 0), (false, 0), (true, 5), (false, 5)] {
        let mut village = Village::new(1);
        for _ in 0..2 {
            village.add_with(Settings::default().durable(durable), Capacities::desktop());
        }
        village.link(
            0,
            1,
            Wire {
                loss_percent,
                ..Wire::default()
            },
        );
        let waited = feed_slow_reader(&mut village, 5_000);
        let case = format!("durable: {durable}, loss: {loss_percent} %");
        assert!(waited < 1_000, "{case}: {waited} ms");
        let mut got = numbers(&village, 0);
        assert!(loss_percent > 0 || got.is_sorted(), "{case}");
        got.sort_unstable();
        assert!(got.into_iter().eq(0..5_000), "{case}");
        village.assert_sound();
    }
}

// Covers: FLW-8
#[test]
fn a_backlog_moves_into_the_session_as_soon_as_there_is_one() {
    for restart in [false, true] {
        let mut village = star(2);
        village.part(0, 1);
        assert_eq!(offer(&mut village, (1, 0), 0..700, 100), 700);
        village.run(MINUTE.times(10));
        if restart {
            village.restart(1, true);
        }
        village.link(0, 1, Wire::default());
        village.run(Span::from_secs(2));
        assert_eq!(
            (
                village.used(1, TableName::Outbox),
                numbers(&village, 0).len()
            ),
            (0, 700)
        );
        assert!(village.used(0, TableName::Opened) <= 17);
    }
}

// Covers: FLW-8
#[test]
fn a_backlog_survives_a_recipient_that_has_lost_the_session() {
    let (mut village, mut next) = (star(2), 0);
    saturate(&mut village, (1, 0), &mut next, 100, 1);
    village.restart(0, false);
    village.link(0, 1, Wire::default());
    village.run(Span::from_secs(5));
    assert_eq!(village.used(1, TableName::Outbox), 0);
}

// Covers: FLW-11, FLW-12
#[test]
fn long_messages_cross_a_slow_link_once() {
    for bits_per_second in [32_000, 64_000, 1_000_000] {
        let mut village = star(2);
        rewire(&mut village, 1, at(bits_per_second));
        assert_eq!(offer(&mut village, (1, 0), 0..10, 60_000), 10);
        village.run(MINUTE.times(3));
        assert!(
            numbers(&village, 0).into_iter().eq(0..10),
            "{bits_per_second}"
        );
        assert!(
            village.houses[1].node.stats().bytes_out < 606_000,
            "{bits_per_second}"
        );
    }
}

// Covers: FLW-7, FLW-9
#[test]
fn an_overloaded_relay_stays_busy_and_a_light_sender_waits_little() {
    for (len, most_delay) in [(1_000, 200), (60_000, 1_500)] {
        let (mut village, mut next) = (star(4), 0);
        prove(&mut village, 1, 2);
        let alone = prove(&mut village, 3, 2).as_millis();
        rewire(&mut village, 2, at(1_000_000));
        saturate(&mut village, (1, 2), &mut next, len, 5);
        let before = numbers(&village, 2).len();
        saturate(&mut village, (1, 2), &mut next, len, 10);
        let bytes_per_second = (numbers(&village, 2).len() - before) * len / 10;
        assert!(
            bytes_per_second > 125_000 * 9 / 10,
            "{len}: {bytes_per_second}"
        );
        let beside = prove(&mut village, 3, 2).as_millis();
        assert!(beside < alone + most_delay, "{len}: {beside} ms");
    }
}

#[test]
fn a_long_message_leaves_when_its_session_is_stored_before_its_own_record() {
    let mut village = star(2);
    village.send(1, 0, b"x");
    village.houses[1].disk = Disk::Slow;
    village.run(Span::from_millis(50));
    let id = village.send(1, 0, &[0; 2_000]);
    village.houses[1].disk = Disk::Works;
    village.flush(1);
    assert!(
        village
            .run_until_delivered(1, id, Span::from_secs(1))
            .is_some()
    );
}

// Covers: FLW-14
#[test]
fn messages_that_the_application_never_confirms_block_no_others() {
    let mut village = Village::row(2, 1);
    village.houses[0].takes = false;
    offer(&mut village, (1, 0), 0..5, 20_000);
    village.run(MINUTE);
    village.houses[0].takes = true;
    assert!(prove(&mut village, 1, 0) < Span::from_millis(100));
    assert_eq!(numbers(&village, 0).len(), 5);
}

// Covers: FLW-16
#[test]
fn a_new_message_wakes_a_queue_that_has_backed_off() {
    let mut village = star(3);
    prove(&mut village, 1, 2);
    village.houses[2].frozen = true;
    offer(&mut village, (1, 2), 0..200, 100);
    village.run(MINUTE.times(100));
    village.houses[2].frozen = false;
    assert!(prove(&mut village, 1, 2) < Span::from_secs(5));
}

// Covers: FLW-15
#[test]
fn a_queue_goes_into_custody_only_when_it_stalls() {
    let (mut village, mut next) = (Village::new(1), 0);
    for _ in 0..2 {
        village.add_with(
            Settings::default().open(Some(NetworkSettings::default())),
            Capacities::desktop(),
        );
    }
    village.link(0, 1, at(256_000));
    prove(&mut village, 1, 0);
    saturate(&mut village, (1, 0), &mut next, 20_000, 20);
    assert_eq!(village.used(1, TableName::Custody), 0);
    village.stop(0);
    village.run(Span::from_secs(7));
    assert!(village.used(1, TableName::Custody) > 0);
}

#[test]
fn waiting_messages_expire_on_time() {
    let mut village = star(2);
    village.stop(0);
    offer(&mut village, (1, 0), 0..200, 100);
    village.run(MINUTE.times(24 * 60 + 1));
    assert_eq!(village.houses[1].node.stats().expired, 200);
    assert_eq!(village.used(1, TableName::Blocks), 0);
}

// Covers: FLW-18
#[test]
fn a_counter_that_is_too_old_does_not_end_the_session() {
    let mut village = star(2);
    prove(&mut village, 1, 0);
    village.run(Span::from_secs(1));
    village.meddler = Some(Box::new(|_, _, bytes| {
        lose_envelopes(bytes, |envelope| envelope.len() > 500)
    }));
    let lost = village.send(1, 0, &[0; 600]);
    prove(&mut village, 1, 0);
    village.meddler = None;
    let head = Head::answer(Kind::Nack, u32::try_from(village.unix()).unwrap() + 60);
    let body = Body::Nack {
        reference: lost.reference(),
        code: NackCode::NoKey,
        arg: 0,
    };
    let mut nack = [0; 64];
    let len = Envelope { head, body }.emit(&mut nack).unwrap();
    village.inject(1, village.links(1, 0)[0], &framed(&nack[..len]));
    village.run(Span::from_secs(1));
    assert!(village.is_delivered(1, lost));
    assert_eq!(
        (village.houses[1].node.stats().resealed, village.sessions(1)),
        (1, 1)
    );
}

// Covers: FLW-28
#[test]
fn a_node_whose_proofs_are_slow_repeats_each_message_about_once() {
    let mut village = star(3);
    prove(&mut village, 1, 2);
    village.run(Span::from_secs(1));
    // The ordinary waits would repeat each three times.
    rewire(
        &mut village,
        2,
        Wire {
            delay: Span::from_secs(3),
            ..Wire::default()
        },
    );
    let retries = [0, 40].map(|first| {
        for number in first..first + 40 {
            offer(&mut village, (1, 2), number..number + 1, 100);
            village.run(Span::from_secs(1));
        }
        village.houses[1].node.stats().retries
    });
    assert!(retries[1] - retries[0] < 50, "{retries:?}");
}
