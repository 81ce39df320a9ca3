//! The initiator's side of a handshake, which is piggybacked on a 0-RTT message: which message carries it, and
//! which ones wait for it. Spec: session, "Answer"; delivery, "Sending".

mod late_resp;

use super::World;
use super::session_request::REQUEST_EVERY;
use crate::bounded::Idx;
use crate::context::Context;
use crate::delivery::{Messages, Purpose};
use crate::flow::{Lane, SendQueue};
use crate::session::{ContactRef, Sessions};

/// The pending handshakes and the outbox. It may bring a retransmission forward, but seals and sends nothing.
pub(super) struct Handshakes<'b, 'a> {
    cx: &'b Context<'a>,
    session: &'b mut Sessions<'a>,
    delivery: &'b mut Messages<'a>,
}

impl<'a, K, C> World<'a, K, C> {
    #[inline(always)]
    pub(super) const fn handshakes(&mut self) -> Handshakes<'_, 'a> {
        Handshakes {
            cx: &self.cx,
            session: &mut self.session,
            delivery: &mut self.delivery,
        }
    }
}

impl Handshakes<'_, '_> {
    /// Releases the messages that waited for a session with this contact.
    #[inline]
    pub(super) fn session_ready(&mut self, with: ContactRef) {
        let cx = self.cx;
        // Only a session's reservation can be missing now.
        let can_send =
            !cx.config.keeps_records() || self.session.sending(cx.now, cx.config, with).is_some();
        self.delivery.session_ready(cx, with, can_send);
        self.wake(Lane::ordinary(with));
        self.wake(Lane::new(with, Purpose::Live));
    }

    #[inline]
    fn wake(&mut self, lane: Lane) {
        if let Some(mut queue) = SendQueue::of(self.delivery, &mut self.session.contacts, lane) {
            queue.wake(self.cx.now);
        }
    }

    /// Whether a proof came without its RESP, and a new request for a session is due. Spec NAT-34.
    pub(super) fn has_lost_resp(&self, at: ContactRef) -> bool {
        let Some(contact) = self.session.contacts.get(at) else {
            return false;
        };
        let is_due = contact
            .requested
            .is_none_or(|last| self.cx.now.since(last) >= REQUEST_EVERY);
        contact.send.is_none() && is_due && self.session_request(at).is_none()
    }

    /// The unsettled message that already offers this contact a session, if any.
    #[inline]
    pub(super) fn session_request(&self, at: ContactRef) -> Option<Idx> {
        let mut asked = self.session.pending.iter().filter(|(_, p)| p.contact == at);
        asked.find_map(|(_, p)| {
            let request = self.delivery.outbox.find(&p.reference.0);
            request.filter(|idx| !self.cx.config.has_windows() || self.can_leave(*idx))
        })
    }

    /// Its sender repeats a message for a while after relays have begun to drop it. One that waits for the window may
    /// wait behind those that need the session. Spec FLW-38.
    #[inline]
    fn can_leave(&self, idx: Idx) -> bool {
        let message = self.delivery.outbox.get(idx).zip(self.cx.unix());
        message.is_none_or(|(message, unix)| {
            unix <= message.expiry.into() && !message.position.waits()
        })
    }
}
