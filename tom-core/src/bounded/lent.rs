//! The cells that a view borrows: a slice, or (feature `heap`) an allocation that may still grow.
//!
//! A view uses new cells in ascending order and asks for each one first, so it behaves the same on
//! both. Without a heap, this is a plain slice.

#[cfg(feature = "heap")]
use super::Grown;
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
    pub(crate) fn reach(&mut self, idx: Idx) -> (&mut [C], bool) {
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
