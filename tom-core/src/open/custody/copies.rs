//! How many holders a message needs. Spec CUS-4.

use super::{ASKED, Tables};

/// The minimum number of holders per message.
const LEAST: usize = 3;
/// The fixed-point value of 100 %.
const WHOLE: u32 = 1 << 16;
/// The initial estimate of the share of holders that are alive.
pub(super) const AT_FIRST: u32 = WHOLE / 10 * 9;

impl Tables<'_> {
    /// Updates the moving average of live holders, with weight 1/16.
    pub(crate) fn saw(&mut self, alive: bool) {
        let old = self.state.alive;
        let new = old - old / 16 + if alive { WHOLE / 16 } else { 0 };
        self.state.alive = new.min(WHOLE);
    }

    /// How many holders keep the chance of losing a message at 1 in 500 or less.
    pub(crate) fn copies(&self) -> usize {
        let gone = u64::from(WHOLE - self.state.alive);
        let whole = u64::from(WHOLE);
        let mut all_gone = whole;
        for copies in 1..ASKED {
            all_gone = all_gone * gone / whole;
            if all_gone * 500 <= whole && copies >= LEAST {
                return copies;
            }
        }
        ASKED
    }
}
