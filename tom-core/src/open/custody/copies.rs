//! How many holders a message needs. Spec CUS-4.

use super::{ASKED, Tables};

/// Holders each message has at least.
const LEAST: usize = 3;
/// A share of holders, in parts of this.
const WHOLE: u32 = 1 << 16;
/// What a node takes to be found alive before it has seen any.
pub(super) const AT_FIRST: u32 = WHOLE / 10 * 9;

impl Tables<'_> {
    /// A holder was found alive, or was not: the last sixteen count most.
    pub(crate) fn saw(&mut self, alive: bool) {
        let old = self.state.alive;
        let new = old - old / 16 + if alive { WHOLE / 16 } else { 0 };
        self.state.alive = new.min(WHOLE);
    }

    /// How many holders a message needs so that one of 500 is lost at most.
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
