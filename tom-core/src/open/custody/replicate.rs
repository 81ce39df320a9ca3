//! The other holders of a place are asked, given what they lack, and told of proofs.
//! Spec CUS-4, CUS-5, CUS-9.

use super::{ASKED, Tables};
use crate::context::Context;
use crate::egress::{CustodyJob, LinkJob, LinkRef, Queue};
use crate::open::overlay;
use crate::open::overlay::{HopState, Lookup};
use crate::routing;
use crate::time::Span;
use crate::wire::{Handle, Reference};

/// The other holders learn of a proof within this time. Spec CUS-9.
const TELL: Span = Span::from_secs(2);
/// How many neighbours are asked to hold a message regardless of its place. Spec CUS-4.
const DRAWN: usize = 2;
/// The most proofs announced at once.
const TOLD: usize = 16;

impl Tables<'_> {
    /// Handles the lookup of a place by asking the nearest nodes what they hold. Spec CUS-4.
    pub(crate) fn on_holders(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        overlay: &mut overlay::Tables<'_>,
        lookup: &Lookup,
    ) {
        let copies = self.copies();
        let Some(place) = self.place(lookup.target) else {
            return;
        };
        let name = place.place;
        // A holder is one of the copies itself.
        let others = if place.is_sender() {
            copies
        } else {
            copies - 1
        };
        let first = place.is_sender() && place.turns <= 1;
        let before = core::mem::take(&mut place.asked);
        let mut asked: heapless::Vec<Handle, ASKED> =
            lookup.answered().into_iter().take(others).collect();
        let holds = core::mem::take(&mut place.holds);
        for (at, handle) in before.into_iter().enumerate() {
            // Ask a known holder again however distant it is, because it needs the proofs.
            if holds & 1 << at != 0 && !asked.contains(&handle) {
                let _room = asked.push(handle);
            }
            let hop = lookup.hops.iter().find(|hop| hop.handle == handle);
            match hop.map(|hop| hop.state) {
                Some(HopState::Answered) => self.saw(true),
                Some(HopState::Silent) => self.saw(false),
                Some(HopState::New | HopState::Asked(_)) | None => {}
            }
        }
        for _ in 0..if first { DRAWN } else { 0 } {
            let drawn = overlay.any_neighbour(cx, None).map(|(_, handle)| handle);
            let new = drawn.filter(|handle| !asked.contains(handle) && is_server(overlay, *handle));
            let _room = new.map(|handle| asked.push(handle));
        }
        self.ask_holders(cx, routing, overlay, name, asked);
    }

    /// Sends CHECK and the unannounced proofs of a place to these nodes. Spec CUS-9.
    fn ask_holders(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        overlay: &mut overlay::Tables<'_>,
        place: Handle,
        asked: heapless::Vec<Handle, ASKED>,
    ) {
        let nonce = overlay.nonce();
        let proven = self.to_tell::<TOLD>(place);
        let Some(it) = self.place(place) else {
            return;
        };
        it.nonce = nonce;
        it.asked.clone_from(&asked);
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            (item.held, item.given) = (0, 0);
            next = item.after();
        }
        for handle in &asked {
            let Some(at) = routing.linked_to(cx, *handle) else {
                continue;
            };
            for reference in &proven {
                self.tell_proof(cx, at, *reference);
            }
            let job = CustodyJob::Check { place, from: 0 };
            cx.out.push(at, Queue::Bulk, job);
        }
        if !asked.is_empty() {
            for reference in proven {
                self.known_elsewhere(reference);
            }
            if self.place(place).is_some_and(|it| it.has_news()) {
                self.tell_soon(cx, overlay, place);
            }
        }
    }

    /// Gives a node the proof of an envelope, if there is one here. Spec CUS-8.
    pub(super) fn tell_proof(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        reference: Reference,
    ) -> bool {
        let done = self.done.find(&reference.0);
        let Some(done) = done.and_then(|idx| self.done.get(idx)) else {
            return false;
        };
        let (secret, expiry) = (done.secret, done.expiry);
        let job = LinkJob::Ack {
            reference,
            secret,
            expiry,
        };
        cx.out.push(at, Queue::Control, job);
        true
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

fn is_server(overlay: &overlay::Tables<'_>, handle: Handle) -> bool {
    let peer = overlay
        .peers
        .find(&handle.0)
        .and_then(|idx| overlay.peers.get(idx));
    peer.is_some_and(|peer| peer.serves)
}
