//! A priority queue with one deadline per slot of a table.

use super::{Idx, Lent};
use crate::time::Instant;

#[cfg(test)]
mod tests;

/// Room for one deadline of [`Timers`].
///
/// Cell `i` holds two unrelated things: the heap's `i`-th element, and the heap position of the
/// deadline of slot `i`. Together they take 16 bytes and need only one slice.
#[derive(Clone, Copy, Debug, Default)]
pub struct TimerCell {
    /// `None` in an unused cell, so that those are all zero.
    at: Option<Instant>,
    owner: Idx,
    position: Idx,
}

/// The bookkeeping of one [`Timers`]. Always use it with the same cells.
#[derive(Clone, Debug, Default)]
pub struct TimersMeta {
    len: u32,
}

/// An indexed binary heap over borrowed cells: at most one deadline per slot number.
///
/// Equal deadlines are due in the order of their slot numbers.
#[derive(Debug)]
pub struct Timers<'a> {
    cells: Lent<'a, TimerCell>,
    meta: &'a mut TimersMeta,
}

/// The heap's sort key. No two elements have the same one.
type Order = (Instant, Idx);

impl TimerCell {
    /// An unused cell.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            at: None,
            owner: Idx::NONE,
            position: Idx::NONE,
        }
    }
}

impl TimersMeta {
    /// The bookkeeping of an empty set of timers.
    #[must_use]
    pub const fn new() -> Self {
        Self { len: 0 }
    }

    /// Whether a deadline is set.
    #[cfg(feature = "heap")]
    pub(super) const fn any(&self) -> bool {
        self.len > 0
    }
}

impl<'a> Timers<'a> {
    /// Creates a view. The cells must start out empty and always be used with the same `meta`.
    #[must_use]
    pub fn new(cells: &'a mut [TimerCell], meta: &'a mut TimersMeta) -> Self {
        Self::over(Lent::whole(cells), meta)
    }

    pub(super) fn over(cells: Lent<'a, TimerCell>, meta: &'a mut TimersMeta) -> Self {
        Self { cells, meta }
    }

    /// Reborrows the view, to pass it to a function.
    pub fn reborrow(&mut self) -> Timers<'_> {
        Timers {
            cells: self.cells.reborrow(),
            meta: self.meta,
        }
    }

    /// How many deadlines are set.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.meta.len
    }

    /// Whether no deadline is set.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.meta.len == 0
    }

    /// How many slots can have a deadline: those numbered below this.
    #[must_use]
    pub fn capacity(&self) -> u32 {
        self.cells.limit()
    }

    /// Sets or moves the deadline of a slot; `false` when the slot number is out of range.
    pub fn set(&mut self, idx: Idx, at: Instant) -> bool {
        let (cells, _) = self.cells.reach(idx);
        let Some(cell) = cells.get(idx.at()) else {
            return false;
        };
        let position = match cell.position.get() {
            Some(position) => position,
            None => {
                let end = self.meta.len;
                if end as usize >= cells.len() {
                    return false;
                }
                self.meta.len = end + 1;
                end
            }
        };
        let len = self.meta.len;
        let mut heap = Heap { cells, len };
        let position = heap.sift_up(position, (at, idx));
        heap.sift_down(position, (at, idx));
        true
    }

    /// The deadline of a slot.
    #[must_use]
    pub fn get(&self, idx: Idx) -> Option<Instant> {
        let position = self.cells.get(idx.at())?.position.get()?;
        let (at, _) = element(&self.cells, self.meta.len, position)?;
        Some(at)
    }

    /// Removes the deadline of a slot. Returns `false` if it had none.
    pub fn clear(&mut self, idx: Idx) -> bool {
        let cells = &mut *self.cells;
        let Some(cell) = cells.get_mut(idx.at()) else {
            return false;
        };
        let Some(position) = core::mem::take(&mut cell.position).get() else {
            return false;
        };
        let last = self.meta.len.saturating_sub(1);
        let moved = element(cells, self.meta.len, last);
        self.meta.len = last;
        if let Some(moved) = moved.filter(|_| position < last) {
            let mut heap = Heap { cells, len: last };
            let position = heap.sift_up(position, moved);
            heap.sift_down(position, moved);
        }
        true
    }

    /// The earliest deadline and its slot.
    #[must_use]
    pub fn next(&self) -> Option<(Instant, Idx)> {
        element(&self.cells, self.meta.len, 0)
    }

    /// The slot of the earliest deadline, if that is due at `now`. It stays due until the caller
    /// moves or clears it.
    #[must_use]
    pub fn due(&self, now: Instant) -> Option<Idx> {
        self.next().filter(|(at, _)| *at <= now).map(|(_, idx)| idx)
    }

    /// Removes every deadline. O(capacity).
    pub fn clear_all(&mut self) {
        self.cells.fill(TimerCell::new());
        self.meta.len = 0;
    }
}

/// The element at a position in a heap of `len` elements.
fn element(cells: &[TimerCell], len: u32, position: u32) -> Option<Order> {
    if position >= len {
        return None;
    }
    let cell = cells.get(position as usize)?;
    Some((cell.at?, cell.owner))
}

/// Mutable access to the heap's elements.
struct Heap<'h> {
    cells: &'h mut [TimerCell],
    len: u32,
}

impl Heap<'_> {
    /// Writes an element and records its position in its owner's cell.
    fn put(&mut self, position: u32, (at, owner): Order) {
        if let Some(cell) = self.cells.get_mut(position as usize) {
            cell.at = Some(at);
            cell.owner = owner;
        }
        if let Some(cell) = self.cells.get_mut(owner.at()) {
            cell.position = Idx::new(position);
        }
    }

    /// Moves the hole at `position` towards the root until `order` fits, and fills it.
    fn sift_up(&mut self, mut position: u32, order: Order) -> u32 {
        while position > 0 {
            let above = (position - 1) / 2;
            let Some(parent) =
                element(self.cells, self.len, above).filter(|parent| order < *parent)
            else {
                break;
            };
            self.put(position, parent);
            position = above;
        }
        self.put(position, order);
        position
    }

    /// Moves the hole at `position` towards the leaves until `order` fits, and fills it.
    fn sift_down(&mut self, start: u32, order: Order) {
        let mut position = start;
        while let Some((child, below)) = self.lesser_child(position).filter(|(_, c)| *c < order) {
            self.put(position, below);
            position = child;
        }
        if position != start {
            self.put(position, order);
        }
    }

    fn lesser_child(&self, position: u32) -> Option<(u32, Order)> {
        let left = position.checked_mul(2)?.checked_add(1)?;
        let first = element(self.cells, self.len, left)?;
        match left
            .checked_add(1)
            .and_then(|right| Some((right, element(self.cells, self.len, right)?)))
        {
            Some((right, second)) if second < first => Some((right, second)),
            _ => Some((left, first)),
        }
    }
}
