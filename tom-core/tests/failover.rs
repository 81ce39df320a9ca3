//! In mid-conversation a relay dies, stalls or swallows: the next delivery comes within three
//! seconds, nothing is lost and nothing comes twice.

use crate::common::{Village, Wire};
use tom_core::api::MessageState;
use tom_core::time::Span;

const A: usize = 0;
const B: usize = 1;
const RELAYS: [usize; 3] = [2, 3, 4];

/// A and B, three relays between them, bad weather on every link.
fn village(seed: u64, wire: Wire) -> Village {
    let mut village = Village::of(5, seed);
    for relay in RELAYS {
        village.link(A, relay, wire);
        village.link(relay, B, wire);
    }
    village.run(Span::from_secs(2));
    village
}

/// The relay that carried most since the last look.
fn busiest(village: &Village, before: &[u64; 3]) -> usize {
    let now = forwarded(village);
    (0..3)
        .max_by_key(|at| now[*at] - before[*at])
        .expect("three")
        + RELAYS[0]
}

fn forwarded(village: &Village) -> [u64; 3] {
    RELAYS.map(|relay| village.houses[relay].node.stats().forwarded)
}

#[derive(Clone, Copy, Debug)]
enum Fate {
    Dies,
    /// Stops like a process under SIGSTOP: its links stay up.
    Stalls,
    /// Takes, says so, and hands on nothing.
    Swallows,
}

/// A message every 50 ms, both ways; a relay's fate strikes in the middle of it.
fn conversation(seed: u64, wire: Wire, fate: Fate) -> Span {
    let mut village = village(seed, wire);
    let mut ids = Vec::new();
    for n in 0..30u16 {
        ids.push((A, village.send(A, B, &n.to_le_bytes())));
        ids.push((B, village.send(B, A, &n.to_le_bytes())));
        village.run(Span::from_millis(50));
    }
    let before = forwarded(&village);
    for n in 30..60u16 {
        ids.push((A, village.send(A, B, &n.to_le_bytes())));
        ids.push((B, village.send(B, A, &n.to_le_bytes())));
        village.run(Span::from_millis(50));
    }
    let relay = busiest(&village, &before);
    match fate {
        Fate::Dies => village.stop(relay),
        Fate::Stalls => village.houses[relay].frozen = true,
        Fate::Swallows => village.houses[relay].swallows = true,
    }
    let probe = village.send(A, B, b"probe");
    let took = village
        .run_until_delivered(A, probe, Span::from_secs(60))
        .expect("delivered");
    for n in 60..130u16 {
        ids.push((A, village.send(A, B, &n.to_le_bytes())));
        ids.push((B, village.send(B, A, &n.to_le_bytes())));
        village.run(Span::from_millis(50));
    }
    // The waits have doubled by then: what was unlucky is tried once an hour.
    village.run(Span::from_secs(20 * 3_600));
    assert!(ids.len() > 200);
    for (from, id) in &ids {
        assert_eq!(
            village.state(*from, *id),
            Some(MessageState::Delivered),
            "{fate:?}, {seed}"
        );
    }
    for to in [A, B] {
        for n in 0..130u16 {
            assert_eq!(
                village.times(to, &n.to_le_bytes()),
                1,
                "{fate:?}, {seed}: {n} at {to}"
            );
        }
    }
    village.assert_sound();
    took
}

fn calm(fate: Fate) {
    for seed in 1..=5 {
        let took = conversation(seed, Wire::default(), fate);
        assert!(took <= Span::from_secs(3), "{fate:?}, {seed}: {took:?}");
    }
}

#[test]
fn relay_dies() {
    calm(Fate::Dies);
}

#[test]
fn relay_stalls() {
    calm(Fate::Stalls);
}

#[test]
fn relay_swallows() {
    calm(Fate::Swallows);
}

/// 260 messages with a tenth lost, a tenth doubled and reordering, and the relay's fate on top.
/// With such losses the first delivery may need one more attempt: five conversations, the middle one
/// counts.
fn stormy(fate: Fate) {
    let wire = Wire {
        jitter_ms: 80,
        loss_percent: 10,
        dup_percent: 10,
        ..Wire::default()
    };
    let mut took: Vec<_> = (11..=15)
        .map(|seed| conversation(seed, wire, fate))
        .collect();
    took.sort_unstable();
    assert!(took[2] <= Span::from_secs(3), "{fate:?}: {took:?}");
}

