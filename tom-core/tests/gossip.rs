//! One node says it, all others hear it. Spec: gossip.

mod helpers;

use helpers::*;
use std::cell::Cell;
use std::rc::Rc;

use crate::common::{Village, Wire, small};
use tom_core::api::{Command, Input, LinkId, Verdict};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::error::{DropReason, Full, Misuse, Refusal, TableName};
use tom_core::time::{Instant, Span};
use tom_core::wire::open::{GossipFrame, GossipId, HaveWriter};

const GOSSIP: u8 = 17;
const HAVE: u8 = 18;
const GRAFT: u8 = 19;
const PRUNE: u8 = 20;

// Covers: GSP-3
#[test]
fn everybody_hears_it_once_and_soon() {
    let mut village = crowd(40, 1);
    let longest = [7; 1_000];
    for (from, what) in [(3, &b"hello"[..]), (17, &longest), (39, b"")] {
        let said = village.now;
        assert_eq!(say(&mut village, from, what), Verdict::Accepted(None));
        village.run(Span::from_secs(2));
        assert_heard(&village, from, what);
        for house in &village.houses {
            let late = |(at, _): &(Instant, Vec<u8>)| *at > said.plus(Span::from_millis(200));
            assert!(!house.heard.iter().any(late));
        }
    }
    village.assert_sound();
}

// Covers: GSP-5
#[test]
fn after_some_broadcasts_a_node_gets_one_copy() {
    let mut village = crowd(60, 2);
    rewire(&mut village, Wire::default());
    village.keep_sent = true;
    let mut extra = Vec::new();
    for n in 0..30u8 {
        let said = village.now;
        // The first ones come from everywhere, the last ones from one node.
        let from = if n < 20 { usize::from(n) } else { 5 };
        say(&mut village, from, &[n; 100]);
        village.run(Span::from_secs(1));
        assert_heard(&village, from, &[n; 100]);
        let copies = sent(&village, GOSSIP).0;
        let last = village.houses.iter().filter_map(|house| house.heard.last());
        let took = last.map(|(at, _)| at.since(said).as_millis()).max();
        extra.push(copies - 59);
        println!(
            "{n}: {copies} copies, {:?} IHAVE, {:?} GRAFT, {:?} PRUNE, {took:?} ms",
            sent(&village, HAVE),
            sent(&village, GRAFT),
            sent(&village, PRUNE)
        );
        forget_sent(&mut village);
    }
    let late: usize = extra[20..].iter().sum();
    assert!(extra[0] > 59, "at first it goes over every link: {extra:?}");
    assert!(
        late * 50 <= 10 * 59,
        "two percent too many at most: {extra:?}"
    );
    village.assert_sound();
}

#[test]
fn neighbours_die_mid_broadcast_and_the_others_hear_it() {
    for silent in [true, false] {
        let mut village = crowd(40, 3);
        for n in 0..5 {
            say(&mut village, 0, &[n]);
            village.run(Span::from_secs(1));
        }
        for n in 10..14 {
            say(&mut village, 0, &[n]);
            village.run(Span::from_millis(7));
            // Who heard it first hands it on to most.
            let first =
                (1..40).find(|at| times(&village, *at, &[n]) > 0 && !village.houses[*at].frozen);
            let first = first.expect("somebody heard it");
            if silent {
                village.houses[first].frozen = true;
            } else {
                village.stop(first);
            }
            village.run(Span::from_secs(3));
            assert_heard(&village, 0, &[n]);
        }
        village.assert_sound();
    }
}

#[test]
fn a_tenth_of_all_datagrams_is_lost_and_nobody_misses_a_word() {
    let mut village = crowd(40, 4);
    let wire = Wire {
        loss_percent: 10,
        dup_percent: 5,
        jitter_ms: 20,
        ..Wire::default()
    };
    rewire(&mut village, wire);
    for n in 0..40 {
        let from = usize::from(n) % 7;
        say(&mut village, from, &[n; 300]);
        village.run(Span::from_millis(300));
    }
    village.run(Span::from_secs(5));
    for n in 0..40 {
        assert_heard(&village, usize::from(n) % 7, &[n; 300]);
    }
    village.assert_sound();
}

// Covers: GSP-6
#[test]
fn what_does_not_come_is_fetched_from_who_names_it() {
    let mut village = crowd(12, 5);
    for n in 0..8 {
        say(&mut village, 0, &[n]);
        village.run(Span::from_secs(1));
    }
    // Nothing whole reaches house 7 until it asks.
    let asked = Rc::new(Cell::new(false));
    let saw = asked.clone();
    village.meddler = Some(Box::new(move |from, to, bytes| {
        let all = frames(bytes);
        if from == 7 && all.iter().any(|(ftype, _)| *ftype == GRAFT) {
            saw.set(true);
        }
        if to == 7 && !saw.get() {
            let rest = all.into_iter().filter(|(ftype, _)| *ftype != GOSSIP);
            *bytes = rest.flat_map(|(_, frame)| frame.to_vec()).collect();
        }
    }));
    let said = village.now;
    say(&mut village, 0, b"late");
    village.run(Span::from_secs(2));
    assert_heard(&village, 0, b"late");
    assert!(asked.get());
    let (at, _) = village.houses[7].heard.last().expect("it came");
    let took = at.since(said).as_millis();
    assert!(
        (130..400).contains(&took),
        "batch, wait and a round trip: {took}"
    );
}

