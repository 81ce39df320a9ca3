//! Exponential backoff with jitter.

use tom_core::entropy::Drbg;
use tom_core::time::Span;

/// The wait after the first failure.
pub(super) const FIRST_WAIT: Span = Span::from_millis(200);

/// The backoff of one peer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Backoff {
    wait: Span,
    longest: Span,
}

impl Backoff {
    pub(super) const fn up_to(longest: Span) -> Self {
        Self::between(FIRST_WAIT, longest)
    }

    pub(super) const fn between(first: Span, longest: Span) -> Self {
        Self {
            wait: first,
            longest,
        }
    }

    /// The next wait; the one after is twice as long.
    pub(super) fn next(&mut self, rng: &mut Drbg) -> Span {
        let wait = jitter(self.wait, rng);
        self.wait = self.wait.times(2).min(self.longest);
        wait
    }
}

/// Between half and all of the wait, so that nodes that lost the same neighbour do not retry in step.
pub(super) fn jitter(wait: Span, rng: &mut Drbg) -> Span {
    let millis = wait.as_millis();
    Span::from_millis(millis - rng.below((millis / 2).max(1)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::rng;

    #[test]
    fn waits_double_to_the_longest_and_are_spread() {
        let (longest, rng) = (Span::from_secs(30), &mut rng());
        let (mut backoff, mut due) = (Backoff::up_to(longest), FIRST_WAIT);
        for _ in 0..12 {
            let wait = backoff.next(rng);
            assert!(wait <= due && wait.times(2) >= due, "{wait:?} of {due:?}");
            due = due.times(2).min(longest);
        }
        assert_eq!(due, longest);
        assert_ne!(jitter(longest, rng), jitter(longest, rng));
    }
}