#[test]
fn relay_dies_in_bad_weather() {
    stormy(Fate::Dies);
}

#[test]
fn relay_stalls_in_bad_weather() {
    stormy(Fate::Stalls);
}

#[test]
fn relay_swallows_in_bad_weather() {
    stormy(Fate::Swallows);
}

/// Two of three go one after the other; a session over the last one goes on.
#[test]
fn last_relay_carries_what_the_others_dropped() {
    let mut village = village(21, Wire::default());
    let first = village.send(A, B, b"first");
    assert!(
        village
            .run_until_delivered(A, first, Span::from_secs(5))
            .is_some()
    );
    for (relay, text) in [(2, b"second"), (4, b"third ")] {
        village.houses[relay].frozen = true;
        let id = village.send(A, B, text);
        let took = village.run_until_delivered(A, id, Span::from_secs(60));
        assert!(
            took.is_some_and(|took| took <= Span::from_secs(3)),
            "{took:?}"
        );
        assert!(
            village.houses[B]
                .received
                .last()
                .is_some_and(|r| r.in_session)
        );
    }
}

/// Two relays swallow: they are not tried in turn while a third, never tried before, would do.
#[test]
fn two_that_swallow_do_not_hide_the_third() {
    let mut village = village(24, Wire::default());
    // Both of the first two are proven, since the third is not there.
    village.houses[4].frozen = true;
    for n in 0..40u8 {
        village.send(A, B, &[n]);
        village.run(Span::from_millis(200));
        village.houses[2].swallows = (10..20).contains(&n);
    }
    village.houses[4].frozen = false;
    let first = village.send(A, B, b"first");
    assert!(
        village
            .run_until_delivered(A, first, Span::from_secs(5))
            .is_some()
    );
    village.houses[2].swallows = true;
    village.houses[3].swallows = true;
    let id = village.send(A, B, b"third");
    let took = village.run_until_delivered(A, id, Span::from_secs(60));
    assert!(
        took.is_some_and(|took| took <= Span::from_secs(3)),
        "{took:?}"
    );
}

/// RTE-22: a hop that swallows is avoided after a few messages: its rank is halved each time.
#[test]
fn black_hole_is_avoided_after_a_few_messages() {
    let mut village = village(22, Wire::default());
    for n in 0..20u8 {
        village.send(A, B, &[n]);
        village.run(Span::from_millis(100));
    }
    let before = forwarded(&village);
    village.send(A, B, b"?");
    village.run(Span::from_secs(1));
    let hole = busiest(&village, &before);
    village.houses[hole].swallows = true;
    for n in 0..10u8 {
        village.send(A, B, &[n, n]);
        village.run(Span::from_secs(3));
    }
    for n in 10..20u8 {
        let id = village.send(A, B, &[n, n]);
        let took = village.run_until_delivered(A, id, Span::from_secs(5));
        assert!(
            took.is_some_and(|took| took < Span::from_millis(200)),
            "{n}: {took:?}"
        );
    }
}

/// A link that goes down sends what was under way another way at once (DLV-11), not after its wait.
#[test]
fn lost_link_is_retried_at_once() {
    let mut village = village(
        23,
        Wire {
            delay: Span::from_millis(50),
            ..Wire::default()
        },
    );
    for n in 0..5u8 {
        village.send(A, B, &[n]);
        village.run(Span::from_secs(1));
    }
    let before = forwarded(&village);
    village.send(A, B, b"?");
    village.run(Span::from_secs(1));
    let relay = busiest(&village, &before);
    village.houses[relay].swallows = true;
    let id = village.send(A, B, b"under way");
    village.run(Span::from_millis(120));
    village.part(A, relay);
    let took = village
        .run_until_delivered(A, id, Span::from_secs(5))
        .expect("delivered");
    // Four links of 50 ms and, since nothing was proven over another relay yet, a question.
    assert!(took <= Span::from_millis(400), "{took:?}");
}