// Covers: GSP-5
#[test]
fn who_comes_late_hears_what_was_said_just_before() {
    let mut village = crowd(6, 6);
    say(&mut village, 2, b"before");
    village.run(Span::from_secs(20));
    let new = village.add_with(open(64), small());
    village.link(new, 0, Wire::default());
    village.run(Span::from_secs(5));
    assert_heard(&village, 2, b"before");
    village.run(Span::from_secs(90));
    let later = village.add_with(open(64), small());
    village.link(later, 0, Wire::default());
    village.run(Span::from_secs(5));
    assert_eq!(times(&village, later, b"before"), 0, "it is over");
}

// Covers: GSP-3
#[test]
fn nothing_is_heard_again_after_its_id_is_forgotten() {
    let mut village = crowd(3, 7);
    let (at, unix) = (link(&village, 0, 1), village.unix() as u32);
    let last = gossip_until(unix + 90 + 300, 0, b"ahead");
    assert_eq!(village.inject(0, at, &last), Verdict::Accepted(None));
    let beyond = gossip_until(unix + 90 + 301, 0, b"ahead");
    let verdict = village.inject(0, at, &beyond);
    assert_eq!(verdict, Verdict::Dropped(DropReason::ExpiryTooFar));
    // Until both clocks are sure that it is over it is known, then it is refused for its age.
    for _ in 0..100 {
        village.run(Span::from_secs(10));
        let at = link(&village, 0, 1);
        let over = village.unix() > u64::from(unix) + 90 + 300 + 300;
        let why = if over {
            DropReason::Expired
        } else {
            DropReason::Duplicate
        };
        assert_eq!(village.inject(0, at, &last), Verdict::Dropped(why));
    }
    assert_eq!(times(&village, 0, b"ahead"), 1);
}

// Covers: GSP-4
#[test]
fn a_node_with_all_ids_taken_hears_nothing_more_until_some_are_over() {
    let mut village = crowd(4, 8);
    let little = village.add_with(open(64), small());
    village.link(little, 0, Wire::default());
    village.run(Span::from_secs(10));
    for n in 0..70 {
        say(&mut village, 1, &[n]);
        village.run(Span::from_millis(300));
    }
    village.run(Span::from_secs(2));
    assert_eq!(village.houses[little].heard.len(), 64);
    assert_eq!(village.houses[3].heard.len(), 70, "the others heard all");
    assert!(village.drops(little, DropReason::RateLimited) >= 6);
    let full = Full {
        table: TableName::Heard,
        capacity: 64,
    };
    let verdict = say(&mut village, little, b"mine");
    assert_eq!(verdict, Verdict::Refused(Refusal::Full(full)));
    village.run(Span::from_secs(400));
    assert_eq!(say(&mut village, little, b"mine"), Verdict::Accepted(None));
    village.run(Span::from_secs(1));
    assert_heard(&village, little, b"mine");
    village.assert_sound();
}

// Covers: GSP-9
#[test]
fn more_than_is_kept_in_one_datagram_comes_again_later() {
    let mut village = crowd(3, 9);
    let little = village.add_with(open(64), small());
    village.link(little, 0, Wire::default());
    village.run(Span::from_secs(10));
    let at = link(&village, little, 0);
    let all: Vec<_> = (0..20).map(|n| gossip(&village, 0, &[n])).collect();
    let verdict = village.inject(little, at, &all.concat());
    assert_eq!(verdict, Verdict::Dropped(DropReason::Backpressure));
    assert_eq!(village.houses[little].heard.len(), 16);
    for frame in &all[16..] {
        assert_eq!(village.inject(little, at, frame), Verdict::Accepted(None));
    }
    assert_eq!(village.houses[little].heard.len(), 20);
}

