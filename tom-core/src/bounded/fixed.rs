//! Storage in arrays. Sizes are part of the type, so it can be a static.
//!
//! A vacant slot is not all zeros: the compiler picks its tag. So slots are made on first use, and
//! until then a static lies in `.bss` and takes no flash.

use super::{
    Block, Bucket, Cell, Entry, Meta, Pool, PoolMeta, Seed2, Slab, SlabMeta, Slot, Table,
    TimerCell, Timers, TimersMeta,
};

/// The storage of a [`Table`] of at most `N` entries.
#[derive(Clone, Debug)]
pub struct FixedTable<T, const N: usize> {
    slots: heapless::Vec<Slot<T>, N>,
    buckets: [Bucket; N],
    meta: Meta,
}

/// The storage of [`Timers`] for `N` slots.
#[derive(Clone, Debug)]
pub struct FixedTimers<const N: usize> {
    cells: [TimerCell; N],
    meta: TimersMeta,
}

/// The storage of a [`Pool`] of `N` blocks.
#[derive(Clone, Debug)]
pub struct FixedPool<const N: usize> {
    blocks: [Block; N],
    meta: PoolMeta,
}

/// The storage of a [`Slab`] of `N` cells.
#[derive(Clone, Debug)]
pub struct FixedSlab<T, const N: usize> {
    cells: heapless::Vec<Cell<T>, N>,
    meta: SlabMeta,
}

/// All `N` cells. They are made vacant the first time.
#[inline(never)]
fn all<C: Default, const N: usize>(cells: &mut heapless::Vec<C, N>) -> &mut [C] {
    for _ in cells.len()..N {
        let _fits = cells.push(C::default());
    }
    cells
}

impl<T, const N: usize> FixedTable<T, N> {
    /// An empty table without a hash seed; see [`FixedTable::set_seed`].
    #[must_use]
    pub const fn new() -> Self {
        Self {
            slots: heapless::Vec::new(),
            buckets: [const { Bucket::new() }; N],
            meta: Meta::new(),
        }
    }

    /// Sets the hash seed. Returns `false` and does nothing unless the table is empty.
    pub fn set_seed(&mut self, seed: Seed2) -> bool {
        self.meta.set_seed(seed)
    }

    /// The current and the highest number of entries.
    #[must_use]
    pub const fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl<T: Entry, const N: usize> FixedTable<T, N> {
    /// Borrows the storage as a [`Table`].
    pub fn view(&mut self) -> Table<'_, T> {
        Table::new(all(&mut self.slots), &mut self.buckets, &mut self.meta)
    }
}

impl<const N: usize> FixedTimers<N> {
    /// Creates storage in which no deadline is set.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            cells: [const { TimerCell::new() }; N],
            meta: TimersMeta::new(),
        }
    }

    /// Borrows the storage as [`Timers`].
    pub fn view(&mut self) -> Timers<'_> {
        Timers::new(&mut self.cells, &mut self.meta)
    }
}

impl<const N: usize> FixedPool<N> {
    /// Creates storage in which all blocks are free.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            blocks: [const { Block::new() }; N],
            meta: PoolMeta::new(),
        }
    }

    /// The current and the highest number of blocks in use.
    #[must_use]
    pub const fn meta(&self) -> &PoolMeta {
        &self.meta
    }

    /// Borrows the storage as a [`Pool`].
    pub fn view(&mut self) -> Pool<'_> {
        Pool::new(&mut self.blocks, &mut self.meta)
    }
}

impl<T, const N: usize> FixedSlab<T, N> {
    /// Creates storage in which all cells are vacant.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            cells: heapless::Vec::new(),
            meta: SlabMeta::new(),
        }
    }

    /// The current and the highest number of elements.
    #[must_use]
    pub const fn meta(&self) -> &SlabMeta {
        &self.meta
    }

    /// Borrows the storage as a [`Slab`].
    pub fn view(&mut self) -> Slab<'_, T> {
        Slab::new(all(&mut self.cells), &mut self.meta)
    }
}

impl<T, const N: usize> Default for FixedTable<T, N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<const N: usize> Default for FixedTimers<N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<const N: usize> Default for FixedPool<N> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T, const N: usize> Default for FixedSlab<T, N> {
    fn default() -> Self {
        Self::new()
    }
}
