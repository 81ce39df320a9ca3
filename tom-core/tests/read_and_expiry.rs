//! Read receipts, the ends of messages, and nodes that do not know the time.

use crate::common::wire::{carries, framed, kind, lose_envelopes};
use crate::common::{Village, Wire, clock};
use tom_core::api::{Command, DeliveryId, Input, MessageState, Outgoing, Verdict};
use tom_core::config::Settings;
use tom_core::error::{DropReason, Misuse, Refusal, TableName};
use tom_core::time::Span;
use tom_core::wire::{Envelope, Kind, Reference};

fn read(village: &mut Village, by: usize, at: usize) -> Verdict {
    let got = village.houses[by].received[at].clone();
    let (from, id) = (got.from, got.id);
    village.input(by, Input::Command(Command::Read { from, id }))
}

#[test]
fn read_follows_delivered() {
    for in_session in [false, true] {
        let mut village = Village::row(3, 1);
        if in_session {
            village.send(2, 0, b"first");
            village.run(Span::from_secs(1));
        }
        let id = village.send(0, 2, b"look");
        village.run(Span::from_secs(1));
        assert_eq!(village.state(0, id), Some(MessageState::Delivered));
        assert!(matches!(read(&mut village, 2, 0), Verdict::Accepted(None)));
        village.run(Span::from_secs(1));
        assert_eq!(village.states(0, id).last(), Some(&MessageState::Read));
        // The receipt itself is no message to anybody.
        assert_eq!(village.houses[0].received.len(), usize::from(in_session));
    }
}

#[test]
fn lost_receipt_is_sent_again_and_counts_once() {
    let mut village = Village::row(2, 2);
    let id = village.send(0, 1, b"look");
    village.run(Span::from_secs(1));
    let mut lost = 2;
    village.meddler = Some(Box::new(move |from, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            let lose = from == 1 && lost > 0 && carries(envelope);
            lost -= u32::from(lose);
            lose
        });
    }));
    read(&mut village, 1, 0);
    village.run(Span::from_secs(10));
    let reads = village
        .states(0, id)
        .iter()
        .filter(|s| **s == MessageState::Read)
        .count();
    assert_eq!(reads, 1);
}

/// READ without the proof settles nothing; it shows once the proof is here.
#[test]
fn receipt_before_the_proof_waits_for_it() {
    let mut village = Village::row(2, 3);
    village.meddler = Some(Box::new(|from, _, bytes| {
        lose_envelopes(bytes, |envelope| from == 1 && kind(envelope) == Kind::Ack);
    }));
    let id = village.send(0, 1, b"look");
    village.run(Span::from_millis(300));
    read(&mut village, 1, 0);
    village.run(Span::from_secs(5));
    assert_eq!(village.state(0, id), Some(MessageState::Sent));
    village.meddler = None;
    village.run(Span::from_secs(60));
    assert_eq!(
        village.states(0, id),
        [
            MessageState::Sent,
            MessageState::Delivered,
            MessageState::Read
        ]
    );
}

/// CNT-8: only the recipient can say so: a third party's receipt names the message in vain.
#[test]
fn third_party_cannot_read_for_the_recipient() {
    let mut village = Village::of(3, 4);
    village.link(0, 1, Wire::default());
    village.link(0, 2, Wire::default());
    village.run(Span::from_millis(100));
    let id = village.send(0, 1, b"look");
    village.run(Span::from_secs(1));
    let from = village.key(0);
    let forged = DeliveryId {
        sender: from.handle(),
        reference: id.reference(),
    };
    village.input(2, Input::Command(Command::Read { from, id: forged }));
    village.run(Span::from_secs(5));
    assert_eq!(village.states(0, id).last(), Some(&MessageState::Delivered));
}

#[test]
fn receipt_for_nothing_changes_nothing() {
    let mut village = Village::row(2, 5);
    village.send(0, 1, b"look");
    village.run(Span::from_secs(1));
    let from = village.key(0);
    let nothing = DeliveryId {
        sender: from.handle(),
        reference: Reference([9; 8]),
    };
    village.input(1, Input::Command(Command::Read { from, id: nothing }));
    village.run(Span::from_secs(5));
    village.assert_sound();
}

