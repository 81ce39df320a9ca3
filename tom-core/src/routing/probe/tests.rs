use std::collections::BTreeSet;
use std::vec::Vec;

use super::*;
use crate::routing::testing::{DST, Net, link, now};

mod answers;

const ME: Handle = Handle([0xAA; 8]);
const OTHER: Handle = Handle([8; 8]);
const WAIT: Span = Span::from_millis(300);
const DEADLINE: Instant = now(400);

/// This node asks everybody for `dst`.
fn probe(net: &mut Net, dst: Handle, ms: u64) -> bool {
    let (mut tables, mut out) = net.parts();
    tables.probe(&mut out, now(ms), dst, Asker::Here, 2, DEADLINE)
}

/// A neighbour asks for `dst` with the nonce 99.
fn asked(net: &mut Net, from: u32, dst: Handle, ttl: u8, ms: u64) {
    let from = net.at(from);
    let (mut tables, mut out) = net.parts();
    tables.on_probe(&mut out, now(ms), WAIT, ME, from, ask(dst, 99, ttl));
}

/// A neighbour answers the probe with this nonce.
fn answers(net: &mut Net, from: u32, nonce: u32, distance: u8) -> Option<Outcome> {
    let from = net.at(from);
    let (mut tables, mut out) = net.parts();
    tables.on_answer(&mut out, now(0), from, reply(DST, nonce, distance))
}

const fn ask(handle: Handle, nonce: u32, ttl: u8) -> ReachAsk {
    ReachAsk { handle, nonce, ttl }
}

const fn reply(handle: Handle, nonce: u32, distance: u8) -> ReachAnswer {
    ReachAnswer {
        handle,
        nonce,
        distance,
    }
}

/// Ends a probe.
fn ends(net: &mut Net, ms: u64) -> Outcome {
    let (mut tables, mut out) = net.parts();
    let idx = tables.probes.oldest().expect("a question");
    tables.end(&mut out, now(ms), idx)
}

/// The nonce and ttl of the probe queued on a link.
fn question(net: &mut Net, id: u32) -> Option<(u32, u8)> {
    let job = net.sent(id)?;
    let RoutingJob::Probe { handle, nonce, ttl } = job else {
        panic!("no question: {job:?}");
    };
    assert_eq!(handle, DST);
    Some((nonce, ttl))
}

/// The answer going out over a link: nonce and distance.
fn answer(net: &mut Net, id: u32) -> Option<(u32, u8)> {
    let job = net.sent(id)?;
    let RoutingJob::Answer {
        handle,
        nonce,
        distance,
    } = job
    else {
        panic!("no answer: {job:?}");
    };
    assert_eq!(handle, DST);
    Some((nonce, distance))
}

/// Those of the links that were asked.
fn those_asked(net: &mut Net, ids: impl Iterator<Item = u32>) -> BTreeSet<u32> {
    ids.filter(|&id| question(net, id).is_some()).collect()
}

fn awaited(net: &mut Net) -> Vec<u32> {
    let (tables, _) = net.parts();
    let mut awaited: Vec<u32> = tables
        .probes
        .iter()
        .flat_map(|(_, ask)| ask.awaited.iter().map(|id| id.0))
        .collect();
    awaited.sort_unstable();
    awaited
}

/// RTE-15: those that forward are asked, all with the same nonce, and an answer is awaited of each.
#[test]
fn all_neighbours_that_forward_are_asked() {
    let mut net = Net::with(1..=4);
    net.change(2, |link| link.relays = false);
    net.change(3, |link| link.blocked = true);
    assert!(probe(&mut net, DST, 0));
    let first = question(&mut net, 1).expect("asked");
    assert_eq!(first.1, 2);
    assert_eq!(question(&mut net, 4), Some(first));
    assert!(question(&mut net, 2).is_none() && question(&mut net, 3).is_none());
    assert_eq!(awaited(&mut net), [1, 4]);
    let (tables, _) = net.parts();
    let (at, idx) = tables.probe_timers.next().expect("a deadline");
    assert_eq!(at, DEADLINE);
    assert_eq!(tables.probes.get(idx).expect("it").nonce, first.0);
}

#[test]
fn nobody_to_ask_leaves_nothing_behind() {
    let mut net = Net::with([1]);
    net.change(1, |link| link.relays = false);
    assert!(!probe(&mut net, DST, 0));
    let (tables, _) = net.parts();
    assert!(tables.probes.is_empty() && tables.probe_timers.is_empty());
}

