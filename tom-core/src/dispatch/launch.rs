//! A message's next transmission: it needs a route, and perhaps a session. Spec: delivery, "Sending";
//! routing, "Choice".

use super::door::{Hybrid, Relaying, Traversal};
use super::send::Post;
use super::{World, flow};
use crate::bounded::Idx;
use crate::config::{MAX_LIFE, MAX_SKEW};
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::{FRAMING, OFFER_AGAIN, RetryCause, attempts_spent, end_of};
use crate::egress::{LinkRef, LocalJob};
use crate::error::DropReason;
use crate::flow::SendQueue;
use crate::identity::{Keys, PublicKey};
use crate::routing::{Asker, Choice, Outcome, RouteQuery};
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::ReachAnswer;

/// The retry interval of a message that has no usable neighbour.
const NOWHERE_WAIT: Span = Span::from_secs(30);
/// An empty 0-RTT message asks for a session at most this often, unless the last got no RESP.
pub(super) const REQUEST_EVERY: Span = Span::from_secs(60);

/// A small node does not move its expiries with its clock, so one from a wrong year would stay. Spec SLP-19.
const fn is_misdated(end: u64, unix: u64) -> bool {
    cfg!(not(feature = "open")) && end.saturating_sub(unix) > MAX_LIFE.as_secs() + MAX_SKEW
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    pub(super) fn message_due(&mut self, idx: Idx) {
        self.delivery.timers.clear(idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let end = end_of(&self.cx, message.expiry);
        if self
            .cx
            .unix()
            .is_some_and(|unix| unix > end || is_misdated(end, unix))
        {
            self.delivery.expire(&mut self.cx, &mut self.session, idx);
            return;
        }
        if message.position.waits() {
            let to = message.lane();
            flow::let_wait(self, idx);
            return flow::release(self, to);
        }
        if !message.durable {
            // Storage did not take its record yet: offer it again.
            let id = message.reference;
            self.cx.out.push_local(LocalJob::PersistOutbox { idx, id });
            self.delivery.wake_at(&self.cx, idx, OFFER_AGAIN);
            return;
        }
        if message.queued {
            self.delivery.unstick(&mut self.cx, &self.routing, idx);
            return;
        }
        if message.held {
            self.release_held(idx);
            return;
        }
        if message.refused && self.move_to_session(idx) {
            return;
        }
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let (contact, attempt, asked) = (message.contact, message.attempt, message.awaits_route);
        let waited = message.sent.is_some() && !message.awaits_route && attempt > 0;
        let (last, deaf) = (message.link.filter(|_| waited), !message.taken);
        let (lane, mut waits) = (message.lane(), false);
        if let Some(mut queue) = SendQueue::of(&mut self.delivery, &mut self.session.contacts, lane)
        {
            if let Some(until) = queue.on_its_way_until(&self.cx, idx) {
                return self
                    .delivery
                    .wake_at(&self.cx, idx, until.since(self.cx.now));
            }
            waits = queue.on_timeout(&self.cx, idx);
        }
        if let Some(link) = last {
            self.routing.failed(contact.handle, link, deaf);
        }
        self.delivery.set_awaits_route(idx, false);
        if waits {
            flow::let_wait(self, idx);
            return flow::release(self, lane);
        }
        if attempts_spent(attempt) {
            if self.reseal(idx) {
                return;
            }
            self.delivery.wake_at(
                &self.cx,
                idx,
                self.cx.config.retry_max.min(Span::from_secs(60)),
            );
            return;
        }
        self.launch_as(idx, asked);
    }

    /// Queues a message's next transmission, or arranges for it to happen later.
    pub(super) fn launch(&mut self, idx: Idx) {
        self.launch_as(idx, false);
    }

    /// Like `launch`. If `asked`, a search for a route has just ended and is not repeated.
    fn launch_as(&mut self, idx: Idx, asked: bool) {
        self.ask_if_due(idx);
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        if message.queued {
            return;
        }
        if !message.durable {
            self.delivery.wake_at(&self.cx, idx, OFFER_AGAIN);
            return;
        }
        if message.position.waits() {
            let to = message.lane();
            flow::let_wait(self, idx);
            return flow::wake(self, to);
        }
        if message.held {
            self.release_held(idx);
            return;
        }
        if self.holds_back(idx) {
            return;
        }
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        if message.direct_only(&self.cx) {
            self.launch_direct(idx, message.contact);
            return;
        }
        let dst = message.contact.handle;
        let query = RouteQuery {
            dst,
            from: None,
            last: message.link.map(|link| link.id),
            attempt: message.attempt + u8::from(self.fails_over(message)),
            frame: message.envelope.len() as usize + FRAMING,
            asked,
        };
        if let Some(link) = self.route_own(idx, query) {
            return self.delivery.enqueue(&mut self.cx, idx, link);
        }
        let asked = asked || !self.may_probe_reach(dst);
        let query = RouteQuery { asked, ..query };
        let mut choice = self.routing.choose(&self.cx.out, self.cx.now, query);
        if choice == Choice::Probe {
            let until = self.cx.now.plus(self.cx.config.ask_wait);
            if self
                .routing
                .probe(&mut self.cx.out, self.cx.now, dst, Asker::Here, 2, until)
            {
                self.delivery.set_awaits_route(idx, true);
                self.delivery
                    .wake_at(&self.cx, idx, self.cx.config.ask_wait.times(2));
                return;
            }
            choice = self.routing.choose(
                &self.cx.out,
                self.cx.now,
                RouteQuery {
                    asked: true,
                    ..query
                },
            );
        }
        match choice {
            Choice::Over(link) => self.delivery.enqueue(&mut self.cx, idx, link),
            // A new link wakes the message, so the timer can be long.
            Choice::Probe | Choice::Nowhere if planted!(NowhereSleeps) => {}
            Choice::Probe | Choice::Nowhere => self.delivery.wake_at(&self.cx, idx, NOWHERE_WAIT),
        }
    }

    /// Seals a message that waited for a session, if a session can now carry it.
    fn release_held(&mut self, idx: Idx) {
        self.ask_if_due(idx);
        if self.holds_back(idx) {
            return;
        }
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let (contact, length) = (message.contact, message.envelope.len() as usize + 8);
        let lane = message.lane();
        let ready = self
            .session
            .carries(self.cx.now, self.cx.config, contact, length)
            .is_some();
        if ready && self.reseal(idx) {
            return;
        }
        let now = self.cx.now;
        let too_long = !ready && self.session.sending(now, self.cx.config, contact).is_some();
        if let Some(mut queue) = flow::queue(self, lane).filter(|_| too_long) {
            queue.exempt(now, idx);
        }
        self.request_session(idx);
    }

    /// Gets a session for a held message, and sets that message's timer. Spec DLV-24.
    pub(super) fn request_session(&mut self, idx: Idx) {
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let wait = self.request_if_due(message.contact, message.expiry);
        self.delivery.wake_at(&self.cx, idx, wait);
    }

    /// Sends an empty 0-RTT message that offers a session, unless one has just left. Returns the time until the next
    /// may leave. Spec DLV-35.
    pub(super) fn request_if_due(&mut self, at: ContactRef, expiry: u32) -> Span {
        let now = self.cx.now;
        let interval = self.request_interval(at);
        let Some(contact) = self.session.contacts.get(at) else {
            return REQUEST_EVERY;
        };
        let to = contact.key;
        let next = contact.requested.map_or(now, |last| last.plus(interval));
        let due = next <= now;
        let wait = if due { REQUEST_EVERY } else { next.since(now) };
        let left = self
            .cx
            .unix()
            .map_or(0, |unix| u64::from(expiry).saturating_sub(unix));
        // If the existing session's size limit is too low, a new session would not help.
        let stands = self.session.sending(now, self.cx.config, at).is_some()
            || flow::reserve_counters(self, at);
        if !due || left == 0 || stands {
            return wait;
        }
        self.make_room_for_offer(at);
        self.post_request(
            at,
            to,
            Span::from_secs(left).min(self.cx.config.max_lifetime()),
        );
        wait
    }

    /// Requests a session if a proof came without its RESP. Spec NAT-34.
    pub(super) fn replace_lost_resp(&mut self, at: ContactRef) {
        if let Some(contact) = self.session.contacts.get(at)
            && contact.send.is_none()
            && contact
                .requested
                .is_none_or(|last| self.cx.now.since(last) >= REQUEST_EVERY)
            && self.session_request(at).is_none()
        {
            self.post_request(at, contact.key, REQUEST_EVERY);
        }
    }

    fn post_request(&mut self, at: ContactRef, to: PublicKey, lifetime: Span) {
        let post = Post::session_request(to, lifetime);
        let asked = match self.session_request(at) {
            Some(request) => {
                self.delivery.hasten(&self.cx, request, RetryCause::Route);
                true
            }
            None if !self.ready_to_offer(at) => false,
            None => {
                self.post(post).is_ok() || self.cx.config.is_hardened() && self.request_once(at)
            }
        };
        if asked {
            self.session.contacts.note_request(self.cx.now, at);
        }
    }

    /// The unsettled message that already offers this contact a session, if any.
    pub(super) fn session_request(&self, at: ContactRef) -> Option<Idx> {
        let mut asked = self.session.pending.iter().filter(|(_, p)| p.contact == at);
        asked.find_map(|(_, p)| self.delivery.outbox.find(&p.reference.0))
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