/// ENV-22, DLV-27: no life of nothing, and none beyond a day less the skew, in whole seconds.
#[test]
fn lifetime_out_of_range_is_misuse() {
    let mut village = Village::row(2, 6);
    let longest = Settings::default().max_lifetime();
    for (lifetime, fine) in [
        (Span::ZERO, false),
        (Span::from_millis(999), false),
        (Span::from_secs(1), true),
        (longest, true),
        (Span::from_millis(longest.as_millis() + 999), true),
        (Span::from_millis(longest.as_millis() + 1_000), false),
        (longest.times(2), false),
    ] {
        let send = Outgoing::new(village.key(1), b"x").lifetime(Some(lifetime));
        let verdict = village.try_send(0, send);
        let misuse = Verdict::Refused(Refusal::Misuse(Misuse::Lifetime));
        assert_eq!(verdict == misuse, !fine, "{lifetime:?}: {verdict:?}");
    }
}

/// ENV-24: a relay carries nothing past its expiry, a recipient takes it until expiry + skew.
#[test]
fn dead_copies_are_dropped_by_relay_and_recipient() {
    let mut village = Village::row(3, 7);
    village.keep_sent = true;
    village.meddler = Some(Box::new(|from, _, bytes| {
        if from == 0 {
            lose_envelopes(bytes, carries);
        }
    }));
    let send = Outgoing::new(village.key(2), b"x").lifetime(Some(Span::from_secs(10)));
    village.send_to(0, send);
    village.run(Span::from_secs(1));
    let copy = framed(&village.carried(0)[0]);
    village.run(Span::from_secs(15));
    let (at_relay, at_b) = (village.links(1, 0)[0], village.links(2, 1)[0]);
    let verdict = village.inject(1, at_relay, &copy);
    assert_eq!(verdict, Verdict::Dropped(DropReason::Expired));
    let verdict = village.inject(2, at_b, &copy);
    assert!(
        matches!(verdict, Verdict::Accepted(_)),
        "within the skew: {verdict:?}"
    );
    village.run(Span::from_secs(300));
    // Past expiry + skew even the recipient drops it.
    let verdict = village.inject(2, at_b, &copy);
    assert_eq!(verdict, Verdict::Dropped(DropReason::Expired));
    assert_eq!(village.times(2, b"x"), 1);
}

/// ENV-23: nobody can make a message immortal.
#[test]
fn expiry_too_far_ahead_is_dropped() {
    let mut village = Village::row(3, 8);
    village.keep_sent = true;
    village.send(0, 2, b"x");
    village.run(Span::from_millis(5));
    let mut copy = village.carried(0)[0].clone();
    let expiry = Envelope::parse(&copy).expect("an envelope").head.expiry;
    copy[3..7].copy_from_slice(&(expiry + 3_600).to_le_bytes());
    let link = village.links(1, 0)[0];
    let verdict = village.inject(1, link, &framed(&copy));
    assert_eq!(verdict, Verdict::Dropped(DropReason::ExpiryTooFar));
    copy[3..7].copy_from_slice(&u32::MAX.to_le_bytes());
    let verdict = village.inject(1, link, &framed(&copy));
    assert_eq!(verdict, Verdict::Dropped(DropReason::ExpiryTooFar));
    copy[3..7].copy_from_slice(&0u32.to_le_bytes());
    let verdict = village.inject(1, link, &framed(&copy));
    assert_eq!(verdict, Verdict::Dropped(DropReason::Expired));
}

/// CON-11: without any clock a node refuses to send; it receives and acknowledges all the same.
// Covers: CON-13
#[test]
fn clockless_node_refuses_to_send_and_receives() {
    let mut village = Village::new(9);
    let dumb = village.add_clockless(Settings::default());
    let other = village.add(Settings::default());
    let send = Outgoing::new(village.key(other), b"x");
    assert_eq!(
        village.try_send(dumb, send),
        Verdict::Refused(Refusal::NoClock)
    );
    assert_eq!(village.used(dumb, TableName::Outbox), 0);
    assert_eq!(
        village.used(dumb, TableName::Contacts),
        0,
        "a refusal changes nothing"
    );
    village.input(dumb, clock(village_unix()));
    let send = Outgoing::new(village.key(other), b"x");
    assert!(matches!(
        village.try_send(dumb, send),
        Verdict::Accepted(Some(_))
    ));
}

fn village_unix() -> u64 {
    crate::common::EPOCH
}

