//! The work that takes a message from one phase to the next. `delivery/state.rs` has the phases.
//! Spec: delivery, "Sending"; routing, "Choice".
//!
//! There are two ways in. `launch` moves a message on that has just gained something, such as its record or its turn.
//! `on_message_timer` handles one whose wait is over. Events that concern many messages, such as a new route, only
//! bring their timers forward, which bounds the work of one input. Both ask [`Wait`] what it lacks.

use super::door::{Door, Hybrid, Relaying, Traversal};
use super::{World, flow};
use crate::api::Wait;
use crate::bounded::Idx;
use crate::config::{MAX_LIFE, MAX_SKEW};
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::{
    FRAMING, Phase, PhaseEvent, RetryCause, STORE_AGAIN, attempts_spent, end_of,
};
use crate::egress::LinkRef;
use crate::error::DropReason;
#[cfg(feature = "open")]
use crate::flow::Ways;
use crate::flow::{Lane, SendQueue};
use crate::identity::Keys;
#[cfg(feature = "open")]
use crate::open::uplink::is_only_relay;
use crate::routing::{Choice, Outcome, RouteQuery};
use crate::time::Span;
use crate::wire::{ReachAnswer, Reference};

/// The retry interval of a message that has no usable neighbour.
const NOWHERE_WAIT: Span = Span::from_secs(30);
/// The same for one that found no room for a new envelope.
const NO_ROOM_WAIT: Span = Span::from_secs(60);

