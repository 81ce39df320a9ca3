//! When a copy in flight counts as lost. Spec: flow, "Waits".

use core::iter::successors;

use super::bbr::Delivery;
use super::position::{Position, Stage};
use super::queue::{FEW, SendQueue};
use super::window::Sample;
use crate::api::MessageState;
use crate::bounded::Idx;
use crate::context::Context;
use crate::delivery::{Message, Phase, Settled};
use crate::time::{Instant, Span};
use crate::wire::Reference;
use crate::wire::port::Port;

/// How many older messages a proof looks at. Those that are proven have left the queue, so usually there is none.
const LOOK_BACK: u32 = 64;
/// How many messages a gap notice looks at: no more are in flight.
const GAP_REACH: usize = 4_096;
/// Copies may overtake each other by this much, beyond a round trip.
const REORDERING: Span = Span::from_millis(10);
/// A queue whose last proof is older has stalled.
const STALLED: Span = Span::from_secs(5);

fn usual_delay(cx: &Context<'_>) -> Span {
    cx.out
        .state
        .rooms
        .get()
        .map_or(Span::ZERO, |rooms| rooms.congestion.delay(cx.now))
}

const fn repair_time(round_trip: Span) -> Span {
    Span::from_millis(
        round_trip
            .times(2)
            .as_millis()
            .saturating_add(REORDERING.as_millis()),
    )
}

fn is_taken_by_recipient(cx: &Context<'_>, message: &Message) -> bool {
    let is_direct = |at| {
        cx.out
            .link_is(at, |link| link.handle == message.contact.handle)
    };
    message.taken_by().is_some_and(is_direct)
}

impl SendQueue<'_, '_> {
    /// Takes out a proven message, and learns from its round trip.
    pub(crate) fn on_proof(&mut self, cx: &mut Context<'_>, settled: &Settled, old: Position) {
        self.state.last_proof = Some(cx.now);
        let round_trip = settled.round_trip.filter(|_| settled.current);
        // Delay on a slow link is the wait for airtime, which a smaller window would use worse.
        let slow = settled
            .link
            .is_some_and(|at| cx.out.link_is(at, |link| link.speed.is_some()));
        if matches!(old.stage, Stage::Sent | Stage::Arrived) && !slow {
            if let Some((rooms, sent)) = cx
                .out
                .state
                .rooms
                .get_mut()
                .zip(settled.sent.get().copied().flatten())
                .filter(|_| !self.is_busy())
            {
                rooms.congestion.on_proof(cx.now, cx.now.since(sent));
            }
            let sample = round_trip
                .filter(|_| !old.held_back)
                .map(|round_trip| Sample {
                    round_trip,
                    long_blocks: if old.long { old.long_blocks.into() } else { 0 },
                });
            if self.live.is_none() {
                let limiting = self.is_limited();
                self.state.window.on_proof(old.blocks(), sample, limiting);
            } else if let Some(sample) = sample {
                // For the transfer time.
                self.state.window.measure(sample);
            }
        }
        if !slow {
            self.note_live_delivery(cx.now, settled, old);
        }
        if let Some(round_trip) = round_trip.filter(|_| self.is_busy()) {
            self.repeat_overtaken(cx, old.before, round_trip);
        }
        self.remove(cx, old);
    }

    /// A copy that was taken for lost counts too: the path has delivered it.
    fn note_live_delivery(&mut self, now: Instant, settled: &Settled, old: Position) {
        let sent = settled.sent.get().copied().flatten();
        let is_sample = settled.current && settled.round_trip.is_some();
        let own_bytes = if old.is_in_flight() { old.bytes() } else { 0 };
        let delivery = Delivery {
            bytes: old.bytes(),
            sent: sent.filter(|_| is_sample),
            in_flight: self.state.in_flight.bytes().saturating_sub(own_bytes),
            is_limited: self.is_limited(),
        };
        if let Some(live) = &mut self.live {
            live.bbr.on_delivery(now, delivery);
            live.has_proven_retry = !is_sample;
        }
    }

    /// The round trip that the queue's window aims at.
    fn target_round_trip(&self) -> Span {
        let live = self.live.as_deref();
        live.and_then(|live| live.bbr.target_round_trip())
            .unwrap_or(self.state.window.target())
    }

    /// Spec FLW-13.
    fn repeat_overtaken(&mut self, cx: &Context<'_>, mut idx: Idx, round_trip: Span) {
        let left = Instant::from_millis(cx.now.as_millis().saturating_sub(round_trip.as_millis()));
        self.state.newest_proven = self.state.newest_proven.max(Some(left));
        // More than the target is the wait for the application, not for the path.
        let wait = repair_time(round_trip.min(self.target_round_trip()));
        for _ in 0..LOOK_BACK {
            let Some((message, position)) = self.entry(idx) else {
                return;
            };
            // After the recipient's TAKEN the proof may be lost, or only late. That is worth a short copy.
            let in_doubt = matches!(position.stage, Stage::Sent | Stage::Arrived)
                && message.phase() != Phase::Queued
                && (position.lost || !position.long || !is_taken_by_recipient(cx, message));
            if let Some(sent) = message.sent.filter(|sent| in_doubt && *sent <= left) {
                let due = sent.plus(
                    repair_time(round_trip).times(1 << message.sends.saturating_sub(1).min(6)),
                );
                let on_slow_link = message.patience(cx) > Span::ZERO;
                if let Some(position) = self.position(idx).filter(|_| !on_slow_link) {
                    position.note_overtaken(wait);
                }
                if self.timers.get(idx).is_some_and(|at| due < at) {
                    self.timers.set(idx, due.max(cx.now));
                }
            }
            idx = position.before;
        }
    }

