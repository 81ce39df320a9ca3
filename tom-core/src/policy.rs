//! Small integer rules used by several concerns, as pure functions. Spec: delivery, "Retry schedule".

use crate::time::{Instant, Span};

#[cfg(test)]
mod tests;

/// The units per token: the milliseconds in a minute.
const TOKEN: u32 = 60_000;

/// A token bucket: at most `capacity` at once, refilled at a steady rate.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bucket {
    /// Counted in units of 1 / [`TOKEN`], so that no rate per minute is rounded.
    level: u32,
    capacity: u32,
    /// Milliseconds, not an `Instant`: those are never zero, and new tables must be.
    at: u64,
}

impl Bucket {
    /// A bucket that starts full.
    pub(crate) const fn full(capacity: u32) -> Self {
        Self {
            level: capacity.saturating_mul(TOKEN),
            capacity,
            at: 0,
        }
    }

    /// Takes one token when there is one, after refilling `per_minute` tokens a minute.
    pub(crate) fn take(&mut self, now: Instant, per_minute: u32) -> bool {
        let passed = now.as_millis().saturating_sub(self.at);
        let gained = passed.saturating_mul(u64::from(per_minute));
        let gained = u32::try_from(gained).unwrap_or(u32::MAX);
        let most = self.capacity.saturating_mul(TOKEN);
        self.level = self.level.saturating_add(gained).min(most);
        self.at = self.at.max(now.as_millis());
        if self.level < TOKEN {
            return false;
        }
        self.level -= TOKEN;
        true
    }
}

/// A [`Bucket`] whose capacity is part of its type. Each link has eight, so every byte counts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FixedBucket<const CAPACITY: u32> {
    level: u32,
    /// Milliseconds, which wrap after 49 days. So after a longer rest it may gain too little, but never too much.
    at: u32,
}

impl<const CAPACITY: u32> FixedBucket<CAPACITY> {
    pub(crate) const FULL: Self = Self {
        level: CAPACITY * TOKEN,
        at: 0,
    };

    pub(crate) fn take(&mut self, now: Instant, per_minute: u32) -> bool {
        let mut bucket = Bucket {
            level: self.level,
            capacity: CAPACITY,
            at: 0,
        };
        let now = now.as_millis() as u32;
        let passed = Instant::from_millis(now.wrapping_sub(self.at).into());
        let allowed = bucket.take(passed, per_minute);
        (self.level, self.at) = (bucket.level, now);
        allowed
    }
}

impl<const CAPACITY: u32> Default for FixedBucket<CAPACITY> {
    fn default() -> Self {
        Self::FULL
    }
}

/// One step of an exponential average with weight 1/4.
pub(crate) fn smooth(old: Option<Span>, sample: Span) -> Span {
    match old {
        None => sample,
        Some(old) => {
            Span::from_millis((old.as_millis().saturating_mul(3) + sample.as_millis()) / 4)
        }
    }
}

/// The wait after `sends` attempts. It doubles each time, up to `max`.
pub(crate) fn backoff(first: Span, max: Span, sends: u32) -> Span {
    let factor = 1u64 << sends.saturating_sub(1).min(20);
    let wait = first.times(factor);
    if wait > max { max } else { wait }
}

/// The median of the first `N` values. Of two middle values it is the lower.
pub(crate) fn median<T: Ord + Copy, const N: usize>(values: impl Iterator<Item = T>) -> Option<T> {
    let mut all: heapless::Vec<T, N> = values.take(N).collect();
    all.sort_unstable();
    all.get(all.len().checked_sub(1)? / 2).copied()
}

/// Appends to a list. If it is full, its first entry gives way.
pub(crate) fn push_evicting<T, const N: usize>(list: &mut heapless::Vec<T, N>, entry: T) {
    if list.is_full() {
        list.remove(0);
    }
    let _has_room = list.push(entry);
}
