//! The other holders of a place are asked, given what they lack, and told of proofs.
//! Spec CUS-4, CUS-5, CUS-9.

use super::routed::is_nearest;
use super::{ASKED, Tables};
use crate::context::Context;
use crate::egress::{CustodyJob, LinkRef, Queue};
use crate::open::overlay;
use crate::open::overlay::Via;
use crate::routing;
use crate::time::Span;
use crate::wire::Handle;

/// The other holders learn of a proof within this time. Spec CUS-9.
const TELL: Span = Span::from_secs(2);
/// The most proofs announced at once.
const TOLD: usize = 16;
/// How often a round's CHECK is repeated along the ring. Spec CUS-4.
const RESENDS: u8 = 3;

impl Tables<'_> {
    /// Sends CHECK and the unannounced proofs of a place to its other holders. Spec CUS-4, CUS-9.
    pub(super) fn ask_holders(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        overlay: &mut overlay::Tables<'_>,
        place: Handle,
    ) {
        let nonce = overlay.nonce();
        let proven = self.to_tell::<TOLD>(place);
        let Some(it) = self.place(place) else {
            return;
        };
        let dst = it.dst;
        let nearest = is_nearest(cx, overlay, dst);
        let ring = (!nearest).then_some(Handle::NONE);
        let leaves = overlay.leaf_set().into_iter().filter(|_| nearest);
        let more = overlay.more_holders(dst).filter(|_| nearest);
        let debtor = overlay.state.ring.advice.debtor.filter(|_| it.is_sender());
        let homes = overlay
            .homes()
            .into_iter()
            .filter(|_| it.is_sender() || overlay.is_small());
        // Whoever was asked before needs the proofs.
        let before = it
            .asked
            .iter()
            .copied()
            .filter(|it| !proven.is_empty() && !it.is_none());
        let mut asked = heapless::Vec::<Handle, ASKED>::new();
        for handle in ring
            .into_iter()
            .chain(debtor)
            .chain(leaves)
            .chain(homes)
            .chain(more)
            .chain(before)
        {
            if handle != dst && !asked.contains(&handle) {
                let _room = asked.push(handle);
            }
        }
        (it.nonce, it.grown) = (nonce, false);
        it.resends = if nearest { 0 } else { RESENDS };
        it.asked.clone_from(&asked);
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            (item.held, item.given) = (0, 0);
            next = item.after();
        }
        for handle in &asked {
            if let Some(at) = routing.linked_to(cx, *handle) {
                for reference in &proven {
                    self.tell_proof(cx, overlay, Via::Link(at), *reference);
                }
                cx.out
                    .push(at, Queue::Bulk, CustodyJob::Check { place, from: 0 });
            }
        }
        if !nearest {
            self.route_round(cx, overlay, (place, dst), nonce, &proven);
        }
        if !cx.out.links.is_empty() {
            for reference in proven {
                self.known_elsewhere(reference);
            }
            if self.place(place).is_some_and(|it| it.has_news()) {
                self.tell_soon(cx, overlay, place);
            }
        }
    }

    /// Adds a node that a lookup found to the place's round, and gives it the latest proofs. Spec BRG-7.
    pub(crate) fn ask_also(
        &mut self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        place: Handle,
        at: LinkRef,
    ) {
        let latest = core::iter::successors(self.done.newest(), |idx| self.done.before(*idx));
        let proofs = latest.filter_map(|idx| self.done.get(idx));
        for done in proofs.filter(|it| it.place == place).take(TOLD) {
            self.tell_proof(cx, overlay, Via::Link(at), done.reference);
        }
        if let Some((it, link)) = self.place(place).zip(cx.out.link(at))
            && link.handle != it.dst
            && !it.asked.contains(&link.handle)
            && it.asked.push(link.handle).is_ok()
        {
            cx.out
                .push(at, Queue::Bulk, CustodyJob::Check { place, from: 0 });
        }
    }

    pub(super) fn tell_soon(
        &mut self,
        cx: &Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        place: Handle,
    ) {
        let wait = overlay.about(TELL);
        self.plan_turn(cx, place, wait);
    }
}
