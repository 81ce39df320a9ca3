//! Wall time: what the driver's clock shows, and the corrected time that the node uses.

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};

use super::Base;
use crate::store_key::{BadRecord, Kind};

/// A jump of up to this many seconds is rounding or drift.
const MAX_DRIFT_SECS: u64 = 3;

/// Wall time less monotonic time, in seconds.
const fn offset(now: Instant, unix_ms: u64) -> i64 {
    (unix_ms / 1_000).cast_signed() - (now.as_millis() / 1_000).cast_signed()
}

impl<K: Keys> Base<K> {
    pub(crate) fn advance(&mut self, now: Instant) {
        self.now = self.now.max(now);
    }

    pub(crate) const fn set_wall_clock(&mut self, unix_ms: u64) {
        self.wall_offset = Some(offset(self.now, unix_ms));
    }

    pub(crate) fn wall_clock_has_jumped(&self, now: Instant, unix_ms: u64) -> bool {
        let has_jumped = |known: i64| known.abs_diff(offset(now, unix_ms)) > MAX_DRIFT_SECS;
        self.wall_offset.is_some_and(has_jumped)
    }

    /// What the driver's wall clock shows, within a second, whatever the neighbours say.
    pub(crate) fn wall_clock_ms(&self) -> u64 {
        let offset_ms = self.wall_offset.unwrap_or(0).saturating_mul(1_000);
        self.now.as_millis().saturating_add_signed(offset_ms)
    }

    /// The time that the node uses less monotonic time, in seconds.
    fn offset_in_use(&self) -> i64 {
        self.wall_offset.unwrap_or(0) - self.node.clock_ahead()
    }

    /// The wall time that the node uses. It differs from the driver's if the neighbours contradict that.
    pub(crate) fn time(&self) -> UnixTime {
        let unix = self.offset_in_use() - offset(self.now, 0);
        UnixTime::from_secs(u64::try_from(unix).unwrap_or(0))
    }

    /// The time by which something that is kept for `life` is erased: [`time`](Self::time), without the jumps ahead
    /// that have lasted less than that. Spec DRV-38.
    pub(crate) fn steady_time(&self, life: Span) -> UnixTime {
        self.jumps.discount(self.time(), self.offset_in_use(), life)
    }

    /// When a message with this expiry was written. Most messages live for as long as they can.
    /// Those of a small device seldom do, and it sends them at once.
    pub(crate) fn written(&mut self, from: &PublicKey, ends: UnixTime) -> UnixTime {
        if self.node.is_small_device(from) {
            return ends.min(self.time());
        }
        let lifetime = self.node.settings().max_lifetime().as_secs();
        UnixTime::from_secs(ends.as_secs().saturating_sub(lifetime)).min(self.time())
    }

    /// Call it once the core has had the clock, which it may correct.
    pub(crate) fn note_jump(&mut self) {
        if !self.jumps.note(self.time(), self.offset_in_use()) {
            return;
        }
        let key = Kind::Jumps.only_key();
        let record = self.jumps.to_record();
        if record.is_empty() {
            self.outputs.unstore(key);
        } else {
            self.outputs.store(key, record);
        }
    }

    pub(crate) fn restore_jumps(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        self.jumps.restore(record, self.time())
    }
}
