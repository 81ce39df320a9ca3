//! Picks the positions that are nearest to a point, with one per address block.

use crate::open::neighbours::sector;

/// The `N` nearest of the positions that it has been offered.
struct Nearest<const N: usize> {
    /// Each with its distance before it, nearest first.
    best: heapless::Vec<(u64, u64), N>,
    /// A position has to be nearer than this to get in.
    limit: u64,
}

impl<const N: usize> Nearest<N> {
    const fn new() -> Self {
        Self {
            best: heapless::Vec::new(),
            limit: u64::MAX,
        }
    }

    /// A server looks at thousands of positions, and nearly all are too far away.
    #[inline]
    fn offer(&mut self, distance: u64, position: u64) {
        if distance < self.limit {
            self.admit(distance, position);
        }
    }

    fn admit(&mut self, distance: u64, position: u64) {
        let is_rival = |(_, other): &(u64, u64)| sector(*other) == sector(position);
        if let Some(at) = self.best.iter().position(is_rival) {
            if self
                .best
                .get(at)
                .is_some_and(|(rival, _)| *rival <= distance)
            {
                return;
            }
            self.best.remove(at);
        }
        self.best.truncate(N - 1);
        let at = self.best.partition_point(|(other, _)| *other < distance);
        let _room = self.best.insert(at, (distance, position));
        if let Some((furthest, _)) = self.best.get(N - 1) {
            self.limit = *furthest;
        }
    }

    fn positions(&self) -> impl Iterator<Item = u64> {
        self.best.iter().map(|(_, position)| *position)
    }
}

/// The `N` positions at the least distance, nearest first.
pub(super) fn nearest<const N: usize>(
    positions: impl Iterator<Item = u64>,
    distance: impl Fn(u64) -> u64,
) -> heapless::Vec<u64, N> {
    let mut best = Nearest::<N>::new();
    positions.for_each(|position| best.offer(distance(position), position));
    best.positions().collect()
}

/// The two nearest positions on each side of a point.
pub(super) fn around(point: u64, positions: impl Iterator<Item = u64>) -> heapless::Vec<u64, 4> {
    let mut after = Nearest::<2>::new();
    let mut before = Nearest::<2>::new();
    positions.for_each(|position| {
        after.offer(position.wrapping_sub(point), position);
        before.offer(point.wrapping_sub(position), position);
    });
    let is_new = |position: &u64| after.positions().all(|other| other != *position);
    let before = before.positions().filter(is_new);
    after.positions().chain(before).collect()
}
