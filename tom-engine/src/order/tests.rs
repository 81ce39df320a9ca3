use proptest::prelude::*;
use tom_core::api::DeliveryId;
use tom_core::entropy::{Drbg, Seed};
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::{Class, MessageId};

use super::*;
use crate::Message;
use crate::testing::{key, rng};

fn message(sender: u8, id: MessageId, payload: usize) -> Message {
    let from = key(sender);
    Message {
        id: DeliveryId {
            sender: from.handle(),
            reference: id.reference(),
        },
        from,
        port: crate::Port::default(),
        payload: payload.to_be_bytes().into(),
        in_session: true,
        protection: tom_core::api::Protection::Classical,
        class: Class::Normal,
        neighbour: from,
        relays: Vec::new(),
        written: UnixTime::from_secs(0),
        is_written_known: true,
        ends: UnixTime::from_secs(0),
        expiry: Instant::ZERO,
        late: false,
        arrived: UnixTime::from_secs(0),
        restored: false,
    }
}

fn take_all(arrivals: &mut Arrivals) -> impl Iterator<Item = Message> {
    core::iter::from_fn(|| Some(arrivals.take_ready()?.message))
}

fn note_skip(arrivals: &mut Arrivals, now: Instant, from: MessageId, to: MessageId) {
    let (from, to) = (from.reference(), to.reference());
    let party = crate::Port::default().party(key(2).handle());
    arrivals.note_skip(now, party, Skip { from, to });
}

/// The ids of messages that are all under way at once. Their sender forgets its last number where `restarts` says so.
fn run(first: MessageId, restarts: &[bool]) -> Vec<MessageId> {
    let (mut numbering, to, mut ids) = (Numbering::new(rng()), key(1).handle(), vec![first]);
    for restart in restarts {
        let newest = ids[ids.len() - 1];
        if *restart {
            numbering = Numbering::new(Drbg::new(&Seed::new([1; 32]), &ids.len().to_string()));
        } else {
            numbering.note_accepted(to, newest);
        }
        ids.push(numbering.following(to, newest).0);
    }
    ids
}

// Covers: ORD-1, ORD-3
#[test]
fn an_id_is_the_one_before_it_plus_one_and_wraps_around() {
    let ids = run(MessageId([0xFF; 16]), &[false, false]);
    let references = [ids[1], ids[2]].map(|id| id.reference().0);
    assert_eq!(
        references,
        [[0, 0, 0, 0, 0, 0, 0, 0xA7], [1, 0, 0, 0, 0, 0, 0, 0xA7]]
    );
}

#[test]
fn the_runs_of_two_lives_of_a_sender_come_in_order_or_are_marked_as_late() {
    let runs = [0x11, 0x77].map(|first| run(MessageId([first; 16]), &[false, false]));
    // Each is a run and a position in it. The second order lacks the runs' first messages.
    for order in [&[(0, 2), (1, 2), (0, 0)][..], &[(0, 2), (1, 2), (0, 1)]] {
        let mut arrivals = Arrivals::new(false);
        for &(run, at) in order {
            arrivals.arrive(
                Instant::ZERO,
                message(2, runs[run][at], 3 * run + at),
                at > 0,
            );
        }
        arrivals.tick(Instant::ZERO.plus(Span::from_secs(60)));
        let handed: Vec<_> = take_all(&mut arrivals).collect();
        assert_eq!(handed.len(), order.len());
        let in_time = handed.iter().filter(|it| !it.late);
        let of_first_run = in_time.map(|it| it.payload[7]).filter(|it| *it < 3);
        assert!(of_first_run.is_sorted());
    }
}

#[test]
fn a_new_run_that_begins_a_little_below_an_old_one_releases_it() {
    let old = run(MessageId([0x11; 16]), &[false]);
    let mut new = MessageId([0x11; 16]);
    new.0[6] -= 1;
    let mut arrivals = Arrivals::new(false);
    arrivals.arrive(Instant::ZERO, message(2, old[1], 1), true);
    arrivals.arrive(Instant::ZERO, message(2, new, 2), false);
    let handed = take_all(&mut arrivals);
    let handed: Vec<_> = handed.map(|it| it.id.reference).collect();
    assert_eq!(handed, [old[1].reference(), new.reference()]);
}