/// CON-12: two nodes without clocks and a neighbour that has one: its HELLO is enough.
// Covers: CON-14
#[test]
fn time_comes_from_a_neighbours_hello() {
    let mut village = Village::new(10);
    let dumb = village.add_clockless(Settings::default());
    let wise = village.add(Settings::default());
    village.link(dumb, wise, Wire::default());
    village.run(Span::from_millis(100));
    let id = village.send(dumb, wise, b"now I know");
    village.run(Span::from_secs(1));
    assert!(village.is_delivered(dumb, id));
}

/// A node without a clock, and neighbours whose clocks are off by so many seconds, greeting in this order.
fn among(seed: u64, offsets: &[i64]) -> (Village, usize) {
    let mut village = Village::new(seed);
    let dumb = village.add_clockless(Settings::default());
    for offset in offsets {
        greeted_by(&mut village, dumb, *offset);
    }
    (village, dumb)
}

fn greeted_by(village: &mut Village, dumb: usize, offset: i64) {
    let neighbour = village.add_clockless(Settings::default());
    village.input(
        neighbour,
        clock(village.unix().saturating_add_signed(offset)),
    );
    village.link(dumb, neighbour, Wire::default());
    village.run(Span::from_millis(100));
}

/// How far from the truth the node's own time is, by the end it gives a message.
fn error(village: &mut Village, dumb: usize) -> i64 {
    village.keep_sent = true;
    let before = village.carried(dumb).len();
    let stranger = village.add(Settings::default());
    let send = Outgoing::new(village.key(stranger), b"x").lifetime(Some(Span::from_secs(3_600)));
    village.send_to(dumb, send);
    village.run(Span::from_secs(1));
    let carried = village.carried(dumb);
    let mut newest = carried[before..]
        .iter()
        .filter_map(|it| Envelope::parse(it).ok());
    let expiry = newest.next_back().expect("an envelope").head.expiry;
    i64::from(expiry) - village.unix() as i64 - 3_600
}

/// CON-14: a third of the neighbours lie by a day; it does not matter who comes first.
// Covers: CON-14, CON-18
#[test]
fn liars_do_not_tell_the_time() {
    const DAY: i64 = 24 * 3_600;
    for offsets in [
        [DAY, 0, 1, DAY, -2, 0],
        [-DAY, -DAY, 0, 2, 1, 0],
        [0, 0, DAY, -1, -DAY, 0],
    ] {
        let (mut village, dumb) = among(14, &offsets);
        let error = error(&mut village, dumb);
        assert!(error.abs() <= 4, "{offsets:?}: off by {error} s");
    }
}

/// CON-14: who outnumbers the honest later moves an agreed time by four minutes in an hour.
// Covers: CON-14, CON-19
#[test]
fn agreed_time_moves_slowly() {
    let (mut village, dumb) = among(15, &[0, 0, 0]);
    village.run(Span::from_secs(3_600));
    for _ in 0..5 {
        greeted_by(&mut village, dumb, 7_200);
    }
    village.run(Span::from_secs(3_600));
    greeted_by(&mut village, dumb, 7_200);
    let error = error(&mut village, dumb);
    assert!((215..=230).contains(&error), "off by {error} s");
}

/// The monotonic clock going back is counted and harmless.
#[test]
fn time_going_back_is_counted() {
    let mut village = Village::row(2, 13);
    village.run(Span::from_secs(100));
    village.input(0, Input::Tick);
    let now = village.now;
    village.now = tom_core::time::Instant::from_millis(now.as_millis() - 50_000);
    let id = village.send(0, 1, b"x");
    village.now = now;
    village.run(Span::from_secs(5));
    assert!(village.is_delivered(0, id));
    assert_eq!(village.houses[0].node.stats().clock_steps_back, 1);
}

/// DLV-34.
#[test]
fn a_durable_node_without_a_clock_does_not_deliver_twice_after_a_restart() {
    let mut village = Village::new(12);
    let sender = village.add(Settings::default());
    let dumb = village.add_clockless(Settings::default().durable(true));
    village.link(sender, dumb, Wire::default());
    village.send(sender, dumb, b"first");
    village.run(Span::from_secs(2));
    village.meddler = Some(Box::new(move |from, _, bytes| {
        bytes.retain(|_| from == sender)
    }));
    let id = village.send(sender, dumb, b"once");
    village.run(Span::from_secs(2));
    village.meddler = None;
    village.restart(dumb, true);
    village.link(sender, dumb, Wire::default());
    village.run(Span::from_secs(60));
    assert!(village.is_delivered(sender, id));
    assert_eq!(village.times(dumb, b"once"), 1);
}
