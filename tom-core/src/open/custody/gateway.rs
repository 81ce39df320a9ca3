//! A guest's mail crosses its carrier once, and the gateway deposits it. Spec: gateways, "Mail".

use super::replicate::TOLD;
use super::timers::{SPREAD, TURN};
use super::{Custody, Item, LETTERS, Reach, ReplicaSet};
use crate::config::CARRIED_BY_ALL;
use crate::context::Context;
use crate::delivery::Message;
use crate::egress::{CustodyJob, Link, LinkRef, Queue};
use crate::open::uplink;
use crate::routing::Router;
use crate::time::Span;
use crate::wire::open::STORED_ENVELOPE_AT;
use crate::wire::{Handle, MessageId, Reference};

/// The interval between the rounds over a metered link. The gateway tells of a proof unasked. Spec GWY-6.
const METERED_TURN: Span = Span::from_secs(4 * 3_600);
/// The gateway's bit in an item's masks. It is the only node that is asked.
const GATEWAY: u8 = 1;
/// The start of the name of a payer that is a guest. The name is stored, so a restart does not forget whose mail it is.
const GUEST: [u8; 3] = *b"gst";

/// The payer of the mail that comes over a spare link. Spec GWY-7.
pub(super) const fn payer_of(link: &Link) -> Handle {
    let ([a, b, c], [_, _, _, d, e, f, g, h]) = (GUEST, link.handle.0);
    Handle([a, b, c, d, e, f, g, h])
}

impl Item {
    pub(super) fn is_from_guest(&self) -> bool {
        self.own.is_none() && self.source.0.starts_with(&GUEST)
    }

    fn strands_a_guest(&self, cx: &Context<'_>) -> bool {
        self.is_from_guest() && self.held == 0 && !self.has_expired(cx)
    }

    /// What a member holds for the network stays here, even while it has only its carrier.
    fn goes_over(&self, link: &Link) -> bool {
        let is_from_here = self.own.is_some() || self.source == LETTERS;
        let is_from_below = self.is_from_guest() && self.source != payer_of(link);
        (is_from_here || is_from_below)
            && link.carries(STORED_ENVELOPE_AT + self.envelope.len() as usize)
    }
}

/// The link over which a holder is told of a recall. A spare link serves if no better one can be dialled. Spec GWY-4.
pub(super) fn link_to_holder(
    cx: &Context<'_>,
    routing: &Router<'_>,
    holder: Handle,
) -> Option<LinkRef> {
    routing.well_linked_to(cx, holder).or_else(|| {
        let at = routing.linked_to(cx, holder)?;
        let has_no_better = |link: &Link| link.is_gateway() || link.is_only_way();
        (cx.out.link_is(at, has_no_better) || !uplink::is_inside(cx)).then_some(at)
    })
}

/// The pause between two rounds, which is `usual` unless they cross a carrier. Spec GWY-6.
pub(super) fn pause_of_rounds(cx: &Context<'_>, usual: Span) -> Span {
    match uplink::holder(cx).and_then(|at| cx.out.link(at)) {
        Some(link) if link.is_metered() && usual >= TURN => METERED_TURN,
        Some(link) => usual.plus(link.patience(0)),
        None => usual,
    }
}

/// How long a guest waits for a message's proof before it gives the message to its gateway. Spec GWY-4, GWY-5.
pub(super) fn wait_for_proof(cx: &Context<'_>, message: &Message) -> Option<Span> {
    let link = cx.out.link(uplink::holder(cx)?)?;
    let len = message.envelope.len();
    if link.handle == message.contact.handle {
        None
    } else if link.is_metered() && len > CARRIED_BY_ALL && message.sends == 0 {
        Some(Span::ZERO)
    } else if message.sends == 0 {
        // Its session or its key may be on the way.
        Some(link.patience(0))
    } else {
        link.speed.map(|speed| speed.patience(len))
    }
}

