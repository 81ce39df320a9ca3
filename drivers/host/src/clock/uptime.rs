//! The monotonic clock as all processes of one boot share it, where only the standard library can read it.

use std::time::{Duration, Instant};

/// The whole seconds from the clock's origin to an instant. The standard library only tells whether an instant exists,
/// so this is a binary search for the earliest.
fn secs_since_origin(at: Instant) -> u64 {
    (0..u64::BITS).rev().fold(0, |secs, bit| {
        let more = secs | 1 << bit;
        let exists = at.checked_sub(Duration::from_secs(more)).is_some();
        if exists { more } else { secs }
    })
}

/// An instant, in a form that another process can compare with its own.
#[derive(Clone, Copy, Debug)]
pub(super) struct Uptime {
    /// The standard library may put the origin far before the boot, and another version of it elsewhere.
    pub(super) era: u32,
    pub(super) secs: u32,
}

impl Uptime {
    pub(super) fn of(at: Instant) -> Self {
        let secs = secs_since_origin(at);
        Self {
            era: (secs >> 32) as u32,
            secs: secs as u32,
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use rustix::time::{ClockId, clock_gettime};

    use super::*;

    // Covers: DRV-31
    #[test]
    #[expect(clippy::disallowed_methods, reason = "it tests how that is read")]
    fn it_counts_the_seconds_of_the_systems_own_clock() {
        let before = clock_gettime(ClockId::Monotonic).tv_sec;
        let at = Instant::now();
        let after = clock_gettime(ClockId::Monotonic).tv_sec;
        let (first, later) = (Uptime::of(at), Uptime::of(at + Duration::from_secs(90)));
        assert!((before..=after).contains(&first.secs.into()));
        assert_eq!((later.era, later.secs), (first.era, first.secs + 90));
    }
}
