//! Forwards or answers a ROUTE, and passes on or uses a REPLY. Spec: ring, "Requests".

use super::Host;
use super::exchange::{learn, learn_all};
use crate::api::{Event, Role};
use crate::config::CARRIED_BY_ALL;
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::open::audits::audit_type;
use crate::open::neighbours::may_send_mail;
use crate::open::peers;
use crate::open::ring::{Aim, Requester, RouteHead, Via, dial_towards};
use crate::wire::open::CustodyFrameType;
use crate::wire::open::{
    FoundWriter, OpenFrame, OpenFrameType, ROUTE_HEAD_LEN, RingFrame, RingFrameType, RoleFrame,
    RoleFrameType,
};
use crate::wire::{FRAME_HEAD_LEN, Handle, TooShort};

/// The most ROUTEs handled per link and minute. Spec RNG-26.
const ROUTES_PER_MINUTE: u32 = 600;

/// The type and the body of a frame.
fn split(frame: &[u8]) -> (u8, &[u8]) {
    (
        frame.first().copied().unwrap_or(0),
        frame.get(FRAME_HEAD_LEN..).unwrap_or_default(),
    )
}

/// Whether a link that brings no answer to this request is silent. Spec RNG-31.
fn is_always_answered(ftype: u8) -> bool {
    #[cfg(not(target_family = "wasm"))]
    if ftype == crate::wire::open::GUEST {
        return false;
    }
    ftype != OpenFrameType::Keep.code() && audit_type(ftype).is_none()
}

/// Spec RNG-24.
pub(super) fn on_route<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    head: RouteHead,
    frame: &[u8],
) -> Step {
    let (mut ring, cx, routing) = host.ring().ok_or(DropReason::UnknownFrame)?;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    let (ftype, body) = split(frame);
    let is_mail = CustodyFrameType::from_code(ftype).is_some();
    if link.open.accounts.muted
        || !(link.open.neighbours.stores.take(cx.now, ROUTES_PER_MINUTE)
            || is_mail && may_send_mail(cx, at, 0))
    {
        return Err(DropReason::RateLimited.into());
    }
    let (nonce, hop, target) = (head.nonce, head.hop, head.point);
    let node = (ftype == OpenFrameType::Find.code()).then_some(Handle(target.to_be_bytes()));
    let is_order = audit_type(ftype) == Some(RoleFrameType::Audit);
    let only_established = is_order && ring.neighbours.values().any(|it| it.is_established(cx));
    let aim = Aim {
        only_established,
        node,
        from: Some(at.id),
        hops: hop,
        ..Aim::at(target, ROUTE_HEAD_LEN + frame.len())
    };
    let direct = node
        .and_then(|node| routing.linked_to(cx, node))
        .filter(|to| cx.out.link_is(*to, |link| link.is_active()));
    let knows = node
        .is_some_and(|node| node == cx.me || direct.is_some() && ring.peers.signed_at(node) != 0);
    let goes_on = hop > 0 && !knows && cx.config.forwards() && !ring.requests.contains(nonce);
    let direct = direct.filter(|to| *to != at && cx.out.link_is(*to, |link| link.routes()));
    if goes_on && let Some(to) = direct.or_else(|| ring.sight().next_hop(cx, aim)) {
        ring.requests.note(cx, nonce, Requester::Link(at), to);
        if is_always_answered(ftype) {
            ring.expect_answer(cx, to);
        }
        let head = RouteHead::new(nonce, hop - 1, target);
        let sent = ring.send_wrapped(cx, to, RingFrameType::Route, head, frame);
        return sent.then_some(None).ok_or(DropReason::ForwardFull.into());
    }
    if let Some(kind) = audit_type(ftype) {
        return on_audit_frame(host, at, target, RoleFrame::parse(kind, body)?);
    }
    let via = Via::Route(at, nonce, hop);
    let mut out = [0; CARRIED_BY_ALL as usize - ROUTE_HEAD_LEN];
    let answer = match OpenFrame::parse(ftype, body) {
        Ok(OpenFrame::Find { nonce, handle }) => {
            peer_records_near(&ring.peers, cx, nonce, handle, &mut out)
        }
        Ok(OpenFrame::Keep(peer_record)) => return Ok(learn(host, at, &peer_record).map(|_| None)?),
        _ if frame == RingFrame::NEAR => ring.members_near(cx, target, &mut out),
        Ok(_) | Err(DropReason::UnknownFrame) => return host.mail(via, frame),
        Err(reason) => return Err(reason.into()),
    };
    if let Some(answer) = answer.ok().and_then(|len| out.get(..len)) {
        ring.reply(cx, via, answer);
    }
    Ok(None)
}

