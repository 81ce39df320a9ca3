//! When the next copy of a message leaves. Spec: delivery, "Retry schedule"; routing, "Asking".

use crate::common::wire::{framed, reference};
use crate::common::{Village, Wire};
use crate::tape::ring::{frame, made};
use tom_core::api::{Input, LinkEvent, LinkId};
use tom_core::config::Settings;
use tom_core::time::Span;
use tom_core::wire::{Envelope, Frame, Frames, Head, Kind, NackCode, ReachAsk, emit_nack};

const SENDER: usize = 0;
const RECIPIENT: usize = 1;

/// The sender's neighbours have greeted it, and then say only what a test injects.
fn among_silent(relays: usize) -> Village {
    let mut village = Village::of(2 + relays, 1);
    for relay in 2..2 + relays {
        village.link(SENDER, relay, Wire::default());
    }
    wait(&mut village, 100);
    for house in &mut village.houses[1..] {
        house.frozen = true;
    }
    village.keep_sent = true;
    village
}

/// The sender has just sent the fifth copy of a message. The sixth is due in 4,800 ms.
fn backed_off(relays: usize) -> Village {
    let mut village = among_silent(relays);
    village.send(SENDER, RECIPIENT, b"hello");
    let is_fifth = |it: &Village| it.carried(SENDER).len() == 5;
    assert!(village.run_until(Span::from_secs(10), is_fifth).is_some());
    village
}

fn wait(village: &mut Village, millis: u64) {
    village.run(Span::from_millis(millis));
}

/// Runs until the sender's next copy leaves, and returns the milliseconds that it took.
fn next_copy(village: &mut Village) -> u64 {
    let before = village.carried(SENDER).len();
    let took = village.run_until(Span::from_secs(60), |it| it.carried(SENDER).len() > before);
    took.expect("a copy").as_millis()
}

fn last_copy(village: &Village) -> (LinkId, Vec<u8>) {
    village.envelopes(SENDER).pop().expect("a copy")
}

fn take_last_copy(village: &mut Village) {
    let (link, copy) = last_copy(village);
    let taken = frame(3, &[&[1][..], &reference(&copy).0].concat());
    village.inject(SENDER, link, &taken);
}

fn refuse_last_copy(village: &mut Village) {
    let (link, copy) = last_copy(village);
    let expiry = Envelope::parse(&copy).expect("an envelope").head.expiry;
    let head = Head::answer(Kind::Nack, expiry);
    let nack = made(|out| emit_nack(out, &head, reference(&copy), NackCode::TooBig, 0));
    village.inject(SENDER, link, &framed(&nack));
}

/// The hop limit of each REACH? that the sender has sent.
fn probes(village: &Village) -> Vec<u8> {
    let sent = village.houses[SENDER].sent.iter();
    let frames = sent.flat_map(|(_, datagram)| Frames::new(datagram));
    let limits = frames.filter_map(|frame| {
        let Ok(Frame::ReachAsk(ask)) = frame else {
            return None;
        };
        Some(ask.ttl)
    });
    limits.collect()
}

// Covers: DLV-8
#[test]
fn a_proof_is_awaited_for_700_ms_from_taken() {
    let mut village = among_silent(1);
    village.send(SENDER, RECIPIENT, b"hello");
    wait(&mut village, 50);
    take_last_copy(&mut village);
    assert_eq!(next_copy(&mut village), 700);
}

// Covers: DLV-8
#[test]
fn taken_is_awaited_for_three_round_trips_of_the_link() {
    let mut village = among_silent(1);
    village.send(SENDER, RECIPIENT, b"measures the link");
    wait(&mut village, 200);
    take_last_copy(&mut village);
    village.send(SENDER, RECIPIENT, b"is not taken");
    assert_eq!(next_copy(&mut village), 600);
}

// Covers: DLV-8
#[test]
fn a_relay_takes_no_round_trip_from_an_envelope_that_it_forwarded_twice() {
    let (relay, origin, next) = (SENDER, 2, 3);
    let mut village = Village::of(4, 1);
    for (a, b) in [(origin, relay), (relay, next), (next, RECIPIENT)] {
        village.link(a, b, Wire::default());
    }
    wait(&mut village, 100);
    village.houses[RECIPIENT].takes = false;
    let id = village.send(origin, RECIPIENT, b"proven late");
    wait(&mut village, 2_000);
    let path = village.houses[origin].node.message_path(id).unwrap();
    assert_eq!(path.sends, 2);
    village.houses[origin].frozen = true;
    village.take_all(RECIPIENT);
    wait(&mut village, 100);
    assert_eq!(village.houses[relay].node.stats().acks_passed, 1);

    village.keep_sent = true;
    village.send(relay, RECIPIENT, b"its own");
    let waited = next_copy(&mut village);
    assert!((700..800).contains(&waited), "{waited}");
}

