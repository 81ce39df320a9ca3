//! Clocks that are wrong, and clocks that are set right. Spec: conventions, "A clock that is wrong".

use crate::common::wire::carries;
use crate::common::{Village, Wire, clock};
use tom_core::api::{MessageState, Outgoing};
use tom_core::config::Settings;
use tom_core::error::DropReason;
use tom_core::time::Span;
use tom_core::wire::{Envelope, Frame, Frames};

const DAY: i64 = 24 * 3_600;
const TWELVE_MINUTES: i64 = 12 * 60;

/// Sets a node's clock, off by so many seconds.
fn set(village: &mut Village, at: usize, off: i64) {
    let unix = village.unix().saturating_add_signed(off);
    village.input(at, clock(unix));
}

/// Nodes without links, whose clocks are off by so many seconds.
fn of(seed: u64, offs: &[i64]) -> Village {
    let mut village = Village::new(seed);
    for off in offs {
        let at = village.add(Settings::default());
        set(&mut village, at, *off);
    }
    village
}

/// How far the end of the newest envelope a node has put out is away, in seconds of true time.
fn left(village: &Village, at: usize) -> i64 {
    let carried = village.carried(at);
    let mut messages = carried.iter().rev().filter(|it| carries(it));
    let newest = messages.find_map(|it| Envelope::parse(it).ok());
    i64::from(newest.expect("an envelope").head.expiry) - village.unix() as i64
}

/// What the first node writes to the second ends a day from now, in true time.
#[track_caller]
fn assert_right(village: &mut Village, offs: &[i64]) {
    village.keep_sent = true;
    village.send(0, 1, b"x");
    village.run(Span::from_secs(1));
    let left = left(village, 0);
    assert!((DAY - 310..=DAY).contains(&left), "{offs:?}: {left} s left");
}

/// CON-16: whichever way the clock was wrong, and however far, what was accepted arrives.
#[test]
fn setting_the_clock_ends_no_message() {
    for off in [-20_000 * DAY, -2 * DAY, -3_600, 3_600, 2 * DAY] {
        let mut village = of(1, &[off, 0]);
        let short = village.send(0, 1, b"hello");
        let long = village.send(0, 1, &[7; 3_000]);
        village.run(Span::from_secs(3_600));
        set(&mut village, 0, 0);
        village.run(Span::from_secs(60));
        assert_eq!(village.state(0, short), None, "off by {off} s");
        village.keep_sent = true;
        village.link(1, 0, Wire::default());
        village.run(Span::from_secs(5));
        for id in [short, long] {
            assert!(village.is_delivered(0, id), "off by {off} s");
        }
        assert_eq!(village.payloads(1).len(), 2);
        // An hour of its life has passed.
        let left = left(&village, 0);
        assert!((DAY - 4_000..DAY - 3_600).contains(&left), "{left} s left");
    }
}

/// CON-16, DLV-3: a life is as long as ever, however often the clock is set.
#[test]
fn setting_the_clock_prolongs_no_life() {
    let mut village = of(2, &[0, 0]);
    let hour = Outgoing::new(village.key(1), b"x").lifetime(Some(Span::from_secs(3_600)));
    let id = village.send_to(0, hour);
    for off in [DAY, -DAY, 100, 200, 300, 400, -900, 0] {
        village.run(Span::from_secs(400));
        set(&mut village, 0, off);
        village.run(Span::from_secs(1));
        assert_eq!(village.state(0, id), None, "ended early");
    }
    village.run(Span::from_secs(1_200));
    assert_eq!(village.state(0, id), Some(MessageState::Expired));
}

/// CON-15: a node goes by the time of the one neighbour that it has dialled.
// Covers: LNK-12
#[test]
fn clock_ahead_of_the_only_neighbour_hinders_nobody() {
    for off in [TWELVE_MINUTES, -TWELVE_MINUTES, 3 * DAY, -3 * DAY] {
        let mut village = of(3, &[off, 0]);
        village.link(0, 1, Wire::default());
        village.run(Span::from_millis(100));
        let there = village.send(0, 1, b"there");
        let back = village.send(1, 0, b"back");
        village.run(Span::from_secs(1));
        assert!(village.is_delivered(0, there) && village.is_delivered(1, back));
        for at in [0, 1] {
            assert_eq!(village.drops(at, DropReason::ExpiryTooFar), 0);
            assert_eq!(village.drops(at, DropReason::Expired), 0);
        }
    }
}

/// CON-15: who was dialled goes by its own clock, so that of two only one moves.
#[test]
fn whoever_dials_cannot_move_a_clock() {
    let offs = [0, 7 * DAY];
    let mut village = of(4, &offs);
    village.link(1, 0, Wire::default());
    village.run(Span::from_millis(100));
    assert_right(&mut village, &offs);
}

