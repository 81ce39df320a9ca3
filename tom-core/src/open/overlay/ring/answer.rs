//! Forwards or answers a ROUTE, and passes on or uses a REPLY. Spec: ring, "Requests".

use super::lists::on_links;
use super::members::nearest;
use super::{Aim, Origin, Via, audit, audit_type, gap, point};
use crate::config::CARRIED_BY_ALL;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue};
use crate::error::DropReason;
use crate::open::overlay::exchange::{learn, learn_all};
use crate::open::overlay::routes::dial_towards;
use crate::open::overlay::{Host, Tables, may_send_record};
use crate::wire::open::{
    FoundWriter, MAX_MEMBERS, OpenFrame, OpenFrameType, ROUTE_HEAD_LEN, RingFrame, RingFrameType,
    RoleFrame,
};
use crate::wire::{FRAME_HEAD_LEN, Handle, TooShort};

/// The most ROUTEs handled per link and minute. Spec RNG-26.
const PER_MINUTE: u32 = 600;

pub(crate) fn on_frame<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    kind: RingFrameType,
    body: &[u8],
) -> Step {
    let (_, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let frame = RingFrame::parse(kind, body)?;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    if kind == RingFrameType::Route && !link.open.stores.take(cx.now, PER_MINUTE) {
        return Err(DropReason::RateLimited.into());
    }
    if kind == RingFrameType::Links {
        may_send_record(cx, at)?;
    }
    match frame {
        RingFrame::Links(head, slots) => on_links(host, at, &head, slots),
        RingFrame::Route {
            nonce,
            hop,
            target,
            frame,
        } => on_route(host, at, (nonce, hop, target), frame),
        RingFrame::Reply {
            nonce,
            hop,
            from,
            frame,
        } => on_reply(host, at, (nonce, hop, from), frame),
        RingFrame::Near | RingFrame::Members(_) => Err(DropReason::WrongLink.into()),
    }
}

/// The type and the body of a frame.
fn split(frame: &[u8]) -> (u8, &[u8]) {
    (
        frame.first().copied().unwrap_or(0),
        frame.get(FRAME_HEAD_LEN..).unwrap_or_default(),
    )
}

/// Spec RNG-24.
fn on_route<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    (nonce, hop, target): (u32, u8, u64),
    frame: &[u8],
) -> Step {
    let (mut overlay, cx, routing) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let (ftype, body) = split(frame);
    let node = (ftype == OpenFrameType::Find.code()).then_some(Handle(target.to_be_bytes()));
    let aim = Aim {
        node,
        from: Some(at.id),
        hops: hop,
        ..Aim::at(target, ROUTE_HEAD_LEN + frame.len())
    };
    let direct = node
        .and_then(|it| routing.linked_to(cx, it))
        .filter(|it| cx.out.link(*it).is_some_and(|link| link.open.active));
    let knows = node.is_some_and(|it| it == cx.me || direct.is_some() && overlay.time_of(it) != 0);
    let goes_on =
        hop > 0 && !knows && cx.config.forwards() && overlay.trails.find(&nonce).is_none();
    let direct =
        direct.filter(|it| *it != at && cx.out.link(*it).is_some_and(|link| link.open.routes));
    if goes_on && let Some(to) = direct.or_else(|| overlay.next_hop(cx, aim)) {
        overlay.lay_trail(cx.now, nonce, Origin::Link(at), to);
        if ftype != OpenFrameType::Keep.code() && audit_type(ftype).is_none() {
            overlay.expect_answer(cx, to);
        }
        let sent = overlay.wrap(
            cx,
            to,
            RingFrameType::Route,
            (nonce, hop - 1, target),
            frame,
        );
        return sent.then_some(None).ok_or(DropReason::ForwardFull.into());
    }
    if let Some(kind) = audit_type(ftype) {
        return audit::on_frame(host, at, target, RoleFrame::parse(kind, body)?);
    }
    let via = Via::Route(at, nonce, hop);
    let mut out = [0; CARRIED_BY_ALL as usize - ROUTE_HEAD_LEN];
    let answer = match OpenFrame::parse(ftype, body) {
        Ok(OpenFrame::Find { nonce, handle }) => overlay.records_near(cx, nonce, handle, &mut out),
        Ok(OpenFrame::Keep(record)) => return Ok(learn(host, at, &record).map(|_| None)?),
        _ if frame == RingFrame::NEAR => overlay.members_near(cx, target, &mut out),
        Ok(_) | Err(DropReason::UnknownFrame) => return host.mail(via, frame),
        Err(reason) => return Err(reason.into()),
    };
    if let Some(answer) = answer.ok().and_then(|len| out.get(..len)) {
        overlay.reply(cx, via, answer);
    }
    Ok(None)
}

