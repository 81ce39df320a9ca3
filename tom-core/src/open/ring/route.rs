//! The next hop of an envelope. Spec: ring, "Messages".

use super::silence::is_silent;
use super::{Aim, Host, Ring, dial_towards, find_shortcut};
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
    let (mut ring, cx, routing) = host.ring()?;
    // A second copy over the same link lets the relays behind it find out which of them lost the first.
    let again = taken_by.filter(|at| {
        query.attempt % 2 == 1
            && !ring.is_small()
            && ring.neighbours.get(*at).is_some()
            && !ring.neighbours.is_named_by(*at, query.dst)
    });
    ring.choose_hop(cx, routing, reference, query, MAX_HOPS, again)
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
    let sought = from.is_some_and(|link| link.greeted && !link.takes_part())
        && seek_beside_ring(host, query);
    let (mut ring, cx, routing) = host.ring()?;
    let hops = arrival.head.hop - 1;
    if let Some(to) = ring.choose_hop(cx, routing, arrival.reference, query, hops, None) {
        return Some(RouteHint::Over(to));
    }
    if routing.linked_to(cx, query.dst).is_some() {
        return None;
    }
    let waits = ring.is_enclosed() || sought && ring.peers.is_among_old_nodes();
    if ring.peers.is_old_node(query.dst) {
        // Spec BRG-3.
        dial_towards(host, query.dst, 2);
    }
    let (_, cx, routing) = host.ring()?;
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
fn seek_beside_ring<'a>(host: &mut impl Host<'a>, query: RouteQuery) -> bool {
    let Some((ring, cx, routing)) = host.ring() else {
        return false;
    };
    if routing.reaches(cx, query.dst) {
        return false;
    }
    let peer = ring.peers.get(query.dst);
    let old = peer.map_or_else(|| ring.peers.is_among_old_nodes(), |peer| !peer.routes);
    let relays_outside = |link: &Link| link.greeted && link.relays && !link.takes_part();
    if query.attempt == 1 && !ring.is_small() && cx.out.links.any(relays_outside) {
        // The destination may be behind a relay that is outside the open network.
        let until = cx.now.plus(cx.config.ask_wait);
        routing.probe(&mut cx.out, cx.now, query.dst, Asker::Here, 2, until);
    }
    (old || query.attempt >= SHORTCUT_FROM) && find_shortcut(host, query.dst, 2)
}

impl Ring<'_> {
    /// A direct link, a route that has not failed, `preferred`, or the ring's choice.
    fn choose_hop(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        reference: Reference,
        query: RouteQuery,
        hops: u8,
        preferred: Option<LinkRef>,
    ) -> Option<LinkRef> {
        let last = query.last.filter(|_| query.attempt > 0);
        let direct = routing.linked_to(cx, query.dst);
        let known = known_hop(cx, routing, query);
        let known = known.filter(|at| Some(*at) == direct || !routing.has_failed(query.dst, at.id));
        let aim = Aim {
            from: query.from,
            avoid: last,
            hops,
            anywhere: query.from.is_none() && !self.is_small(),
            ..Aim::at_node(query.dst, query.frame)
        };
        let waiting = self.waiting_link(cx, routing).filter(|at| {
            query.from.is_none() && cx.out.link_is(*at, |link| link.carries(query.frame))
        });
        let along_ring = || {
            self.next_hop(cx, aim)
                .or(waiting)
                .filter(|at| !self.is_small() || Some(at.id) != last)
        };
        let usable = |link: &Link| Some(link.id) != query.from && link.carries(query.frame);
        let to = known
            .or(preferred.filter(|at| Some(*at) != direct))
            .or_else(along_ring)
            .or_else(|| direct.filter(|at| self.is_enclosed() && cx.out.link_is(*at, usable)))?;
        let to = detour(cx, to, query).unwrap_or(to);
        self.expect_answer(cx, to);
        // After more attempts, the recipient was probably away.
        if let Some(lost_on) = last
            .and_then(|id| cx.out.find(id))
            .filter(|at| *at != to && Some(*at) != direct)
        {
            let blamed = Some(lost_on).filter(|_| query.attempt <= SHORTCUT_FROM);
            self.note_retry(reference, blamed, query.from);
        }
        Some(to)
    }
}
