use super::*;
use crate::routing::testing::{DST, MAX_FRAME, Net, link, now};
use crate::time::{Instant, Span};

/// A first attempt at an envelope that all links carry.
const FIRST: RouteQuery = RouteQuery {
    dst: DST,
    from: None,
    last: None,
    attempt: 0,
    frame: 1_000,
    asked: true,
};

/// The attempt after one over `last`.
const fn after(last: u32, attempt: u8) -> RouteQuery {
    RouteQuery {
        last: Some(LinkId(last)),
        attempt,
        ..FIRST
    }
}

/// The link chosen, if one was.
fn over(net: &mut Net, query: RouteQuery) -> Option<u32> {
    match choose(net, query) {
        Choice::Over(link) => Some(link.id.0),
        Choice::Probe | Choice::Nowhere => None,
    }
}

fn choose(net: &mut Net, query: RouteQuery) -> Choice {
    let (tables, out) = net.parts();
    tables.choose(&out, now(0), query)
}

/// Adds proven routes over these links. A link named twice ranks higher.
fn proven(net: &mut Net, ids: impl IntoIterator<Item = u32>) {
    for id in ids {
        let at = net.at(id);
        net.parts().0.proven(DST, at, None, now(0));
    }
}

fn answered(net: &mut Net, ids: impl IntoIterator<Item = u32>) {
    for id in ids {
        let at = net.at(id);
        net.parts().0.answered(DST, at, 1, now(0));
    }
}

fn direct(net: &mut Net, id: u32) {
    let at = net.at(id);
    net.parts().0.direct_up(DST, at);
}

fn fails(net: &mut Net, id: u32) {
    let at = net.at(id);
    net.parts().0.failed(DST, at, false);
}

/// RTE-1: first the recipient itself, then a proven route, then an answered probe.
#[test]
fn what_is_surer_comes_first() {
    let mut net = Net::with([1, 2, 3, 4]);
    answered(&mut net, [2]);
    assert_eq!(over(&mut net, FIRST), Some(2));
    proven(&mut net, [3]);
    assert_eq!(over(&mut net, FIRST), Some(3));
    direct(&mut net, 4);
    assert_eq!(over(&mut net, FIRST), Some(4));
}

#[test]
fn a_route_over_a_neighbour_that_has_become_a_leaf_is_passed_over() {
    let mut net = Net::with([1, 2]);
    proven(&mut net, [1]);
    answered(&mut net, [2]);
    let leaf = net.at(1);
    net.parts().1.link_mut(leaf).expect("a link").relays = false;
    assert_eq!(over(&mut net, FIRST), Some(2));
}

/// A proof outranks any rank; of equals the one known last comes first.
// Covers: RTE-45, RTE-58
#[test]
fn a_proven_way_comes_before_a_better_ranked_answer() {
    let mut net = Net::with([1, 2]);
    proven(&mut net, [1, 1, 1]);
    fails(&mut net, 1);
    proven(&mut net, [2]);
    let (mut tables, _) = net.parts();
    let idx = tables.routes.oldest().expect("a route");
    let route = tables.routes.get_mut(idx).expect("a route");
    for via in &mut route.vias {
        via.rank = if via.source == Source::Proof {
            1
        } else {
            8_000
        };
    }
    assert_eq!(over(&mut net, FIRST), Some(2));

    for ids in [[1, 2], [2, 1]] {
        let mut net = Net::with([1, 2]);
        answered(&mut net, ids);
        assert_eq!(over(&mut net, FIRST), Some(ids[1]), "known last");
    }
    let mut net = Net::with([1, 2]);
    proven(&mut net, [1, 1, 2]);
    assert_eq!(over(&mut net, FIRST), Some(1), "the better rank");
}

/// RTE-2: never back over the in-link of that copy.
#[test]
fn nothing_goes_back_where_it_came_from() {
    let back = RouteQuery {
        from: Some(LinkId(1)),
        ..FIRST
    };
    for sure in [
        direct as fn(&mut Net, u32),
        |net, id| proven(net, [id]),
        |net, id| {
            answered(net, [id]);
        },
    ] {
        let mut net = Net::with([1, 2]);
        sure(&mut net, 1);
        assert_eq!(over(&mut net, FIRST), Some(1));
        assert_eq!(over(&mut net, back), Some(2));
    }
    let mut net = Net::with([1]);
    assert_eq!(over(&mut net, FIRST), Some(1));
    assert_eq!(choose(&mut net, back), Choice::Nowhere);
}