impl Custody<'_> {
    /// A round that asks only the gateway. An envelope that no node has had yet goes without a CHECK. Spec GWY-4.
    pub(super) fn ask_gateway(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        place: Handle,
        at: LinkRef,
    ) -> Option<()> {
        let (gateway, nonce) = (cx.out.link(at)?.handle, self.draw_nonce(reach));
        let entry = self.place(place)?;
        let has_changed = core::mem::take(&mut entry.grown) || entry.has_news();
        let is_for_gateway = entry.dst == gateway;
        (entry.along_ring, entry.resends) = (false, 0);
        // The answers to a round may be minutes away, so it goes on while only its envelopes change.
        let begins = !has_changed || entry.asked != [gateway];
        if begins {
            entry.nonce = nonce;
            entry.asked = heapless::Vec::from_iter([gateway]);
        }
        let nonce = entry.nonce;
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            next = item.after();
            if begins {
                (item.checked, item.held, item.given) = (0, 0, 0);
            }
            let goes = cx.out.link_is(at, |link| item.goes_over(link));
            let reference = item.reference;
            if is_for_gateway || !goes || item.has_expired(cx) {
                item.checked |= GATEWAY;
            } else if item.replicas == ReplicaSet::EMPTY
                && item.checked == 0
                && (cx.out).push(at, Queue::Bulk, CustodyJob::Store { nonce, reference })
            {
                (item.checked, item.given) = (GATEWAY, GATEWAY);
                self.note_replica(cx, reference, gateway);
            }
        }
        if self.items_of(place).any(|item| item.checked == 0) {
            cx.out.push(at, Queue::Bulk, CustodyJob::Check(place));
        }
        self.tell_gateway_of_proofs(cx, reach, place, at);
        Some(())
    }

    fn tell_gateway_of_proofs(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        place: Handle,
        at: LinkRef,
    ) {
        for reference in self.unannounced_proofs::<TOLD>(place) {
            let proof = self.proofs.by_key(&reference.0);
            if proof.is_some_and(|proof| proof.replicas != ReplicaSet::EMPTY) {
                self.give_proof(cx, at, reference);
            }
            self.mark_announced(reference);
        }
        if self.place(place).is_some_and(|place| place.has_news()) {
            self.tell_soon(cx, reach, place);
        }
    }

    /// A gateway has offered to hold mail. It may have lost what it had on an earlier link. Spec GWY-4.
    pub(crate) fn on_gateway(&mut self, cx: &Context<'_>) {
        self.state.deposit_at = Some(cx.now);
        self.turn_recalls(cx.now);
        self.places.for_each_mut(|place| place.asked.clear());
        for (idx, _) in self.places.iter() {
            self.turns.set(idx, cx.now);
        }
    }

    /// Whether a guest's envelope would stay behind if this node, which is a guest too, stopped. Spec GWY-4.
    pub(crate) fn would_strand_guests(&self, cx: &Context<'_>) -> bool {
        !uplink::is_inside(cx) && self.items.values().any(|item| item.strands_a_guest(cx))
    }

    /// Begins the rounds for such envelopes now.
    pub(super) fn hurry_mail_of_guests(&mut self, cx: &Context<'_>) {
        if uplink::holder(cx).is_none() {
            return;
        }
        for (idx, place) in self.places.iter() {
            if self.items_of(place.place).any(|it| it.strands_a_guest(cx)) {
                self.turns.set(idx, cx.now);
            }
        }
    }

    /// Has a guest's gateway asked about the mail for a recipient that is back.
    pub(crate) fn ask_gateway_about(&mut self, cx: &Context<'_>, dst: Handle) {
        for (idx, _) in self.places.iter().filter(|(_, place)| place.dst == dst) {
            self.turns.set(idx, cx.now);
        }
    }

    /// The gateway has sent the proof of an envelope, and so need not be told of it.
    pub(super) fn on_gateways_proof(&mut self, reference: Reference) {
        if let Some(item) = self.items.by_key_mut(&reference.0) {
            item.replicas = ReplicaSet::EMPTY;
        }
    }

    /// Whether a message is with the gateway or on its way there, and no copy need follow it. Spec GWY-5.
    pub(crate) fn is_left_to(&self, cx: &Context<'_>, gateway: &Link, id: MessageId) -> bool {
        let mine = self.mine.by_key(&id.0);
        let mine = mine.filter(|mine| !mine.is_refused && !mine.lacks_room_at_gateway);
        let item = mine.and_then(|mine| self.items.by_key(&mine.proof.reference.0));
        item.is_some_and(|item| item.goes_over(gateway) && !item.has_expired(cx))
    }

    /// Notes what the gateway has answered to a STORE.
    pub(super) fn note_gateways_room(&mut self, reference: Reference, has_room: bool) {
        let id = self.items.by_key(&reference.0).and_then(|item| item.own);
        if let Some(mine) = id.and_then(|id| self.mine.by_key_mut(&id.0)) {
            mine.lacks_room_at_gateway = !has_room;
        }
    }

    /// A guest has asked about its envelope, perhaps because the recipient is back. Spec GWY-7.
    pub(super) fn on_guests_check(&mut self, cx: &Context<'_>, reference: Reference) {
        let item = self.items.by_key(&reference.0);
        if let Some(place) = item.filter(|it| it.is_from_guest()).map(|it| it.place) {
            self.plan_turn(cx, place, SPREAD);
        }
    }

    /// Gives a proof to the guest whose mail it is for, unless it has come `from` there. Spec GWY-7.
    pub(super) fn tell_guest(
        &self,
        cx: &mut Context<'_>,
        (payer, from): (Handle, LinkRef),
        reference: Reference,
    ) {
        if let Some(at) = link_of_guest(cx, payer, from) {
            self.give_proof(cx, at, reference);
        }
    }
}

/// A link other than `from` to the guest that is this payer.
pub(super) fn link_of_guest(cx: &Context<'_>, payer: Handle, from: LinkRef) -> Option<LinkRef> {
    let is_guest = |link: &Link| link.is_spare() && payer_of(link) == payer && link.id != from.id;
    Some(cx.out.links_where(is_guest).next()?.0)
}