    /// The recipient has the message `id`, and lacks so many before it. Spec ORD-8.
    pub(crate) fn on_gap(&mut self, cx: &Context<'_>, id: Reference, missing: u8) -> Option<()> {
        let all = successors(self.entry(self.state.first), |(_, position)| {
            self.entry(position.after)
        });
        let (_, after_gap) = all
            .take(GAP_REACH)
            .find(|(message, _)| message.id.reference() == id)?;
        let (mut idx, wait) = (after_gap.before, self.state.window.base());
        let mut later = self.position(idx)?.after;
        while let Some(position) = self
            .position(later)
            .filter(|later| later.stage != Stage::Waiting)
        {
            (position.held_back, later) = (true, position.after);
        }
        for _ in 0..missing {
            let (message, position) = self.entry(idx)?;
            // A long one may only be slower than those behind it.
            let in_doubt = matches!(
                position.stage,
                Stage::Sent | Stage::Arrived | Stage::Waiting
            ) && message.phase() != Phase::Queued
                && !position.long
                && message.patience(cx) == Span::ZERO;
            if let Some(due) = message
                .sent
                .filter(|_| in_doubt)
                .map(|sent| sent.plus(wait).plus(REORDERING).max(cx.now))
            {
                let message = self.outbox.get_mut(idx)?;
                message.position.note_lost();
                message
                    .position
                    .get_mut()?
                    .note_overtaken(repair_time(wait));
                message.hastened = true;
                if position.stage == Stage::Waiting {
                    self.release(idx);
                }
                self.timers
                    .set(idx, self.timers.get(idx).map_or(due, |at| at.min(due)));
            }
            idx = position.before;
        }
        Some(())
    }

    /// The one message that is retried while many live ones have no proof. The path may only have paused, and hold them
    /// all. Spec BBR-8.
    fn scout(&self) -> Option<Idx> {
        let live = self.live.as_deref()?;
        let (_, oldest) = self.entry(self.state.first)?;
        let is_under_way = oldest.is_in_flight() || oldest.stage == Stage::Arrived;
        let is_in_doubt = self.state.in_flight.messages > FEW && !live.has_proven_retry;
        (is_under_way && is_in_doubt).then_some(self.state.first)
    }

    /// Until when a message's last copy may well be in a queue, if that is later than now. Spec FLW-11, FLW-12.
    pub(crate) fn on_its_way_until(&self, cx: &Context<'_>, idx: Idx) -> Option<Instant> {
        let (message, position) = self.entry(idx)?;
        let sent = message.sent?;
        if position.lost
            || message.repair_wait().is_some()
            || !matches!(position.stage, Stage::Sent | Stage::Arrived)
        {
            return None;
        }
        let overtaken = self.is_overtaken(message);
        if !overtaken && self.scout().is_some_and(|scout| scout != idx) {
            return Some(cx.now.plus(cx.config.retry_first));
        }
        let progress = self
            .state
            .last_proof
            .filter(|_| self.is_busy() && !overtaken);
        // Long messages may share the path byte by byte. A short one waits only for those before it.
        let long_blocks = match (position.long, overtaken) {
            (true, _) => self.state.long_blocks,
            (false, false) => self.state.long_blocks.min(position.long_blocks.into()),
            (false, true) => 0,
        };
        let transfer = self.state.window.transfer_time(long_blocks);
        let behind_others = progress.map(|at| at.plus(transfer.max(cx.config.retry_first)));
        let congested = if overtaken {
            Span::ZERO
        } else {
            usual_delay(cx).times(3)
        };
        Some(sent.plus(transfer.max(congested)))
            .max(behind_others)
            .filter(|until| *until > cx.now)
    }

