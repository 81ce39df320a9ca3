//! Rings of real nodes.

use std::ops::Range;

use tom_core::wire::Kind;

use super::*;
use crate::common::node::Size;
use crate::common::wire::{kind, lose_envelopes};
use crate::common::{Village, Wire};

/// Adds nodes that dial the first of them. Those from `members` on cannot be dialled.
fn settle(village: &mut Village, nodes: Range<usize>, members: usize) {
    village.dial = Some(Span::from_millis(30));
    for at in nodes.clone() {
        village.add_keyed(computer(), Size::Heap(small()), [at as u8; 32], true);
        village.houses[at].hidden = at >= members;
        if at > nodes.start {
            village.link(at, nodes.start, Wire::default());
            village.run(Span::from_millis(200));
        }
    }
    village.run(Span::from_secs(90));
}

fn network(nodes: usize, members: usize) -> Village {
    let mut village = Village::new(1);
    settle(&mut village, 0..nodes, members);
    village
}

/// Sends a first message, checks that it took only the time on its links, and returns its number of relays.
fn relays(village: &mut Village, from: usize, to: usize) -> u64 {
    let forwarded = |it: &Village| {
        it.houses
            .iter()
            .map(|it| it.node.stats().forwarded)
            .sum::<u64>()
    };
    let dials = |it: &Village| [from, to].map(|at| it.houses[at].dials.len());
    let before = (forwarded(village), dials(village));
    let id = village.send(from, to, b"hello, stranger");
    let took = village.run_until_delivered(from, id, Span::from_secs(1));
    let relays = took.expect("a proof").as_millis() / 10 - 1;
    assert!(
        relays <= forwarded(village) - before.0,
        "{from} to {to} waited: {took:?}"
    );
    assert_eq!(dials(village), before.1);
    assert_eq!(village.houses[from].node.stats().retries, 0);
    relays
}

/// RNG-19, RNG-21, RNG-23.
// Covers: RNG-19, RNG-21, RNG-23
#[test]
fn a_first_message_crosses_several_relays_with_no_dial_and_no_timer() {
    let mut village = network(32, 24);
    village.stop(0);
    village.run(Span::from_secs(40));
    village.houses.iter_mut().for_each(|it| it.dials.clear());
    let pairs = (24..32).flat_map(|from| (24..from).map(move |to| (from, to)));
    let counts = sorted(pairs.map(|(from, to)| relays(&mut village, from, to)));
    assert!(matches!(counts[..], [1..=2, .., 3..=5]), "{counts:?}");
    village.run(Span::from_secs(5));
    assert!(village.houses[24..].iter().all(|it| it.dials.is_empty()));
    village.assert_sound();
}

/// Loses the next `count` SEALs on the links that `is_on_way` picks by their two ends.
fn lose_first_seals(
    village: &mut Village,
    mut count: usize,
    is_on_way: impl Fn(usize, usize) -> bool + 'static,
) {
    village.meddler = Some(Box::new(move |from, to, datagram| {
        lose_envelopes(datagram, |envelope| {
            let is_lost = count > 0 && is_on_way(from, to) && kind(envelope) == Kind::Seal;
            count -= usize::from(is_lost);
            is_lost
        });
    }));
}

/// Adds two nodes that cannot be dialled to a ring of 24, and returns them.
fn add_two_ends(village: &mut Village, settings: Settings) -> [usize; 2] {
    let ends = [24, 25].map(|at| {
        village.add_keyed(settings, Size::Heap(small()), [at as u8; 32], true);
        village.houses[at].hidden = true;
        village.link(at, 0, Wire::default());
        at
    });
    village.run(Span::from_secs(90));
    ends
}

/// RNG-42.
// Covers: RNG-42
#[test]
fn a_first_message_needs_no_retry_if_one_of_its_two_copies_is_lost() {
    for is_unlisted in [false, true] {
        let mut village = network(24, 24);
        let [from, to] = add_two_ends(&mut village, computer().unlisted(is_unlisted));
        lose_first_seals(&mut village, 1, move |at, _| at == from);
        let id = village.send(from, to, b"hello, stranger");
        let took = village.run_until_delivered(from, id, Span::from_secs(2));
        assert_eq!(took.unwrap() < Span::from_millis(200), !is_unlisted);
        village.run(Span::from_secs(5));
        assert_eq!(village.times(to, b"hello, stranger"), 1);
    }
}

