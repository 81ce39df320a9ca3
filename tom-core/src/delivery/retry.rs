//! A message's timer, and the events that bring a retry forward. Spec: delivery, "Retry schedule";
//! routing, "Failover".

use super::expiry::end_of;
use super::{Message, Tables};
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{Egress, Link};
use crate::session::ContactRef;
use crate::time::Span;
use crate::wire::Handle;

/// Retries brought on by events rather than time come at most this often per message.
const EVENT_RETRY: Span = Span::from_secs(1);

/// What brings a retry on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Why {
    /// A way is new.
    Route,
    /// A neighbour says that the copy came to nothing, or its link refused it.
    Refused,
    /// The link it left over is gone.
    Lost,
    /// No answer is awaited any more: what was due and asked goes on. Spec DLV-9.
    Silence,
}

impl Tables<'_> {
    /// Sets a message's timer: in `wait`, or at its end if that is sooner.
    pub(crate) fn wake_at(&mut self, cx: &Context<'_>, idx: Idx, wait: Span) {
        let Some(message) = self.outbox.get(idx) else {
            return;
        };
        let end = end_of(cx, message.expiry);
        let at = cx.now.plus(wait);
        let at = cx.clock.when(end + 1).map_or(at, |end| end.min(at));
        self.timers.set(idx, at);
    }

    /// Makes the unproven messages `which` picks try again at once, but none more often than once a
    /// second.
    fn retry(
        &mut self,
        cx: &Context<'_>,
        why: Why,
        mut which: impl FnMut(&Message, &Egress<'_>) -> bool,
    ) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self.outbox.get(idx);
            if message.is_some_and(|message| which(message, &cx.out)) {
                self.hasten(cx, idx, why);
            }
        }
    }

    /// Makes one message try again soon: a second after its last copy left, or when it was due. A first
    /// copy that is lost does not count, so nothing is waited for. Spec DLV-13.
    pub(crate) fn hasten(&mut self, cx: &Context<'_>, idx: Idx, why: Why) {
        let waiting = self.outbox.get_mut(idx);
        let Some(message) = waiting.filter(|message| !message.queued) else {
            return;
        };
        let at_once = message.asking || (why == Why::Lost && message.sends == 1);
        let sent = message.sent.filter(|_| !at_once);
        let at = sent.map_or(cx.now, |sent| sent.plus(EVENT_RETRY).max(cx.now));
        if self.timers.get(idx).is_none_or(|due| at < due) {
            // What asks was due.
            let sooner = why == Why::Route || (why != Why::Silence && !message.asking);
            message.hastened |= message.rounds > 0 && sooner;
            self.timers.set(idx, at);
        }
    }

    /// A way towards `dst` is new, or no answer about it is awaited any more. Spec DLV-12, RTE-32.
    pub(crate) fn retry_for(&mut self, cx: &Context<'_>, dst: Handle, why: Why) {
        self.retry(cx, why, |message, _| {
            message.contact.handle == dst && (message.asking || why == Why::Route)
        });
    }

    /// The neighbour behind `not` says that a copy came to nothing: the next attempt comes soon, at most
    /// as often in a row as there are other neighbours to try. Spec RTE-36.
    pub(crate) fn hasten_elsewhere(&mut self, cx: &Context<'_>, idx: Idx, not: LinkId) {
        let links = cx.out.links.iter();
        let others = links.filter(|(_, link)| link.relays && link.id != not);
        let tried = self.outbox.get(idx).map_or(0, |it| it.hurried);
        if usize::from(tried) < others.count() {
            self.hasten(cx, idx, Why::Refused);
        }
    }

    /// A neighbour is new: messages that had none to go to, or whose last one is gone or leads nowhere,
    /// try it. Spec DLV-28.
    pub(crate) fn retry_stranded(&mut self, cx: &Context<'_>) {
        self.retry(cx, Why::Route, |message, out| {
            let leads = |link: &Link| {
                link.relays || link.handle == message.contact.handle || planted!(NowhereSleeps)
            };
            let last = message.link.and_then(|last| out.link(last));
            let stranded = !last.is_some_and(leads);
            stranded && !message.asking
        });
    }

    /// A link is gone, or did not take what it was given: what left over it and is not proven, or
    /// not taken, tries another way.
    pub(crate) fn retry_over(&mut self, cx: &Context<'_>, link: LinkId, gone: bool) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            if let Some(message) = self.outbox.get_mut(idx)
                && message.link.is_some_and(|last| last.id == link)
                && message.queued
                && gone
            {
                // It never left: it goes another way, no sooner than it was due.
                message.queued = false;
                self.timers.set(idx, cx.now);
            }
        }
        let why = if gone { Why::Lost } else { Why::Refused };
        self.retry(cx, why, |message, _| {
            let over = message.link.is_some_and(|last| last.id == link);
            over && (gone || !message.taken)
        });
    }

    /// A session with this contact can be used: what was too long for a one-shot goes now.
    pub(crate) fn session_ready(&mut self, cx: &Context<'_>, at: ContactRef) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            if self
                .outbox
                .get(idx)
                .is_some_and(|m| m.held && m.contact == at)
            {
                self.timers.set(idx, cx.now);
            }
        }
    }
}