#[test]
fn of_two_skips_from_one_missing_message_the_older_comes_first() {
    let skip_to = |high: u8| MessageId([1, 0, 0, 0, high, 0, 0, FOLLOWS, 0, 0, 0, 0, 0, 0, 0, 0]);
    let (older, mut newer) = (message(2, skip_to(9), 1), message(2, skip_to(5), 2));
    (newer.written, newer.ends) = (UnixTime::from_secs(60), UnixTime::from_secs(60));
    let written = [older.id, newer.id];
    let mut arrivals = Arrivals::new(false);
    arrivals.arrive(Instant::ZERO, older, true);
    arrivals.arrive(Instant::ZERO, newer, true);
    arrivals.tick(Instant::ZERO.plus(Span::from_secs(60)));
    let handed = take_all(&mut arrivals);
    assert_eq!(handed.map(|it| it.id).collect::<Vec<_>>(), written);
}

#[test]
fn a_message_that_was_passed_over_before_a_restart_is_late() {
    let (mut arrivals, ids) = (Arrivals::new(false), run(MessageId([1; 16]), &[true]));
    arrivals.restore(
        Instant::ZERO,
        message(2, ids[1], 1).id,
        UnixTime::from_secs(0),
    );
    arrivals.arrive(Instant::ZERO, message(2, ids[0], 0), false);
    assert!(arrivals.take_ready().unwrap().message.late);
}

#[test]
fn an_id_that_is_an_envelopes_own_waits_for_nothing() {
    let mut arrivals = Arrivals::new(false);
    arrivals.arrive(
        Instant::ZERO,
        message(2, MessageId([FOLLOWS; 16]), 0),
        false,
    );
    assert!(arrivals.take_ready().is_some());
}

#[test]
fn many_senders_do_not_push_out_one_whose_message_waits() {
    let (mut arrivals, ids) = (Arrivals::new(false), run(MessageId([1; 16]), &[false]));
    arrivals.arrive(Instant::ZERO, message(2, ids[1], 1), true);
    for other in 0..5_000_u64 {
        let sender = tom_core::identity::Handle(other.to_le_bytes());
        arrivals.restore(
            Instant::from_millis(other),
            DeliveryId {
                sender,
                reference: ids[0].reference(),
            },
            UnixTime::from_secs(0),
        );
    }
    arrivals.arrive(Instant::ZERO, message(2, ids[0], 0), true);
    assert_eq!(take_all(&mut arrivals).count(), 2);
}

// Covers: ORD-11
#[test]
fn a_skip_notice_has_the_bytes_of_the_example() {
    let notice = *b"\0\0\0\0\x00\x00\x13\x34\x56\x78\x9a\xa7\x01\x07\x13\x35\x56\x78\x9a\xa7";
    let (port, skip) = Skip::read(&notice).unwrap();
    assert_eq!(port, crate::Port::default());
    assert_eq!(
        Number::of(skip.to).since(Number::of(skip.from)),
        (1 << 24) + 0x701
    );
    assert_eq!(skip.to_notice(port), notice);
}

// Covers: ORD-3, ORD-11
#[test]
fn no_length_of_a_gap_before_a_skip_looks_like_none() {
    let mut restarts = [false; 600];
    restarts[299] = true;
    let ids = run(MessageId([1; 16]), &restarts);
    for last in 0..299 {
        let mut arrivals = Arrivals::new(false);
        note_skip(&mut arrivals, Instant::ZERO, ids[299], ids[300]);
        for number in [300, 301, 556, last] {
            arrivals.arrive(
                Instant::ZERO,
                message(2, ids[number], number),
                number != last,
            );
        }
        // The last began a run, as far as this node knows.
        assert_eq!(take_all(&mut arrivals).count(), 1, "after {last}");
    }
}

// Covers: ORD-11
#[test]
fn of_too_many_skip_notices_the_newest_are_kept() {
    let (mut arrivals, ids) = (Arrivals::new(false), run(MessageId([1; 16]), &[true; 20]));
    for pair in ids.windows(2) {
        note_skip(&mut arrivals, Instant::ZERO, pair[0], pair[1]);
    }
    for (number, id) in ids[..4].iter().enumerate() {
        arrivals.arrive(Instant::ZERO, message(2, *id, number), number > 0);
    }
    assert_eq!(take_all(&mut arrivals).count(), 1);
    let later = Instant::ZERO.plus(Span::from_secs(5));
    arrivals.arrive(Instant::ZERO, message(2, ids[4], 4), true);
    arrivals.tick(later);
    for number in (5..=20).rev() {
        arrivals.arrive(later, message(2, ids[number], number), true);
    }
    let read = take_all(&mut arrivals).map(|it| usize::from(it.payload[7]));
    assert!(read.eq(1..=20));
}

