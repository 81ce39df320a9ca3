//! Cells that are allocated on demand.

use alloc::{boxed::Box, vec::Vec};

use super::index::count;
use super::{Idx, Lent};

/// Cells on the heap, and their capacity.
#[derive(Clone, Debug)]
pub(crate) struct Grown<C> {
    pub(super) cells: Box<[C]>,
    pub(super) limit: u32,
    /// It lies in what would be padding.
    is_lazy: bool,
}

/// Small cells grow by about this many bytes at a time, to save allocations.
const STEP: usize = 64;

impl<C: Default> Grown<C> {
    pub(crate) const fn limit(&self) -> u32 {
        self.limit
    }

    /// Whether its cells are allocated on first use.
    pub(crate) const fn is_lazy(&self) -> bool {
        self.is_lazy
    }

    /// Allocates all cells at once.
    pub(crate) fn whole(limit: u32) -> Self {
        let mut grown = Self::lazy(limit);
        grown.is_lazy = false;
        grown.grow(grown.limit);
        grown
    }

    /// Allocates nothing yet.
    pub(crate) fn lazy(limit: u32) -> Self {
        Self {
            cells: Box::default(),
            limit: limit.min(Idx::MAX_SLOTS),
            is_lazy: true,
        }
    }

    /// Releases the cells after the last `used` one. They must be in their default state.
    #[inline(never)]
    pub(crate) fn give_back(&mut self, used: impl FnMut(&C) -> bool) {
        let keep = self.cells.iter().rposition(used).map_or(0, |last| last + 1);
        if keep < self.cells.len() {
            let mut all = core::mem::take(&mut self.cells).into_vec();
            all.truncate(keep);
            self.cells = all.into_boxed_slice();
        }
    }

    /// Lends the cells. This runs for every table at every input, so it reads nothing.
    #[inline]
    pub(crate) fn lend(&mut self) -> Lent<'_, C> {
        Lent::Heap(self)
    }

    /// Grows to include the missing cell `idx`: by at least one half, and by at least [`STEP`].
    #[cold]
    #[inline(never)]
    pub(super) fn reach(&mut self, idx: Idx) -> bool {
        let Some(at) = idx.get().filter(|at| *at < self.limit) else {
            return false;
        };
        let have = count(&self.cells);
        let step = u32::try_from(STEP / size_of::<C>().max(1)).unwrap_or(1);
        let next = have.saturating_add((have / 2).max(step).max(1));
        self.grow(next.max(at + 1));
        true
    }

    pub(super) fn grow(&mut self, cells: u32) {
        let cells = cells.min(self.limit) as usize;
        let mut old = core::mem::take(&mut self.cells);
        // With the exact size, `into_boxed_slice` does not reallocate.
        let mut all = Vec::with_capacity(cells.max(old.len()));
        // Unlike a reallocation, this leaves no payload in the freed memory. Spec MEM-5.
        all.extend(old.iter_mut().map(core::mem::take));
        core::hint::black_box(&old);
        all.resize_with(cells.max(all.len()), C::default);
        self.cells = all.into_boxed_slice();
    }
}
