//! Tells on standard error how far a long run has come.

use std::time::{Duration, Instant};

use crate::output::remark;
use crate::run::now;

/// The time between two lines. A shorter run prints none.
const INTERVAL: Duration = Duration::from_secs(3);

/// When the last line was printed.
pub(super) struct Progress {
    last: Instant,
}

impl Progress {
    pub(super) fn start() -> Self {
        Self { last: now() }
    }

    /// Prints the line if one is due.
    pub(super) fn report(&mut self, line: impl FnOnce() -> String) {
        if self.is_due(now()) {
            remark!("{}", line());
        }
    }

    fn is_due(&mut self, now: Instant) -> bool {
        let is_due = now.duration_since(self.last) >= INTERVAL;
        if is_due {
            self.last = now;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_due_once_in_each_interval() {
        let mut progress = Progress::start();
        let start = progress.last;
        let due = [1, 3, 4, 6].map(|seconds| progress.is_due(start + Duration::from_secs(seconds)));
        assert_eq!(due, [false, true, false, true]);
    }
}
