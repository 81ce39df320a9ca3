//! The cells that a view borrows: a slice, or (feature `heap`) an allocation that may still grow.
//!
//! A view uses new cells in ascending order and asks for each one first, so it behaves the same on
//! both. Without a heap, this is a plain slice.

#[cfg(feature = "heap")]
use alloc::boxed::Box;
use core::ops::{Deref, DerefMut};

use super::Idx;
use super::index::{count, usable};

/// The cells of one view.
#[derive(Debug)]
pub(crate) enum Lent<'a, C> {
    /// A fixed number of cells.
    Slice(&'a mut [C]),
    /// Cells that grow on demand, up to their limit.
    #[cfg(feature = "heap")]
    Heap(&'a mut Grown<C>),
}

/// Cells on the heap, and their capacity.
#[cfg(feature = "heap")]
#[derive(Clone, Debug)]
pub(crate) struct Grown<C> {
    cells: Box<[C]>,
    limit: u32,
}

impl<'a, C> Lent<'a, C> {
    /// Borrows a slice.
    pub(crate) fn whole(cells: &'a mut [C]) -> Self {
        Self::Slice(usable(cells))
    }

    /// Reborrows the cells.
    #[inline]
    pub(super) fn reborrow(&mut self) -> Lent<'_, C> {
        match self {
            Self::Slice(cells) => Lent::Slice(cells),
            #[cfg(feature = "heap")]
            Self::Heap(grown) => Lent::Heap(grown),
        }
    }

    /// The capacity.
    #[inline]
    pub(crate) fn limit(&self) -> u32 {
        match self {
            Self::Slice(cells) => count(cells),
            #[cfg(feature = "heap")]
            Self::Heap(grown) => grown.limit,
        }
    }
}

impl<C: Default> Lent<'_, C> {
    /// Grows to include cell `idx`, if the capacity allows. Returns the cells and whether they
    /// grew.
    #[inline]
    pub(super) fn reach(&mut self, idx: Idx) -> (&mut [C], bool) {
        match self {
            Self::Slice(cells) => {
                let _all_there = idx;
                (cells, false)
            }
            #[cfg(feature = "heap")]
            Self::Heap(grown) => {
                let more = idx.at() >= grown.cells.len() && grown.reach(idx);
                (&mut grown.cells, more)
            }
        }
    }

    /// Grows to the full capacity.
    #[inline]
    pub(crate) fn complete(&mut self) {
        match self {
            Self::Slice(_) => {}
            #[cfg(feature = "heap")]
            Self::Heap(grown) => {
                if count(&grown.cells) < grown.limit {
                    grown.grow(grown.limit);
                }
            }
        }
    }
}

impl<C> Deref for Lent<'_, C> {
    type Target = [C];

    #[inline]
    fn deref(&self) -> &[C] {
        match self {
            Self::Slice(cells) => {
                seldom();
                cells
            }
            #[cfg(feature = "heap")]
            Self::Heap(grown) => &grown.cells,
        }
    }
}

impl<C> DerefMut for Lent<'_, C> {
    #[inline]
    fn deref_mut(&mut self) -> &mut [C] {
        match self {
            Self::Slice(cells) => {
                seldom();
                cells
            }
            #[cfg(feature = "heap")]
            Self::Heap(grown) => &mut grown.cells,
        }
    }
}

/// Marks a branch as unlikely: builds with a heap seldom keep their tables in arrays.
#[cfg_attr(feature = "heap", cold)]
#[inline]
const fn seldom() {}

/// Small cells grow by about this many bytes at a time, to save allocations.
#[cfg(feature = "heap")]
const STEP: usize = 64;

#[cfg(feature = "heap")]
impl<C: Default> Grown<C> {
    pub(crate) const fn limit(&self) -> u32 {
        self.limit
    }

    /// Allocates all cells at once.
    pub(crate) fn whole(limit: u32) -> Self {
        let mut grown = Self::lazy(limit);
        grown.grow(grown.limit);
        grown
    }

    /// Allocates nothing yet.
    pub(crate) fn lazy(limit: u32) -> Self {
        Self {
            cells: Box::default(),
            limit: limit.min(Idx::MAX_SLOTS),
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
    fn reach(&mut self, idx: Idx) -> bool {
        let Some(at) = idx.get().filter(|at| *at < self.limit) else {
            return false;
        };
        let have = count(&self.cells);
        let step = u32::try_from(STEP / size_of::<C>().max(1)).unwrap_or(1);
        let next = have.saturating_add((have / 2).max(step).max(1));
        self.grow(next.max(at + 1));
        true
    }

    fn grow(&mut self, cells: u32) {
        let cells = cells.min(self.limit) as usize;
        let mut all = core::mem::take(&mut self.cells).into_vec();
        // With the exact size, `into_boxed_slice` does not reallocate.
        all.reserve_exact(cells.saturating_sub(all.len()));
        all.resize_with(cells.max(all.len()), C::default);
        self.cells = all.into_boxed_slice();
    }
}
