//! An empty 0-RTT message fetches the session that held messages need. Spec: delivery, "Sending".

use super::post::Post;
use super::{World, flow};
use crate::bounded::Idx;
use crate::crypto::Suite;
use crate::delivery::{FRAMING, RetryCause, SEAL_OVERHEAD};
use crate::egress::LinkJob;
use crate::identity::{Keys, PublicKey};
use crate::session::ContactRef;
use crate::time::Span;

/// An empty 0-RTT message asks for a session at most this often, unless the last got no RESP.
pub(super) const REQUEST_EVERY: Span = Span::from_secs(60);

impl<K: Keys, C: Suite> World<'_, K, C> {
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
        let interval = self.handshakes().request_interval(at);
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
        self.handshakes().make_room_for_offer(at);
        self.post_request(
            at,
            to,
            Span::from_secs(left).min(self.cx.config.max_lifetime()),
        );
        wait
    }

    pub(super) fn post_request(&mut self, at: ContactRef, to: PublicKey, lifetime: Span) {
        let asked = if let Some(request) = self.handshakes().session_request(at) {
            self.delivery.hasten(&self.cx, request, RetryCause::Route);
            true
        } else {
            let may_offer = (self.delivery).ready_to_offer(&self.cx, &mut self.session, at);
            if !may_offer {
                return;
            }
            let is_posted = self.post(Post::session_request(to, lifetime)).is_ok();
            // The messages that wait for the session may have filled the outbox, and this job needs no room there.
            // Spec HRD-13.
            let (job, frame) = (LinkJob::Request(at), SEAL_OVERHEAD + FRAMING);
            is_posted || (self.routing).send_control(&mut self.cx, at.handle, frame, job)
        };
        if asked {
            self.session.contacts.note_request(self.cx.now, at);
        }
    }
}