/// RNG-42.
// Covers: RNG-42
#[test]
fn a_message_in_a_session_takes_two_ways_only_after_a_pause() {
    let mut village = network(24, 24);
    let [from, to] = add_two_ends(&mut village, computer());
    for text in [b"one", b"two"] {
        let id = village.send(from, to, text);
        village.run_until_delivered(from, id, Span::from_secs(2));
    }
    for (pause_s, is_hedged) in [(60, true), (1, false)] {
        village.run(Span::from_secs(pause_s));
        let copies = std::rc::Rc::new(std::cell::Cell::new(0));
        let seen = copies.clone();
        village.meddler = Some(Box::new(move |at, _, datagram| {
            lose_envelopes(datagram, |envelope| {
                let is_copy = at == from && kind(envelope) == Kind::Data;
                seen.set(seen.get() + u32::from(is_copy));
                is_copy && seen.get() == 1
            });
        }));
        let text = [pause_s as u8; 9];
        let id = village.send(from, to, &text);
        village.run(Span::from_millis(20));
        assert_eq!(copies.get(), 1 + u32::from(is_hedged));
        assert!(
            village
                .run_until_delivered(from, id, Span::from_secs(2))
                .is_some()
        );
        assert_eq!(village.times(to, &text), 1);
    }
}

/// HYB-29.
// Covers: HYB-29
#[cfg(feature = "hybrid")]
#[test]
fn a_lost_question_for_a_key_is_repeated_after_one_round_trip() {
    let mut village = network(24, 24);
    let hybrid = computer().hybrid(Some(tom_core::api::Policy::Require));
    let [from, to] = add_two_ends(&mut village, hybrid);
    lose_first_seals(&mut village, usize::MAX, move |_, at| at == to);
    let id = village.send(from, to, b"hello, stranger");
    village.run(Span::from_millis(200));
    village.meddler = None;
    let took = village.run_until_delivered(from, id, Span::from_secs(2));
    assert!(took.unwrap() < Span::from_millis(500), "{took:?}");
}

/// RNG-19, RNG-21. The relay is a member in one case, and only stands in as a home in the other.
// Covers: RNG-19, RNG-21
#[test]
fn a_neighbours_neighbour_is_reached_at_once() {
    for settings in [computer(), client()] {
        let mut village = Village::new(1);
        village.add(settings);
        for at in 1..4 {
            village.add(computer());
            village.link(at, 0, Wire::default());
        }
        village.run(Span::from_secs(1));
        let id = village.send(1, 3, b"behind two NATs");
        let took = village.run_until_delivered(1, id, Span::from_secs(10));
        assert_eq!(took, Some(Span::from_millis(20)));
    }
}

/// RNG-17, RNG-18.
// Covers: RNG-17, RNG-18
#[test]
fn a_ring_forms_although_its_first_lists_are_lost() {
    let mut village = Village::new(1);
    village.meddler = Some(Box::new(|_, _, bytes| {
        *bytes = frames(bytes)
            .filter(|it| it[0] != LINKS)
            .flatten()
            .copied()
            .collect();
    }));
    settle(&mut village, 0..10, 10);
    village.meddler = None;
    village.run(Span::from_secs(120));
    assert_one_ring(&mut village, 8);
}

/// At least so many nodes are members, and each is a neighbour of the next two.
fn assert_one_ring(village: &mut Village, members: usize) {
    let houses = village
        .houses
        .iter_mut()
        .enumerate()
        .filter(|(_, it)| !it.frozen);
    let ring = sorted(houses.filter_map(|(at, it)| Some((it.node.network_status().position?, at))));
    assert!(ring.len() >= members, "{ring:?}");
    for (n, (_, at)) in ring.iter().enumerate() {
        let peers = village.houses[*at].node.known_peers();
        for (_, next) in ring.iter().cycle().skip(n + 1).take(2) {
            assert!(
                peers
                    .iter()
                    .any(|it| it.near && it.key == village.key(*next)),
                "{at} and {next}"
            );
        }
    }
    village.assert_sound();
}

/// RNG-8, RNG-10.
// Covers: RNG-8, RNG-10
#[test]
fn one_link_joins_two_rings() {
    let mut village = network(8, 8);
    settle(&mut village, 8..16, 16);
    village.link(0, 8, Wire::default());
    village.run(Span::from_secs(60));
    assert_one_ring(&mut village, 14);
}

/// CUS-4, CUS-8, CUS-9.
// Covers: CUS-4, CUS-8, CUS-9
#[test]
fn mail_outlives_its_first_holders_and_its_proof_clears_the_later_ones() {
    let holders =
        |it: &mut Village| {
            sorted((0..16).filter(|at| {
                !it.houses[*at].frozen && it.houses[*at].node.network_status().kept > 0
            }))
        };
    let mut village = network(18, 16);
    village.stop(17);
    village.send(16, 17, b"for later");
    village.run(Span::from_secs(10));
    village.stop(16);
    let first = holders(&mut village);
    assert!((5..=7).contains(&first.len()), "{first:?}");
    for at in first {
        village.stop(at);
        village.run(Span::from_secs(20));
    }
    // A list may name the last of them for 25 s, and a round follows 5 s after a change.
    village.run(Span::from_secs(20));
    let later = holders(&mut village);
    assert!(later.len() >= 5, "{later:?}");
    village.restart(17, false);
    village.link(17, later[0], Wire::default());
    village.run(Span::from_secs(20));
    assert_eq!(village.times(17, b"for later"), 1);
    assert_eq!(holders(&mut village), [0; 0]);
    village.assert_sound();
}
