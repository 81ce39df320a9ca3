//! How answers are used, and how probes end.

use super::*;

/// LNK-25: our own probe ends with the last answer, not with the first positive one.
#[test]
fn an_own_question_collects_the_answers_of_all() {
    let mut net = Net::with([1, 2, 3]);
    assert!(probe(&mut net, DST, 0));
    let (nonce, _) = question(&mut net, 1).expect("asked");
    assert_eq!(answers(&mut net, 2, nonce, 1), Some(Outcome::Found(DST)));
    assert_eq!(
        answers(&mut net, 1, nonce, REACH_UNKNOWN),
        Some(Outcome::Pending)
    );
    assert_eq!(awaited(&mut net), [3]);
    assert_eq!(answers(&mut net, 3, nonce, 4), Some(Outcome::Found(DST)));
    let (tables, _) = net.parts();
    assert!(tables.probes.is_empty() && tables.probe_timers.is_empty());
    let route = tables.route(DST).expect("known");
    let ways: Vec<_> = route
        .vias
        .iter()
        .map(|via| (via.link.id.0, via.distance, via.source))
        .collect();
    assert_eq!(ways, [(2, 2, Source::Answer), (3, 5, Source::Answer)]);
}

/// LNK-25: an answer that matches no probe is ignored.
#[test]
fn only_those_asked_are_heard_and_once() {
    let mut net = Net::with([1, 2, 3]);
    net.change(3, |link| link.relays = false);
    assert!(probe(&mut net, DST, 0));
    let (nonce, _) = question(&mut net, 1).expect("asked");
    assert_eq!(answers(&mut net, 1, nonce ^ 1, 1), None, "another nonce");
    assert_eq!(answers(&mut net, 3, nonce, 1), None, "not asked");
    let from = net.at(1);
    let (mut tables, mut out) = net.parts();
    let other = tables.on_answer(&mut out, now(0), from, reply(OTHER, nonce, 1));
    assert_eq!(other, None, "another handle");
    assert!(net.parts().0.route(DST).is_none());
    assert_eq!(
        answers(&mut net, 1, nonce, REACH_UNKNOWN),
        Some(Outcome::Pending)
    );
    assert_eq!(answers(&mut net, 1, nonce, 1), None, "it has answered");
    assert_eq!(awaited(&mut net), [2]);
}

#[test]
fn a_distance_grows_but_never_to_unknown() {
    let mut net = Net::with([1, 2]);
    asked(&mut net, 1, DST, 2, 0);
    let (nonce, _) = question(&mut net, 2).expect("asked");
    assert_eq!(answers(&mut net, 2, nonce, 254), Some(Outcome::Pending));
    assert_eq!(answer(&mut net, 1), Some((99, 254)));
}

/// RTE-16: the first positive answer is returned plus 1, and ends a neighbour's probe.
#[test]
fn a_neighbours_question_is_answered_once() {
    let mut net = Net::with([1, 2, 3]);
    asked(&mut net, 1, DST, 2, 0);
    let (nonce, _) = question(&mut net, 2).expect("asked");
    assert_eq!(answers(&mut net, 2, nonce, 1), Some(Outcome::Pending));
    assert_eq!(answer(&mut net, 1), Some((99, 2)));
    let (tables, _) = net.parts();
    assert!(tables.probes.is_empty() && tables.probe_timers.is_empty());
    assert_eq!(answers(&mut net, 3, nonce, 0), None);
}

/// RTE-17: a neighbour's probe is answered with 255 only after all have said so.
#[test]
fn a_neighbours_question_ends_when_nobody_knew() {
    let mut net = Net::with([1, 2, 3]);
    asked(&mut net, 1, DST, 2, 0);
    let (nonce, _) = question(&mut net, 2).expect("asked");
    for id in [2, 3] {
        assert!(net.sent(1).is_none());
        let outcome = answers(&mut net, id, nonce, REACH_UNKNOWN);
        assert_eq!(outcome, Some(Outcome::Pending));
    }
    assert_eq!(answer(&mut net, 1), Some((99, REACH_UNKNOWN)));
    let (tables, _) = net.parts();
    assert!(tables.probes.is_empty() && tables.probe_timers.is_empty());
    assert!(tables.route(DST).is_none(), "nothing of ours was asked");
}

/// RTE-17: in the end the answer is what the relay itself reaches by then.
#[test]
fn a_neighbours_question_ends_with_what_is_known_by_then() {
    let mut net = Net::with([1, 2]);
    asked(&mut net, 1, DST, 2, 0);
    let way = net.at(2);
    net.parts().0.proven(DST, way, None, now(100));
    assert_eq!(ends(&mut net, 300), Outcome::Pending);
    assert_eq!(answer(&mut net, 1), Some((99, 3)));
}

/// RTE-15: a probe that finds no route starts a quiet period of 30 s, unless a route is known.
#[test]
fn a_destination_nobody_knew_is_left_alone() {
    let quiet = |net: &mut Net| {
        let route = net.parts().0.route(DST).map(|route| route.quiet_until);
        route.flatten()
    };
    let mut net = Net::with([1]);
    assert!(probe(&mut net, DST, 0));
    assert_eq!(ends(&mut net, 400), Outcome::Ended(DST));
    assert_eq!(quiet(&mut net), Some(now(30_400)));
    assert!(net.parts().0.probe_timers.is_empty());

    for direct in [false, true] {
        let mut net = Net::with([1]);
        assert!(probe(&mut net, DST, 0));
        let way = net.at(1);
        let (mut tables, _) = net.parts();
        if direct {
            tables.direct_up(DST, way);
        } else {
            tables.answered(DST, way, 1, now(0));
        }
        assert_eq!(ends(&mut net, 400), Outcome::Ended(DST));
        assert_eq!(quiet(&mut net), None, "{direct}");
    }
}

/// The last 255 ends our own probe as a timeout would.
#[test]
fn an_own_question_ends_when_nobody_knew() {
    let mut net = Net::with([1]);
    assert!(probe(&mut net, DST, 0));
    let (nonce, _) = question(&mut net, 1).expect("asked");
    let outcome = answers(&mut net, 1, nonce, REACH_UNKNOWN);
    assert_eq!(outcome, Some(Outcome::Ended(DST)));
    let (mut tables, mut out) = net.parts();
    assert!(tables.probes.is_empty());
    assert!(
        tables
            .route(DST)
            .is_some_and(|route| route.quiet_until.is_some())
    );
    let gone = tables.end(&mut out, now(0), Idx::NONE);
    assert_eq!(gone, Outcome::Pending, "no question any more");
}
