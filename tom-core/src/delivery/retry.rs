//! A message's timer, and the events that bring a retry forward. Spec: delivery, "Retry schedule";
//! routing, "Failover".

use super::expiry::end_of;
use super::{Message, Messages, Phase, PhaseEvent};
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{Egress, Link, LinkRef};
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::Handle;

/// The minimum interval between a message's event-triggered retries.
const EVENT_RETRY: Span = Span::from_secs(1);

/// After so many copies, another way along the ring will end where they did. Spec RTE-57.
#[cfg(feature = "open")]
const RING_TRIES: u32 = 5;

/// What triggers a retry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RetryCause {
    /// A new route was found.
    Route,
    /// A neighbour sent a NACK, or the link refused the copy.
    Refused,
    /// The out-link went down.
    LinkDown,
    /// The search for a route ended, so the scheduled attempt goes ahead. Spec DLV-9.
    Silence,
}

impl Messages<'_> {
    /// Sets a message's timer to fire after `wait`, or at its expiry if that is sooner.
    pub(crate) fn wake_at(&mut self, cx: &Context<'_>, idx: Idx, wait: Span) {
        let Some(message) = self.outbox.get(idx) else {
            return;
        };
        let end = end_of(cx, message.expiry);
        let at = cx.now.plus(wait);
        let at = cx.clock.when(end + 1).map_or(at, |end| end.min(at));
        self.timers.set(idx, at);
    }

    /// Retries the messages that `which` selects, each at most once a second.
    fn retry(
        &mut self,
        cx: &Context<'_>,
        cause: RetryCause,
        mut which: impl FnMut(&Message, &Egress<'_>) -> bool,
    ) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self.outbox.get(idx);
            if message.is_some_and(|message| which(message, &cx.out)) {
                self.hasten(cx, idx, cause);
            }
        }
    }

    /// Brings a retry forward to one second after the last copy, unless it is due earlier. If the
    /// first copy's link was lost, the retry is immediate. Spec DLV-13.
    pub(crate) fn hasten(&mut self, cx: &Context<'_>, idx: Idx, cause: RetryCause) {
        let Some(message) = self.outbox.get_mut(idx) else {
            return;
        };
        // Its link or its window decides when it leaves.
        if message.phase() == Phase::Queued || message.position.waits() {
            return;
        }
        message.position.note_lost();
        let is_probing = message.phase() == Phase::Probing;
        let at_once = is_probing || (cause == RetryCause::LinkDown && message.sends == 1);
        let sent = message.sent.filter(|_| !at_once);
        let at = sent.map_or(cx.now, |sent| sent.plus(EVENT_RETRY).max(cx.now));
        if self.timers.get(idx).is_none_or(|due| at < due) {
            // A message that waits for a route was already due.
            let sooner =
                cause == RetryCause::Route || (cause != RetryCause::Silence && !is_probing);
            message.hastened |= message.rounds > 0 && sooner;
            self.timers.set(idx, at);
        }
    }

    /// Retries messages to `dst` after a route was found or the search ended. Spec DLV-12, RTE-32.
    pub(crate) fn retry_for(&mut self, cx: &Context<'_>, dst: Handle, cause: RetryCause) {
        self.retry(cx, cause, |message, _| {
            message.contact.handle == dst
                && (message.phase() == Phase::Probing || cause == RetryCause::Route)
        });
    }

    /// Retries soon after a NACK on the link `not`. This happens at most as many times in a row as
    /// there are other neighbours to try. Spec RTE-36.
    pub(crate) fn hasten_elsewhere(&mut self, cx: &Context<'_>, idx: Idx, not: LinkId) {
        let links = cx.out.links.iter();
        let others = links.filter(|(_, link)| link.relays && link.id != not);
        #[cfg(feature = "open")]
        let others = {
            let early = self
                .outbox
                .get(idx)
                .is_some_and(|message| message.sends < RING_TRIES);
            others.filter(move |(_, link)| early || !link.routes())
        };
        let tried = self.outbox.get(idx).map_or(0, |message| message.hurried);
        if usize::from(tried) < others.count() {
            self.hasten(cx, idx, RetryCause::Refused);
        }
    }

    /// Lets stranded messages try a new neighbour: those with no out-link, or whose out-link is
    /// gone or does not relay. Spec DLV-28.
    pub(crate) fn retry_stranded(&mut self, cx: &Context<'_>, new: Option<LinkRef>) {
        self.retry(cx, RetryCause::Route, |message, out| {
            let leads = |link: &Link| {
                link.relays || link.handle == message.contact.handle || planted!(NowhereSleeps)
            };
            // A driver may give a new link the id of one that is gone.
            let last = message.link().filter(|last| Some(*last) != new);
            let last = last.and_then(|last| out.link(last));
            let stranded = !last.is_some_and(leads);
            stranded && message.phase() != Phase::Probing
        });
    }

    /// Retries the messages that used a link: all of them if it is down, and otherwise those not yet taken.
    pub(crate) fn retry_sent_over(&mut self, cx: &Context<'_>, link: LinkId, cause: RetryCause) {
        let gone = cause == RetryCause::LinkDown;
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            if let Some(message) = self.outbox.get_mut(idx)
                && message.link().is_some_and(|last| last.id == link)
                && message.phase() == Phase::Queued
                && gone
            {
                // It was due but never left, so send it by another route now.
                message.step(PhaseEvent::Withdrawn);
                self.timers.set(idx, cx.now);
            }
        }
        self.retry(cx, cause, |message, _| {
            let over = message.link().is_some_and(|last| last.id == link);
            over && (gone || message.taken_by().is_none())
        });
    }

    /// Releases the messages that are held for a session with this contact, and if `with_refused` those that got
    /// NO_KEY.
    pub(crate) fn session_ready(&mut self, cx: &Context<'_>, at: ContactRef, with_refused: bool) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let is_released = self.outbox.get(idx).is_some_and(|message| {
                let needs_session = !message.is_sealed() || with_refused && message.wants_new_keys;
                needs_session && message.contact == at && !message.position.waits()
            });
            if is_released {
                self.timers.set(idx, cx.now);
            }
        }
    }
}