// Covers: DLV-12, DLV-13, RTE-32
#[test]
fn a_new_direct_link_gets_a_copy_one_second_after_the_last() {
    let mut village = backed_off(1);
    let (direct, _) = village.link(SENDER, RECIPIENT, Wire::default());
    assert_eq!(next_copy(&mut village), 1_000);
    assert_eq!(last_copy(&village).0, direct);
}

// Covers: DLV-13
#[test]
fn taken_does_not_put_off_an_early_retry() {
    let mut village = backed_off(1);
    village.link(SENDER, RECIPIENT, Wire::default());
    take_last_copy(&mut village);
    assert_eq!(next_copy(&mut village), 1_000);
}

// Covers: DLV-12
#[test]
fn a_probe_that_finds_nothing_brings_no_other_message_forward() {
    let mut village = among_silent(2);
    let first = village.send(SENDER, RECIPIENT, b"backs off");
    wait(&mut village, 31_000);
    let (asked, copies) = (probes(&village).len(), village.carried(SENDER).len());
    let second = village.send(SENDER, RECIPIENT, b"probes");
    wait(&mut village, 500);
    assert!(probes(&village).len() > asked);
    let since = village.carried(SENDER).split_off(copies);
    let count = |named| since.iter().filter(|it| reference(it) == named).count();
    assert_eq!([first, second].map(|id| count(id.reference())), [0, 1]);
}

// Covers: DLV-28
#[test]
fn a_message_without_a_next_hop_tries_a_new_link_before_its_hello() {
    let mut village = among_silent(0);
    let relay = village.add(Settings::default());
    village.houses[relay].frozen = true;
    village.send(SENDER, RECIPIENT, b"hello");
    wait(&mut village, 5_000);
    village.link(SENDER, relay, Wire::default());
    assert_eq!(next_copy(&mut village), 0);
}

// Covers: DLV-29
#[test]
fn a_copy_on_a_blocked_link_moves_to_another_after_the_taken_wait() {
    let mut village = among_silent(1);
    let (link, _) = village.link(SENDER, RECIPIENT, Wire::default());
    village.input(SENDER, Input::Link(LinkEvent::Blocked { link }));
    village.send(SENDER, RECIPIENT, b"hello");
    assert_eq!(next_copy(&mut village), 300);
    assert_eq!(last_copy(&village).0, village.links(SENDER, 2)[0]);
}

// Covers: RTE-36, RTE-57
#[test]
fn nacks_bring_one_early_retry_for_each_other_relay() {
    for (relays, waits) in [(1, &[4_800][..]), (2, &[1_000, 4_800])] {
        let mut village = backed_off(relays);
        for expected in waits {
            refuse_last_copy(&mut village);
            assert_eq!(next_copy(&mut village), *expected, "{relays} relays");
        }
    }
}

// Covers: RTE-15, RTE-53
#[test]
fn a_probe_goes_two_links_far_and_is_not_repeated_for_30_seconds() {
    let mut village = among_silent(2);
    village.send(SENDER, RECIPIENT, b"hello");
    assert_eq!(probes(&village), [2, 2]);
    wait(&mut village, 30_000);
    assert_eq!(probes(&village).len(), 2);
    wait(&mut village, 10_000);
    assert_eq!(probes(&village).len(), 4);
}

// Covers: RTE-17
#[test]
fn a_probe_that_was_passed_on_to_a_silent_neighbour_is_answered_after_300_ms() {
    let mut village = among_silent(2);
    let ask = Frame::ReachAsk(ReachAsk {
        handle: village.key(RECIPIENT).handle(),
        nonce: 7,
        ttl: 2,
    });
    let link = village.links(SENDER, 2)[0];
    village.inject(SENDER, link, &made(|out| ask.emit(out)));
    assert_eq!(probes(&village), [1]);
    let has_answered = |it: &Village| it.houses[SENDER].sent.iter().any(|(to, _)| *to == link);
    let took = village.run_until(Span::from_secs(1), has_answered);
    assert_eq!(took, Some(Span::from_millis(300)));
    let (_, datagram) = village.houses[SENDER].sent.last().unwrap();
    let answer = Frames::new(datagram).next();
    assert!(matches!(answer, Some(Ok(Frame::ReachAnswer(it))) if it.distance == 255));
}
