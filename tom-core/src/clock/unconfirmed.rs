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

/// An [`Unconfirmed`] that lapses.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Doubt {
    amount: Unconfirmed,
    /// All that the node had before has by then lived its longest life, whatever the time is.
    lapses: Instant,
}

impl Doubt {
    pub(super) const fn new(now: Instant, amount: Unconfirmed) -> Self {
        Self {
            amount,
            lapses: now.plus(MAX_LIFE),
        }
    }

    pub(super) fn amount(&self, now: Instant) -> Unconfirmed {
        if now < self.lapses {
            self.amount
        } else {
            Unconfirmed::default()
        }
    }

    /// Returns the seconds that this step takes back of the time that seemed to pass while the node was off.
    pub(super) fn note_step(&mut self, now: Instant, by: i64) -> u64 {
        let mut amount = self.amount(now);
        let secs = by.unsigned_abs();
        if by > 0 {
            amount.stepped = amount.stepped.saturating_add(secs);
            *self = Self::new(now, amount);
            return 0;
        }
        let taken_back = secs.saturating_sub(amount.stepped).min(amount.while_off);
        amount.stepped = amount.stepped.saturating_sub(secs);
        amount.while_off -= taken_back;
        self.amount = amount;
        taken_back
    }
}
