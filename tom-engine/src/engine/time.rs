//! Wall time: what the driver's clock shows, and the corrected time that the node uses.

use tom_core::api::Input;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span, UnixTime};

use super::{Engine, Kind};
use crate::ports::HAS_STREAMS;

/// A jump of up to this many seconds is rounding or drift.
const MAX_DRIFT_SECS: u64 = 3;

/// Wall time less monotonic time, in seconds.
#[derive(Debug, Default)]
pub(super) struct WallClock(Option<i64>);

const fn offset(now: Instant, unix_ms: u64) -> i64 {
    (unix_ms / 1_000).cast_signed() - (now.as_millis() / 1_000).cast_signed()
}

impl<K: Keys> Engine<K> {
    /// Sets wall time, in milliseconds since 1970. Call it first, about once a minute, and when it has
    /// [jumped](Self::clock_has_jumped). Spec DRV-26.
    pub fn clock(&mut self, now: Instant, unix_ms: u64) {
        self.advance(now);
        self.wall = WallClock(Some(offset(self.now, unix_ms)));
        if let Some(noise) = &mut self.noise {
            noise.clock(self.now, unix_ms);
        }
        let (unix, error) = (UnixTime::from_secs(unix_ms / 1_000), Span::from_secs(1));
        self.feed_or_drain(|| Input::Clock { unix, error });
        if HAS_STREAMS {
            self.note_jump();
            self.limit_doubt();
        }
    }

    fn note_jump(&mut self) {
        if !self.jumps.note(self.time(), self.offset_in_use()) {
            return;
        }
        let (key, record) = (Kind::Jumps.only_key(), self.jumps.to_record());
        if record.is_empty() {
            self.unstore(key);
        } else {
            self.store(key, record);
        }
    }

    pub(crate) fn restore_jumps(&mut self, record: &[u8]) -> Option<()> {
        self.jumps.restore(record, self.time())
    }

    /// The time by which something that is kept for `life` is erased: [`time`](Self::time), without the jumps ahead
    /// that have lasted less than that. Spec DRV-38.
    pub(crate) fn steady_time(&self, life: Span) -> UnixTime {
        self.jumps.discount(self.time(), self.offset_in_use(), life)
    }

    /// The time that the node uses less monotonic time, in seconds.
    fn offset_in_use(&self) -> i64 {
        self.wall.0.unwrap_or(0) - self.node.clock_ahead()
    }

    /// Whether the wall clock was set since the last call of [`clock`](Self::clock).
    #[must_use]
    pub fn clock_has_jumped(&self, now: Instant, unix_ms: u64) -> bool {
        let jumped = |known: i64| known.abs_diff(offset(now, unix_ms)) > MAX_DRIFT_SECS;
        self.wall.0.is_some_and(jumped)
    }

    /// [`time`](Self::time) in milliseconds. Within a second it only shows which came first.
    pub(crate) fn unix_ms(&self) -> u64 {
        1_000 * self.time().as_secs() + self.now.as_millis() % 1_000
    }

    /// The wall time that the node uses. It differs from the driver's if the neighbours contradict that.
    #[must_use]
    pub fn time(&self) -> UnixTime {
        let unix = self.offset_in_use() - offset(self.now, 0);
        UnixTime::from_secs(u64::try_from(unix).unwrap_or(0))
    }
}
