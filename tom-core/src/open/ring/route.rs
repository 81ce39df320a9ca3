//! The next hop of an envelope. Spec: ring, "Messages".

use super::silence::is_silent;
use super::{Aim, Host, find_shortcut};
use crate::context::{Arrival, Context};
use crate::egress::{Link, LinkRef};
use crate::routing::{self, Asker, RouteHint, RouteQuery};
use crate::wire::{MAX_HOPS, Reference};

/// From this attempt on, a sender also looks for a shortcut. Spec OVL-22.
const SHORTCUT_FROM: u8 = 2;

/// The first hop of a message, whose previous copy the link `taken_by` took. Spec RNG-22.
#[inline(never)]
pub(crate) fn route_own<'a>(
    host: &mut impl Host<'a>,
    reference: Reference,
    query: RouteQuery,
    taken_by: Option<LinkRef>,
) -> Option<LinkRef> {
    seek_beside_ring(host, query);
    let (ring, ..) = host.ring()?;
    // A second copy over the same link lets the relays behind it find out which of them lost the first.
    let again = taken_by.filter(|at| {
        query.attempt % 2 == 1
            && !ring.is_small()
            && ring.neighbours.get(*at).is_some()
            && !ring.neighbours.is_named_by(*at, query.dst)
    });
    choose_hop(host, reference, query, MAX_HOPS, again)
}

/// The next hop of a copy. Spec RNG-21.
#[inline(never)]
pub(crate) fn route_copy<'a>(
    host: &mut impl Host<'a>,
    arrival: &Arrival,
    query: RouteQuery,
) -> Option<RouteHint> {
    // A node outside the open network cannot look by itself.
    let from = host.context().out.link(arrival.link);
    if from.is_some_and(|link| link.greeted && !link.takes_part()) {
        seek_beside_ring(host, query);
    }
    let hops = arrival.head.hop - 1;
    if let Some(to) = choose_hop(host, arrival.reference, query, hops, None) {
        return Some(RouteHint::Over(to));
    }
    let (ring, cx, routing) = host.ring()?;
    if routing.linked_to(cx, query.dst).is_some() {
        return None;
    }
    let waits = ring.sight().is_enclosed();
    (waits && !routing.reaches(cx, query.dst)).then_some(RouteHint::Hold)
}

/// Otherwise each step of a call would find out anew that a path is dead. Spec RNG-38.
fn is_avoided(cx: &Context<'_>, at: LinkRef) -> bool {
    cx.config.has_windows() && cx.out.link_is(at, is_silent)
}

/// A direct link or a route that is not avoided.
fn known_hop(
    cx: &Context<'_>,
    routing: &routing::Router<'_>,
    query: RouteQuery,
) -> Option<LinkRef> {
    let best = routing.choose_known(&cx.out, query).ok()?;
    if !is_avoided(cx, best) {
        return Some(best);
    }
    let around = RouteQuery {
        attempt: SHORTCUT_FROM,
        last: Some(best.id),
        ..query
    };
    let next = routing.choose_known(&cx.out, around).ok();
    next.filter(|at| !is_avoided(cx, *at) && Some(at.id) != query.last)
}

/// Any relay in place of a silent first hop: a node's homes may all have gone silent together. Spec RNG-38.
fn detour(cx: &Context<'_>, chosen: LinkRef, query: RouteQuery) -> Option<LinkRef> {
    if query.from.is_some() || !is_avoided(cx, chosen) {
        return None;
    }
    let is_usable =
        |link: &Link| link.relays && link.routes() && link.carries(query.frame) && !is_silent(link);
    let relays = cx.out.links.iter().filter(|(_, link)| is_usable(link));
    let (idx, link) = relays.min_by_key(|(_, link)| Some(link.id) == query.last)?;
    Some(LinkRef { idx, id: link.id })
}

/// Looks for other ways if the ring has failed, or may not know the destination. Spec OVL-22.
fn seek_beside_ring<'a>(host: &mut impl Host<'a>, query: RouteQuery) {
    let Some((ring, cx, routing)) = host.ring() else {
        return;
    };
    // The choice of a hop looks this route up several times.
    #[cfg(feature = "heap")]
    routing.routes.set_hint(&query.dst.0);
    if routing.reaches(cx, query.dst) {
        return;
    }
    let relays_outside = |link: &Link| link.greeted && link.relays && !link.takes_part();
    if query.attempt == 1 && !ring.is_small() && cx.out.links.any(relays_outside) {
        // The destination may be behind a relay that is outside the open network.
        let until = cx.now.plus(cx.config.ask_wait);
        routing.probe(&mut cx.out, cx.now, query.dst, Asker::Here, 2, until);
    }
    if query.attempt >= SHORTCUT_FROM {
        find_shortcut(host, query.dst, 2);
    }
}

/// A direct link, a route that has not failed, `preferred`, or the ring's choice, in that order.
#[inline]
fn choose_hop<'a>(
    host: &mut impl Host<'a>,
    reference: Reference,
    query: RouteQuery,
    hops: u8,
    preferred: Option<LinkRef>,
) -> Option<LinkRef> {
    let (upkeep, (mut ring, cx, routing)) = host.upkeep()?;
    let last = query.last.filter(|_| query.attempt > 0);
    let direct = routing.linked_to(cx, query.dst);
    let known = known_hop(cx, routing, query);
    let known = known.filter(|at| Some(*at) == direct || !routing.has_failed(query.dst, at.id));
    let is_own = query.from.is_none();
    let is_usable = |at: &LinkRef| {
        Some(at.id) != query.from && cx.out.link_is(*at, |link| link.carries(query.frame))
    };
    let along_ring = || {
        let aim = Aim {
            from: query.from,
            avoid: last,
            hops,
            anywhere: is_own && !ring.is_small(),
            ..Aim::at_node(query.dst, query.frame)
        };
        // A node without a home has only the member at which it waits.
        let waiting = upkeep
            .waiting
            .link(cx, routing)
            .filter(|at| is_own && is_usable(at));
        let next = ring.sight().next_hop(cx, aim).or(waiting)?;
        // In a small ring, asking all neighbours is better than the link that has just failed.
        let is_repeat = ring.is_small() && Some(next.id) == last;
        (!is_repeat).then_some(next)
    };
    // The way ends here, so even a direct link that has failed is worth another try.
    let at_end_of_way = || direct.filter(|at| ring.sight().is_enclosed() && is_usable(at));
    let preferred = preferred.filter(|at| Some(*at) != direct);
    let chosen = known
        .or(preferred)
        .or_else(along_ring)
        .or_else(at_end_of_way)?;
    let to = detour(cx, chosen, query).unwrap_or(chosen);
    ring.expect_answer(cx, to);

    let lost_on = last.and_then(|id| cx.out.find(id));
    if let Some(lost_on) = lost_on.filter(|at| *at != to && Some(*at) != direct) {
        if query.attempt <= SHORTCUT_FROM {
            ring.state.retried.note(reference, lost_on, query.from);
        } else {
            // After so many attempts, the recipient was probably away.
            ring.state.retried.forget(reference);
        }
    }
    Some(to)
}
