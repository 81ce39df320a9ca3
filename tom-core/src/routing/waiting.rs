//! Copies that wait at a relay, for a route or for a blocked link. Spec: routing, "Forwarding".

use super::{Choice, RouteQuery, Router};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{LinkJob, LinkRef, Queue, RoutingJob};
use crate::error::DropReason;
use crate::wire::{ENVELOPE_AT, Handle, NackCode, Reference};

impl Router<'_> {
    /// Starts timers for the copies queued on a link that became blocked. Copies on other links
    /// leave with the next drain and need none.
    pub(crate) fn limit_holds(&mut self, cx: &Context<'_>, to: LinkRef) {
        let end = cx.now.plus(cx.config.hold_max);
        let mut next = self.forwards.oldest();
        while let Some(idx) = next {
            next = self.forwards.after(idx);
            let waits = self
                .forwards
                .get(idx)
                .is_some_and(|held| held.to == Some(to));
            if waits && self.forward_timers.get(idx).is_none() {
                self.forward_timers.set(idx, end);
            }
        }
    }

    /// Removes a waiting copy and wipes it. Spec DLV-22.
    pub(super) fn release(&mut self, cx: &mut Context<'_>, idx: Idx) {
        self.forward_timers.clear(idx);
        if let Some(forward) = self.forwards.remove(idx) {
            cx.out.pool.free(forward.bytes);
            if let Some(link) = cx.out.link_mut(forward.from) {
                link.holding = link.holding.saturating_sub(1);
            }
        }
    }

    /// Drops the waiting copies of an envelope that was delivered. Spec DLV-23.
    pub(super) fn drop_proven(&mut self, cx: &mut Context<'_>, reference: Reference) {
        let mut next = self.forwards.oldest();
        while let Some(idx) = next {
            next = self.forwards.after(idx);
            let held = self.forwards.get(idx);
            if held.is_some_and(|copy| copy.reference == reference && !copy.dst.is_none()) {
                self.release(cx, idx);
            }
        }
    }

    /// Forwards the copies that waited for a route to `dst`, or sends a NACK for them. Spec RTE-7.
    pub(crate) fn forward_waiting(&mut self, cx: &mut Context<'_>, dst: Handle) {
        if cfg!(not(feature = "relay")) {
            return;
        }
        let mut next = self.forwards.oldest();
        while let Some(idx) = next {
            next = self.forwards.after(idx);
            let Some(forward) = self.forwards.get(idx) else {
                continue;
            };
            if forward.dst != dst || forward.to.is_some() {
                continue;
            }
            // The probe's answers are newer than the previous attempt's failure, so avoid no link.
            let query = RouteQuery {
                dst,
                from: Some(forward.from.id),
                last: None,
                attempt: forward.attempt,
                frame: forward.bytes.len() as usize + ENVELOPE_AT + 2,
                asked: true,
            };
            let (reference, attempt, from) = (forward.reference, forward.attempt, forward.from);
            let (flags, expiry) = (forward.flags, forward.expiry);
            let sent = match self.choose(&cx.out, cx.now, query) {
                // With accounts it stays, and the next copy makes the heaviest payer give way. Spec ACC-11.
                Choice::Over(to) if !cx.config.has_accounts() && self.is_jammed(cx, to) => {
                    self.release(cx, idx);
                    false
                }
                Choice::Over(to) => self.send_on(cx, idx, to, flags).is_ok(),
                Choice::Probe | Choice::Nowhere => {
                    self.give_up(cx, idx);
                    true
                }
            };
            if !sent {
                self.not_forwarded(cx, reference, attempt, from, expiry, NackCode::Full);
            }
        }
    }

    /// Gives up the copies that are queued for a link, and empties its queues.
    pub(super) fn drain_link(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        while let Some((queue, _)) = cx.out.front(at) {
            if let Some(LinkJob::Routing(RoutingJob::Forward { idx, serial })) =
                cx.out.pop(at, queue)
                && let Some(held) = self.forwards.get_mut(idx)
                && held.serial == serial
            {
                // It waits for no link any more. Spec RTE-6.
                held.to = None;
                self.give_up(cx, idx);
            }
        }
    }

    /// Drops a copy that found no route in time, or whose link stayed blocked.
    pub(crate) fn give_up(&mut self, cx: &mut Context<'_>, idx: Idx) {
        if cfg!(not(feature = "relay")) {
            return;
        }
        let Some(forward) = self.forwards.get(idx) else {
            return;
        };
        let (reference, attempt, from) = (forward.reference, forward.attempt, forward.from);
        let (expiry, queued) = (forward.expiry, forward.to.is_some());
        let answer = forward.dst.is_none();
        self.unqueue(cx, idx);
        self.release(cx, idx);
        if answer {
            return;
        }
        let code = if queued {
            NackCode::Full
        } else {
            NackCode::NoRoute
        };
        self.not_forwarded(cx, reference, attempt, from, expiry, code);
    }

    /// Drops a copy to make room for another. Spec ACC-11.
    pub(crate) fn evict(&mut self, cx: &mut Context<'_>, idx: Idx) {
        if let Some(copy) = self.forwards.get(idx).cloned() {
            self.unqueue(cx, idx);
            self.release(cx, idx);
            self.not_forwarded(
                cx,
                copy.reference,
                copy.attempt,
                copy.from,
                copy.expiry,
                NackCode::Full,
            );
        }
    }

    /// Takes a copy's job off its link, where it would keep other copies out.
    fn unqueue(&self, cx: &mut Context<'_>, idx: Idx) {
        if let Some(copy) = self.forwards.get(idx)
            && let Some(to) = copy.to
        {
            cx.out.withdraw_copy(to, copy.serial);
        }
    }

    /// Sends a NACK for an attempt that could not be forwarded, and allows it to be sent again.
    fn not_forwarded(
        &mut self,
        cx: &mut Context<'_>,
        reference: Reference,
        attempt: u8,
        from: LinkRef,
        expiry: u32,
        code: NackCode,
    ) {
        let reason = if code == NackCode::Full {
            DropReason::ForwardFull
        } else {
            DropReason::NoRoute
        };
        cx.stats.count(reason);
        self.unnote_copy(reference, attempt);
        if cx.is_muted(from) {
            return;
        }
        let code = code.code();
        let arg = 0;
        let job = LinkJob::Nack {
            reference,
            code,
            arg,
            expiry,
        };
        cx.out.push(from, Queue::Control, job);
    }
}