// Covers: ORD-6
#[test]
fn a_first_message_that_many_restarts_within_a_second_have_overtaken_is_late() {
    let (mut arrivals, ids) = (Arrivals::new(false), run(MessageId([1; 16]), &[true; 20]));
    for number in 1..=20 {
        note_skip(&mut arrivals, Instant::ZERO, ids[number - 1], ids[number]);
        arrivals.arrive(Instant::ZERO, message(2, ids[number], number), true);
    }
    let later = Instant::ZERO.plus(Span::from_secs(60));
    arrivals.tick(later);
    arrivals.arrive(later, message(2, ids[0], 0), true);
    let read = take_all(&mut arrivals).map(|it| (it.payload[7], it.late));
    let expected = (1..=20).map(|number| (number, false)).chain([(0, true)]);
    assert_eq!(Vec::from_iter(read), Vec::from_iter(expected));
}

// Covers: ORD-6
#[test]
fn a_later_run_that_lies_a_little_below_a_skip_by_chance_is_not_late() {
    let skipped = run(MessageId([0x11; 16]), &[true])[1];
    let mut first = MessageId([0x11; 16]);
    first.0[6] -= 1;
    let ids = run(first, &[false]);
    // The ends of its two messages: in the same second, with a short life, and behind a confirmation that came late.
    for (ends, is_written_known) in [([100, 99], true), ([9, 9], false), ([101, 9], true)] {
        let mut arrivals = Arrivals::new(false);
        let then = UnixTime::from_secs(100);
        arrivals.restore(Instant::ZERO, message(2, skipped, 0).id, then);
        for (number, ends) in ends.into_iter().enumerate() {
            let mut next = message(2, ids[number], number);
            (next.ends, next.is_written_known) = (UnixTime::from_secs(ends), is_written_known);
            arrivals.arrive(Instant::ZERO, next, number > 0);
        }
        let marks: Vec<_> = take_all(&mut arrivals).map(|it| it.late).collect();
        assert_eq!(marks, [false, false], "{ends:?}");
    }
}

proptest! {
    /// Each arrives after its own delay, so in any order.
    #[test]
    fn every_message_comes_once_and_is_late_if_and_only_if_a_later_one_came_first(
        sent in prop::collection::vec((prop::bool::weighted(0.1), 0..12_000_u64), 1..30),
        first_delay in 0..12_000_u64,
        reports_gaps: bool,
        has_notices: bool,
    ) {
        let restarts: Vec<_> = sent.iter().map(|(restart, _)| *restart).collect();
        let ids = run(MessageId([1; 16]), &restarts);
        let delays = [first_delay].into_iter().chain(sent.iter().map(|(_, delay)| *delay));
        let mut arriving: Vec<_> = delays.map(Instant::from_millis).zip(0..).collect();
        arriving.sort_unstable();
        let (mut arrivals, mut read) = (Arrivals::new(reports_gaps), Vec::new());
        for (at, _) in restarts.iter().enumerate().filter(|(_, restart)| **restart && has_notices) {
            note_skip(&mut arrivals, Instant::ZERO, ids[at], ids[at + 1]);
        }
        let end = Instant::ZERO.plus(Span::from_secs(60));
        for (now, number) in arriving.into_iter().map(|(at, number)| (at, Some(number))).chain([(end, None)]) {
            while let Some(due) = arrivals.deadline().filter(|due| *due <= now) {
                arrivals.tick(due);
            }
            number.into_iter().for_each(|number: usize| arrivals.arrive(now, message(2, ids[number], number), true));
            read.extend(take_all(&mut arrivals));
        }
        prop_assert_eq!((read.len(), arrivals.deadline()), (ids.len(), None));
        for (place, message) in read.iter().enumerate() {
            let overtaken = read[..place].iter().any(|earlier| earlier.payload > message.payload);
            prop_assert_eq!(message.late, overtaken);
        }
    }
}
