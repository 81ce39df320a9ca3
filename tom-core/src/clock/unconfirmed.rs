//! How much of the node's time only its own clock vouches for. Spec: conventions, "A time that is not confirmed".

use crate::config::MAX_LIFE;
use crate::time::Instant;

/// The seconds by which wall time has moved ahead without a witness.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Unconfirmed {
    /// Between the node's runs. The expiries of restored messages have not moved with it.
    pub while_off: u64,
    /// In steps that the node has seen.
    pub stepped: u64,
}

impl Unconfirmed {
    /// Both together.
    #[must_use]
    pub const fn secs(self) -> u64 {
        self.while_off.saturating_add(self.stepped)
    }
}

/// An [`Unconfirmed`] that lapses. Seconds in 32 bits keep an idle node small.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Doubt {
    while_off: u32,
    stepped: u32,
    /// On the monotonic clock. All that the node had before has by then lived its longest life, whatever the time is.
    lapses: u32,
    /// Whether a step ahead in this run has corrected the time.
    has_caught_up: bool,
}

fn short(secs: u64) -> u32 {
    u32::try_from(secs).unwrap_or(u32::MAX)
}

impl Doubt {
    pub(super) fn new(now: Instant, amount: Unconfirmed) -> Self {
        Self {
            while_off: short(amount.while_off),
            stepped: short(amount.stepped),
            lapses: short(now.plus(MAX_LIFE).as_secs()),
            has_caught_up: false,
        }
    }

    pub(super) fn amount(&self, now: Instant) -> Unconfirmed {
        if now.as_secs() < self.lapses.into() {
            Unconfirmed {
                while_off: self.while_off.into(),
                stepped: self.stepped.into(),
            }
        } else {
            Unconfirmed::default()
        }
    }

    pub(super) fn may_have_stood_still(&self, now: Instant) -> bool {
        self.amount(now).secs() > 0 && !self.has_caught_up
    }

    /// Returns the seconds that this step takes back of the time that seemed to pass while the node was off.
    pub(super) fn note_step(&mut self, now: Instant, by: i64) -> u64 {
        let mut amount = self.amount(now);
        let secs = by.unsigned_abs();
        if by > 0 {
            amount.stepped = amount.stepped.saturating_add(secs);
            *self = Self::new(now, amount);
            self.has_caught_up = true;
            return 0;
        }
        let taken_back = secs.saturating_sub(amount.stepped).min(amount.while_off);
        amount.stepped = amount.stepped.saturating_sub(secs);
        amount.while_off -= taken_back;
        (self.while_off, self.stepped) = (short(amount.while_off), short(amount.stepped));
        taken_back
    }
}