/// Spec RNG-25.
fn on_reply<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    (nonce, hop, from): (u32, u8, Handle),
    frame: &[u8],
) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let origin = overlay
        .follow_trail(cx.now, nonce, at)
        .ok_or(DropReason::ReachUnknown)?;
    let (ftype, body) = split(frame);
    match origin {
        Origin::Link(back) => {
            overlay.wrap(
                cx,
                back,
                RingFrameType::Reply,
                (nonce, hop, point(from)),
                frame,
            );
        }
        Origin::Near | Origin::Long(_) => {
            let kind = RingFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
            let RingFrame::Members(members) = RingFrame::parse(kind, body)? else {
                return Err(DropReason::UnknownFrame.into());
            };
            for (key, locator) in members {
                overlay.note_hint(cx, at, key, locator);
            }
            if let Origin::Long(slot) = origin {
                overlay.choose_long_link(cx, slot.into());
            }
            overlay.review_soon(cx);
        }
        Origin::Find(dst, relays) => {
            let learnt = learn_found(host, at, ftype, body);
            if let Some((mut overlay, ..)) = host.overlay() {
                overlay.find_answered(dst);
            }
            dial_towards(host, dst, relays);
            learnt?;
        }
        Origin::Bridge(asker, nonce, handle) => {
            cx.out
                .push(asker, Queue::Control, OverlayJob::Found { nonce, handle });
            learn_found(host, at, ftype, body)?;
        }
        Origin::Mail => return host.mail(Via::Reply(at, from), frame),
        Origin::Notice => return Err(DropReason::ReachUnknown.into()),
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

impl Tables<'_> {
    /// Writes MEMBERS with the nearest among this node and the neighbours that it trusts.
    fn members_near(
        &self,
        cx: &Context<'_>,
        target: u64,
        out: &mut [u8],
    ) -> Result<usize, TooShort> {
        let own = self.state.ring.position;
        let all = self
            .neighbours
            .iter()
            .filter_map(|(_, it)| it.trusted_position())
            .chain(own);
        let near = nearest::<MAX_MEMBERS>(all, |it| gap(it, target));
        let entries = near
            .iter()
            .filter_map(|position| match self.member(*position) {
                Some(member) => Some((member.key, member.locator()?)),
                None => Some((*cx.public.as_bytes(), self.own_locator()?)),
            });
        RingFrame::members(out, entries)
    }

    /// Writes FOUND with the handle's peer record, or else with some whose handles are near it.
    fn records_near(
        &self,
        cx: &Context<'_>,
        nonce: u32,
        handle: Handle,
        out: &mut [u8],
    ) -> Result<usize, TooShort> {
        let mut frame = FoundWriter::start(out, nonce)?;
        if let Some(record) = self.record_of(cx.me, handle) {
            let _first_fits = frame.push(record);
        } else {
            for idx in self.nearest::<4>(handle, |_| true) {
                let _room = self
                    .peers
                    .get(idx)
                    .is_some_and(|peer| frame.push(&peer.record));
            }
        }
        frame.finish(|_| {})
    }
}
