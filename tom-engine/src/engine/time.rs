//! Wall time: what the driver's clock shows, and the corrected time that the node uses.

use tom_core::api::Input;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span, UnixTime};

use super::Engine;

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
        let unix = self.wall.0.unwrap_or(0) - offset(self.now, 0) - self.node.clock_ahead();
        UnixTime::from_secs(u64::try_from(unix).unwrap_or(0))
    }
}
