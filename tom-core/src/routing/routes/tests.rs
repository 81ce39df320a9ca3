use std::vec::Vec;

use super::{RANK_FAILED, RANK_MAX, Source, VIAS};
use crate::api::LinkId;
use crate::routing::Router;
use crate::routing::testing::{DST, Net, link, now};
use crate::time::Span;
use crate::wire::Handle;

/// The source and rank of the route over a link.
fn way(tables: &Router<'_>, id: u32) -> (Source, u16) {
    let route = tables.route(DST).expect("a route");
    let via = route.vias.iter().find(|via| via.link.id == LinkId(id));
    via.map(|via| (via.source, via.rank)).expect("a way")
}

/// RTE-23: a proof raises the rank.
#[test]
fn proofs_raise_within_a_bound_and_outrank_answers() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(DST, link(1), 1, now(0));
    tables.proven(DST, link(2), None, now(0));
    assert_eq!(way(&tables, 1).0, Source::Answer);
    assert_eq!(way(&tables, 2).0, Source::Proof);
    assert!(way(&tables, 2).1 > way(&tables, 1).1);
    for ms in 0..1_000 {
        tables.proven(DST, link(2), None, now(ms));
    }
    assert_eq!(way(&tables, 2).1, RANK_MAX);
}

/// RTE-22: each failure costs half, never all.
// Covers: RTE-55
#[test]
fn failures_at_least_halve_and_never_reach_zero() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.proven(DST, link(1), None, now(0));
    let mut before = way(&tables, 1).1;
    for _ in 0..30 {
        tables.failed(DST, link(1), false);
        let after = way(&tables, 1).1;
        assert!(after <= (before / 2).max(1) && after >= 1);
        assert!(after <= RANK_FAILED);
        before = after;
    }
    assert_eq!(before, 1);
    tables.proven(DST, link(1), None, now(1));
    assert_eq!(way(&tables, 1).0, Source::Proof);
}

/// RTE-24: a failure says nothing about another destination, or another neighbour.
#[test]
fn failure_concerns_one_way_only() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let other = Handle([8; 8]);
    tables.proven(DST, link(1), None, now(0));
    tables.proven(DST, link(2), None, now(0));
    tables.proven(other, link(1), None, now(0));
    let (kept, elsewhere) = (
        way(&tables, 2),
        tables.route(other).expect("known").vias[0].rank,
    );
    tables.failed(DST, link(1), true);
    assert_eq!(way(&tables, 1), (Source::Answer, 1));
    assert_eq!(way(&tables, 2), kept);
    assert_eq!(tables.route(other).expect("known").vias[0].rank, elsewhere);
}

/// RTE-20: after an answer, a failed route still ranks below the others.
// Covers: RTE-56
#[test]
fn answer_does_not_make_good_for_a_failure() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(DST, link(1), 1, now(0));
    tables.answered(DST, link(2), 1, now(0));
    tables.failed(DST, link(1), false);
    tables.answered(DST, link(1), 0, now(1));
    assert!(way(&tables, 1).1 < way(&tables, 2).1);
    assert!(way(&tables, 1).1 > RANK_FAILED);
}

// Covers: RTE-59
#[test]
fn worst_way_makes_room() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for id in 0..VIAS as u32 {
        tables.proven(DST, link(id), None, now(u64::from(id)));
    }
    tables.failed(DST, link(2), true);
    tables.answered(DST, link(99), 1, now(9));
    let route = tables.route(DST).expect("a route");
    let ids: Vec<_> = route.vias.iter().map(|via| via.link.id.0).collect();
    assert_eq!(ids, [0, 1, 3, 99]);
}

/// RTE-25: a lost link takes its routes with it, and an empty entry is removed.
#[test]
fn lost_link_takes_its_ways_along() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.direct_up(DST, link(1));
    tables.proven(DST, link(2), None, now(0));
    tables.link_down(LinkId(1));
    assert!(
        tables
            .route(DST)
            .is_some_and(|route| route.direct.is_none())
    );
    tables.link_down(LinkId(2));
    assert!(tables.route(DST).is_none());
}

#[test]
fn routes_with_a_link_are_not_pushed_out() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let named = |n: u8| Handle([n; 8]);
    tables.direct_up(named(0), link(1));
    for n in 1..50 {
        tables.answered(named(n), link(1), 1, now(u64::from(n)));
    }
    assert!(tables.route(named(0)).is_some());
    assert!(tables.route(named(49)).is_some());
    assert!(tables.route(named(1)).is_none());
}

#[test]
fn unused_routes_go_and_quiet_ones_stay_while_quiet() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(Handle([1; 8]), link(1), 1, now(0));
    tables.nobody(Handle([2; 8]), now(30_000));
    tables.purge_routes(now(20_000), Span::from_secs(10), 8);
    assert!(tables.route(Handle([1; 8])).is_none());
    assert!(tables.route(Handle([2; 8])).is_some());
    tables.purge_routes(now(30_000), Span::from_secs(10), 8);
    assert!(tables.route(Handle([2; 8])).is_none());
}

