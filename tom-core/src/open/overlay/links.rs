//! Links of the open network: they come up, greet, fall idle and go. Spec: overlay, "Neighbours".

use super::Host;
use super::publish::sign;
use crate::context::Context;
use crate::egress::{Link, LinkJob, LinkRef, OverlayJob};
use crate::open::neighbours::{GREET_AGAIN, TAKES_PART, greet_again, is_spent};
use crate::open::peers::SETTLE;
use crate::open::ring::{self, note_change};
use crate::open::tasks::PeriodicTask;
use crate::time::{Instant, Span};
use crate::wire::Hello;

/// A member whose link went down is not chosen for this long. Spec RNG-13.
const LOST: Span = Span::from_secs(30);

pub(super) fn link_up<'a>(host: &mut impl Host<'a>, at: LinkRef) -> Option<()> {
    let (_, cx, _) = host.ring()?;
    let link = cx.out.link(at)?;
    let (peer, handle) = (link.peer, link.handle);
    let introduced = host.is_introduced(&peer);
    let (mut ring, cx, _) = host.ring()?;
    note_link(&mut ring, cx, at, introduced);
    if let Some(dial) = ring.peers.forget_dial(handle) {
        for dst in dial.reach.into_iter().filter(|dst| *dst != handle) {
            host.route_found(dst, at);
        }
    }
    let (_, cx, routing) = host.ring()?;
    routing.forward_waiting(cx, handle);
    Some(())
}

/// A link is gone. A `successor` to the same peer takes over its role.
pub(super) fn link_down<'a>(host: &mut impl Host<'a>, gone: &Link, successor: Option<LinkRef>) {
    let Some((upkeep, (mut ring, cx, _))) = host.upkeep() else {
        return;
    };
    ring.peers.note_contact(gone.handle, cx.now);
    let neighbour = ring.forget_neighbour(cx, gone.id);
    match (neighbour, successor) {
        (Some(old), Some(at)) => {
            ring.activate(cx, at);
            if let Some(new) = ring.neighbours.get_mut(at) {
                (new.keeps, new.urgent) = (true, old.urgent);
            }
        }
        (Some(old), None) => {
            ring.avoid(cx, gone.handle, LOST);
            upkeep.note_loss(&mut ring, cx);
            if old.position.is_some() {
                host.member_lost();
            }
            return note_change(host);
        }
        (None, None) if upkeep.needs_link(&ring, gone.handle) => ring.avoid(cx, gone.handle, LOST),
        (None, _) => {}
    }
    host.neighbours_changed();
}

/// A neighbour has said HELLO, for the first time or again. Spec OVL-1.
pub(crate) fn on_hello<'a>(host: &mut impl Host<'a>, at: LinkRef, hello: &Hello, first: bool) {
    let Some((mut ring, cx, _)) = host.ring() else {
        return;
    };
    ring.review_soon(cx);
    if ring.neighbours.is_empty() {
        ring.tasks.schedule(PeriodicTask::Review, cx.now);
    }
    let takes_part = hello.features & TAKES_PART != 0;
    let Some(link) = cx.out.link_mut(at).filter(|_| takes_part) else {
        return;
    };
    let state = &mut link.open.neighbours;
    state.note_features(hello.features);
    if !first {
        greet_again(cx, at);
        return;
    }
    // The answer measures the round trip.
    let nonce = ring.rng.next_u64() as u32;
    (state.pinged, state.ping_nonce) = (Some(cx.now), nonce);
    cx.out.push_ping(at, nonce);
    if ring.peers.state.own.is_empty() {
        // The first neighbour gets this node's peer record at once.
        sign(host);
    }
    if let Some((upkeep, (mut ring, cx, _))) = host.upkeep() {
        welcome(upkeep, &mut ring, cx, at);
    }
}