/// A build without `open` does not move its expiries with its clock, so one from a wrong year would stay. Spec SLP-19.
const fn is_misdated(end: u64, unix: u64) -> bool {
    cfg!(not(feature = "open")) && end.saturating_sub(unix) > MAX_LIFE.as_secs() + MAX_SKEW
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Queues a message's next copy, or arranges for what it lacks.
    pub(super) fn launch(&mut self, idx: Idx) {
        self.ask_for_key_if_due(idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        match message.wait() {
            Wait::Storage => self.delivery.wake_at(&self.cx, idx, STORE_AGAIN),
            Wait::Window => {
                let lane = message.lane();
                flow::let_wait(self, idx);
                // The queue may be the caller, so it goes on from a timer.
                flow::wake(self, lane);
            }
            Wait::PairKey | Wait::Session => self.seal_held(idx),
            Wait::Route | Wait::Proof => self.route(idx, false),
            // A copy is queued already. Nothing in the outbox waits for the outbox.
            Wait::Link | Wait::Outbox => {}
        }
    }

    /// A message's only timer has fired: it has expired, or what it waits for has come or is overdue.
    pub(super) fn on_message_timer(&mut self, idx: Idx) {
        self.delivery.timers.clear(idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let (end, lane) = (end_of(&self.cx, message.expiry), message.lane());
        let is_over = |unix| unix > end || is_misdated(end, unix);
        if self.cx.unix().is_some_and(is_over) {
            #[cfg(feature = "open")]
            if (self.delivery).await_confirmed_time(&self.cx, &mut self.session, idx) {
                return;
            }
            self.delivery.expire(&mut self.cx, &mut self.session, idx);
            return self.release_later(lane.to);
        }
        match message.wait() {
            // A window that opens fires the timer of the first in its queue, even while that is being stored.
            Wait::Storage if message.position.waits() => self.wait_for_window(idx, lane),
            Wait::Storage => self
                .delivery
                .retry_persist(&mut self.cx, idx, message.reference),
            Wait::Window => self.wait_for_window(idx, lane),
            Wait::PairKey | Wait::Session => {
                self.ask_for_key_if_due(idx);
                self.seal_held(idx);
            }
            Wait::Link => self.delivery.unstick(&mut self.cx, &self.routing, idx),
            Wait::Route | Wait::Proof => {
                if message.wants_new_keys {
                    let expiry = message.expiry;
                    if self.move_to_session(idx) {
                        return;
                    }
                    // The last request may have been proven without its RESP. Spec HRD-8.
                    if self.session.is_obstructed(self.cx.now, lane.to) {
                        self.request_if_due(lane.to, expiry);
                    }
                }
                self.retry(idx);
            }
            Wait::Outbox => {}
        }
    }

    /// Leaves a message to its recipient's queue, which releases as many as fit now.
    fn wait_for_window(&mut self, idx: Idx, lane: Lane) {
        flow::let_wait(self, idx);
        flow::release(self, lane);
    }

    /// Sends the next copy of a sealed message. An earlier copy without a proof now counts as lost.
    fn retry(&mut self, idx: Idx) {
        #[cfg(feature = "open")]
        Ways::note_last_hop(&mut self.session.contacts, &self.delivery, idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let lane = message.lane();
        let attempt = message.attempt;
        let has_probed = message.phase() == Phase::Probing;
        // A new envelope has had no copy, whatever `sent` says of the last one. A probe began after the loss was counted.
        let has_lost_copy = message.sent.is_some() && attempt > 0 && !has_probed;
        let lost_on = message.out_link.filter(|_| has_lost_copy);

        let mut is_window_closed = false;
        if let Some(mut queue) = SendQueue::of(&mut self.delivery, &mut self.session.contacts, lane)
        {
            // Behind a long queue on the path, the copy is late rather than lost.
            if let Some(until) = queue.on_its_way_until(&self.cx, idx) {
                let wait = until.since(self.cx.now);
                return self.delivery.wake_at(&self.cx, idx, wait);
            }
            queue.pass_expired(&self.cx);
            is_window_closed = queue.on_timeout(&self.cx, idx);
        }
        if let Some(link) = lost_on {
            self.routing.failed(lane.to.handle, link.at, !link.is_taken);
        }
        self.delivery.step(idx, PhaseEvent::TimerFired);

        if is_window_closed {
            self.wait_for_window(idx, lane);
            self.handshakes().note_wait_for_window(lane.to);
        } else if attempts_spent(attempt) {
            self.renew_envelope(idx);
        } else if !self.leave_replaced_session(idx) {
            self.ask_for_key_if_due(idx);
            self.route(idx, has_probed);
        }
    }

    /// Relays forward each attempt number once, so an envelope that has used them all is replaced. Spec SES-33.
    fn renew_envelope(&mut self, idx: Idx) {
        // A gateway would not know the new envelope for a copy. Spec CAR-25.
        #[cfg(feature = "open")]
        if let Some(wait) = self.slow_paths().time_left_on_slow_hop(idx) {
            return self.delivery.wake_at(&self.cx, idx, wait);
        }
        if !self.reseal(idx) {
            let wait = self.cx.config.retry_max.min(NO_ROOM_WAIT);
            self.delivery.wake_at(&self.cx, idx, wait);
        }
    }

    /// Finds a link for a sealed message. With `has_probed`, the neighbours were just asked, and are not asked again.
    fn route(&mut self, idx: Idx, has_probed: bool) {
        // The pair key may have changed since it was sealed. Spec HYB-12.
        let is_dealt_with = self.apply_pair_key(idx);
        if is_dealt_with {
            return;
        }
        if self.earlier_than(idx).is_some()
            || cfg!(feature = "heap") && flow::holds_doubted_life(self, idx).is_some()
            || cfg!(feature = "heap") && flow::holds_command(self, idx) == Some(true)
        {
            return self.delivery.wake_at(&self.cx, idx, MAX_LIFE);
        }
        #[cfg(feature = "open")]
        if self.delivery.await_second_clock(&self.cx, idx).is_some() {
            return;
        }
        let gateway = self.left_to_gateway(idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        if message.direct_only(&self.cx) {
            return self.launch_direct(idx, message.contact);
        }
        // A direct link gets two attempts. If it has not even sent TAKEN, its second is skipped.
        let skipped_attempts = u8::from(self.fails_over(message));
        let mut query = RouteQuery {
            dst: message.contact.handle,
            // No copy goes to where it is already.
            from: gateway.map(|at| at.id),
            last: message.link().map(|link| link.id),
            attempt: message.attempt + skipped_attempts,
            frame: message.envelope.len() as usize + FRAMING,
            asked: has_probed,
        };
        // In the open network, the ring knows a way without asking.
        if let Some(link) = self.route_own(idx, query) {
            return self.delivery.enqueue(&mut self.cx, idx, link);
        }
        // A probe that may not or cannot be sent counts as one that has found nothing.
        query.asked = has_probed || !self.may_probe_reach(query.dst);
        let mut choice = self.routing.choose(&self.cx.out, self.cx.now, query);
        if choice == Choice::Probe {
            if self
                .delivery
                .start_probe(&mut self.cx, &mut self.routing, idx, query.dst)
            {
                return;
            }
            query.asked = true;
            choice = self.routing.choose(&self.cx.out, self.cx.now, query);
        }
        match choice {
            Choice::Over(link) => self.delivery.enqueue(&mut self.cx, idx, link),
            // A bug that only the simulator plants, to test itself.
            Choice::Probe | Choice::Nowhere if planted!(NowhereSleeps) => {}
            // A new link wakes the message, so the timer can be long.
            Choice::Probe | Choice::Nowhere => self.delivery.wake_at(&self.cx, idx, NOWHERE_WAIT),
        }
    }

    /// Seals a held message if its pair key or its session has come, and otherwise asks for a session.
    fn seal_held(&mut self, idx: Idx) {
        let is_dealt_with = self.apply_pair_key(idx);
        if is_dealt_with {
            return;
        }
        #[cfg(feature = "open")]
        if let Some(gateway) = self.left_to_gateway(idx)
            && (self.cx.out).link_is(gateway, |link| is_only_relay(&self.cx, link))
        {
            return self.delivery.wake_at(&self.cx, idx, NOWHERE_WAIT);
        }
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let now = self.cx.now;
        let lane = message.lane();
        // Its content will also name the id that the application was given. Spec CNT-5.
        let len = message.envelope.len() as usize + size_of::<Reference>();
        let fits = self
            .session
            .carries(now, self.cx.config, lane.to, len)
            .is_some();
        if fits && self.reseal(idx) {
            return;
        }
        // One that is too long for the peer must not keep its place in the window from those behind it.
        let is_too_long = !fits && self.session.sending(now, self.cx.config, lane.to).is_some();
        if is_too_long && let Some(mut queue) = flow::queue(self, lane) {
            queue.exempt(now, idx);
        }
        self.request_session(idx);
    }

    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(super) fn on_probe_answer(&mut self, at: LinkRef, answer: ReachAnswer) -> Step {
        let outcome = self
            .routing
            .on_answer(&mut self.cx.out, self.cx.now, at, answer)
            .ok_or(DropReason::ReachUnknown)?;
        self.probe_ended(outcome);
        Ok(None)
    }

    /// Resumes the messages and copies that waited for a probe.
    pub(super) fn probe_ended(&mut self, outcome: Outcome) {
        let (dst, cause) = match outcome {
            Outcome::Pending => return,
            Outcome::Found(dst) => (dst, RetryCause::Route),
            Outcome::Ended(dst) => (dst, RetryCause::Silence),
        };
        self.delivery.retry_for(&self.cx, dst, cause);
        if self.cx.config.forwards() {
            self.routing.forward_waiting(&mut self.cx, dst);
        }
    }
}
