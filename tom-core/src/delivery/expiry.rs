//! Expiry of messages, and of the state that outlives them. Spec: delivery, "States".

use super::persist::{decrypted_key, outbox_key};
use super::{Evidence, Message, Messages, Phase, PhaseEvent, Purpose, keep_until};
use crate::api::{Event, MessageState};
use crate::bounded::Idx;
use crate::config::MAX_LIFE;
use crate::context::{Context, WORK};
use crate::egress::LocalJob;
use crate::flow::{Lane, SendQueue};
use crate::session;
use crate::time::Span;
use crate::wire::{MAX_ATTEMPT, MessageId};

/// A step of wall time, in seconds. Spec CON-16.
#[cfg(feature = "open")]
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClockStep {
    pub(crate) by: i64,
    /// The part of a step back that undoes time which only seemed to pass while the node was off.
    pub(crate) taken_back: u64,
}

#[cfg(feature = "open")]
impl ClockStep {
    /// How far an end moves that may have been set in an earlier run. One that lies beyond the `latest` possible was
    /// set by the wrong clock. Spec CON-28.
    const fn for_earlier_end(self, end: u64, latest: u64) -> i64 {
        if end > latest {
            self.by
        } else {
            self.by.saturating_add_unsigned(self.taken_back)
        }
    }
}

