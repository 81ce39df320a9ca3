//! A place with more envelopes than a link, a holder or a recipient takes at once. Spec: flow, "Mail".

use super::timers::TURN;
use super::{Custody, Place};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Queue};
use crate::policy::backoff;
use crate::time::{Instant, Span};

/// An envelope counts as one unit, and one more for each so many bytes.
const UNIT_BYTES: u32 = 8_192;
/// A round asks the ring about so many units in each step. Spec FLW-21.
pub(super) const ROUND_UNITS: u32 = 32;
pub(super) const ROUND_STEP: Span = Span::from_millis(50);
/// After the last step, what is still missing is asked about again this soon.
pub(super) const ASK_AGAIN: Span = Span::from_secs(1);
/// A hand-over stays within a computer's budget for the 0-RTT messages of one link. Spec FLW-22, SES-9.
const HAND_OVER_FIRST: u32 = 48;
const HAND_OVER_UNITS: u32 = 16;
const HAND_OVER_STEP: Span = Span::from_millis(80);
const FIRST_REST: Span = Span::from_secs(1);

pub(super) const fn units(len: u32) -> u32 {
    1 + len / UNIT_BYTES
}

/// The progress of a hand-over.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    /// The units that may leave before the next step.
    left: u32,
    /// Whether it has had to wait for a step, and whether a proof has come since it began.
    paced: bool,
    moved: bool,
}

impl Pace {
    pub(super) const FRESH: Self = Self {
        left: HAND_OVER_FIRST,
        paced: false,
        moved: false,
    };

    pub(super) const fn is_spent(self) -> bool {
        self.left == 0
    }

    pub(super) const fn spend(&mut self, len: u32) {
        self.left = self.left.saturating_sub(units(len));
    }

    pub(super) const fn note_proof(&mut self) {
        self.moved = true;
    }

    /// Begins the next hand-over. Returns whether the last one was long and has brought proofs.
    pub(super) const fn restart(&mut self) -> bool {
        let old = core::mem::replace(self, Self::FRESH);
        // The recipient's budget has not refilled.
        if old.paced {
            self.left = HAND_OVER_UNITS;
        }
        old.paced && old.moved
    }
}

/// An envelope that found no room is left out of the next hand-overs. Otherwise a recipient that takes one message a
/// minute would decrypt all the others again and again, and the mail behind them would wait. Spec FLW-36.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Rest {
    refusals: u32,
    pub(super) until: Instant,
}

impl Rest {
    pub(super) fn note_refusal(&mut self, now: Instant) {
        // One hand-over counts once, however many NACKs come.
        if self.until <= now {
            self.until = now.plus(backoff(FIRST_REST, TURN, 2 * self.refusals + 1));
            self.refusals += 1;
        }
    }
}

impl Place {
    /// Whether its rounds are paced, and go on when it grows.
    pub(super) const fn is_large(&self, cx: &Context<'_>) -> bool {
        cx.config.has_windows() && self.count + (self.short + self.long) / UNIT_BYTES > ROUND_UNITS
    }
}

pub(super) fn pause_hand_over(custody: &mut Custody<'_>, cx: &Context<'_>, idx: Idx) {
    if custody.paces.get(idx).is_none() {
        custody.paces.set(idx, cx.now.plus(HAND_OVER_STEP));
    }
}

pub(super) fn continue_hand_over(
    custody: &mut Custody<'_>,
    cx: &mut Context<'_>,
    idx: Idx,
) -> Option<()> {
    custody.paces.clear(idx);
    let place = custody.places.get_mut(idx)?;
    place.pace.left = place.pace.left.max(HAND_OVER_UNITS);
    place.pace.paced = true;
    cx.out
        .push(place.over?, Queue::Bulk, CustodyJob::HandOver(place.place));
    Some(())
}
