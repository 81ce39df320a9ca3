//! What a node of the open network does with a neighbour that says just what a test makes it say.
//! Spec: overlay.

mod broadcasts;
mod helpers;
mod without_routing;

use crate::common::node::Size;
use crate::common::{EPOCH, Village, Wire, small};
use helpers::*;
use tom_core::api::{self, Input, LinkId};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::error::DropReason;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::time::Span;
use tom_core::wire::open::{
    Attachment, Beat, BeatHead, BeatWriter, FoundWriter, OpenFrame, PeersWriter, RingFrame,
    RingFrameType,
};
use tom_core::wire::port::{Port, PortHeader};
use tom_core::wire::{Candidate, CandidateList, Candidates, Frame, Handle, Hello, Profile};

/// OVL-1.
// Covers: OVL-1, OVL-40
#[test]
fn who_takes_no_part_is_told_nothing_of_it() {
    let mut village = host(few());
    let (closed, open) = (guest(&mut village, 1, 0), guest(&mut village, 2, 1));
    village.run(Span::from_secs(90));
    let heard = |link| (11..=16).any(|ftype| !told(&village, link, ftype).is_empty());
    assert!(heard(open) && !heard(closed));
}

/// OVL-1.
// Covers: OVL-1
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

/// OVL-26.
// Covers: OVL-26
#[test]
fn two_nodes_with_a_long_round_trip_stop_greeting_each_other() {
    for delay_ms in [1_300, 3_000] {
        let mut village = host(few());
        let other = village.add_with(config(few()), small());
        let wire = Wire {
            delay: Span::from_millis(delay_ms),
            ..Wire::default()
        };
        let (_, link) = village.link(other, 0, wire);
        // As if one HELLO had been late.
        village.run(Span::from_secs(4));
        village.inject(0, link, &hello(1));
        village.run(Span::from_secs(120));
        let greetings = told(&village, link, 1).len();
        assert!((8..=13).contains(&greetings), "{greetings}");
        village.run(Span::from_secs(120));
        assert_eq!(told(&village, link, 1).len(), greetings);
        assert_eq!(village.links(0, other), [link]);
    }
}

/// It may lack this node's HELLO, or answer each one. OVL-26.
// Covers: OVL-26
#[test]
fn a_neighbour_that_goes_on_greeting_is_answered_ever_more_rarely() {
    let mut village = host(few());
    let link = guest(&mut village, 1, 1);
    let mut answered_at = Vec::new();
    for second in (0..140).step_by(2) {
        let before = told(&village, link, 1).len();
        village.inject(0, link, &hello(1));
        if told(&village, link, 1).len() > before {
            answered_at.push(second);
        }
        village.run(Span::from_secs(2));
    }
    assert_eq!(
        answered_at,
        [0, 2, 4, 6, 8, 10, 12, 14, 18, 26, 42, 74, 138]
    );
}

/// OVL-4.
// Covers: OVL-4
#[test]
fn a_beat_is_never_much_older_than_half_an_epoch() {
    let mut village = host(few());
    let link = neighbour(&mut village, 1);
    let own = village.key(0);
    let mut times = Vec::new();
    for _ in 0..15 {
        village.run(Span::from_secs(90));
        village.inject(
            0,
            link,
            &made(|out| PeersWriter::start(out, true)?.finish()),
        );
        let frame = told(&village, link, 12).pop().expect("an answer");
        let Ok(OpenFrame::Peers { mut beats, .. }) = OpenFrame::parse(12, &frame) else {
            panic!("PEERS");
        };
        let first = beats.next().expect("its own beat comes first");
        assert_eq!(first.key, *own.as_bytes());
        let age = village.unix() - u64::from(first.head.time);
        assert!(age <= 300, "{age}");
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
// Covers: OVL-4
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
            let record = told(&village, link, 16).pop().expect("KEEP");
            assert!(Beat::parse(&record).unwrap().addresses.unwrap().eq(now));
        }
    }
}

