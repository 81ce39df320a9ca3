//! The event queue.
//!
//! Events are ordered by [`Key`] alone: time, then source, then the source's sequence number. Insertion
//! order never matters. [`Wheel`] is the fast queue, and [`Heap`] is the reference that it must agree
//! with.

#[cfg(feature = "tools")]
pub mod bench;
pub mod hash;
pub mod payload;
#[cfg(feature = "tools")]
pub mod toy;

pub(crate) mod either;
mod heap;
mod wheel;

use std::cmp::Ordering;

pub(crate) use either::EitherQueue;
pub use heap::Heap;
pub use wheel::Wheel;

use crate::time::Time;

/// When an event happens and who caused it: the total order of a run.
///
/// Keys are unique: each source numbers its events. The order of equal keys is unspecified.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Key {
    /// When the event happens.
    pub time: Time,
    /// The node that caused the event. The scenario and the checks are sources too.
    pub source: u32,
    /// The number of events that the source had caused before this one.
    pub sequence: u32,
}

impl Key {
    /// The key of the event number `sequence` of `source`, due at `time`.
    #[must_use]
    pub const fn new(time: Time, source: u32, sequence: u32) -> Self {
        Self {
            time,
            source,
            sequence,
        }
    }

    /// The three fields as one number that orders the same way.
    #[must_use]
    pub const fn rank(self) -> u128 {
        (self.time.0 as u128) << 64 | (self.source as u128) << 32 | self.sequence as u128
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> Ordering {
        self.rank().cmp(&other.rank())
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Pending events, given out in the order of their keys.
///
/// Events cannot be removed. To cancel a timer, give it a generation and ignore the stale event.
pub trait Queue<T: Copy>: Clone + Default {
    /// Adds an event. One that is already overdue comes out next.
    fn push(&mut self, key: Key, item: T);

    /// Takes the first event that happens before `until`, if there is one.
    fn pop_before(&mut self, until: Time) -> Option<(Key, T)>;

    /// When the first event happens. This may scan many events, so use [`pop_before`] in a loop.
    ///
    /// [`pop_before`]: Queue::pop_before
    fn next_time(&self) -> Option<Time>;

    /// How many events are pending.
    fn len(&self) -> usize;

    /// The queue's memory use, in bytes.
    fn memory(&self) -> usize;

    /// Whether nothing is pending.
    fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Removes and returns the first event. An event at [`Time::NEVER`] is never returned.
    fn pop(&mut self) -> Option<(Key, T)> {
        self.pop_before(Time::NEVER)
    }

    /// The event `ahead` positions after the next, if the queue knows it. This is only a prefetch hint: events pushed
    /// meanwhile may come first.
    fn glance(&self, ahead: usize) -> Option<&T> {
        let _ = ahead;
        None
    }
}

/// Handles the events of a run.
pub trait World<T: Copy> {
    /// Handles one event and pushes its consequences into `queue`.
    fn handle<Q: Queue<T>>(&mut self, key: Key, item: T, queue: &mut Q);
}

/// Runs all events before `until` and returns their number.
pub fn run<T: Copy, Q: Queue<T>, W: World<T>>(queue: &mut Q, world: &mut W, until: Time) -> u64 {
    let mut events = 0;
    while let Some((key, item)) = queue.pop_before(until) {
        world.handle(key, item, queue);
        events += 1;
    }
    events
}

#[cfg(test)]
mod tests;