#[test]
fn round_trips_are_smoothed_per_way() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let ms = Span::from_millis;
    tables.proven(DST, link(1), Some(ms(100)), now(0));
    tables.proven(DST, link(1), Some(ms(200)), now(1));
    tables.proven(DST, link(1), None, now(2));
    tables.proven(DST, link(2), Some(ms(10)), now(3));
    assert_eq!(tables.rtt(DST, LinkId(1)), Some(ms(125)));
    assert_eq!(tables.rtt(DST, LinkId(2)), Some(ms(10)));
    assert_eq!(tables.rtt(DST, LinkId(3)), None);
}

/// The links that lead to the destination, in their order.
fn ways(tables: &Router<'_>, dst: Handle) -> Vec<u32> {
    let route = tables.route(dst).expect("a route");
    route.vias.iter().map(|via| via.link.id.0).collect()
}

const fn named(n: u8) -> Handle {
    Handle([n; 8])
}

/// The oldest without a link makes room, and no other.
#[test]
fn a_full_table_forgets_the_oldest_without_a_link() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let room = tables.routes.capacity() as u8;
    for n in 0..room {
        if n == 1 || n == 4 {
            tables.answered(named(n), link(1), 1, now(0));
        } else {
            tables.direct_up(named(n), link(u32::from(n)));
        }
    }
    tables.answered(named(3), link(1), 1, now(0));
    assert_eq!(tables.routes.len(), u32::from(room), "that one was known");
    for (new, gone) in [(100, 1), (101, 4), (102, 100)] {
        tables.answered(named(new), link(1), 1, now(0));
        assert!(tables.route(named(new)).is_some());
        assert!(tables.route(named(gone)).is_none(), "{gone}");
        assert_eq!(tables.routes.len(), u32::from(room));
    }
    // With a link to each there is no room, and none is lost.
    tables.direct_up(named(101), link(1));
    tables.direct_up(named(102), link(1));
    tables.direct_up(named(103), link(1));
    assert!(tables.route(named(103)).is_none());
    let direct = |route: &super::Route| route.direct.is_some();
    assert!(tables.routes.iter().all(|(_, route)| direct(route)));
    assert_eq!(tables.routes.len(), u32::from(room));
}

/// RTE-25: exactly the routes over the lost link are removed, for all destinations.
#[test]
fn lost_link_is_forgotten_for_every_destination() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(named(1), link(5), 1, now(0));
    tables.direct_up(named(2), link(5));
    tables.answered(named(3), link(6), 1, now(0));
    tables.proven(named(3), link(5), None, now(0));
    tables.direct_up(named(4), link(6));
    tables.answered(named(4), link(5), 1, now(0));
    tables.answered(named(5), link(5), 1, now(0));
    tables.link_down(LinkId(5));
    for n in [1, 2, 5] {
        assert!(tables.route(named(n)).is_none(), "{n}");
    }
    assert_eq!(ways(&tables, named(3)), [6]);
    assert!(ways(&tables, named(4)).is_empty());
    let direct = tables.route(named(4)).expect("a route").direct;
    assert_eq!(direct, Some(link(6)));
}

/// RTE-15: any new route ends the quiet period.
#[test]
fn a_way_ends_the_quiet() {
    let quiet = |tables: &Router<'_>| tables.route(DST).expect("a route").quiet_until;
    for how in 0..3 {
        let mut net = Net::new();
        let (mut tables, _) = net.parts();
        tables.nobody(DST, now(30_000));
        assert_eq!(quiet(&tables), Some(now(30_000)));
        match how {
            0 => tables.direct_up(DST, link(1)),
            1 => tables.proven(DST, link(1), None, now(0)),
            _ => tables.answered(DST, link(1), 1, now(0)),
        }
        assert_eq!(quiet(&tables), None, "{how}");
    }
}

/// A nearer answer ranks higher, and even the farthest beats a failed route.
#[test]
fn answers_rank_by_distance() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let mut last = u16::MAX;
    for distance in 0..=254 {
        let id = u32::from(distance);
        let dst = named(distance);
        tables.answered(dst, link(id), distance, now(0));
        let via = tables.route(dst).expect("a route").vias[0];
        assert_eq!((via.source, via.distance), (Source::Answer, distance));
        assert!(via.rank > RANK_FAILED, "{distance}");
        assert!(via.rank <= last);
        assert!(via.rank < last || distance > 3, "{distance}");
        last = via.rank;
    }
}

