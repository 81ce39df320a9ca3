//! The recent jumps of wall time. A clock that has jumped ahead may be set back, so it must erase nothing that elapsed
//! time would have kept. Spec DRV-38.

use alloc::vec::Vec;

use tom_core::time::{Span, UnixTime};

use crate::store_key::BadRecord;
use crate::wire::Reader;

/// A step of up to this many seconds is drift.
const MAX_DRIFT_SECS: i64 = 60;
/// Nothing is kept for longer, so an older jump no longer matters.
const REMEMBERED_SECS: u64 = 32 * 86_400;
/// The oldest makes room.
const MAX_JUMPS: usize = 16;

#[derive(Clone, Copy, Debug)]
struct Jump {
    /// When it happened, by the clock as it is now. Later steps move this too.
    at: u64,
    /// How far ahead, less what later steps have taken back.
    secs: u64,
}

#[derive(Debug, Default)]
pub(super) struct Jumps {
    /// Wall time less monotonic time, when it was last noted.
    offset: Option<i64>,
    /// Oldest first.
    ahead: Vec<Jump>,
}

impl Jumps {
    /// How far wall time has stepped since it was last noted.
    fn step(&self, offset: i64) -> i64 {
        let step = self.offset.map_or(0, |known| offset.saturating_sub(known));
        if (-MAX_DRIFT_SECS..=MAX_DRIFT_SECS).contains(&step) {
            0
        } else {
            step
        }
    }

    /// Returns whether its record has changed.
    pub(super) fn note(&mut self, time: UnixTime, offset: i64) -> bool {
        let step = self.step(offset);
        self.offset = Some(offset);
        let had = self.ahead.len();
        let mut back = step.min(0).unsigned_abs();
        for jump in self.ahead.iter_mut().rev() {
            let undone = back.min(jump.secs);
            back -= undone;
            jump.secs -= undone;
            jump.at = jump.at.saturating_add_signed(step);
        }
        let at = time.as_secs();
        self.ahead
            .retain(|jump| jump.secs > 0 && at.saturating_sub(jump.at) < REMEMBERED_SECS);
        if step > 0 {
            if self.ahead.len() >= MAX_JUMPS {
                self.ahead.remove(0);
            }
            let secs = step.unsigned_abs();
            self.ahead.push(Jump { at, secs });
        }
        step != 0 || self.ahead.len() != had
    }

    /// `time` without the jumps ahead of the last `span`.
    pub(super) fn discount(&self, time: UnixTime, offset: i64, span: Span) -> UnixTime {
        let time = time.as_secs();
        let unstepped = time.saturating_add_signed(self.step(offset).saturating_neg());
        let is_recent = |jump: &&Jump| unstepped.saturating_sub(jump.at) < span.as_secs();
        let recent = self.ahead.iter().filter(is_recent);
        let steady = recent.fold(unstepped, |time, jump| time.saturating_sub(jump.secs));
        UnixTime::from_secs(steady.min(time))
    }

    /// Empty if there is nothing to store.
    pub(super) fn to_record(&self) -> Vec<u8> {
        let numbers = self.ahead.iter().flat_map(|jump| [jump.at, jump.secs]);
        numbers.flat_map(u64::to_le_bytes).collect()
    }

    pub(super) fn restore(&mut self, record: &[u8], time: UnixTime) -> Result<(), BadRecord> {
        let mut reader = Reader(record);
        while !reader.is_empty() && self.ahead.len() < MAX_JUMPS {
            let at = reader.u64().ok_or(BadRecord)?;
            let secs = reader.u64().ok_or(BadRecord)?;
            // A jump that lies in the future was taken back while the node did not run.
            if at <= time.as_secs().saturating_add_signed(MAX_DRIFT_SECS) {
                self.ahead.push(Jump { at, secs });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_jump_makes_room() {
        let mut jumps = Jumps::default();
        let time = |offset: i64| UnixTime::from_secs(1_000_000 + offset.unsigned_abs());
        for offset in (0..=2_000).step_by(100) {
            jumps.note(time(offset), offset);
        }
        let steady = jumps.discount(time(2_000), 2_000, Span::from_secs(10));
        assert_eq!(steady, time(2_000 - 100 * MAX_JUMPS as i64));
    }
}
