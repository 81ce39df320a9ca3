//! A message's way out: into a link's queue, then into a frame. Spec: delivery, "Sending".

use super::outbox::OutLink;
use super::{Evidence, Message, Messages, Phase, PhaseEvent};
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::context::{Context, Step};
use crate::egress::{DeliveryJob, Encoded, LinkRef, Speed, queue};
use crate::policy::backoff;
use crate::routing::{self, Choice, RouteQuery};
use crate::time::Span;
use crate::wire::{ENVELOPE_AT, MAX_ATTEMPT, Reference, Trailers, set_path, wrap_envelope};

/// The most bytes that a frame adds to an outgoing envelope.
pub(crate) const FRAMING: usize = ENVELOPE_AT;

/// Whether all attempt numbers are used. Relays will then forward only a new envelope.
pub(crate) fn attempts_spent(attempt: u8) -> bool {
    attempt > MAX_ATTEMPT
}

impl Messages<'_> {
    #[inline(always)]
    pub(crate) fn step(&mut self, idx: Idx, event: PhaseEvent) {
        if let Some(message) = self.outbox.get_mut(idx) {
            message.step(event);
        }
    }

    /// Queues the next copy on a link, and sets the timer for its TAKEN. If the queue is full, the message tries again.
    pub(crate) fn enqueue(&mut self, cx: &mut Context<'_>, idx: Idx, link: LinkRef) {
        let Some(message) = self.outbox.get_mut(idx) else {
            return;
        };
        let job = DeliveryJob {
            idx,
            reference: message.reference,
        };
        if !cx.out.push(link, queue(message.class), job) {
            self.wake_at(cx, idx, cx.config.taken_wait);
            return;
        }
        message.step(PhaseEvent::LinkChosen);
        message.out_link = Some(OutLink::new(link));
        let rounds = u32::from(message.rounds_then());
        let wait = cx.out.link(link).map(|link| match link.speed {
            // Its round trips include waits for airtime, which say nothing about the next one.
            Some(_) => link.patience(message.envelope.len()),
            None => link.rtt.unwrap_or_default().times(3),
        });
        let first = cx.config.taken_wait.max(wait.unwrap_or_default());
        self.wake_at(cx, idx, backoff(first, cx.config.retry_max, rounds));
    }

    /// The driver says how slow a link is. Spec LNK-35.
    #[inline]
    pub(crate) fn on_link_speed(&mut self, cx: &mut Context<'_>, id: LinkId, speed: Speed) -> Step {
        let at = cx.known(id)?;
        if let Some(link) = cx.out.link_mut(at) {
            link.speed = Some(speed);
        }
        #[cfg(feature = "open")]
        {
            cx.own.has_met_slow_link = true;
        }
        self.slow_down(cx, at);
        Ok(None)
    }

    /// Gives the messages that were put on a link before its speed was known their full wait. Spec DLV-44.
    fn slow_down(&mut self, cx: &Context<'_>, at: LinkRef) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self
                .outbox
                .get(idx)
                .filter(|message| message.link() == Some(at) && !message.position.waits());
            if let Some(wait) = message.map(|message| message.patience(cx)) {
                self.wake_at(cx, idx, wait);
            }
        }
    }

    /// Moves a message from a blocked link to another one, if possible.
    pub(crate) fn unstick(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        idx: Idx,
    ) {
        let Some(message) = self.outbox.get(idx) else {
            return;
        };
        let blocked = message
            .link()
            .and_then(|at| cx.out.link(at))
            .is_none_or(|l| l.blocked);
        let other = blocked.then(|| other_link(cx, routing, message)).flatten();
        let Some(link) = other else {
            self.wake_at(cx, idx, cx.config.taken_wait);
            return;
        };
        if let Some(message) = self.outbox.get_mut(idx) {
            message.step(PhaseEvent::Withdrawn);
            if let Some(old) = message.link() {
                cx.out.withdraw(old, message.reference);
            }
        }
        self.enqueue(cx, idx, link);
    }

    /// Encodes an outgoing message with its attempt number, and records the transmission.
    pub(super) fn encode_message(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        idx: Idx,
        reference: Reference,
        space: &mut [u8],
    ) -> Encoded {
        let now = cx.now;
        let peer = cx.out.link(at).map(|link| link.handle);
        let Some(message) = self.outbox.get_mut(idx) else {
            return Encoded::Gone;
        };
        let here = message.phase() == Phase::Queued
            && message.link() == Some(at)
            && message.reference == reference;
        if !here {
            return Encoded::Gone;
        }
        // Its timer ends it, or sets it aside until the time is confirmed. Spec CON-26.
        #[cfg(feature = "open")]
        if message.position.is_restored()
            && (cx.unix()).is_some_and(|unix| unix > super::end_of(cx, message.expiry))
        {
            return Encoded::Gone;
        }
        let attempt = message.attempt;
        let Some(len) = space
            .get_mut(ENVELOPE_AT..)
            .and_then(|slot| cx.out.pool.copy_out(message.envelope, slot))
        else {
            return Encoded::NoRoom;
        };
        let Ok(made) = wrap_envelope(space, len, &Trailers::NONE) else {
            return Encoded::NoRoom;
        };
        if let Some(envelope) = space.get_mut(ENVELOPE_AT..ENVELOPE_AT + len) {
            set_path(envelope, attempt, crate::wire::MAX_HOPS);
        }
        cx.out.pop(at, queue(message.class));
        message.step(PhaseEvent::CopyLeft);
        message.attempt = attempt.saturating_add(1);
        if message.sends > 0 {
            cx.stats.retries += 1;
        }
        // Quick copies do not double the ordinary wait. Spec FLW-13.
        message.hastened |= message.repair_wait().is_some();
        message.count();
        message.position.note_sent();
        message.sent = Some(now);
        let direct = peer == Some(message.contact.handle);
        message.attempts.add(
            peer.unwrap_or_default(),
            direct,
            now.since(message.accepted),
        );
        if let Some(wait) = message.repair_wait() {
            self.wake_at(cx, idx, wait);
        }
        self.advance(cx, idx, Evidence::CopyLeft);
        cx.carried(at);
        Encoded::Part(made)
    }
}