#[test]
fn a_new_answer_lowers_no_rank() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(DST, link(1), 2, now(0));
    let first = way(&tables, 1).1;
    tables.answered(DST, link(1), 3, now(5));
    assert_eq!(way(&tables, 1).1, first);
    let via = tables.route(DST).expect("a route").vias[0];
    assert_eq!((via.distance, via.at), (3, now(5)));
    tables.answered(DST, link(1), 0, now(6));
    assert!(way(&tables, 1).1 > first);
    tables.proven(DST, link(1), None, now(7));
    let proven = way(&tables, 1);
    tables.answered(DST, link(1), 0, now(8));
    assert_eq!(way(&tables, 1), proven, "RTE-20: nor makes a proof of it");
    assert_eq!(ways(&tables, DST), [1]);
}

/// RTE-20, RTE-22: a route counts as failed even at the highest rank that a failure leaves.
#[test]
fn an_answer_lifts_what_failed_by_the_least() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.proven(DST, link(1), None, now(0));
    tables.failed(DST, link(1), false);
    assert_eq!(way(&tables, 1), (Source::Answer, RANK_FAILED));
    tables.answered(DST, link(1), 0, now(1));
    assert_eq!(way(&tables, 1), (Source::Answer, RANK_FAILED + 1));
}

/// RTE-23: each proof raises the rank, and one proof undoes all failures.
// Covers: RTE-56
#[test]
fn a_proof_makes_good() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.proven(DST, link(1), None, now(0));
    let (_, once) = way(&tables, 1);
    tables.proven(DST, link(1), None, now(1));
    assert!(way(&tables, 1).1 > once);
    tables.failed(DST, link(1), true);
    tables.proven(DST, link(1), None, now(9));
    assert!(way(&tables, 1).1 > once);
    let via = tables.route(DST).expect("a route").vias[0];
    assert_eq!((via.source, via.at), (Source::Proof, now(9)));
    assert_eq!(ways(&tables, DST), [1], "one entry");
}

#[test]
fn a_failure_makes_no_route() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.failed(DST, link(1), true);
    assert!(tables.route(DST).is_none());
    tables.answered(DST, link(1), 1, now(0));
    let before = way(&tables, 1);
    tables.failed(DST, link(2), true);
    assert_eq!((ways(&tables, DST), way(&tables, 1)), ([1].into(), before));
}

/// Eviction prefers answers to proofs, then lower ranks, then older routes.
// Covers: RTE-59
#[test]
fn room_is_made_by_source_then_rank_then_age() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.answered(DST, link(1), 0, now(0));
    for id in 2..=VIAS as u32 {
        tables.proven(DST, link(id), None, now(10 - u64::from(id)));
        tables.proven(DST, link(id), None, now(10 - u64::from(id)));
    }
    let idx = tables.routes.find(&DST.0).expect("a route");
    let route = tables.routes.get_mut(idx).expect("a route");
    route.vias[0].rank = RANK_MAX;
    tables.proven(DST, link(90), None, now(20));
    assert!(!ways(&tables, DST).contains(&1), "an answer of any rank");
    tables.proven(DST, link(91), None, now(20));
    assert!(!ways(&tables, DST).contains(&90), "the lowest rank");
    tables.proven(DST, link(91), None, now(20));
    tables.proven(DST, link(92), None, now(20));
    assert!(!ways(&tables, DST).contains(&(VIAS as u32)), "the oldest");
    assert!(ways(&tables, DST).contains(&2));
}

#[test]
fn ways_are_kept_for_the_age_told() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    let age = Span::from_millis(100);
    tables.answered(DST, link(1), 1, now(0));
    tables.answered(DST, link(2), 1, now(10));
    for (ms, left) in [(100, &[1, 2][..]), (101, &[2]), (110, &[2])] {
        tables.purge_routes(now(ms), age, 1);
        assert_eq!(ways(&tables, DST), left, "at {ms}");
    }
    tables.purge_routes(now(111), age, 1);
    assert!(tables.route(DST).is_none());
    tables.purge_routes(now(111), age, 1);
}

/// An entry with a direct link stays, but loses its old routes.
#[test]
fn a_route_with_a_link_is_not_dropped() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    tables.direct_up(DST, link(1));
    tables.answered(DST, link(2), 1, now(0));
    tables.purge_routes(now(500), Span::ZERO, 8);
    assert!(
        tables
            .route(DST)
            .is_some_and(|route| route.direct.is_some())
    );
    assert!(ways(&tables, DST).is_empty());
}

/// Housekeeping takes a bounded time.
#[test]
fn no_more_routes_are_looked_at_than_told() {
    let mut net = Net::new();
    let (mut tables, _) = net.parts();
    for n in 0..6 {
        tables.answered(named(n), link(1), 1, now(0));
    }
    for (work, left) in [(0, 6), (1, 5), (3, 2), (3, 0)] {
        tables.purge_routes(now(500), Span::ZERO, work);
        assert_eq!(tables.routes.len(), left);
    }
}