/// CON-15, CON-17: of three nodes one is wrong, wherever it stands and whoever dialled: all write to all.
// Covers: CON-21, CON-23
#[test]
fn one_wrong_clock_of_three_hinders_nobody() {
    for off in [TWELVE_MINUTES, -2 * DAY, 2 * DAY] {
        for wrong in 0..3 {
            for dials in 0..4 {
                let mut offs = [0; 3];
                offs[wrong] = off;
                let mut village = of(5, &offs);
                for (at, bit) in [(0, 1), (1, 2)] {
                    let (a, b) = if dials & bit == 0 {
                        (at, at + 1)
                    } else {
                        (at + 1, at)
                    };
                    village.link(a, b, Wire::default());
                    village.run(Span::from_secs(1));
                }
                let pairs = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];
                let ids = pairs.map(|(from, to)| (from, village.send(from, to, b"x")));
                village.run(Span::from_secs(10));
                // Nobody knows better than a clock whose only neighbour has dialled it.
                let alone = (wrong == 0 && dials & 1 != 0) || (wrong == 2 && dials & 2 == 0);
                for ((from, id), (_, to)) in ids.into_iter().zip(pairs) {
                    let deaf = alone && [from, to].contains(&wrong);
                    assert!(
                        deaf || village.is_delivered(from, id),
                        "{from} of {offs:?}, dialled {dials}"
                    );
                }
            }
        }
    }
}

/// CON-15: a third of the neighbours lie by a day.
#[test]
fn liars_do_not_move_a_right_clock() {
    for offs in [
        &[0, DAY, 0][..],
        &[0, DAY, DAY, 0, 0, 0, 1],
        &[0, 0, -DAY, 0, -DAY, 0],
    ] {
        let mut village = of(6, offs);
        for at in 1..offs.len() {
            village.link(0, at, Wire::default());
        }
        village.run(Span::from_secs(1));
        assert_right(&mut village, offs);
    }
}

/// CON-15: wrong clocks that do not agree with each other outvote nobody.
#[test]
fn each_wrong_in_its_own_way_moves_no_clock() {
    let offs = [0, 2 * DAY, 3_600];
    let mut village = of(8, &offs);
    for at in [1, 2] {
        village.link(at, 0, Wire::default());
    }
    village.run(Span::from_secs(1));
    assert_right(&mut village, &offs);
}

/// CON-17: those who join over two nodes with wrong clocks do not pass the wrong time on: it is put right.
// Covers: CON-17, CON-21
#[test]
fn wrong_time_does_not_spread() {
    let offs = [2 * DAY, 2 * DAY, 0, 0, 0, 0, 0];
    let mut village = of(7, &offs);
    village.link(0, 1, Wire::default());
    for at in 2..offs.len() {
        village.link(at, 0, Wire::default());
        village.link(at, 1, Wire::default());
        village.run(Span::from_secs(1));
    }
    for _ in 0..3 {
        village.run(Span::from_secs(60));
        for (at, off) in offs.into_iter().enumerate() {
            set(&mut village, at, off);
        }
    }
    village.keep_sent = true;
    for at in 0..offs.len() {
        let id = village.send(at, (at + 1) % offs.len(), b"x");
        village.run(Span::from_secs(2));
        assert!(village.is_delivered(at, id), "node {at}");
        // Addresses go along, and live for a minute.
        let left = left(&village, at);
        assert!((0..=DAY).contains(&left), "{at}: {left} s left");
    }
}

/// CON-17: each hears of the others' new clocks, and nobody is held back by what they showed before.
// Covers: CON-17, CON-22
#[test]
fn clocks_that_are_all_set_at_once_move_all() {
    let mut village = of(9, &[-7_200; 3]);
    for at in [0, 2] {
        village.link(at, 1, Wire::default());
    }
    // Long enough for nobody to say HELLO again for what came before.
    village.run(Span::from_secs(700));
    (0..3).for_each(|at| set(&mut village, at, 0));
    village.run(Span::from_secs(1));
    village.keep_sent = true;
    for at in 0..3 {
        village.send(at, (at + 1) % 3, b"x");
        village.run(Span::from_secs(1));
        let carried = village.carried(at);
        let messages = carried.iter().filter(|it| carries(it));
        // Addresses go along, and live for a minute.
        let last = messages.filter_map(|it| Some(Envelope::parse(it).ok()?.head.expiry));
        let left = i64::from(last.max().expect("a message")) - village.unix() as i64;
        assert!((DAY - 310..=DAY).contains(&left), "{at}: {left} s left");
    }
}

// Covers: CON-20
#[test]
fn a_step_is_told_in_hello_at_once_and_at_each_clock_for_ten_minutes() {
    let mut village = Village::row(2, 1);
    village.houses[1].frozen = true;
    village.keep_sent = true;
    for (minutes, is_told) in [(0, true), (9, true), (2, false)] {
        village.run(Span::from_secs(minutes * 60));
        village.houses[0].sent.clear();
        set(&mut village, 0, 100);
        let now = Some(village.unix() as u32 + 100);
        let sent = village.houses[0].sent.iter();
        let mut frames = sent.flat_map(|(_, datagram)| Frames::new(datagram));
        let has_hello = frames.any(|it| matches!(it, Ok(Frame::Hello(it)) if it.unix == now));
        assert_eq!(has_hello, is_told, "{minutes} minutes later");
    }
}
