//! From a member to an active neighbour and back: dial, invite, activate. Spec: overlay, "Neighbours".

use super::Ring;
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob};
use crate::identity::PublicKey;
use crate::open::neighbours::{Neighbour, REFUSED};
use crate::open::peers::{own_addresses, pack};
use crate::open::tasks::PeriodicTask;
use crate::routing;
use crate::time::Span;
use crate::wire::open::{Attachment, address_block, deciding_block};
use crate::wire::{Candidates, Handle};

/// The delay before a dial that could not be started is tried again.
const DIAL_AGAIN: Span = Span::from_secs(5);
/// The wait for an answer to ASK or NEED, before it is repeated.
const ANSWER: Span = Span::from_secs(2);
/// A request that stays unanswered this many times counts as refused.
const ASKS: u8 = 4;
/// The delay before holders are asked for news, once a node has a neighbour. Spec CUS-12.
const COLLECT: Span = Span::from_secs(1);

pub(super) fn say(cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
    cx.out.push_control(at, OverlayJob::Neighbour(what));
}

impl Ring<'_> {
    /// Takes the next step towards having a member as a neighbour, and returns its handle.
    pub(crate) fn link_to(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        position: u64,
        what: Attachment,
        dial: bool,
    ) -> Option<Handle> {
        let handle = self.members.get(position)?.handle;
        if let Some(at) = routing.well_linked_to(cx, handle) {
            self.invite(cx, at, what);
        } else if dial && !self.dial_member(cx, routing, position) {
            self.avoid(cx, handle, DIAL_AGAIN);
        }
        Some(handle)
    }

    /// Dials a member, if possible at the address that gives it its position. Spec RNG-5.
    pub(super) fn dial_member(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        position: u64,
    ) -> bool {
        let Some(member) = self.members.get(position) else {
            return false;
        };
        if self.peers.is_dialling(member.handle) {
            return true;
        }
        let (Ok(key), Ok(all)) = (
            PublicKey::from_bytes(member.key),
            Candidates::parse(&member.addresses),
        ) else {
            return false;
        };
        let family = |block: Option<[u8; 6]>| block.map(|[family, ..]| family);
        let block = deciding_block(all);
        let shared = family(block) == family(deciding_block(own_addresses(cx).into_iter()));
        let packed = pack(all.filter(|address| !shared || address_block(*address) == block));
        self.peers.dial_at(cx, routing, key, &packed, None)
    }

    /// Sends ASK or NEED to a linked node, unless it is a neighbour or has just been asked. Each review calls it
    /// again, until a node that never answers counts as having refused. Spec OVL-33.
    pub(super) fn invite(&mut self, cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
        let link = cx.out.link(at);
        let Some(link) = link.filter(|link| link.greeted && !link.is_active()) else {
            return;
        };
        let asked = link.open.neighbours.asked;
        if asked.is_some_and(|asked| !self.is_due_or_plan(cx, asked.plus(ANSWER))) {
            return;
        }
        if link.open.ring.asks >= ASKS || !link.takes_part() {
            return self.refused(cx, at);
        }
        if let Some(link) = cx.out.link_mut(at) {
            link.open.neighbours.asked = Some(cx.now);
            link.open.ring.asks += 1;
        }
        say(cx, at, what);
        self.review_in(cx, ANSWER);
    }

    /// A node has said NO, or never answered. It is left alone for a while. Spec RNG-13.
    pub(crate) fn refused(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let state = &mut link.open.neighbours;
        state.asked = None;
        state.refused = Some(cx.now);
        link.open.ring.asks = 0;
        let handle = link.handle;
        let until = cx.now.plus(self.rules.epoch);
        self.members.change(handle, |member| member.full = until);
        self.review_soon(cx);
        if self.state.near.holds(handle) {
            self.avoid(cx, handle, REFUSED);
        }
    }

    /// Keeps a member from being chosen for a while. Spec RNG-13.
    pub(crate) fn avoid(&mut self, cx: &Context<'_>, handle: Handle, wait: Span) {
        let until = cx.now.plus(wait);
        self.members
            .change(handle, |member| member.avoid = member.avoid.max(until));
        self.review_soon(cx);
    }

    /// Makes a link active. There must be room for it.
    pub(crate) fn activate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let now = cx.now;
        let is_first = self.neighbours.is_empty();
        let Some(link) = cx.out.link_mut(at).filter(|link| !link.is_active()) else {
            return;
        };
        let neighbour = Neighbour::new(at, link.handle, now);
        link.open.neighbours.active = self.neighbours.table.insert(neighbour).is_ok();
        link.open.neighbours.asked = None;
        link.open.ring.asks = 0;
        self.members.forget_no_room(link.handle);
        if link.routes() {
            cx.out.push_control(at, OverlayJob::Links { resend: false });
        }
        if is_first && (self.rules.custody > 0 || cx.config.has_own_custody()) {
            // Holders may have news of this node's messages. Spec CUS-12.
            self.state.collected = false;
            self.tasks
                .schedule(PeriodicTask::Collect, now.plus(COLLECT));
        }
        self.review_soon(cx);
    }

    pub(super) fn deactivate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link) = cx.out.link_mut(at).filter(|link| link.is_active()) {
            let state = &mut link.open.neighbours;
            state.active = false;
            state.released = true;
            state.since = cx.now;
            // What it carried for the ring is no reason to keep it. Spec OVL-15.
            state.used = None;
        }
        self.forget_neighbour(cx, at.id);
    }

    pub(crate) fn forget_neighbour(&mut self, cx: &Context<'_>, id: LinkId) -> Option<Neighbour> {
        self.review_soon(cx);
        let table = &mut self.neighbours.table;
        table.remove(table.find(&id.0)?)
    }
}