/// Closes idle links, repeats HELLO where none came, and forgets what has expired. Spec OVL-15.
pub(super) fn tidy<'a>(host: &mut impl Host<'a>) {
    let Some((_, cx, _)) = host.ring() else {
        return;
    };
    let mut soon = Span::from_secs(10);
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        let Some((upkeep, (_, cx, routing))) = host.upkeep() else {
            return;
        };
        let crowded = cx.out.links.len() > cx.out.links.capacity() / 4 * 3;
        next = cx.out.links.after(idx);
        let Some(link) = cx.out.links.get(idx) else {
            continue;
        };
        let at = LinkRef { idx, id: link.id };
        // A spare link loses no HELLO.
        if !link.greeted && !link.is_spare() {
            soon = GREET_AGAIN;
            cx.out.push_control(at, LinkJob::Hello);
        } else if is_spent(cx, link, crowded) && upkeep.waiting.link(cx, routing) != Some(at) {
            let keeps_standby = cx.config.punches() && !crowded;
            if !(keeps_standby && routing.is_standby(&cx.out, at.id)) {
                host.close_link(at.id);
            }
        }
    }
    host.tidy();
    let Some((mut ring, cx, _)) = host.ring() else {
        return;
    };
    ring.tasks.schedule(PeriodicTask::Tidy, cx.now.plus(soon));
    ring.peers.purge_expired(cx);
    ring.requests.purge(cx.now);
    ring.neighbours.purge_queued(cx);
}

/// Notes a new link. A dial from a stranger shows that this node can be dialled. With `introduced`, both ends
/// dialled at once, which shows nothing about NATs. Spec OVL-12, OVL-43.
fn note_link(ring: &mut ring::Ring<'_>, cx: &mut Context<'_>, at: LinkRef, introduced: bool) {
    let now = cx.now;
    // A spare link shows nothing about NATs.
    let Some(link) = cx.out.link_mut(at).filter(|link| !link.is_spare()) else {
        return;
    };
    link.open.neighbours.since = now;
    let handle = link.handle;
    let asked = ring.peers.is_dialling(handle);
    // A link on the air is announced by the driver, and has no address. It has passed no NAT either.
    let is_sought = ring.peers.state.sought.take() == Some(handle);
    let introduced = introduced || is_sought && link.observed.is_empty();
    let served = ring.peers.serves(now);
    let restart = ring.peers.state.restart;
    let is_doubted = restart.is_some_and(|it| it.doubts_dials(now, cx.own.is_translated()));
    if link.dialed {
        link.open.peers.requested = asked;
    } else if !asked && !introduced && !is_doubted && ring.peers.is_stranger(handle, now) {
        link.open.peers.by_stranger = true;
        ring.peers.state.reached_at = Some(now);
        ring.peers.state.was_reached_here = true;
    } else if !introduced && let Some(restart) = &mut ring.peers.state.restart {
        restart.note_dial(now, cx.own.is_translated());
    }
    announce_if_serving(ring, now, served);
    ring.peers.note_contact(handle, now);
    ring.tasks
        .schedule(PeriodicTask::Tidy, now.plus(GREET_AGAIN));
}

/// Takes a position and signs a peer record, if the node has begun to serve.
pub(super) fn announce_if_serving(ring: &mut ring::Ring<'_>, now: Instant, has_served: bool) {
    if !has_served && ring.peers.serves(now) {
        ring.tasks.schedule(PeriodicTask::Review, now);
        ring.tasks.schedule(PeriodicTask::Sign, now.plus(SETTLE));
    }
}

/// Introduces this node after a link's first HELLO. Spec OVL-21, RNG-17.
fn welcome(upkeep: &ring::Upkeep, ring: &mut ring::Ring<'_>, cx: &mut Context<'_>, at: LinkRef) {
    let Some(link) = cx.out.link(at) else {
        return;
    };
    let (routes, by_driver) = (link.routes(), link.dialed && !link.open.peers.requested);
    let stranger = link.dialed && link.relays && !upkeep.needs_link(ring, link.handle);
    if routes {
        cx.out.push_control(at, OverlayJob::Keep(cx.me));
        if ring.position().is_some() {
            cx.out.push_control(at, OverlayJob::Links { resend: false });
        }
        if stranger {
            // It may be in another ring, which its answer would join to this one. Spec RNG-10.
            let own = ring.position().unwrap_or(ring::point(cx.me));
            ring.ask_near(cx, own, Some(at), ring::Requester::Near);
        }
    }
    if by_driver && !ring.neighbours.is_empty() && ring.peers.knows_few() {
        ring.send_peers(cx, at, true);
    }
    if ring.peers.state.meets_sent == 0 {
        ring.tasks.schedule(PeriodicTask::Meet, cx.now.plus(SETTLE));
    }
}
