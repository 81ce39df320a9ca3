//! Keeps a line's cells to its speed, so that no queue below it fills. Spec: carriers, "Pace".

use tom_core::time::Instant;

/// A cell may leave this long before the line is free, which covers a late timer.
const LEAD_MICROS: u64 = 20_000;

#[derive(Debug, Default)]
pub(super) struct Pacer {
    /// When the last cell will have left.
    idle_micros: u64,
}

impl Pacer {
    /// When the next cell may be given to the driver.
    pub(super) const fn free_at(&self) -> Instant {
        Instant::from_millis(self.idle_micros.saturating_sub(LEAD_MICROS) / 1_000)
    }

    pub(super) const fn has_paused(&self, now: Instant) -> bool {
        self.idle_micros / 1_000 <= now.as_millis()
    }

    pub(super) fn note_sent(&mut self, now: Instant, len: usize, bytes_per_second: Option<u32>) {
        let micros = bytes_per_second.map_or(0, |speed| 1_000_000 * len as u64 / u64::from(speed));
        let begins = self.idle_micros.max(now.as_millis().saturating_mul(1_000));
        self.idle_micros = begins.saturating_add(micros);
    }
}
