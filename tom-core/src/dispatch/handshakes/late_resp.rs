//! Recovery from a reordered or lost RESP: early retransmission of the handshake, with exponential backoff.
//! Without it, two nodes would stay apart for a minute. Spec: flow, "A late RESP".

use super::Handshakes;
use crate::delivery::{Purpose, RetryCause, Settled};
use crate::dispatch::session_request::REQUEST_EVERY;
use crate::flow::unanswered_requests;
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::Sid;

/// Each request that is proven without a RESP doubles this.
const MIN_REQUEST_INTERVAL: Span = Span::from_secs(1);
/// This many doublings exceed [`REQUEST_EVERY`].
const MAX_DOUBLINGS: u8 = 6;

impl Handshakes<'_, '_> {
    /// Whether a SEAL in flight offers this sid. It is then retried soon, which brings its RESP again. Spec FLW-32.
    #[inline]
    pub(in crate::dispatch) fn awaits_resp_for(&mut self, sid: Sid) -> bool {
        if !self.cx.config.has_windows() {
            return false;
        }
        let offer = self
            .session
            .pending
            .iter()
            .find(|(_, offer)| offer.sid == sid);
        let seal = offer.and_then(|(_, offer)| self.delivery.outbox.find(&offer.reference.0));
        if let Some(seal) = seal {
            self.delivery.hasten(self.cx, seal, RetryCause::Route);
        }
        seal.is_some()
    }

    /// The peer has shown that it has this session, whatever a NACK has said before. Spec FLW-33.
    #[inline]
    pub(in crate::dispatch) fn end_renewal_of(&mut self, at: ContactRef, sid: Sid) {
        if self.cx.config.has_windows()
            && let Some(contact) = self.session.contacts.get_mut(at)
            && contact.renew
            && contact.send == Some(sid)
        {
            contact.renew = false;
            self.session_ready(at);
        }
    }

    /// Learns from a proof whether a session stands, or has failed to come about. Spec FLW-33, FLW-34.
    #[inline]
    pub(in crate::dispatch) fn check_handshake(&mut self, settled: &Settled) {
        if !self.cx.config.has_windows() || !settled.current {
            return;
        }
        let at = settled.contact;
        let Some((sid, _)) = settled.session else {
            return self.note_seal_proven(settled);
        };
        let last_copy = settled.sent.get().copied().flatten();
        let contact = self.session.contacts.get(at);
        if contact.is_some_and(|contact| contact.renew && contact.renewed < last_copy) {
            self.end_renewal_of(at, sid);
        }
    }

    /// If its RESP is missing, the held messages need not wait for the minute of the request before.
    fn note_seal_proven(&mut self, settled: &Settled) {
        let at = settled.contact;
        let has_offered = self.session.pending_of(at.handle).is_some();
        if !has_offered || self.session.in_use(self.cx.now, at).is_some() {
            return;
        }
        if settled.purpose == Purpose::Protocol
            && let Some(count) = unanswered_requests(&mut self.session.contacts, at)
        {
            *count = count.saturating_add(1);
        }
        self.delivery.session_ready(self.cx, at, false);
    }

    /// A message has begun to wait for the window. If its retry stood for a request, the held messages ask again.
    /// Spec FLW-34.
    #[inline]
    pub(in crate::dispatch) fn note_wait_for_window(&mut self, at: ContactRef) {
        let contact = self.session.contacts.get(at);
        let is_recent = |last| self.cx.now.since(last) < REQUEST_EVERY;
        if self.cx.config.has_windows()
            && contact.is_some_and(|it| it.requested.is_some_and(is_recent))
            && self.session.in_use(self.cx.now, at).is_none()
            && self.session_request(at).is_none()
        {
            self.delivery.session_ready(self.cx, at, false);
        }
    }

    /// How long after the last request for a session the next may leave. Spec DLV-35, FLW-34.
    #[inline]
    pub(in crate::dispatch) fn request_interval(&mut self, at: ContactRef) -> Span {
        if !self.cx.config.has_windows()
            || self.delivery.outbox.is_full()
            || self.session_request(at).is_some()
        {
            return REQUEST_EVERY;
        }
        let count = unanswered_requests(&mut self.session.contacts, at).map_or(0, |count| *count);
        let interval = MIN_REQUEST_INTERVAL.times(1 << count.min(MAX_DOUBLINGS));
        interval.min(REQUEST_EVERY)
    }

    /// Forgets the oldest handshake, if only those whose SEALs have gone stand in the way of another. Spec FLW-34.
    #[inline]
    pub(in crate::dispatch) fn make_room_for_offer(&mut self, at: ContactRef) {
        if self.cx.config.has_windows()
            && !self.delivery.ready_to_offer(self.cx, self.session, at)
            && self.session_request(at).is_none()
            && let Some(oldest) = self.session.pending_of(at.handle)
        {
            self.session.drop_pending(oldest);
        }
    }
}