/// LNK-32.
// Covers: LNK-32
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
// Covers: OVL-8
#[test]
fn a_neighbour_that_asks_too_much_waits() {
    let mut village = host(few());
    let (asks, tells) = (guest(&mut village, 1, 1), guest(&mut village, 2, 1));
    let ask = made(|out| PeersWriter::start(out, true)?.finish());
    for _ in 0..200 {
        village.inject(0, asks, &ask);
    }
    let answered = told(&village, asks, 12).len() as u64;
    assert!((8..=120).contains(&answered), "{answered}");
    assert_eq!(village.drops(0, DropReason::RateLimited), 200 - answered);
    for at in 0..31 {
        village.inject(0, tells, &peers(at * 8 + 3..at * 8 + 11));
    }
    assert!(village.houses[0].node.network_status().peers <= 240);
    assert!(village.drops(0, DropReason::RateLimited) > 200 - answered);
}

/// OVL-12.
// Covers: OVL-12, OVL-35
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

/// None of these records has the field ROUTES. OVL-16, OVL-19, RNG-1.
// Covers: OVL-16, OVL-19
#[test]
fn a_question_is_answered_with_the_nearest_and_a_stray_answer_is_none() {
    let mut village = host(few());
    let link = guest(&mut village, 1, 1);
    for at in 0..3 {
        village.inject(0, link, &peers(at * 8 + 2..at * 8 + 10));
    }
    let target = handle(30);
    let find = made(|out| OpenFrame::find(out, 77, target));
    let head = RingFrame::wrapper(RingFrameType::Route, 1, 0, target.0, find.len()).expect("short");
    village.inject(0, link, &[&head[..], &find].concat());
    let answer = told(&village, link, 26).pop().expect("an answer");

    let mut all: Vec<u8> = (2..26).collect();
    all.sort_by_key(|n| u64::from_be_bytes(handle(*n).0) ^ u64::from_be_bytes(target.0));
    let nearest = made(|out| {
        let mut found = FoundWriter::start(out, 77)?;
        assert!(all[..4].iter().all(|n| found.push(&beat(*n))));
        found.finish(|_| ())
    });
    assert!(answer.ends_with(&nearest));
    village.inject(0, link, &nobody(1));
    assert_eq!(village.drops(0, DropReason::ReachUnknown), 1);
}

/// OVL-19.
#[test]
fn a_question_outside_a_route_gets_no_answer() {
    let mut village = host(few());
    let (link, own) = (neighbour(&mut village, 1), village.key(0).handle());
    village.inject(0, link, &made(|out| OpenFrame::find(out, 77, own)));
    assert_eq!(village.drops(0, DropReason::WrongLink), 1);
    assert!(told(&village, link, 15).is_empty());
}

/// Three nodes that are all linked. The link between the first two has just died without a word.
fn with_dead_link() -> (Village, LinkId) {
    let mut village = Village::new(1);
    for _ in 0..3 {
        village.add(config(NetworkSettings::default()));
    }
    let (direct, back) = village.link(0, 1, Wire::default());
    village.link(0, 2, Wire::default());
    village.link(1, 2, Wire::default());
    village.run(Span::from_secs(100));
    village.deafen(0, direct, true);
    village.deafen(1, back, true);
    (village, direct)
}

/// RNG-38.
// Covers: RNG-38
#[test]
fn only_the_first_message_waits_for_a_direct_link_that_has_died() {
    let (mut village, direct) = with_dead_link();
    village.send(0, 1, b"first");
    village.run(Span::from_secs(3));
    assert_eq!(village.links(0, 1), [direct]);
    let id = village.send(0, 1, b"second");
    assert!(
        village
            .run_until_delivered(0, id, Span::from_millis(100))
            .is_some()
    );
}