/// Two links to the neighbour a copy came from are one neighbour.
#[test]
fn nothing_walks_back_to_whom_it_came_from() {
    let mut net = Net::with([1, 2]);
    let first = net.at(1);
    let peer = net.parts().1.link(first).expect("a link").handle;
    net.change(2, |link| link.handle = peer);
    let back = RouteQuery {
        from: Some(LinkId(1)),
        ..FIRST
    };
    assert_eq!(choose(&mut net, back), Choice::Nowhere);
    // From a link that went down meanwhile.
    let gone = RouteQuery {
        from: Some(LinkId(9)),
        ..FIRST
    };
    assert_eq!(over(&mut net, gone), Some(1));
}

/// A link with too low a frame limit is skipped, even if it has a route.
#[test]
fn a_link_that_does_not_carry_it_is_passed_over() {
    let exact = RouteQuery {
        frame: MAX_FRAME as usize,
        ..FIRST
    };
    let long = RouteQuery {
        frame: MAX_FRAME as usize + 1,
        ..FIRST
    };
    for sure in [direct as fn(&mut Net, u32), |net, id| proven(net, [id])] {
        let mut net = Net::with([1, 2]);
        net.change(2, |link| link.max_frame = MAX_FRAME + 1);
        sure(&mut net, 1);
        assert_eq!(over(&mut net, exact), Some(1));
        assert_eq!(over(&mut net, long), Some(2));
    }
    let mut net = Net::with([1]);
    assert_eq!(over(&mut net, exact), Some(1));
    assert_eq!(choose(&mut net, long), Choice::Nowhere);
}

#[test]
fn a_way_over_a_link_that_is_gone_is_none() {
    let mut net = Net::with([1]);
    let (mut tables, _) = net.parts();
    tables.direct_up(DST, link(8));
    tables.proven(DST, link(9), None, now(0));
    assert_eq!(over(&mut net, FIRST), Some(1));
}

/// RTE-1: the direct link gets two attempts, and then alternates with other routes.
#[test]
fn a_direct_link_is_tried_twice_and_then_in_turn() {
    let mut net = Net::with([1, 2]);
    direct(&mut net, 1);
    proven(&mut net, [2]);
    assert_eq!(over(&mut net, FIRST), Some(1));
    assert_eq!(over(&mut net, after(1, 1)), Some(1));
    assert_eq!(over(&mut net, after(1, 2)), Some(2));
    assert_eq!(over(&mut net, after(2, 3)), Some(1));
    assert_eq!(over(&mut net, after(1, 15)), Some(2));
}

/// Where there is nobody else the direct link is tried again and again.
#[test]
fn an_only_link_is_tried_every_time() {
    let mut net = Net::with([1]);
    net.change(1, |link| link.relays = false);
    direct(&mut net, 1);
    for attempt in 0..16 {
        assert_eq!(over(&mut net, after(1, attempt)), Some(1), "{attempt}");
    }
    let mut net = Net::with([1]);
    for attempt in 0..16 {
        assert_eq!(over(&mut net, after(1, attempt)), Some(1), "{attempt}");
    }
}

/// RTE-1: the link of the attempt before is passed over, by every later step that offers another.
// Covers: RTE-42
#[test]
fn the_last_way_is_passed_over_while_there_is_another() {
    let mut net = Net::with([1, 2, 3]);
    proven(&mut net, [1]);
    answered(&mut net, [2]);
    assert_eq!(over(&mut net, FIRST), Some(1));
    assert_eq!(over(&mut net, after(1, 1)), Some(2));
    assert_eq!(over(&mut net, after(2, 1)), Some(1));
    // A first attempt passes over none: the message was sealed again.
    assert_eq!(over(&mut net, after(1, 0)), Some(1));

    let mut net = Net::with([1, 2]);
    proven(&mut net, [1]);
    assert_eq!(over(&mut net, after(1, 1)), Some(2), "by walking");
}

/// RTE-1: a failed route comes last, and is ignored from attempt 2 on.
// Covers: RTE-44
#[test]
fn a_way_that_failed_counts_for_two_attempts() {
    let mut net = Net::with([1, 2, 3]);
    proven(&mut net, [1]);
    answered(&mut net, [2]);
    fails(&mut net, 1);
    assert_eq!(over(&mut net, FIRST), Some(2));
    assert_eq!(over(&mut net, after(2, 1)), Some(1));
    assert_eq!(over(&mut net, after(3, 2)), Some(2));
    // Link 2 was tried last and the route over link 1 failed, so the envelope walks.
    assert_eq!(over(&mut net, after(2, 2)), Some(3));
    answered(&mut net, [1]);
    assert_eq!(over(&mut net, after(2, 2)), Some(1), "it answered again");
}