impl Messages<'_> {
    /// Sets a restored message aside that has expired only by a time that is not confirmed. Returns false for any other.
    /// Spec CON-26.
    #[cfg(feature = "open")]
    pub(crate) fn await_confirmed_time(
        &mut self,
        cx: &Context<'_>,
        session: &mut session::Sessions<'_>,
        idx: Idx,
    ) -> bool {
        let message = self.outbox.get(idx);
        let Some(message) = message.filter(|message| message.position.is_restored()) else {
            return false;
        };
        // No correction would bring it back. Spec CON-29.
        if message.limited_step(&session.contacts, 0).is_some() {
            return false;
        }
        let end = end_of(cx, message.expiry) + 1;
        let while_off = cx.clock.unconfirmed(cx.now).while_off;
        let end = cx.clock.when(end.saturating_add(while_off));
        let Some(end) = end.filter(|end| *end > cx.now) else {
            return false;
        };
        let lane = message.lane();
        if let Some(mut queue) = SendQueue::of(self, &mut session.contacts, lane) {
            queue.exempt(cx.now, idx);
        }
        self.timers.set(idx, end);
        true
    }

    /// Keeps a message back whose chosen life is over if the clock has stood still. `None`: it may leave. Spec CON-32.
    #[cfg(feature = "open")]
    #[inline]
    pub(crate) fn await_second_clock(&mut self, cx: &Context<'_>, idx: Idx) -> Option<()> {
        let message = self.outbox.get(idx);
        let expiry = message.filter(|it| it.awaits_second_clock(cx))?.expiry;
        // A device's next command leaves when this one is seen to have expired.
        let left = u64::from(expiry).checked_sub(cx.unix()?);
        let wait = left.map_or(MAX_LIFE, |left| Span::from_secs(left + 1));
        self.wake_at(cx, idx, wait);
        Some(())
    }

    /// Makes those messages due. Call it just before the time counts as confirmed.
    #[cfg(feature = "open")]
    pub(crate) fn wake_for_second_clock(&mut self, cx: &Context<'_>) {
        let all = self.outbox.iter();
        for (idx, _) in all.filter(|(_, it)| it.awaits_second_clock(cx)) {
            self.timers.set(idx, cx.now);
        }
    }

    /// Ends a message that expired without a proof. Spec DLV-3.
    pub(crate) fn expire(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        idx: Idx,
    ) {
        let Some(message) = self.end(idx, Evidence::Expiry, cx.now) else {
            return;
        };
        cx.out.pool.free(message.envelope);
        if let Some(sid) = message.session {
            let _outdated = session.settled(sid, None, false);
        }
        SendQueue::leave(
            cx,
            self,
            &mut session.contacts,
            Lane::new(message.contact, message.purpose),
            message.position,
        );
        session.contacts.unpin(message.contact);
        if message.purpose.is_live() {
            return cx.out.notify(Event::Live {
                id: message.id,
                proven: false,
            });
        }
        if message.purpose == Purpose::Application {
            cx.stats.expired += 1;
            cx.out.notify(Event::Message {
                id: message.id,
                state: MessageState::Expired,
            });
        }
        if cx.config.keeps_records() && !message.purpose.is_exchange() {
            cx.out.push_local(LocalJob::Forget(outbox_key(message.id)));
        }
    }

    /// Sets every message's timer again, after wall time was set or stepped.
    pub(super) fn reset_timers(&mut self, cx: &Context<'_>) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let due = self.timers.get(idx);
            let wait = due.map_or(Span::ZERO, |at| at.since(cx.now));
            self.wake_at(cx, idx, wait);
        }
    }

    /// Removes expired proof entries, with bounded work.
    pub(super) fn purge_proofs(&mut self, cx: &Context<'_>) {
        let unix = cx.confirmed_unix();
        let Some(unix) = unix else { return };
        for _ in 0..WORK * 16 {
            let Some(idx) = self.proofs.oldest() else {
                break;
            };
            if self
                .proofs
                .get(idx)
                .is_some_and(|proof| proof.until >= unix)
            {
                break;
            }
            self.discard_proof(idx);
        }
    }

    /// Forgets expired 0-RTT messages. They expire in any order, so this scans the whole table.
    /// Without wall time, each stays for the maximum lifetime. Spec MEM-7, SES-7.
    pub(super) fn purge_decrypted(&mut self, cx: &mut Context<'_>) {
        let (now, unix) = (cx.now, cx.confirmed_unix());
        let skew = cx.config.skew;
        let mut next = self.decrypted.oldest();
        while let Some(idx) = next {
            next = self.decrypted.after(idx);
            let Some(entry) = self.decrypted.get(idx) else {
                continue;
            };
            // Distrust a time that has stepped. Otherwise an attacker could move it and then replay
            // the message.
            #[cfg(feature = "open")]
            let unix = unix.filter(|_| cx.clock.went_on_since(entry.at.instant(now)));
            let over = match unix {
                Some(unix) => u64::from(entry.expiry) + skew.as_secs() < unix,
                None => {
                    now.since(entry.at.instant(now)).as_secs() > MAX_LIFE.as_secs() + skew.as_secs()
                }
            };
            if !over {
                continue;
            }
            let key = decrypted_key(entry.reference);
            self.decrypted.discard(idx);
            if cx.config.keeps_records() && cx.out.has_room() {
                cx.out.push_local(LocalJob::Forget(key));
            }
        }
    }

    /// After wall time has stepped, accepted messages live as long as before, in new envelopes. `on_outdated` gets each
    /// one whose copies have the old expiry. Spec CON-16.
    #[cfg(feature = "open")]
    pub(crate) fn shift_expiries(
        &mut self,
        cx: &mut Context<'_>,
        contacts: &session::Contacts<'_>,
        step: ClockStep,
        mut on_outdated: impl FnMut(&mut Context<'_>, MessageId),
    ) {
        let latest = cx.unix().unwrap_or_default() + MAX_LIFE.as_secs();
        self.move_proof_ends(step, latest + MAX_LIFE.as_secs());
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self.outbox.get(idx);
            let restored = message.filter(|message| message.position.is_restored());
            let usual = restored.map_or(step.by, |message| {
                step.for_earlier_end(message.expiry.into(), latest)
            });
            let limited = message.and_then(|message| message.limited_step(contacts, step.by));
            let by = limited.unwrap_or(usual);
            if by == 0 {
                // It may have been set aside.
                self.unqueue(cx, idx);
            } else if let Some(id) = self.move_end(cx, idx, by) {
                on_outdated(cx, id);
            }
        }
    }

    /// Moves the restored messages whose expiry is among `ends`. Without `ends`, it moves those whose life must not
    /// grow. Spec DRV-47.
    #[cfg(feature = "open")]
    pub(crate) fn redate(
        &mut self,
        cx: &mut Context<'_>,
        contacts: &session::Contacts<'_>,
        ends: Option<&core::ops::Range<u64>>,
        by: i64,
        mut on_outdated: impl FnMut(&mut Context<'_>, MessageId),
    ) {
        let mut next = self.outbox.oldest();
        while let Some(idx) = next {
            next = self.outbox.after(idx);
            let message = self.outbox.get_mut(idx);
            let Some(message) = message.filter(|message| message.position.is_restored()) else {
                continue;
            };
            let limited = message.limited_step(contacts, by);
            let is_misdated = ends.map_or(limited.is_some(), |ends| {
                ends.contains(&message.expiry.into())
            });
            let by = limited.unwrap_or(by);
            if !is_misdated || by == 0 {
                continue;
            }
            // A new envelope may have to wait for a key, and the next run would not know of the error.
            message.version = message.version.wrapping_add(1);
            message.step(PhaseEvent::RecordChanged);
            if let Some(id) = self.move_end(cx, idx, by) {
                on_outdated(cx, id);
            }
        }
    }

    /// Shifts the expiry of proof entries after wall time stepped. Spec CON-16.
    #[cfg(feature = "open")]
    fn move_proof_ends(&mut self, step: ClockStep, latest: u64) {
        let mut next = self.proofs.oldest();
        while let Some(idx) = next {
            next = self.proofs.after(idx);
            if let Some(proof) = self.proofs.get_mut(idx) {
                let by = step.for_earlier_end(proof.until, latest);
                proof.until = proof.until.saturating_add_signed(by);
            }
        }
    }

    fn move_end(&mut self, cx: &mut Context<'_>, idx: Idx, by: i64) -> Option<MessageId> {
        let latest = cx.unix()? + cx.config.max_lifetime().as_secs();
        let message = self.outbox.get_mut(idx)?;
        let end = u64::from(message.expiry).saturating_add_signed(by);
        message.expiry = u32::try_from(end.min(latest)).unwrap_or(u32::MAX);
        if message.is_sealed() {
            // The old expiry is sealed into its envelope. Without attempts left, it gets a new one.
            message.attempt = MAX_ATTEMPT + 1;
        }
        // A new envelope would be stored too, but it may have to wait, and the next run must not find a longer life.
        let must_store = !message.is_sealed() || message.life.is_chosen();
        if must_store && Message::is_stored(message.purpose, cx.config) {
            message.version = message.version.wrapping_add(1);
            message.step(PhaseEvent::RecordChanged);
        }
        let id = message.id;
        self.unqueue(cx, idx);
        Some(id)
    }

    /// Takes a message out of its link's queue, and makes it due.
    #[inline(always)]
    pub(crate) fn unqueue(&mut self, cx: &mut Context<'_>, idx: Idx) {
        let Some(message) = self.outbox.get_mut(idx) else {
            return;
        };
        // Do not count the copies already sent as failures.
        message.sent = None;
        message.note_taken();
        if message.phase() == Phase::Queued
            && let Some(link) = message.link()
        {
            cx.out.withdraw(link, message.reference);
        }
        message.step(PhaseEvent::Withdrawn);
        self.timers.set(idx, cx.now);
    }
}

/// The Unix time until which a message with this expiry waits for its proof.
pub(crate) fn end_of(cx: &Context<'_>, expiry: u32) -> u64 {
    if planted!(ForgetExpiry) {
        return keep_until(expiry);
    }
    u64::from(expiry) + cx.config.skew.as_secs()
}
