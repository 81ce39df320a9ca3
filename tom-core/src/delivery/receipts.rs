//! Receipts that are not proofs: TAKEN, PASSED and read receipts. Spec: delivery, "States".

use super::{Evidence, Found, Messages, Purpose};
use crate::api::{Event, MessageState};
use crate::bounded::Idx;
use crate::config::CARRIED_BY_ALL;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, LocalJob, Prepared};
use crate::error::DropReason;
use crate::policy::backoff;
use crate::routing;
use crate::session::ContactRef;
use crate::wire::{Reference, References};

impl Messages<'_> {
    /// Handles TAKEN. Spec LNK-21.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(crate) fn on_taken(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        at: LinkRef,
        references: References<'_>,
    ) -> Step {
        let now = cx.now;
        let peer = cx.out.link(at).map(|link| link.handle);
        let mut fault = None;
        for reference in references {
            let Some(idx) = self.outbox.find(&reference.0) else {
                // The envelope is one that we only forwarded, or is already settled.
                continue;
            };
            let Some(message) = self.outbox.get_mut(idx) else {
                continue;
            };
            if message.link().is_none_or(|last| last.id != at.id) || message.sends == 0 {
                fault = Some(DropReason::ReceiptUnknown);
                continue;
            }
            if message.taken_by().is_some() {
                #[cfg(feature = "heap")]
                if let Some(peer) = peer {
                    let age = now.since(message.accepted);
                    message.attempts.taken_again(peer, age);
                }
                continue;
            }
            message.note_taken();
            let (rounds, dst) = (u32::from(message.rounds), message.contact.handle);
            let (hastened, patience) = (message.hastened, message.patience(cx));
            let waits = message.position.waits() || message.repair_wait().is_some();
            let is_first_of_exchange = cfg!(feature = "hybrid")
                && message.purpose == Purpose::Exchange
                && message.sends == 1;
            let sent = message.sent.unwrap_or(now);
            message.attempts.taken(now.since(sent));
            // A long copy shows the link's speed rather than its round trip. Spec FLW-37.
            if !cx.config.has_windows() || message.envelope.len() <= CARRIED_BY_ALL {
                cx.out.saw_rtt(at, sent, now);
            }
            if !cx.out.has_room() {
                continue;
            }
            if peer != Some(dst) {
                self.advance(cx, idx, Evidence::Taken);
            }
            // Do not postpone a retry that was brought forward (DLV-13), or that is due already.
            if hastened || waits {
                continue;
            }
            let rtt = routing.rtt(dst, at.id);
            #[cfg(feature = "open")]
            let rtt = rtt.or_else(|| {
                cx.out
                    .link(at)
                    .filter(|link| link.routes() && link.handle != dst)
                    .map(|_| crate::time::Span::from_millis(cx.own.ring_rtt.into()))
            });
            let rtt = rtt.unwrap_or_default();
            let wait = if patience == crate::time::Span::ZERO {
                rtt.times(3)
            } else {
                patience
            };
            let mut first = cx.config.retry_first.max(wait);
            // A first message waits for all five PADs, and their recipient answers at once. Spec HYB-29.
            if is_first_of_exchange && patience == crate::time::Span::ZERO {
                first = cx.config.taken_wait.max(rtt);
            }
            self.wake_at(cx, idx, backoff(first, cx.config.retry_max, rounds));
        }
        fault.map_or(Ok(None), |reason| Err(reason.into()))
    }

    /// A relay says that it gave one of our envelopes to the recipient. Spec LNK-21.
    pub(crate) fn on_passed(&mut self, cx: &mut Context<'_>, link: LinkRef, idx: Idx) -> Step {
        let now = cx.now;
        let message = self.outbox.get_mut(idx).ok_or(DropReason::ReceiptUnknown)?;
        if message.link().is_none_or(|last| last.id != link.id) || message.sends == 0 {
            return Err(DropReason::ReceiptUnknown.into());
        }
        let sent = message.sent.unwrap_or(now);
        message.attempts.passed(now.since(sent));
        self.advance(cx, idx, Evidence::Passed);
        Ok(None)
    }

    /// Handles a read receipt. Only a proof makes a message delivered, so an unproven message
    /// becomes Read only when its proof arrives. Spec CNT-8.
    pub(crate) fn on_read(
        &mut self,
        cx: &mut Context<'_>,
        contact: ContactRef,
        reference: Reference,
    ) {
        match self.find_named(reference) {
            Some(Found::Live(idx)) => {
                if let Some(message) = self.outbox.get_mut(idx)
                    && message.contact == contact
                {
                    message.read = true;
                }
            }
            Some(Found::Past(idx)) => {
                let Some(proof) = self.proofs.get_mut(idx) else {
                    return;
                };
                let read = proof
                    .end
                    .and_then(|state| state.after(Evidence::ReadReceipt));
                if !proof.is_for(contact) || read.is_none() {
                    return;
                }
                proof.end = read;
                let (id, purpose) = (proof.id, proof.purpose);
                if purpose == Purpose::Application {
                    cx.out.notify(Event::Message {
                        id,
                        state: MessageState::Read,
                    });
                }
            }
            None => {}
        }
    }

    /// Advances a message's state and notifies the application. Changes between two polls give one
    /// event.
    pub(super) fn advance(&mut self, cx: &mut Context<'_>, idx: Idx, evidence: Evidence) {
        let Some(message) = self.outbox.get_mut(idx) else {
            return;
        };
        let Some(state) = message.state.after(evidence) else {
            return;
        };
        message.state = state;
        if message.purpose == Purpose::Application && !message.telling {
            let id = message.reference;
            message.telling = cx.out.push_local(LocalJob::State { idx, id });
        }
    }

    /// The event for a message whose state has changed.
    pub(crate) fn prepare_state(&mut self, idx: Idx, id: Reference) -> Option<Prepared> {
        let message = self.outbox.get_mut(idx)?;
        if message.reference != id {
            return None;
        }
        message.telling = false;
        let (id, state) = (message.id, message.state);
        Some(Prepared::Notify(Event::Message { id, state }))
    }
}