/// RNG-38.
#[test]
fn a_message_avoids_the_relay_whose_path_has_died_too() {
    let (mut village, _) = with_dead_link();
    let far = Wire {
        delay: Span::from_millis(60),
        ..Wire::default()
    };
    let spare = village.add(config(NetworkSettings::default()));
    for other in 0..3 {
        village.link(spare, other, far);
    }
    village.run(Span::from_secs(1));
    for (from, to) in [(1, 2), (2, 1)] {
        village.deafen(from, village.links(from, to)[0], true);
    }
    // Only the first has to find out which paths are dead.
    for (from, to, most_ms) in [(0, 1, 10_000), (1, 0, 300), (0, 1, 300)] {
        let id = village.send(from, to, b"hello");
        assert!(
            village
                .run_until_delivered(from, id, Span::from_millis(most_ms))
                .is_some()
        );
    }
}

/// CON-25.
// Covers: CON-25
#[test]
fn a_live_message_crosses_a_relay_although_the_senders_clock_is_two_minutes_slow() {
    let mut village = Village::row(3, 1);
    village.input(0, crate::common::clock(village.unix() - 120));
    let header = PortHeader::new(Port::default(), PortHeader::LIVE).to_bytes();
    let mut live = api::Outgoing::new(village.key(2), &header);
    live.on_port = true;
    village.send_to(0, live.lifetime(Some(Span::from_secs(60))));
    village.run(Span::from_secs(5));
    assert_eq!(village.drops(1, DropReason::Expired), 0);
    assert!(village.houses[1].node.stats().forwarded > 0);
}

/// RNG-31.
#[test]
fn a_link_that_may_pause_is_closed_only_after_forty_seconds() {
    let (mut village, _) = with_dead_link();
    for end in [0, 1] {
        let link = village.links(end, 1 - end)[0];
        village.input(end, Input::Command(api::Command::ExpectPauses(link)));
    }
    village.send(0, 1, b"hello");
    let waited = village.run_until(Span::from_secs(60), |it| it.links(0, 1).is_empty());
    assert_eq!(waited.map(Span::as_secs), Some(40));
}

/// OVL-43. Node 1 is a member, and dials node 2 after its restart.
// Covers: OVL-43
#[test]
fn a_remembered_peer_makes_no_member_of_a_node_that_has_not_served() {
    for (has_served, is_behind_nat, serves) in [
        (Some(false), false, false),
        (Some(true), false, true),
        (Some(true), true, true),
        (None, false, true),
        (None, true, false),
    ] {
        let mut village = Village::new(1);
        for _ in 0..3 {
            village.add(config(NetworkSettings::default()));
        }
        village.link(0, 1, Wire::default());
        village.run(Span::from_secs(10));
        let met = [village.key(1).handle()];
        village.input(2, Input::Command(api::Command::Resume(has_served, &met)));
        village.link(1, 2, Wire::default());
        if is_behind_nat {
            let (link, seen) = (village.links(2, 1)[0], place(7));
            let frame = Candidates::parse(&seen).expect("a list");
            village.inject(2, link, &made(|out| Frame::Candidates(frame).emit(out)));
        }
        village.run(Span::from_secs(3_600));
        assert_eq!(village.houses[2].node.network_status().serves, serves);
    }
}

// Covers: OVL-6
#[test]
fn a_peer_record_is_signed_under_its_label() {
    let record = beat(1);
    let (said, signature) = record.split_at(record.len() - 64);
    let labelled = [b"tom-beat", said].concat();
    assert_eq!(signature, keys(1).sign(&labelled).0);
}

// Covers: OVL-7
#[test]
fn a_peer_record_is_kept_from_skew_ahead_to_two_epochs_and_skew_behind() {
    let is_kept = |offset: i64| {
        let mut village = host(few());
        let link = guest(&mut village, 1, 1);
        let frame = made(|out| {
            let mut frame = PeersWriter::start(out, false)?;
            assert!(frame.push(&beat_at(2, EPOCH.saturating_add_signed(offset))));
            frame.finish()
        });
        village.inject(0, link, &frame);
        !village.houses[0].node.known_peers().is_empty()
    };
    let kept = [301, 300, -1_500, -1_501].map(is_kept);
    assert_eq!(kept, [false, true, true, false]);
}
