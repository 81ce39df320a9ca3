//! Puts one publisher's publications in order, and counts those that are lost. Spec TOP-14, TOP-15.
//!
//! It is a reorder buffer like RTP's: a publication waits for those with lower numbers, but only for a while.

use tom_core::entropy::Drbg;
use tom_core::time::{Instant, Span};

use super::feed::Feed;
use crate::sorted::SortedMap;
use crate::wire::roster::ShortId;
use crate::wire::topic::{Number, Run};

const MAX_COUNT: u32 = (1 << 24) - 1;
/// A peer's core repeats a frame for this long.
const GAP_WAIT: Span = Span::from_secs(5);
/// A replay takes a HAVE, the graft wait, and a GRAFT with its answer.
const REPLAY_WAIT: Span = Span::from_secs(1);

/// The number of this node's next publication.
pub(super) fn number_after(last: Option<Number>, rng: &mut Drbg) -> Number {
    match last {
        Some(Number { run, count }) if count < MAX_COUNT => Number {
            run,
            count: count + 1,
        },
        _ => Number {
            run: rng.array(),
            count: 0,
        },
    }
}

/// What says when a publication was made.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stamp {
    pub(super) number: Number,
    pub(super) expiry: u32,
}

#[derive(Debug)]
struct Held {
    id: ShortId,
    since: Instant,
}

#[derive(Debug, Default)]
pub(super) struct Sequence {
    run: Option<Run>,
    earlier_run: Option<Run>,
    /// The count that is due. It is unknown until the first of a new publisher has been released.
    next: Option<u32>,
    held: SortedMap<u32, Held>,
    /// When the last one came that was due. While a gap closes, the wait begins anew.
    advanced: Instant,
    latest_expiry: u32,
    /// Those with a lower count, and those of other runs up to this expiry, may have been evicted.
    evicted_below: u32,
    evicted_expiry: u32,
}

impl Sequence {
    /// Releases a new publication to the feed, or holds it back. Waits count from `since`.
    pub(super) fn take(&mut self, id: ShortId, stamp: Stamp, since: Instant, feed: &mut Feed) {
        let is_older = stamp.expiry < self.latest_expiry;
        let is_newer = stamp.expiry > self.latest_expiry;
        self.latest_expiry = self.latest_expiry.max(stamp.expiry);
        let Number { run, count } = stamp.number;
        if self.run != Some(run) {
            if is_older || !is_newer && count > 0 {
                return feed.push(id, true);
            }
            self.begin(run, feed);
        }
        if self.next.is_some_and(|next| count < next) || self.held.contains_key(&count) {
            return feed.push(id, true);
        }
        self.held.insert(count, Held { id, since });
        if count == self.next.unwrap_or(0) {
            self.advanced = since;
            self.release_first(feed);
        }
    }

    fn begin(&mut self, run: Run, feed: &mut Feed) {
        self.release_through(MAX_COUNT, feed);
        // If this node has heard the run before it, all of a new one is due.
        let is_new = self.earlier_run != Some(run);
        self.next = (self.run.is_some() && is_new).then_some(0);
        self.earlier_run = self.run.replace(run);
        self.evicted_below = 0;
    }

    pub(super) const fn held(&self) -> usize {
        self.held.len()
    }

    /// When the first gap is given up.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let first = self.held.values().next()?;
        let wait = self.next.map_or(REPLAY_WAIT, |_| GAP_WAIT);
        Some(first.since.max(self.advanced).plus(wait))
    }

    /// Releases the lowest and those that follow it without a gap. What is missing before it counts as lost.
    pub(super) fn release_first(&mut self, feed: &mut Feed) {
        while let Some((count, held)) = self.held.pop_first() {
            feed.push_in_order(held.id, self.next.map(|next| count - next));
            self.next = Some(count + 1);
            if !self.held.contains_key(&(count + 1)) {
                return;
            }
        }
    }

    fn release_through(&mut self, count: u32, feed: &mut Feed) {
        while self.held.keys().next().is_some_and(|first| *first <= count) {
            self.release_first(feed);
        }
    }

    fn count_in_run(&self, stamp: Stamp) -> Option<u32> {
        (self.run == Some(stamp.number.run)).then_some(stamp.number.count)
    }

    /// A publication leaves the cache, so it cannot be held back any longer.
    pub(super) fn forget(&mut self, stamp: Stamp, feed: &mut Feed) {
        if let Some(count) = self.count_in_run(stamp) {
            self.release_through(count, feed);
        }
    }

    /// It has left the cache before its expiry, and must not be taken a second time. Spec TOP-9.
    pub(super) fn note_evicted(&mut self, stamp: Stamp) {
        self.evicted_expiry = self.evicted_expiry.max(stamp.expiry);
        if let Some(count) = self.count_in_run(stamp) {
            self.evicted_below = self.evicted_below.max(count + 1);
        }
    }

    pub(super) fn may_have_evicted(&self, stamp: Stamp) -> bool {
        match self.count_in_run(stamp) {
            Some(count) => count < self.evicted_below,
            None => stamp.expiry <= self.evicted_expiry,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::rng;

    #[test]
    fn a_new_run_follows_the_highest_count() {
        let last = Number {
            run: [1; 3],
            count: MAX_COUNT,
        };
        let next = number_after(Some(last), &mut rng());
        assert!(next.count == 0 && next.run != last.run);
    }
}
