//! When a copy in flight counts as lost. Spec: flow, "Waits".

use super::queue::{Position, SendQueue, Stage};
use super::window::Sample;
use crate::api::MessageState;
use crate::bounded::Idx;
use crate::context::Context;
use crate::delivery::{Message, Settled};
use crate::time::{Instant, Span};

/// How many older messages a proof looks at. Those that are proven have left the queue, so usually there is none.
const LOOK_BACK: u32 = 64;
/// Copies may overtake each other by this much, beyond a round trip.
const REORDERING: Span = Span::from_millis(10);
/// A queue whose last proof is older has stalled.
const STALLED: Span = Span::from_secs(5);

fn is_taken_by_recipient(cx: &Context<'_>, message: &Message) -> bool {
    let is_direct = |at| {
        cx.out
            .link_is(at, |link| link.handle == message.contact.handle)
    };
    message.taken && message.link.is_some_and(is_direct)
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
            let sample = round_trip.map(|round_trip| Sample {
                round_trip,
                long_blocks: if old.long { old.long_blocks.into() } else { 0 },
            });
            let limiting = self.first_waiting().is_some();
            self.state.window.on_proof(old.blocks(), sample, limiting);
        }
        if let Some(round_trip) = round_trip.filter(|_| self.is_busy()) {
            self.repeat_overtaken(cx, old.before, round_trip);
        }
        self.remove(cx, old);
    }

    /// Spec FLW-13.
    fn repeat_overtaken(&mut self, cx: &Context<'_>, mut idx: Idx, round_trip: Span) {
        let left = Instant::from_millis(cx.now.as_millis().saturating_sub(round_trip.as_millis()));
        self.state.newest_proven = self.state.newest_proven.max(Some(left));
        for _ in 0..LOOK_BACK {
            let Some((message, position)) = self.entry(idx) else {
                return;
            };
            // After the recipient's TAKEN the proof may be lost, or only late. That is worth a short copy.
            let in_doubt = matches!(position.stage, Stage::Sent | Stage::Arrived)
                && !message.queued
                && (position.lost || !position.long || !is_taken_by_recipient(cx, message));
            if let Some(sent) = message.sent.filter(|sent| in_doubt && *sent <= left) {
                let factor = 1 << message.sends.saturating_sub(1).min(6);
                let due = sent
                    .plus(round_trip.times(2 * factor))
                    .plus(REORDERING.times(factor));
                if self.timers.get(idx).is_some_and(|at| due < at) {
                    self.timers.set(idx, due.max(cx.now));
                }
            }
            idx = position.before;
        }
    }

    /// Until when a message's last copy may well be in a queue, if that is later than now. Spec FLW-11, FLW-12.
    pub(crate) fn on_its_way_until(&self, cx: &Context<'_>, idx: Idx) -> Option<Instant> {
        let (message, position) = self.entry(idx)?;
        let sent = message.sent?;
        if position.lost || !matches!(position.stage, Stage::Sent | Stage::Arrived) {
            return None;
        }
        let overtaken = self.is_overtaken(message);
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
        Some(sent.plus(transfer))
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
        let passed = message.state == MessageState::Passed && !self.is_overtaken(message);
        if !position.lost && (passed || is_taken_by_recipient(cx, message)) {
            self.set_stage(idx, Stage::Arrived);
            self.wake(cx.now);
            return false;
        }
        if position.long && !position.lost {
            self.state.window.forget_rate();
        }
        if self.first_waiting().is_some() {
            self.note_loss(position);
        }
        let waits = self.is_busy();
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
    pub(crate) fn on_full(&mut self, idx: Idx) -> Option<()> {
        let (message, position) = self.entry(idx)?;
        if position.stage != Stage::Sent || message.queued || !self.is_busy() {
            return None;
        }
        self.note_loss(position);
        if self.state.in_flight.messages < 2 {
            return None;
        }
        self.wait_again(idx);
        Some(())
    }

    /// The recipient says that it has room again. Spec FLW-5.
    pub(crate) fn resume(&mut self, now: Instant) {
        if !self.is_busy() {
            return;
        }
        let mut idx = self.state.first;
        while let Some((message, position)) = self.entry(idx) {
            if position.stage == Stage::Sent && position.lost && !message.queued {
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
        let first_copy = self
            .entry(first)
            .is_some_and(|(message, _)| message.sends == 1);
        (proofs_come && self.is_busy())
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

    fn entry(&self, idx: Idx) -> Option<(&Message, Position)> {
        let message = self.outbox.get(idx)?;
        Some((message, *message.position.get()?))
    }
}