/// RTE-3: attempt a takes number a mod k in the order the links came up.
#[test]
fn the_walk_turns_with_the_attempt() {
    for ids in [[1, 2, 3], [3, 1, 2]] {
        let mut net = Net::with(ids);
        for attempt in 0..16 {
            let query = RouteQuery { attempt, ..FIRST };
            let number = usize::from(attempt) % 3;
            assert_eq!(over(&mut net, query), Some(ids[number]), "{attempt}");
        }
    }
}

/// RTE-3: the walk skips the previous attempt's link, and wraps around at the end.
#[test]
fn the_walk_passes_over_the_last() {
    let cases = [
        (1, 1, 2),
        (1, 2, 3),
        (1, 3, 2),
        (2, 2, 3),
        (2, 3, 1),
        (3, 1, 2),
        (3, 2, 1),
        (0, 1, 1),
    ];
    let mut net = Net::with([1, 2, 3]);
    for (attempt, last, next) in cases {
        let chosen = over(&mut net, after(last, attempt));
        assert_eq!(chosen, Some(next), "attempt {attempt} after {last}");
    }
    let mut net = Net::with([1, 2]);
    for attempt in 1..16 {
        assert_eq!(over(&mut net, after(1, attempt)), Some(2), "{attempt}");
        assert_eq!(over(&mut net, after(2, attempt)), Some(1), "{attempt}");
    }
}

/// RTE-3: those that do not forward are no candidates and are not counted.
#[test]
fn the_walk_counts_those_that_forward() {
    let mut net = Net::with([1, 2, 3, 4]);
    net.change(1, |link| link.relays = false);
    net.change(3, |link| link.max_frame = 500);
    for (attempt, next) in [(0, 2), (1, 4), (2, 2), (3, 4)] {
        let query = RouteQuery { attempt, ..FIRST };
        assert_eq!(over(&mut net, query), Some(next), "{attempt}");
    }
    let from = RouteQuery {
        from: Some(LinkId(2)),
        ..FIRST
    };
    assert_eq!(over(&mut net, from), Some(4));
    let mut nobody = Net::new();
    assert_eq!(choose(&mut nobody, FIRST), Choice::Nowhere);
}

/// With several neighbours and no route there is one probe, unless the quiet period is running.
#[test]
fn several_that_might_know_are_asked() {
    let unasked = RouteQuery {
        asked: false,
        ..FIRST
    };
    let mut net = Net::with([1]);
    assert_eq!(over(&mut net, unasked), Some(1), "nobody else");
    net.up(2);
    assert_eq!(choose(&mut net, unasked), Choice::Probe);
    assert_eq!(over(&mut net, FIRST), Some(1), "they were");
    let again = RouteQuery {
        asked: false,
        ..after(1, 3)
    };
    assert_eq!(choose(&mut net, again), Choice::Probe);

    let until = now(30_000);
    net.parts().0.nobody(DST, until);
    let at = |net: &mut Net, now: Instant| {
        let (tables, out) = net.parts();
        tables.choose(&out, now, unasked)
    };
    let quiet = at(&mut net, now(29_999));
    assert!(matches!(quiet, Choice::Over(link) if link.id == LinkId(1)));
    assert_eq!(at(&mut net, until), Choice::Probe);
    assert_eq!(
        at(&mut net, until.plus(Span::from_millis(1))),
        Choice::Probe
    );
}

/// What was said of one destination says nothing about another.
#[test]
fn each_destination_has_its_own_ways() {
    let mut net = Net::with([1, 2]);
    let way = net.at(2);
    net.parts().0.proven(Handle([9; 8]), way, None, now(0));
    assert_eq!(over(&mut net, FIRST), Some(1));
}

/// Who could take another attempt: the recipient itself first, at most four, none that is gone.
#[test]
fn backups_are_those_a_way_leads_over() {
    let mut net = Net::with(1..=5);
    let handles = |net: &mut Net| {
        let (tables, out) = net.parts();
        let found = tables.backups(&out, DST);
        let id = |handle: &Handle| {
            let mut links = out.links.iter().map(|(_, link)| link);
            links
                .find(|link| link.handle == *handle)
                .map(|link| link.id.0)
        };
        found.iter().filter_map(id).collect::<std::vec::Vec<_>>()
    };
    assert!(handles(&mut net).is_empty());
    net.parts().0.proven(DST, link(9), None, now(0));
    assert!(handles(&mut net).is_empty(), "that link is gone");
    proven(&mut net, [1, 2]);
    assert_eq!(handles(&mut net), [1, 2]);
    direct(&mut net, 5);
    assert_eq!(handles(&mut net), [5, 1, 2]);
    answered(&mut net, [3, 4]);
    assert_eq!(handles(&mut net).len(), 4);
    assert_eq!(handles(&mut net)[0], 5);
}
