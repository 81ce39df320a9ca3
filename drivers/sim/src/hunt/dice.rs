//! The draws of a hunt.

use crate::draw::Stream;
use crate::time::Span;

const MINUTE: u64 = 60;
const DAY: u64 = 86_400;
/// The protocol's timers, in seconds: a relay's hold, a gap in the order, a call, a silent link, an exchange of keys,
/// a topic's peer, a publication, the skew, an epoch.
const SHORT_TIMERS: [u64; 9] = [2, 5, 10, 30, MINUTE, 75, 90, 5 * MINUTE, 10 * MINUTE];
/// An entry of the directory, the longest retry, a message, and spans up to the longest grant.
const LONG_TIMERS: [u64; 6] = [30 * MINUTE, 60 * MINUTE, DAY, 2 * DAY, 7 * DAY, 30 * DAY];

pub(super) struct Dice(Stream);

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt"))
    }

    /// Dice of its own leave the rest of a seed's story as it is without a board.
    pub(super) fn for_board(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt board"))
    }

    /// Likewise for carriers.
    pub(super) fn for_carriers(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt carriers"))
    }

    /// Likewise for the kinds of node.
    pub(super) fn for_kinds(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt kinds"))
    }

    /// Likewise for whether there is no reachable node.
    pub(super) fn for_homes(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt homes"))
    }

    /// Likewise for the episode about stores and readers.
    pub(super) fn for_inboxes(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt inboxes"))
    }

    pub(super) fn for_twins(seed: u64) -> Self {
        Self(Stream::new(seed, "hunt twins"))
    }

    pub(super) fn below(&mut self, bound: u32) -> u32 {
        self.0.below(bound.into()) as u32
    }

    pub(super) fn one_in(&mut self, count: u32) -> bool {
        self.below(count) == 0
    }

    pub(super) fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u32) as usize]
    }

    pub(super) fn take<T>(&mut self, all: &mut Vec<T>) -> T {
        all.remove(self.below(all.len() as u32) as usize)
    }

    /// One to four different ones.
    pub(super) fn few<T: Copy>(&mut self, all: &[T]) -> Vec<T> {
        let mut left = all.to_vec();
        (0..=self.below(4)).map(|_| self.take(&mut left)).collect()
    }

    /// Short enough for all nodes to run through it.
    pub(super) fn short_span(&mut self) -> Span {
        self.around(&SHORT_TIMERS)
    }

    pub(super) fn long_span(&mut self) -> Span {
        self.around(&LONG_TIMERS)
    }

    fn around(&mut self, timers: &[u64]) -> Span {
        let percent = self.pick(&[80, 100, 120, 150]);
        Span::from_secs(self.pick(timers) * percent / 100)
    }
}
