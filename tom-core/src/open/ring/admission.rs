//! Who is accepted as an active neighbour, and who has to go.
//! Spec: overlay, "Neighbours".

use super::attach::say;
use super::{Host, Ring, Upkeep, note_change};
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::open::neighbours::{Neighbour, may_request, seen_at};
use crate::wire::open::{Attachment, MAX_LISTED, address_block};

/// A NEIGHBOUR frame. Spec OVL-10.
pub(super) fn on_neighbour<'a>(host: &mut impl Host<'a>, at: LinkRef, what: Attachment) -> Step {
    let (upkeep, (mut ring, cx, _)) = host.upkeep().ok_or(DropReason::UnknownFrame)?;
    may_request(cx, at)?;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    link.open.neighbours.takes_part = true;
    let (active, routes) = (link.is_active(), link.routes());
    let asked = link.open.neighbours.asked.is_some();
    match what {
        Attachment::Ask | Attachment::Need => {
            let urgent = what == Attachment::Need;
            if !active && !make_room_for(upkeep, &mut ring, cx, at, urgent) {
                say(cx, at, Attachment::No);
                if urgent && is_first_referral(cx, at) {
                    ring.send_peers(cx, at, false);
                }
                return Ok(None);
            }
            say(cx, at, Attachment::Yes);
            ring.activate(cx, at);
            if let Some(neighbour) = ring.neighbours.get_mut(at) {
                neighbour.keeps = true;
                neighbour.urgent = urgent;
            }
        }
        Attachment::Yes if active => return Ok(None),
        Attachment::Yes if asked && make_room_for(upkeep, &mut ring, cx, at, true) => {
            ring.activate(cx, at);
            if ring.peers.knows_few() {
                ring.send_peers(cx, at, true);
            }
        }
        Attachment::Yes => say(cx, at, Attachment::Bye),
        Attachment::No if asked => {
            if routes {
                upkeep.waiting.note_no_room(&mut ring, cx, at);
            }
            ring.refused(cx, at);
        }
        Attachment::No => {}
        Attachment::Bye => ring.deactivate(cx, at),
    }
    note_change(host);
    Ok(None)
}

/// Admits a frame that only an active neighbour may send. Spec GSP-1.
pub(crate) fn require_active<'a>(host: &mut impl Host<'a>, at: LinkRef) -> Step {
    let (_, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    if link.open.neighbours.asked.is_some() && !link.is_active() {
        // Its YES was lost or is late.
        on_neighbour(host, at, Attachment::Yes)?;
    } else if !link.is_active() {
        may_request(cx, at)?;
        say(cx, at, Attachment::Bye);
        return Err(DropReason::WrongLink.into());
    }
    Ok(None)
}

/// A node that waits asks again and again, and needs the peer records only once. Spec OVL-10.
fn is_first_referral(cx: &mut Context<'_>, at: LinkRef) -> bool {
    let link = cx.out.link_mut(at);
    link.is_some_and(|link| !core::mem::replace(&mut link.open.ring.referred, true))
}

/// Says BYE where neither end needs the link. Returns whether there was such a link. Spec RNG-12.
pub(crate) fn release_unneeded(upkeep: &Upkeep, ring: &mut Ring<'_>, cx: &mut Context<'_>) -> bool {
    let before = ring.neighbours.len();
    for at in ring.neighbours.links() {
        let is_unneeded =
            |other: &Neighbour| !other.keeps && !upkeep.needs_link(ring, other.handle);
        if ring.neighbours.is(at, is_unneeded) {
            say(cx, at, Attachment::Bye);
            ring.deactivate(cx, at);
        }
    }
    ring.neighbours.len() < before
}

/// Whether another neighbour fits. One that either end cannot do without may take another's place. Spec OVL-31.
fn make_room_for(
    upkeep: &Upkeep,
    ring: &mut Ring<'_>,
    cx: &mut Context<'_>,
    at: LinkRef,
    is_urgent: bool,
) -> bool {
    // A quarter of the links stays free for newcomers and conversations.
    let links = cx.out.links.capacity();
    let room = ring.neighbours.table.capacity().min(links - links / 4);
    let is_needed = cx
        .out
        .link_is(at, |link| upkeep.needs_link(ring, link.handle));
    if !is_urgent && !is_needed {
        return ring.neighbours.len() < room.min(ring.rules.most.into());
    }
    if ring.neighbours.len() < room {
        return true;
    }
    let Some(evicted) = neighbour_to_evict(upkeep, ring, cx, at, is_needed) else {
        return false;
    };
    say(cx, evicted, Attachment::Bye);
    ring.deactivate(cx, evicted);
    true
}

/// The neighbour that loses least by making room for `asker`. `is_needed`: this node needs the asker. Spec OVL-32.
fn neighbour_to_evict(
    upkeep: &Upkeep,
    ring: &Ring<'_>,
    cx: &Context<'_>,
    asker: LinkRef,
    is_needed: bool,
) -> Option<LinkRef> {
    let block = |at| cx.out.link(at).and_then(seen_at).and_then(address_block);
    let links = ring.neighbours.links().into_iter();
    let blocks: heapless::Vec<_, MAX_LISTED> = links.filter_map(block).collect();
    // Keys are free and addresses are not, so fairness counts the neighbours in each address block.
    let crowd = |at| {
        block(at).map_or(0, |own| {
            blocks.iter().filter(|other| **other == own).count()
        })
    };
    let askers_crowd = crowd(asker);
    // With a lead of only one, the two blocks would evict each other in turns.
    let is_spare =
        |other: &Neighbour| is_needed || !other.urgent || crowd(other.at) >= askers_crowd + 2;
    // One node's second home matters less than another's first.
    let sight = ring.sight();
    let asker_has_home = cx.out.link_is(asker, |link| {
        sight.other_homes_of(link.handle).next().is_some()
    });
    let gives_way = |other: &Neighbour| {
        !asker_has_home && sight.has_nearer_home(other.handle) && crowd(other.at) >= askers_crowd
    };

    let unneeded = ring
        .neighbours
        .filter(|other| !upkeep.needs_link(ring, other.handle));
    let candidates = unneeded.filter(|other| is_spare(other) || gives_way(other));
    let evicted = candidates.max_by_key(|other| {
        let rtt = cx.out.link(other.at).and_then(|link| link.rtt);
        (!other.urgent, is_spare(other), crowd(other.at), rtt)
    })?;
    Some(evicted.at)
}
