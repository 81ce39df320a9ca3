//! What a node of the open network does with a neighbour that says just what a test makes it say.
//! Spec: overlay.

mod bridge;
mod helpers;

use crate::common::node::Size;
use crate::common::{EPOCH, Village, Wire, small};
use helpers::*;
use tom_core::api::{self, Input, LinkId, Outgoing};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::error::DropReason;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::time::Span;
use tom_core::wire::open::{
    Attachment, Beat, BeatHead, BeatWriter, FoundWriter, OpenFrame, PeersWriter,
};
use tom_core::wire::{
    Candidate, CandidateList, Candidates, Frame, Handle, Hello, Profile, TooShort,
};

/// OVL-1.
#[test]
fn who_takes_no_part_is_told_nothing_of_it() {
    let mut village = host(few());
    let (closed, open) = (guest(&mut village, 1, 0), guest(&mut village, 2, 1));
    village.run(Span::from_secs(90));
    let heard = |link| (11..=16).any(|ftype| !told(&village, link, ftype).is_empty());
    assert!(heard(open) && !heard(closed));
}

/// OVL-1.
#[test]
fn a_greeting_is_repeated_until_one_comes_and_whenever_one_comes_again() {
    let mut village = host(few());
    let link = silent(&mut village, 1);
    village.run(Span::from_secs(9));
    let greetings = |village: &Village| told(village, link, 1).len();
    let first = greetings(&village);
    assert!((4..=6).contains(&first), "{first}");
    village.inject(0, link, &hello(1));
    village.run(Span::from_secs(9));
    assert_eq!(greetings(&village), first);
    village.inject(0, link, &hello(1));
    village.inject(0, link, &hello(1));
    assert_eq!(greetings(&village), first + 1, "at most every 2 s");
}

/// OVL-4.
#[test]
fn a_beat_is_never_much_older_than_half_an_epoch() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    let own = village.key(0);
    let mut times = Vec::new();
    for _ in 0..15 {
        village.run(Span::from_secs(90));
        let frame = told(&village, link, 12)
            .pop()
            .expect("an exchange a minute");
        let Ok(OpenFrame::Peers { mut beats, .. }) = OpenFrame::parse(12, &frame) else {
            panic!("PEERS");
        };
        let first = beats.next().expect("its own beat comes first");
        assert_eq!(first.key, *own.as_bytes());
        let age = village.unix() - u64::from(first.head.time);
        assert!(age <= 300 + 90, "{age}");
        times.push(first.head.time);
    }
    times.dedup();
    assert!(times.len() <= 6, "and not signed for nothing: {times:?}");
}

/// A candidate list of one address.
fn place(last: u8) -> Vec<u8> {
    let mut list = CandidateList::new();
    assert!(list.push(Candidate::V4 {
        address: [203, 0, 113, last],
        port: 9,
    }));
    made(|out| list.emit(out))
}

/// The addresses in the newest beat of its own that the host sent over a link.
fn tells(village: &Village, link: LinkId) -> Vec<Candidate> {
    let frame = told(village, link, 12).pop().expect("PEERS");
    let Ok(OpenFrame::Peers { mut beats, .. }) = OpenFrame::parse(12, &frame) else {
        panic!("PEERS");
    };
    let own = beats.next().expect("its own beat comes first");
    own.addresses.into_iter().flatten().collect()
}

/// OVL-4.
#[test]
fn neighbours_hear_at_once_that_a_node_has_moved() {
    let mut village = host(few());
    let links = [1, 2, 3].map(|n| neighbour(&mut village, n));
    village.run(Span::from_secs(5));
    for last in [7, 8] {
        let place = place(last);
        let moved = api::Command::Candidates(&place);
        village.input(0, Input::Command(moved));
        village.run(Span::from_millis(1_100));
        for link in links {
            let now = Candidates::parse(&place).expect("a list");
            assert_eq!(tells(&village, link), now.collect::<Vec<_>>());
        }
    }
}

/// LNK-32.
#[test]
fn what_neighbours_see_is_told_unless_the_driver_forbids_it() {
    for tell_seen in [true, false] {
        let mut village = Village::new(1);
        village.keep_sent = true;
        let config = config(few()).tell_seen(tell_seen);
        village.add_with(config, small());
        let none = api::Command::Candidates(&[0]);
        village.input(0, Input::Command(none));
        let seen = place(7);
        let links = [1, 2].map(|n| neighbour(&mut village, n));
        for link in links {
            let frame = Candidates::parse(&seen).expect("a list");
            village.inject(0, link, &made(|out| Frame::Candidates(frame).emit(out)));
        }
        village.run(Span::from_secs(360));
        for link in links {
            let ask = made(|out| PeersWriter::start(out, true)?.finish());
            village.inject(0, link, &ask);
            assert_eq!(tells(&village, link).len(), usize::from(tell_seen));
        }
    }
}

