//! Exponential backoff with jitter.

use std::time::Duration;

use tom_host::random;

/// The wait after the first failure.
pub(crate) const FIRST: Duration = Duration::from_millis(200);
/// The longest wait of a node that has no link.
pub(crate) const LONGEST: Duration = Duration::from_secs(30);

/// The backoff of one source.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backoff {
    due: Duration,
    longest: Duration,
}

impl Default for Backoff {
    fn default() -> Self {
        Self::up_to(LONGEST)
    }
}

impl Backoff {
    /// A backoff with this maximum wait.
    pub(crate) fn up_to(longest: Duration) -> Self {
        Self {
            due: FIRST,
            longest,
        }
    }

    /// The next wait; the one after is twice as long.
    pub(crate) fn next(&mut self) -> Duration {
        let wait = jitter(self.due);
        self.due = self.due.saturating_mul(2).min(self.longest);
        wait
    }
}

/// Between half and all of the wait, so that nodes that lost the same neighbour do not retry in step.
pub(crate) fn jitter(due: Duration) -> Duration {
    // Without randomness, retrying in step is still better than not retrying.
    let chance = random::<4>().map_or(0, u32::from_le_bytes);
    let half = u64::try_from(due.as_micros()).unwrap_or(u64::MAX) / 2;
    due - Duration::from_micros(u64::from(chance) % half.max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_to_the_longest_and_are_spread() {
        let mut backoff = Backoff::default();
        let mut due = FIRST;
        for _ in 0..12 {
            let wait = backoff.next();
            assert!(wait <= due && wait >= due / 2, "{wait:?} of {due:?}");
            due = (due * 2).min(LONGEST);
        }
        assert_eq!(due, LONGEST);
        let waits: std::collections::BTreeSet<_> = (0..8).map(|_| jitter(LONGEST)).collect();
        assert!(waits.len() > 1);
    }
}