    /// A message's wait has ended. Returns whether its retry has to wait for the window. Spec FLW-10, FLW-14.
    pub(crate) fn on_timeout(&mut self, cx: &Context<'_>, idx: Idx) -> bool {
        let Some((message, position)) = self.entry(idx) else {
            return false;
        };
        if !matches!(position.stage, Stage::Sent | Stage::Arrived) {
            return false;
        }
        // A relay's word is worth less than a later message's proof.
        let passed = message.state == MessageState::Passed
            && !self.is_overtaken(message)
            && message.repair_wait().is_none();
        if !position.lost && (passed || is_taken_by_recipient(cx, message)) {
            self.set_stage(idx, Stage::Arrived);
            self.wake(cx.now);
            return false;
        }
        // Its port may be closed, which says nothing about the path. Spec PRT-10.
        if self.live.is_none()
            && message
                .port
                .header()
                .is_some_and(|header| header.port != Port::default())
        {
            self.set_stage(
                idx,
                if message.sends < 2 {
                    Stage::Released
                } else {
                    Stage::Exempt
                },
            );
            self.wake(cx.now);
            return false;
        }
        let repaired = message.repair_wait().is_some();
        let is_overtaken = repaired || self.is_overtaken(message);
        let is_scout = !position.lost && self.scout() == Some(idx);
        let sent = message.sent.unwrap_or(cx.now);
        if position.long && !position.lost {
            self.state.window.forget_rate();
        }
        let is_limited = self.is_limited();
        match &mut self.live {
            Some(live) if is_overtaken => live.bbr.on_loss(cx.now, sent, position.bytes()),
            _ if !is_limited => {}
            Some(live) => live.bbr.on_silence(),
            None if repaired => self.state.window.on_overtaken(position.blocks()),
            None => self.note_loss(position),
        }
        // Later messages may fill the window while they are held back for this one.
        let waits = self.is_busy() && !repaired && !is_scout;
        self.set_stage(
            idx,
            if waits {
                Stage::Waiting
            } else {
                Stage::Released
            },
        );
        waits
    }

    /// A copy found no room. It waits for the window from now on, unless it is the last in flight:
    /// that one's retries find out when there is room again. Spec FLW-10.
    pub(crate) fn on_full(&mut self, now: Instant, idx: Idx) -> Option<()> {
        let (message, position) = self.entry(idx)?;
        if position.stage != Stage::Sent || message.phase() == Phase::Queued || !self.is_busy() {
            return None;
        }
        let sent = message.sent.unwrap_or(now);
        match &mut self.live {
            Some(live) => live.bbr.on_overflow(now, sent),
            None => self.note_loss(position),
        }
        if self.state.in_flight.messages < 2 {
            return None;
        }
        self.wait_again(idx);
        Some(())
    }

    /// The recipient says that it takes nothing until then.
    #[cfg(feature = "open")]
    pub(crate) const fn note_pause(&mut self, ends: Instant) {
        *self.paused_until = ends.plus(STALLED);
    }

    /// The recipient says that it has room again. Spec FLW-5.
    pub(crate) fn resume(&mut self, now: Instant) {
        let was_paused = now < *self.paused_until;
        *self.paused_until = (*self.paused_until).min(now.plus(STALLED));
        if !self.is_busy() {
            return;
        }
        let mut idx = self.state.first;
        while let Some((message, position)) = self.entry(idx) {
            // After a pause only a few are taken, and those have to be the oldest. Spec PAC-9.
            let is_refused = if was_paused {
                matches!(position.stage, Stage::Sent | Stage::Arrived)
            } else {
                position.stage == Stage::Sent && position.lost
            };
            if is_refused && message.phase() != Phase::Queued {
                self.wait_again(idx);
            }
            idx = position.after;
        }
        self.state.window.reopen();
        self.wake(now);
    }

    /// The window paces a refused message, so its wait need not double.
    fn wait_again(&mut self, idx: Idx) {
        if let Some(message) = self.outbox.get_mut(idx) {
            message.hastened = true;
        }
        self.set_stage(idx, Stage::Waiting);
    }

    fn note_loss(&mut self, position: Position) {
        self.state
            .window
            .on_loss(position.blocks(), self.state.in_flight.blocks);
    }

    /// Whether the recipient seems to be taking this queue, so that its messages need no custody. Spec FLW-15.
    pub(crate) fn is_moving(&self, cx: &Context<'_>) -> bool {
        let proofs_come = self
            .state
            .last_proof
            .is_some_and(|at| cx.now.since(at) < STALLED);
        let first = self.state.first;
        // A relay that has taken a copy and not passed it on has probably not found the recipient.
        let first_copy = self.entry(first).is_some_and(|(message, _)| {
            message.sends == 1 && message.state != MessageState::Relayed
        });
        let is_young = |(message, _): (&Message, _)| {
            cx.now.since(message.accepted) < usual_delay(cx).times(10)
        };
        let is_paused = self.live.is_none() && cx.now < *self.paused_until;
        is_paused
            || (proofs_come && self.is_busy())
            || self.entry(first).is_some_and(is_young)
            || (first_copy && self.on_its_way_until(cx, first).is_some())
    }

    /// The message to retry early because a new one is stuck behind it. Spec FLW-16.
    pub(crate) fn stalled_first(&self, cx: &Context<'_>) -> Option<Idx> {
        let first = self.state.first;
        let sent = self.entry(first)?.0.sent?;
        let stalled =
            cx.now.since(sent) > STALLED.times(2) && self.on_its_way_until(cx, first).is_none();
        stalled.then_some(first)
    }

    fn is_overtaken(&self, message: &Message) -> bool {
        message.sent <= self.state.newest_proven
    }

    pub(super) fn entry(&self, idx: Idx) -> Option<(&Message, Position)> {
        let message = self.outbox.get(idx)?;
        Some((message, *message.position.get()?))
    }
}