/// Two networks become one when a driver dials from one into the other. Spec: overlay, "Peer records".
#[test]
fn whom_the_driver_dialled_is_told_of_others_by_a_node_with_neighbours_enough() {
    let mut village = host(few());
    neighbour(&mut village, 1);
    village.run(Span::from_secs(5));
    let at = village.add_keyed(Settings::default(), Size::Heap(small()), [2; 32], true);
    village.houses[at].frozen = true;
    let (link, _) = village.link(0, at, Wire::default());
    assert!(told(&village, link, 12).is_empty());
    village.inject(0, link, &hello(1));
    assert!(answers(&village, link).is_empty(), "not asked to stay");
    assert_eq!(told(&village, link, 12).len(), 1);
}

/// OVL-8.
#[test]
fn a_neighbour_that_asks_too_much_waits() {
    let mut village = host(few());
    let (asks, tells) = (guest(&mut village, 1, 1), guest(&mut village, 2, 1));
    for nonce in 0..200 {
        let find = made(|out| OpenFrame::find(out, nonce, handle(9)));
        village.inject(0, asks, &find);
    }
    let answered = told(&village, asks, 15).len() as u64;
    assert!((8..=120).contains(&answered), "{answered}");
    assert_eq!(village.drops(0, DropReason::RateLimited), 200 - answered);
    for at in 0..31 {
        village.inject(0, tells, &peers(at * 8 + 3..at * 8 + 11));
    }
    assert!(village.houses[0].node.network_status().peers <= 240);
    assert!(village.drops(0, DropReason::RateLimited) > 200 - answered);
}

/// OVL-10.
#[test]
fn a_node_with_enough_neighbours_takes_only_who_has_none() {
    let mut village = host(few());
    let near = [1, 2, 3].map(|n| {
        village.run(Span::from_millis(100));
        neighbour(&mut village, n)
    });
    let asks = guest(&mut village, 4, 1);
    say(&mut village, asks, Attachment::Ask);
    assert_eq!(answers(&village, asks), [Attachment::No as u8]);
    assert_eq!(told(&village, asks, 12).len(), 1, "others are named");
    let needs = guest(&mut village, 5, 1);
    say(&mut village, needs, Attachment::Need);
    assert_eq!(answers(&village, needs), [Attachment::Yes as u8]);
    let gone = near.map(|link| answers(&village, link).contains(&(Attachment::Bye as u8)));
    assert_eq!(gone, [false, false, true], "the two oldest stay");
}

/// OVL-12.
#[test]
fn who_wants_to_be_dialled_is_dialled_by_whoever_is_named() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    let meet = |by: Handle, n: u8| made(|out| OpenFrame::meet(out, by, &beat(n)));
    let me = village.key(0).handle();
    village.inject(0, link, &meet(me, 2));
    assert_eq!(village.houses[0].dials, [*keys(2).public()]);
    village.inject(0, link, &meet(handle(9), 3));
    village.inject(0, link, &meet(Handle::NONE, 3));
    assert_eq!(village.drops(0, DropReason::WrongLink), 2);
    let other = neighbour(&mut village, 4);
    village.inject(0, link, &meet(Handle::NONE, 1));
    let passed = told(&village, other, 13).pop().expect("passed on");
    assert!(passed.starts_with(&handle(4).0), "with the next one's name");
}

/// OVL-13.
#[test]
fn somebody_is_dialled_now_and_then() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    village.inject(0, link, &peers(2..10));
    let mut before = village.houses[0].dials.len();
    // After 1, 2, 4 and 5 minutes, each give or take a quarter.
    for seconds in [130, 150, 300, 380] {
        village.run(Span::from_secs(seconds));
        let dials = village.houses[0].dials.len();
        assert!(dials > before, "none in {seconds} s");
        before = dials;
    }
}

/// OVL-14.
#[test]
fn a_neighbour_far_away_gives_way_to_one_much_nearer() {
    // Two of the four are the choice of the node's secret and stay whatever comes. Spec OVL-11.
    let four = few().wanted(4).most(8);
    let mut village = host(four);
    village.dial = Some(Span::from_millis(10));
    let houses = [2, 3, 4, 5, 6]
        .map(|n| village.add_keyed(config(few()), Size::Heap(small()), [n; 32], true));
    let (far, near) = (&houses[..4], houses[4]);
    // It has company, and asks nobody by itself.
    let company = village.add(config(few()));
    village.link(near, company, Wire::default());
    let link = guest(&mut village, 1, 1);
    say(&mut village, link, Attachment::No);
    village.inject(0, link, &peers(2..6));
    let slow = Wire {
        delay: Span::from_millis(200),
        ..Wire::default()
    };
    for _ in 0..20_000 {
        // Slow before the first PING crosses it.
        village.run(Span::from_millis(1));
        for at in far {
            for way in village.links(0, *at) {
                village.rewire(0, way, slow);
            }
        }
    }
    let ways: Vec<LinkId> = far.iter().flat_map(|at| village.links(0, *at)).collect();
    assert_eq!(village.houses[0].node.network_status().neighbours, 4);
    village.inject(0, link, &peers(6..7));
    let parted = |it: &Village| {
        let bye = |way: &&LinkId| answers(it, **way).contains(&(Attachment::Bye as u8));
        ways.iter().filter(bye).count()
    };
    let waited = village.run_until(Span::from_secs(180), |it| parted(it) > 0);
    assert!(waited.is_some());
    let way = village.links(0, near)[0];
    assert_eq!(answers(&village, way)[0], Attachment::Ask as u8);
    assert_eq!(parted(&village), 1);
}

