//! Real time, which a device does not let the suite control.
#![expect(clippy::disallowed_methods, reason = "this is the tester's clock")]

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

pub(super) const SECOND: Duration = Duration::from_secs(1);

pub(super) fn now() -> Instant {
    Instant::now()
}

/// Wall time. Each value is above the last, as INITs need. Spec NLK-29.
pub(super) fn unix_ms() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    NEXT.fetch_max(
        wall.unwrap_or_default().as_millis() as u64,
        Ordering::Relaxed,
    );
    NEXT.fetch_add(1, Ordering::Relaxed)
}
