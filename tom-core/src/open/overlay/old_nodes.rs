//! What follows from the answers of nodes of release 0.1. Spec: bridge.

use super::exchange::learn_all;
use super::{Host, Overlay};
use crate::context::Step;
use crate::egress::{LinkRef, OverlayJob};
use crate::error::DropReason;
use crate::open::compat_0_1::Lookup;
use crate::open::ring::dial_towards;
use crate::open::tasks::PeriodicTask;
use crate::wire::Handle;
use crate::wire::open::Beats;
use crate::wire::open::Contacts;

/// How many of the nearest nodes are asked to hold mail. Spec BRG-7.
const HOLDERS: usize = 3;

/// A newer peer record of an old node has come. Spec BRG-1, BRG-8.
pub(super) fn on_old_peer_record<'a>(host: &mut impl Host<'a>, owner: Handle, from: Handle) {
    if let Some((mut ring, cx, _)) = host.ring().filter(|_| owner == from) {
        ring.place_peer_record(cx, owner);
    } else if host.holds_mail_for(owner) {
        dial_towards(host, owner, 2);
    }
}

/// A FOUND outside a REPLY.
pub(super) fn on_found<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    nonce: u32,
    peer_records: Beats<'_>,
    contacts: Contacts<'_>,
) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let answered = overlay.compat.note_answer(cx, at, nonce, contacts);
    let (idx, &Lookup { target, relays, .. }) = answered.ok_or(DropReason::ReachUnknown)?;
    if target == cx.me {
        cx.out.push_control(at, OverlayJob::Keep(cx.me));
    }
    overlay.ring.tasks.schedule(PeriodicTask::LookUp, cx.now);
    let known = overlay.ring.peers.signed_at(target);
    let learnt = learn_all(host, at, peer_records);
    if let Some((mut overlay, ..)) = host.overlay()
        && overlay.ring.peers.signed_at(target) > known
    {
        overlay.compat.lookups.discard(idx);
        dial_towards(host, target, relays);
    }
    learnt?;
    Ok(None)
}

/// Asks the next node wherever the last one has answered or is overdue.
pub(super) fn advance_lookups<'a>(host: &mut impl Host<'a>) {
    let mut next = host
        .overlay()
        .and_then(|(overlay, ..)| overlay.compat.lookups.oldest());
    while let Some((idx, (overlay, cx, routing))) = next.zip(host.overlay()) {
        let Overlay {
            mut ring,
            mut compat,
            ..
        } = overlay;
        next = compat.lookups.after(idx);
        if let Some(due) = compat.advance(&mut ring.peers, cx, routing, idx) {
            ring.tasks.schedule(PeriodicTask::LookUp, due);
        } else if let Some(ended) = compat.lookups.remove(idx) {
            for at in ended.answered().take(HOLDERS) {
                host.holder_found(ended.target, at);
            }
        }
    }
}