// Covers: GSP-10
#[test]
fn a_flood_ends_at_the_neighbour() {
    let mut village = crowd(4, 10);
    let at = link(&village, 0, 1);
    let limited = Verdict::Dropped(DropReason::RateLimited);
    let mut taken = 0;
    for n in 0..1_000u32 {
        let frame = gossip(&village, 0, &n.to_le_bytes());
        taken += usize::from(village.inject(0, at, &frame) != limited);
    }
    assert_eq!(taken, 128);
    // The same in long ones: 64 kB at once.
    let at = link(&village, 0, 2);
    let mut taken = 0;
    for n in 0..1_000u32 {
        let frame = gossip(&village, 0, &[&n.to_le_bytes()[..], &[0; 996]].concat());
        taken += usize::from(village.inject(0, at, &frame) != limited);
    }
    assert_eq!(taken, 64);
    // Invented ids: each costs as much as a frame.
    let mut out = [0; 600];
    let mut refused = 0;
    for n in 0..8u8 {
        let mut have = HaveWriter::start(&mut out).expect("room");
        for m in 0..64 {
            assert!(have.push(GossipId([n, m, 1, 1, 1, 1, 1, 1]), 0));
        }
        let len = have.finish().expect("ids");
        refused += usize::from(village.inject(0, at, &out[..len]) == limited);
    }
    assert!(refused >= 4, "{refused}");
    // Neighbours that do not flood are heard, and an own flood is refused at its source.
    say(&mut village, 3, b"still here");
    village.run(Span::from_secs(3));
    assert_eq!(times(&village, 0, b"still here"), 1);
    let full = |verdict| matches!(verdict, Verdict::Refused(Refusal::Full(_)));
    let own = (0..1_000u32).filter(|n| !full(say(&mut village, 3, &n.to_le_bytes())));
    assert_eq!(own.count(), 128);
    village.assert_sound();
}

// Covers: GSP-8
#[test]
fn a_much_shorter_way_changes_the_tree() {
    let mut village = crowd(3, 11);
    let (long, short) = (link(&village, 0, 1), link(&village, 0, 2));
    village.keep_sent = true;
    for (n, round, changes) in [(1, 8, false), (2, 9, true)] {
        let frame = gossip(&village, round, &[n]);
        let id = GossipId::of(village.unix() as u32 + 90, &[n]);
        let mut out = [0; 32];
        let mut have = HaveWriter::start(&mut out).expect("room");
        assert!(have.push(id, 2));
        let len = have.finish().expect("an id");
        village.inject(0, short, &out[..len]);
        forget_sent(&mut village);
        village.inject(0, long, &frame);
        let put_out = |link: LinkId, ftype: u8| {
            let sent = village.houses[0].sent.iter().filter(|(at, _)| *at == link);
            let mut all = sent.flat_map(|(_, bytes)| frames(bytes));
            all.any(|(of, _)| of == ftype)
        };
        assert_eq!(put_out(short, GRAFT), changes);
        assert_eq!(put_out(long, PRUNE), changes);
    }
}

// Covers: GSP-1
#[test]
fn only_neighbours_take_part() {
    let mut village = crowd(3, 12);
    let shut = village.add(Settings::default());
    let (at, to) = village.link(shut, 0, Wire::default());
    village.run(Span::from_secs(1));
    let frame = gossip(&village, 0, b"psst");
    let verdict = village.inject(shut, at, &frame);
    assert_eq!(verdict, Verdict::Dropped(DropReason::UnknownFrame));
    let verdict = village.inject(0, to, &frame);
    assert_eq!(verdict, Verdict::Dropped(DropReason::WrongLink));
    let verdict = say(&mut village, shut, b"psst");
    let misuse = |misuse| Verdict::Refused(Refusal::Misuse(misuse));
    assert_eq!(verdict, misuse(Misuse::NotOpen));
    let verdict = say(&mut village, 0, &[0; 1_001]);
    assert_eq!(verdict, misuse(Misuse::TooLong { max: 1_000 }));
    let clockless = village.add_clockless(open(64));
    let verdict = say(&mut village, clockless, b"when");
    assert_eq!(verdict, Verdict::Refused(Refusal::NoClock));
    village.run(Span::from_secs(1));
    assert!(village.houses.iter().all(|house| house.heard.is_empty()));
}

#[test]
fn ticks_nobody_asked_for_change_nothing() {
    let run = |every: bool| {
        let mut village = crowd(8, 13);
        village.keep_sent = true;
        for n in 0..5u8 {
            say(&mut village, usize::from(n), &[n]);
            for _ in 0..400 {
                village.run(Span::from_millis(1));
                for at in 0..8 {
                    if every {
                        village.input(at, Input::Tick);
                    }
                }
            }
        }
        let houses = village.houses.into_iter();
        houses
            .map(|house| (house.heard, house.sent))
            .collect::<Vec<_>>()
    };
    assert!(run(true) == run(false));
}

#[test]
fn a_second_link_to_a_neighbour_takes_over() {
    let mut village = crowd(2, 14);
    for n in 0..4u8 {
        let (a, b) = if n % 2 == 0 { (0, 1) } else { (1, 0) };
        village.link(a, b, Wire::default());
        village.run(Span::from_millis(500));
        say(&mut village, a, &[n]);
        village.run(Span::from_secs(1));
        assert_heard(&village, a, &[n]);
    }
}
