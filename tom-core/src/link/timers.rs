//! Combining optional deadlines.

use crate::time::Instant;

/// The earlier of two optional deadlines. `Option::min` would be wrong, because it prefers `None`.
pub(super) fn sooner(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        (a, None) => a,
        (None, b) => b,
    }
}
