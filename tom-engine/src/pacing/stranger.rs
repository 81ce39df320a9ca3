//! What one stranger owes, and when its next message may come. Spec PAC-1 to PAC-6.

use tom_core::time::{Instant, Span};

/// At this debt a message costs [`MINUTE`].
const SCALE: u64 = 1_024;
const MINUTE: Span = Span::from_secs(60);
/// Others' debts must not shut an honest newcomer out.
const MAX_SURCHARGE: u64 = 16;
/// At this debt a message costs years. The limit only keeps the arithmetic in range.
const MAX_PRICED_DEBT: u64 = 32 * SCALE;
const PASSES_PER_MESSAGE: u16 = 16;
/// A message of a sender that keeps this pace never costs more. Spec PAC-10.
const STEADY_MS: i64 = 50_000;
/// How far a new sender may be ahead of that pace, and how much of a silence it can make up for.
const FIRST_SLACK_MS: i64 = 3_600_000;
const MAX_SLACK_MS: i64 = 24 * FIRST_SLACK_MS;
/// Each pause costs two notices.
const LEAST_PAUSE: Span = Span::from_secs(10);

#[derive(Clone, Copy, Debug)]
pub(super) struct Stranger {
    pub(super) debt: u32,
    /// Its credit after its last message.
    credit_ms: u64,
    /// How far it was behind the steady pace then. A flood makes this negative.
    slack_ms: i64,
    last_message: Instant,
    pub(super) passes: u16,
    passes_lapse: Instant,
    pub(super) pause: Option<Pause>,
    /// When its last pause ended.
    pub(super) resumed: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Pause {
    pub(super) ends: Instant,
    pub(super) is_told: bool,
}

impl Stranger {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            debt: 0,
            credit_ms: MINUTE.as_millis(),
            slack_ms: FIRST_SLACK_MS,
            last_message: now,
            passes: 0,
            passes_lapse: now,
            pause: None,
            resumed: None,
        }
    }

    /// What its next message costs. `total` is the sum of all debts.
    pub(super) fn cost_ms(&self, now: Instant, total: u64) -> u64 {
        let price = self.price_ms(total);
        if self.slack_ms_at(now) < 0 {
            price
        } else {
            price.min(STEADY_MS.unsigned_abs())
        }
    }

    fn slack_ms_at(&self, now: Instant) -> i64 {
        let silence = now.since(self.last_message).as_millis();
        let slack = self.slack_ms.saturating_add_unsigned(silence);
        slack.min(MAX_SLACK_MS)
    }

    pub(super) const fn forget_pace(&mut self) {
        self.slack_ms = FIRST_SLACK_MS;
    }

    /// Spec PAC-3.
    fn price_ms(&self, total: u64) -> u64 {
        let own = u64::from(self.debt);
        let others = total.saturating_sub(own);
        let factor = (SCALE + others).min(MAX_SURCHARGE * SCALE);
        let priced = (own * factor / SCALE).min(MAX_PRICED_DEBT);
        priced.pow(4) / SCALE.pow(2) * MINUTE.as_millis() / SCALE.pow(2)
    }

    const fn credit_ms_at(&self, now: Instant) -> u64 {
        self.credit_ms
            .saturating_add(now.since(self.last_message).as_millis())
    }

    fn has_pass(&self, now: Instant) -> bool {
        self.passes > 0 && now < self.passes_lapse
    }

    /// How long it still has to wait for its next message.
    pub(super) fn wait(&self, now: Instant, total: u64) -> Span {
        if self.has_pass(now) {
            return Span::ZERO;
        }
        let credit = self.credit_ms_at(now);
        let until_paid = self.price_ms(total).saturating_sub(credit);
        let ahead = self.slack_ms_at(now).min(0).unsigned_abs();
        let until_steady = ahead.max(STEADY_MS.unsigned_abs().saturating_sub(credit));
        Span::from_millis(until_paid.min(until_steady))
    }

    /// Returns whether a pause begins.
    pub(super) fn pause_if_short(&mut self, now: Instant, total: u64) -> bool {
        let wait = self.wait(now, total);
        let begins = self.pause.is_none() && wait > Span::ZERO;
        if begins {
            let ends = now.plus(wait.max(LEAST_PAUSE));
            self.pause = Some(Pause {
                ends,
                is_told: false,
            });
        }
        begins
    }

    pub(super) fn shorten_pause(&mut self, ends: Instant) {
        if let Some(pause) = &mut self.pause {
            pause.ends = pause.ends.min(ends);
        }
    }

    pub(super) fn charge(&mut self, now: Instant, total: u64) {
        if self.has_pass(now) {
            self.passes -= 1;
        } else {
            let cost = self.cost_ms(now, total);
            let left = self.credit_ms_at(now).saturating_sub(cost);
            self.credit_ms = left.min(MINUTE.as_millis());
            self.slack_ms = self.slack_ms_at(now) - STEADY_MS;
            self.last_message = now;
        }
        self.debt = self.debt.saturating_add(1);
    }

    pub(super) fn give_passes(&mut self, now: Instant) {
        if !self.has_pass(now) {
            self.passes = 0;
        }
        self.passes = self.passes.saturating_add(PASSES_PER_MESSAGE);
        self.passes_lapse = now.plus(MINUTE);
        self.shorten_pause(now);
    }
}