impl Message {
    /// The least wait for its proof over its out-link. It is zero unless that link is slow.
    pub(crate) fn patience(&self, cx: &Context<'_>) -> Span {
        let link = self.link().and_then(|at| cx.out.link(at));
        link.map_or(Span::ZERO, |link| link.patience(self.envelope.len()))
    }

    /// Whether it may use only a link to its recipient. Spec NAT-29.
    pub(crate) fn direct_only(&self, cx: &Context<'_>) -> bool {
        cx.config.direct_only() && !self.purpose.is_protocol()
    }
}

/// An alternative to the link that a message is queued on.
fn other_link(
    cx: &Context<'_>,
    routing: &routing::Router<'_>,
    message: &Message,
) -> Option<LinkRef> {
    if message.direct_only(cx) {
        return None;
    }
    // A call cannot wait until three attempts have tried the same neighbour. Spec DLV-29.
    let attempt = if cx.config.has_windows() {
        message.attempt.saturating_add(2)
    } else {
        message.attempt.max(2)
    };
    let query = RouteQuery {
        dst: message.contact.handle,
        from: None,
        last: message.link().map(|link| link.id),
        attempt,
        frame: message.envelope.len() as usize + FRAMING,
        asked: true,
    };
    match routing.choose(&cx.out, cx.now, query) {
        Choice::Over(link) => Some(link).filter(|link| {
            let open = cx.out.link(*link).is_some_and(|link| !link.blocked);
            open && message.link() != Some(*link)
        }),
        Choice::Probe | Choice::Nowhere => None,
    }
}
