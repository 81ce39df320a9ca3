//! The in-memory network of all crates' tests: the packets in flight, and a clock that jumps to what happens next.
//!
//! A suite brings its nodes, and decides each packet's delay or loss. It then repeats three steps:
//! [`Network::advance`], [`Network::receive`] until nothing is left, and waking the nodes that are due.
//! Other crates include this file with `#[path]`, so it uses only the standard library.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::ops::{Deref, DerefMut};

/// More steps at one moment mean that a deadline does not move.
const MAX_STEPS_PER_MOMENT: u32 = 2_000;
/// A run that takes more steps has a node that never rests.
const MAX_STEPS_PER_RUN: u32 = 1_000_000;

/// Packets of type `P`, in time of type `T`. It dereferences to its queue, so that a test can inspect or drop them.
pub(crate) struct Network<T, P> {
    /// In the order of arrival. Packets that arrive together stay in the order in which they were sent.
    in_flight: VecDeque<(T, P)>,
    pub(crate) max_steps_per_moment: u32,
    steps_at_this_moment: u32,
    steps_in_this_run: u32,
    end_of_this_run: Option<T>,
}

impl<T: Copy + Ord + Debug, P> Network<T, P> {
    pub(crate) const fn new() -> Self {
        Self {
            in_flight: VecDeque::new(),
            max_steps_per_moment: MAX_STEPS_PER_MOMENT,
            steps_at_this_moment: 0,
            steps_in_this_run: 0,
            end_of_this_run: None,
        }
    }

    pub(crate) fn send(&mut self, arrival: T, packet: P) {
        let place = self.in_flight.partition_point(|(at, _)| *at <= arrival);
        self.in_flight.insert(place, (arrival, packet));
    }

    /// Takes the next packet that has arrived by `now`.
    pub(crate) fn receive(&mut self, now: T) -> Option<P> {
        let (_, packet) = self.in_flight.pop_front_if(|(at, _)| *at <= now)?;
        Some(packet)
    }

    /// Moves `now` to the next arrival or deadline. If there is none by `end`, it moves there and returns false.
    pub(crate) fn advance(
        &mut self,
        deadlines: impl IntoIterator<Item = T>,
        now: &mut T,
        end: T,
    ) -> bool {
        let arrival = self.in_flight.front().map(|(at, _)| *at);
        let next = deadlines.into_iter().chain(arrival).min();
        let Some(next) = next.filter(|next| *next <= end) else {
            *now = end;
            self.steps_at_this_moment = 0;
            return false;
        };
        if next > *now {
            *now = next;
            self.steps_at_this_moment = 0;
        }
        if self.end_of_this_run.replace(end) != Some(end) {
            self.steps_in_this_run = 0;
        }
        self.steps_at_this_moment += 1;
        self.steps_in_this_run += 1;
        let moves = self.steps_at_this_moment <= self.max_steps_per_moment;
        assert!(moves, "time stands still at {now:?}");
        let rests = self.steps_in_this_run <= MAX_STEPS_PER_RUN;
        assert!(rests, "the nodes have not come to rest at {now:?}");
        true
    }
}

impl<T, P> Deref for Network<T, P> {
    type Target = VecDeque<(T, P)>;

    fn deref(&self) -> &Self::Target {
        &self.in_flight
    }
}

impl<T, P> DerefMut for Network<T, P> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.in_flight
    }
}