/// RTE-15: at most sixteen neighbours are asked, a different subset each time.
// Covers: RTE-51
#[test]
fn sixteen_are_asked_and_in_the_end_everybody() {
    let mut net = Net::with(1..=16);
    assert!(probe(&mut net, DST, 0));
    assert_eq!(those_asked(&mut net, 1..=16).len(), 16, "all of them");

    let mut net = Net::with(1..=20);
    let (mut everybody, mut parts) = (BTreeSet::new(), BTreeSet::new());
    for minute in 1..=16 {
        assert!(probe(&mut net, DST, minute * 60_000));
        let part = those_asked(&mut net, 1..=20);
        assert_eq!(part.len(), 16);
        // One run in the order the links came up, and from the last on to the first.
        let begins = |id: &u32| !part.contains(&if *id == 1 { 20 } else { id - 1 });
        assert_eq!(part.iter().filter(|id| begins(id)).count(), 1, "{part:?}");
        everybody.extend(part.iter().copied());
        parts.insert(part);
        ends(&mut net, minute * 60_000);
    }
    assert_eq!(everybody.len(), 20);
    assert!(parts.len() > 4, "{parts:?}");
}

/// LNK-24: eight probes per minute and link.
// Covers: RTE-52
#[test]
fn no_neighbour_is_asked_more_than_it_would_answer() {
    let mut net = Net::with([1, 2]);
    net.change(2, |link| {
        (0..8).for_each(|_| assert!(link.questions.take(now(0), PROBES_PER_MINUTE)));
    });
    for asked in 0..9 {
        assert_eq!(probe(&mut net, DST, 0), asked < 8, "{asked}");
        assert!(question(&mut net, 2).is_none());
        if asked < 8 {
            assert_eq!(awaited(&mut net), [1]);
            ends(&mut net, 0);
        }
    }
    assert!(probe(&mut net, DST, 7_500), "an eighth of a minute later");
}

/// RTE-19: this node's own probes are merged, but those of neighbours are not.
#[test]
fn this_node_asks_once_at_a_time() {
    let mut net = Net::with([1, 2]);
    assert!(probe(&mut net, DST, 0) && probe(&mut net, DST, 0));
    let (tables, _) = net.parts();
    assert_eq!(tables.probes.len(), 1);
    assert!(tables.is_probing(DST) && !tables.is_probing(OTHER));
    assert!(probe(&mut net, OTHER, 0));
    assert_eq!(net.parts().0.probes.len(), 2);

    let mut net = Net::with([1, 2]);
    asked(&mut net, 1, DST, 2, 0);
    assert!(!net.parts().0.is_probing(DST), "a neighbour's question");
    assert!(probe(&mut net, DST, 0));
    asked(&mut net, 2, DST, 2, 0);
    assert_eq!(net.parts().0.probes.len(), 3);
}

#[test]
fn a_full_table_asks_no_further_question() {
    let mut net = Net::with([1]);
    let room = net.parts().0.probes.capacity() as u8;
    for n in 0..room {
        assert!(probe(&mut net, Handle([100 + n; 8]), 0));
        assert!(net.sent(1).is_some());
    }
    assert!(!probe(&mut net, DST, 0));
    assert!(net.sent(1).is_none());
    assert!(
        probe(&mut net, Handle([100; 8]), 0),
        "that one is under way"
    );
}

/// RTE-16: 0 for itself, 1 for a neighbour.
#[test]
fn what_is_reached_is_answered_at_once() {
    let mut net = Net::with([1, 2]);
    let neighbour = net.at(2);
    let (mut tables, mut out) = net.parts();
    let from = out.find(LinkId(1)).expect("a link");
    tables.on_probe(&mut out, now(0), WAIT, DST, from, ask(DST, 5, 2));
    assert_eq!(answer(&mut net, 1), Some((5, 0)));
    net.parts().0.direct_up(DST, neighbour);
    asked(&mut net, 1, DST, 2, 0);
    assert_eq!(answer(&mut net, 1), Some((99, 1)));
    assert!(net.parts().0.probes.is_empty());
}

