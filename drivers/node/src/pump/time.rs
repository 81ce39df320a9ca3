//! Wall time: what this machine's clock shows, and the corrected time that the engine uses.

use tom_core::api::Input;
use tom_core::time::{Span, UnixTime};
use tom_host::clock;

use super::Pump;

/// A jump of up to this many seconds is rounding or drift.
const STEP: u64 = 3;

/// The wall clock as the engine knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Wall {
    /// Wall time less monotonic time, in seconds.
    offset: i64,
    /// The last logged offset ahead of the neighbours' clocks, in seconds.
    ahead: i64,
}

impl Pump {
    pub(crate) fn feed_wall_clock(&mut self) {
        self.media.clock(self.now, clock::unix_ms());
        self.feed_clock(clock::unix());
    }

    /// Tells the engine and the store if this machine's clock was set.
    pub(super) fn notice_clock_step(&mut self) {
        let offset = clock::unix().as_secs().cast_signed() - self.uptime();
        if self
            .wall
            .is_some_and(|wall| wall.offset.abs_diff(offset) > STEP)
        {
            tracing::info!("wall time was stepped");
            self.feed_wall_clock();
            self.sync_store_time();
        }
    }

    /// Tells the engine what time it is by this machine's clock.
    pub(super) fn feed_clock(&mut self, unix: UnixTime) {
        let offset = unix.as_secs().cast_signed() - self.uptime();
        let ahead = self.wall.map_or(0, |wall| wall.ahead);
        self.wall = Some(Wall { offset, ahead });
        self.input(Input::Clock {
            unix,
            error: Span::from_secs(1),
        });
    }

    fn uptime(&self) -> i64 {
        (self.now.as_millis() / 1_000).cast_signed()
    }

    /// The time that the engine uses.
    pub(super) fn time(&self) -> UnixTime {
        let offset = self.wall.map_or(0, |wall| wall.offset);
        let unix = offset + self.uptime() - self.node.clock_ahead();
        UnixTime::from_secs(u64::try_from(unix).unwrap_or(0))
    }

    /// Says in the log that this machine's clock is wrong, once it is known.
    pub(super) fn log_clock_error(&mut self) {
        let ahead = self.node.clock_ahead();
        let Some(wall) = &mut self.wall else { return };
        if ahead.abs_diff(wall.ahead) <= 60 {
            return;
        }
        wall.ahead = ahead;
        match ahead {
            0 => tracing::info!("this machine's clock agrees with the neighbours' again"),
            1.. => tracing::warn!(
                "this machine's clock is {ahead} s ahead of the neighbours'; set it right"
            ),
            _ => tracing::warn!(
                "this machine's clock is {} s behind the neighbours'; set it right",
                ahead.unsigned_abs()
            ),
        }
    }
}