/// OVL-15.
#[test]
fn a_link_of_no_more_use_is_closed() {
    let mut village = host(few());
    village.dial = Some(Span::from_millis(10));
    // It wants no neighbour of its own: it has one.
    let other = village.add_keyed(config(few()), Size::Heap(small()), [2; 32], true);
    let company = village.add(config(few()));
    village.link(other, company, Wire::default());
    let link = neighbour(&mut village, 1);
    village.run(Span::from_secs(2));
    let me = village.key(0).handle();
    village.inject(0, link, &made(|out| OpenFrame::meet(out, me, &beat(2))));
    village.run(Span::from_secs(10));
    assert_eq!(village.links(0, other).len(), 1);
    village.run(Span::from_secs(20));
    assert!(village.links(0, other).is_empty());
    assert_eq!(village.links(0, village.houses.len() - 1), [link]);
}

/// OVL-16, OVL-19.
#[test]
fn a_question_is_answered_with_the_nearest_and_a_stray_answer_is_none() {
    let mut village = host(few());
    let link = guest(&mut village, 1, 1);
    for at in 0..3 {
        village.inject(0, link, &peers(at * 8 + 2..at * 8 + 10));
    }
    let target = handle(7);
    village.inject(0, link, &made(|out| OpenFrame::find(out, 77, target)));
    let answer = told(&village, link, 15).pop().expect("an answer");
    let Ok(OpenFrame::Found {
        nonce: 77,
        beats,
        contacts,
    }) = OpenFrame::parse(15, &answer)
    else {
        panic!("FOUND");
    };
    let beats: Vec<&[u8]> = beats.map(|beat| beat.as_bytes()).collect();
    assert_eq!(beats, [beat(7)]);
    let away = |key: &PublicKey| u64::from_be_bytes(key.handle().0) ^ u64::from_be_bytes(target.0);
    let mut all: Vec<u64> = (2..26)
        .filter(|n| *n != 7)
        .map(|n| away(keys(n).public()))
        .collect();
    all.sort_unstable();
    let told: Vec<u64> = contacts
        .map(|contact| away(&PublicKey::from_bytes(contact.key).expect("a key")))
        .collect();
    assert!(told.len() >= 8, "{}", told.len());
    assert_eq!(told, all[..told.len()]);
    village.inject(0, link, &nobody(1));
    assert_eq!(village.drops(0, DropReason::ReachUnknown), 1);
}

/// OVL-20.
#[test]
fn how_many_there_are_is_told_with_its_error() {
    let mut village = host(few());
    let link = guest(&mut village, 1, 1);
    for at in 0..7 {
        village.inject(0, link, &peers(at * 8 + 2..at * 8 + 10));
    }
    let vitals = village.houses[0].node.network_status();
    assert_eq!(vitals.peers, 56);
    assert!((26..=34).contains(&vitals.size_error), "{vitals:?}");
    let off = vitals.size.abs_diff(56) * 100;
    assert!(off <= 3 * u64::from(vitals.size_error) * 56, "{vitals:?}");
}

/// OVL-21.
#[test]
fn the_own_beat_is_kept_by_whoever_answers_for_the_own_handle() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    let me = village.key(0);
    let asked = |it: &Village| questions(it, link, me.handle()).pop();
    let waited = village.run_until(Span::from_secs(30), |it| asked(it).is_some());
    assert!(waited.is_some());
    assert!(told(&village, link, 16).is_empty());
    let nonce = asked(&village).expect("a question");
    village.inject(0, link, &nobody(nonce));
    let kept = told(&village, link, 16).pop().expect("KEEP");
    assert_eq!(Beat::parse(&kept).expect("a beat").key, *me.as_bytes());
}

/// OVL-22, OVL-24.
#[test]
fn a_destination_is_looked_for_at_once_and_not_again_within_ten_seconds() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    village.run(Span::from_secs(20));
    village.send_to(0, Outgoing::new(*keys(9).public(), b"who knows you?"));
    assert!(
        village.envelopes(0).is_empty(),
        "nothing goes astray before"
    );
    let first = questions(&village, link, handle(9));
    assert_eq!(first.len(), 1);
    village.inject(0, link, &nobody(first[0]));
    village.run(Span::from_secs(9));
    assert_eq!(questions(&village, link, handle(9)), first);
}