/// RTE-17: a route over the asker's own link is not advertised to it.
#[test]
fn the_askers_own_link_is_vouched_for_to_nobody_over_it() {
    for proven in [false, true] {
        let mut net = Net::with([1]);
        let own = net.at(1);
        let (mut tables, _) = net.parts();
        if proven {
            tables.proven(DST, own, None, now(0));
        } else {
            tables.direct_up(DST, own);
        }
        asked(&mut net, 1, DST, 2, 0);
        assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)), "{proven}");
    }
}

#[test]
fn a_link_that_is_gone_is_vouched_for_to_nobody() {
    for proven in [false, true] {
        let mut net = Net::with([1]);
        let (mut tables, _) = net.parts();
        if proven {
            tables.proven(DST, link(5), None, now(0));
        } else {
            tables.direct_up(DST, link(5));
        }
        asked(&mut net, 1, DST, 2, 0);
        assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)), "{proven}");
    }
}

// Covers: RNG-40, RTE-21
#[cfg(feature = "open")]
#[test]
fn a_preferred_way_is_not_vouched_for_before_its_proof() {
    let mut net = Net::with([1, 2]);
    let way = net.at(2);
    net.parts().0.answered(DST, way, 1, now(0));
    net.parts().0.prefer(DST, way);
    asked(&mut net, 1, DST, 1, 0);
    assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)));
}

/// RTE-18: a route is advertised for ten minutes after its proof, at its distance plus one.
#[test]
fn only_ways_proven_lately_are_vouched_for() {
    let cases = [(0, 3), (600_000, 3), (600_001, REACH_UNKNOWN)];
    for (ms, distance) in cases {
        let mut net = Net::with([1, 2]);
        let way = net.at(2);
        net.parts().0.proven(DST, way, None, now(0));
        asked(&mut net, 1, DST, 1, ms);
        assert_eq!(answer(&mut net, 1), Some((99, distance)), "{ms}");
    }
    let mut net = Net::with([1, 2]);
    let way = net.at(2);
    net.parts().0.answered(DST, way, 1, now(0));
    asked(&mut net, 1, DST, 1, 0);
    assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)), "no proof");
}

/// RTE-16: the answer is for the shortest route, and is 2 more than its neighbour answered.
#[test]
fn the_nearest_way_vouched_for_is_answered() {
    let mut net = Net::with([1, 2, 3]);
    let (far, near) = (net.at(2), net.at(3));
    let (mut tables, _) = net.parts();
    for (way, distance) in [(far, 9), (near, 4)] {
        tables.answered(DST, way, distance, now(0));
        tables.proven(DST, way, None, now(0));
    }
    asked(&mut net, 1, DST, 2, 0);
    assert_eq!(answer(&mut net, 1), Some((99, 5)));
    // The next hop of the shortest route is told about the other route.
    asked(&mut net, 3, DST, 2, 0);
    assert_eq!(answer(&mut net, 3), Some((99, 10)));
}

/// RTE-16, RTE-17: passed on to all but the asker with one hop less, for as long as told.
#[test]
fn a_question_is_passed_on_to_the_others() {
    let mut net = Net::with([1, 2, 3]);
    asked(&mut net, 1, DST, 2, 50);
    assert!(net.sent(1).is_none());
    let passed = question(&mut net, 2).expect("asked");
    assert_eq!(passed.1, 1);
    assert_ne!(passed.0, 99, "a nonce of our own");
    assert_eq!(question(&mut net, 3), Some(passed));
    let (tables, _) = net.parts();
    let (at, _) = tables.probe_timers.next().expect("a deadline");
    assert_eq!(at, now(350));
}

#[test]
fn a_question_at_its_last_hop_is_answered() {
    for ttl in [0, 1] {
        let mut net = Net::with([1, 2]);
        asked(&mut net, 1, DST, ttl, 0);
        assert!(net.sent(2).is_none());
        assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)), "{ttl}");
    }
    let mut net = Net::with([1, 2]);
    asked(&mut net, 1, DST, 9, 0);
    assert_eq!(question(&mut net, 2).expect("asked").1, MAX_REACH_TTL);
}

/// RTE-16: with nobody else to ask the answer is 255.
#[test]
fn a_question_nobody_else_can_be_asked_is_answered() {
    let mut net = Net::with([1]);
    asked(&mut net, 1, DST, 2, 0);
    assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)));
    assert!(net.parts().0.probes.is_empty());
}
