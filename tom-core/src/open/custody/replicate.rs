//! The other holders of a place are asked, given what they lack, and told of proofs.
//! Spec CUS-4, CUS-5, CUS-9.

use super::routed::route_proofs;
use super::{ASKED, Custody, Reach};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Queue};
use crate::open::uplink;
use crate::routing;
use crate::time::Span;
use crate::wire::Handle;

/// The other holders learn of a proof within this time. Spec CUS-9.
const TELL: Span = Span::from_secs(2);
/// The most proofs announced at once.
pub(super) const TOLD: usize = 16;
/// How often a round's CHECK is repeated along the ring. Spec CUS-4.
const RESENDS: u8 = 3;

impl Custody<'_> {
    /// Sends CHECK and the unannounced proofs of a place to its other holders. Spec CUS-4, CUS-9.
    /// `gateway` is that of the recipient.
    pub(super) fn ask_holders(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        reach: &mut Reach<'_>,
        place: Handle,
        gateway: Option<Handle>,
    ) {
        if let Some(at) = uplink::holder(cx) {
            self.ask_gateway(cx, reach, place, at);
            return;
        }
        let nonce = self.draw_nonce(reach);
        let proven = self.unannounced_proofs::<TOLD>(place);
        let Some(entry) = self.place(place) else {
            return;
        };
        let dst = entry.dst;
        let nearest = reach.is_nearest(cx, dst);
        // Whoever was asked before needs the proofs.
        let before = entry.asked.iter().copied();
        let before = before.filter(|asked| !proven.is_empty() && !asked.is_none());
        let asked = reach.holders_for(
            cx,
            dst,
            entry.is_sender(),
            gateway.into_iter().chain(before),
        );
        begin_round(self, cx, place, nonce, &asked, !nearest);
        for handle in &asked {
            if let Some(at) = routing.well_linked_to(cx, *handle) {
                for reference in &proven {
                    self.give_proof(cx, at, *reference);
                }
                cx.out.push(at, Queue::Bulk, CustodyJob::Check(place));
            }
        }
        if let Some(ring) = reach.ring().filter(|_| !nearest) {
            route_proofs(self, cx, ring, dst, &proven);
        }
        self.route_round(cx, reach, place);
        if !cx.out.links.is_empty() {
            for reference in proven {
                self.mark_announced(reference);
            }
            if self.place(place).is_some_and(|place| place.has_news()) {
                self.tell_soon(cx, reach, place);
            }
        }
    }

    pub(super) fn tell_soon(&mut self, cx: &Context<'_>, reach: &mut Reach<'_>, place: Handle) {
        let wait = reach.jitter(TELL);
        self.plan_turn(cx, place, wait);
    }
}

/// Forgets what the holders have shown, unless a large place has only changed by some envelopes. Spec FLW-21.
fn begin_round(
    custody: &mut Custody<'_>,
    cx: &Context<'_>,
    place: Handle,
    nonce: u32,
    asked: &heapless::Vec<Handle, ASKED>,
    along_ring: bool,
) {
    let Some(entry) = custody.place(place) else {
        return;
    };
    let (large, changed) = (
        entry.is_large(cx),
        core::mem::take(&mut entry.grown) || entry.has_news(),
    );
    entry.resends = if along_ring || large { RESENDS } else { 0 };
    entry.along_ring = along_ring;
    if large && changed && entry.asked == *asked {
        return;
    }
    entry.nonce = nonce;
    entry.asked.clone_from(asked);
    let mut next = custody.first_of(place);
    while let Some(item) = custody.items.get_mut(next) {
        (item.checked, item.held, item.given) = (0, 0, 0);
        next = item.after();
    }
}

/// A large round goes on for as long as holders take envelopes. Spec FLW-21.
pub(super) fn note_progress(custody: &mut Custody<'_>, cx: &Context<'_>, item: Idx) {
    let place = custody.items.get(item).map(|item| item.place);
    if let Some(place) = place
        .and_then(|place| custody.place(place))
        .filter(|place| place.is_large(cx))
    {
        place.resends = RESENDS;
    }
}