/// Spec RNG-25.
pub(super) fn on_reply<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    head: RouteHead,
    frame: &[u8],
) -> Step {
    let (upkeep, (mut ring, cx, _)) = host.upkeep().ok_or(DropReason::UnknownFrame)?;
    let origin = ring
        .requests
        .match_reply(cx.now, head.nonce, at)
        .ok_or(DropReason::ReachUnknown)?;
    let (ftype, body) = split(frame);
    match origin {
        Requester::Link(back) => {
            ring.send_wrapped(cx, back, RingFrameType::Reply, head, frame);
        }
        Requester::Near | Requester::Long(_) | Requester::Members(_) => {
            let kind = RingFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
            let RingFrame::Members(members) = RingFrame::parse(kind, body)? else {
                return Err(DropReason::UnknownFrame.into());
            };
            if let Requester::Members(tag) = origin {
                members.for_each(|(member, _)| cx.out.notify(Event::Near { tag, member }));
                return Ok(None);
            }
            for (key, locator) in members {
                ring.members
                    .note_hint(cx, &ring.neighbours, at, key, locator);
            }
            if let Requester::Long(slot) = origin {
                upkeep.choose_long_link(&ring, cx, slot.into());
            }
            ring.review_soon(cx);
        }
        Requester::Find(dst, relays) => {
            let learnt = learn_found(host, at, ftype, body);
            if let Some((upkeep, (ring, ..))) = host.upkeep() {
                upkeep.finds.on_answer(&ring, dst);
            }
            dial_towards(host, dst, relays);
            learnt?;
        }
        Requester::Mail | Requester::Guest => {
            return host.mail(Via::Reply(at, Handle(head.point.to_be_bytes())), frame);
        }
        Requester::Notice => return Err(DropReason::ReachUnknown.into()),
    }
    Ok(None)
}

fn learn_found<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    ftype: u8,
    body: &[u8],
) -> Result<(), DropReason> {
    let OpenFrame::Found { beats, .. } = OpenFrame::parse(ftype, body)? else {
        return Err(DropReason::UnknownFrame);
    };
    learn_all(host, at, beats)
}

/// Writes FOUND with the handle's peer record, or else with some whose handles are near it.
fn peer_records_near(
    peers: &peers::Peers<'_>,
    cx: &Context<'_>,
    nonce: u32,
    handle: Handle,
    out: &mut [u8],
) -> Result<usize, TooShort> {
    let mut frame = FoundWriter::start(out, nonce)?;
    if let Some(peer_record) = peers.peer_record_of(cx.me, handle) {
        let _first_fits = frame.push(peer_record);
    } else {
        for peer in peers.nearest::<4>(handle, |_| true) {
            let _room = frame.push(&peer.peer_record);
        }
    }
    frame.finish(|_| {})
}

/// The way of a ROUTE with AUDIT or AUDITED ends here.
fn on_audit_frame<'a, H: Host<'a>>(
    host: &mut H,
    at: LinkRef,
    target: u64,
    frame: RoleFrame<'_>,
) -> Step {
    let (overlay, cx, routing) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let (mut ring, audits) = (overlay.ring, overlay.audits);
    if let RoleFrame::Audited { point, passed } = frame {
        audits.on_verdict(&mut ring, cx, at, point, passed)?;
    } else if let RoleFrame::Audit(order) = frame
        && audits.on_order::<H::Suite>(&mut ring, cx, routing, at, target, &order)?
    {
        host.acted_as(Role::Validator);
    }
    Ok(None)
}
