//! Neighbours tell each other whom they have links to. Spec: ring, "Lists".

use super::members::{Member, confirms};
use super::{Host, Ring, Upkeep, require_active};
use crate::context::{Context, Step};
use crate::egress::{Encoded, LinkRef, OverlayJob};
use crate::error::DropReason;
use crate::open::peers::SERVER;
use crate::time::{Instant, Span};
use crate::wire::open::{LinksHead, MAX_LISTED, RingFrame, Slots};

/// The least and the most time for which changes to a list are held back. Spec RNG-17.
const PROMPT: Span = Span::from_millis(500);
const CALM: Span = Span::from_secs(25);
/// A node whose position a link does not confirm is not chosen for this long.
const UNCONFIRMED: Span = Span::from_secs(60);

/// A LINKS frame. Spec RNG-5, RNG-18.
pub(super) fn on_links<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    head: &LinksHead<'_>,
    slots: Slots<'_>,
) -> Step {
    // Version 0 has only a locator, which any node may send.
    if head.version != 0 {
        require_active(host, at)?;
    }
    let (mut ring, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
    if ring
        .neighbours
        .is(at, |neighbour| head.version < neighbour.version)
    {
        return Ok(None);
    }
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    let is_member = head.member && link.relays && confirms(cx, link, head.locator);
    let member = is_member
        .then(|| Member::new(cx, *link.peer.as_bytes(), head.locator))
        .flatten();
    let position = member.and_then(|member| ring.members.insert(member, &ring.neighbours));
    let until = cx.now.plus(UNCONFIRMED);
    let known = ring
        .neighbours
        .get(at)
        .filter(|neighbour| neighbour.version != 0 && neighbour.position == position);
    let routine = known.is_some_and(|neighbour| {
        neighbour.keeps == head.keep && head.since <= neighbour.version && !head.resend
    });
    // Whatever position others have named for it, this link shows which one is true.
    if known.is_none() {
        ring.members.change(link.handle, |member| {
            if Some(member.position) != position {
                member.avoid = member.avoid.max(until);
            } else if member.failures == 0 && head.version != 0 {
                member.avoid = Instant::ZERO;
            }
        });
    }
    if !routine || ring.state.near.holds(link.handle) {
        ring.review_soon(cx);
    }
    let trust = position
        .and_then(|position| ring.members.get(position))
        .map(Member::initial_trust);
    let Some(neighbour) = ring.neighbours.get_mut(at).filter(|_| head.version != 0) else {
        return Ok(None);
    };
    if let Some(trust) =
        trust.filter(|_| neighbour.position.is_none() && !neighbour.trust.is_suspect())
    {
        neighbour.trust = trust;
    }
    neighbour.position = position;
    neighbour.server = head.locator.service == SERVER;
    let named = slots
        .map(|(_, listed)| listed)
        .filter(|listed| listed.delay != 0);
    let new: heapless::Vec<u32, MAX_LISTED> = named
        .map(|listed| listed.head)
        .filter(|head| neighbour.list.iter().all(|listed| listed.head != *head))
        .collect();
    neighbour.apply(head, slots);
    if !new.is_empty() && link.relays {
        ring.ask_about(cx, at, &new);
        host.listed(at, &new);
    }
    Ok(None)
}

/// Sends LINKS to each neighbour that has news or owes its own list, once its pause is over. Spec RNG-17.
pub(crate) fn send_lists(upkeep: &Upkeep, ring: &mut Ring<'_>, cx: &mut Context<'_>) {
    for at in ring.neighbours.links() {
        let Some((neighbour, link)) = ring.neighbours.get(at).zip(cx.out.link(at)) else {
            continue;
        };
        let has_news = neighbour.sent != ring.neighbours.state.list.version
            || neighbour.sent_keep != upkeep.needs_link(ring, neighbour.handle);
        let lacks_its_list = neighbour.version == 0;
        if !link.routes() || !(has_news || neighbour.owed || lacks_its_list) {
            continue;
        }
        // The last hops of a message depend on the leaf set's lists. Others only shorten ways, and can wait the
        // longer the older their link is.
        let is_in_leaf_set =
            ring.is_small() || ring.state.near.leaf_set.contains(&neighbour.handle);
        let pause = if has_news && is_in_leaf_set {
            PROMPT
        } else {
            let age = neighbour.sent_at.since(link.open.neighbours.since);
            Span::from_millis(age.as_millis() / 4).clamp(PROMPT, CALM)
        };
        let due = neighbour.sent_at.plus(pause);
        if !ring.is_due_or_plan(cx, due) {
            continue;
        }
        cx.out.push_control(
            at,
            OverlayJob::Links {
                resend: lacks_its_list,
            },
        );
        if let Some(neighbour) = ring.neighbours.get_mut(at) {
            neighbour.sent_at = cx.now;
        }
        if lacks_its_list {
            ring.review_in(cx, pause);
        }
    }
}

/// Encodes what a neighbour has not been sent. Any other node gets only the locator.
pub(crate) fn encode_links(
    upkeep: &Upkeep,
    ring: &mut Ring<'_>,
    at: LinkRef,
    resend: bool,
    space: &mut [u8],
) -> Encoded {
    let Some(locator) = ring.own_locator() else {
        return Encoded::Gone;
    };
    let list = &ring.neighbours.state.list;
    let to = ring.neighbours.get(at);
    let (since, version) = to.map_or((0, 0), |neighbour| (neighbour.sent, list.version));
    let keep = to.is_some_and(|neighbour| upkeep.needs_link(ring, neighbour.handle));
    let member = ring.position().is_some();
    let head = LinksHead {
        member,
        keep,
        resend,
        since,
        version,
        locator,
    };
    let slots = (0..).zip(&list.slots).filter(|(_, (listed, changed))| {
        version != 0 && *changed > since && (since != 0 || listed.delay != 0)
    });
    let Ok(len) = RingFrame::links(
        space,
        &head,
        slots.map(|(slot, (listed, _))| (slot, *listed)),
    ) else {
        return Encoded::NoRoom;
    };
    if let Some(neighbour) = ring.neighbours.get_mut(at) {
        neighbour.sent = version;
        neighbour.sent_keep = keep;
        neighbour.owed = false;
    }
    Encoded::Done(len)
}
