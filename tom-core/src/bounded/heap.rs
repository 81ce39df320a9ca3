//! Storage on the heap, with a capacity that is chosen once at run time. `new` allocates all memory
//! at once. `lazy` allocates it on demand.
//!
//! Growing leaves copies of entries in freed memory. Use `lazy` only in simulators, which have no
//! real secrets.

use super::{
    Block, Bucket, Cell, Entry, Grown, Meta, Pool, PoolMeta, Seed2, Slab, SlabMeta, Slot, Table,
    TimerCell, Timers, TimersMeta,
};

#[cfg(test)]
mod tests;

/// The storage of a [`Table`], on the heap.
#[derive(Clone, Debug)]
pub struct HeapTable<T> {
    slots: Grown<Slot<T>>,
    buckets: Grown<Bucket>,
    meta: Meta,
}

/// The storage of [`Timers`], on the heap.
#[derive(Clone, Debug)]
pub struct HeapTimers {
    cells: Grown<TimerCell>,
    meta: TimersMeta,
}

/// The storage of a [`Pool`], on the heap.
#[derive(Clone, Debug)]
pub struct HeapPool {
    blocks: Grown<Block>,
    meta: PoolMeta,
}

/// The storage of a [`Slab`], on the heap.
#[derive(Clone, Debug)]
pub struct HeapSlab<T> {
    cells: Grown<Cell<T>>,
    meta: SlabMeta,
}

impl<T> HeapTable<T> {
    /// An empty table of at most `capacity` entries without a hash seed; see
    /// [`HeapTable::set_seed`].
    #[must_use]
    pub fn new(capacity: u32) -> Self {
        Self {
            slots: Grown::whole(capacity),
            buckets: Grown::whole(capacity),
            meta: Meta::new(),
        }
    }

    /// Like [`Self::new`], but allocates memory on demand.
    #[must_use]
    pub fn lazy(capacity: u32) -> Self {
        Self {
            slots: Grown::lazy(capacity),
            buckets: Grown::lazy(capacity),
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

    pub(crate) const fn capacity(&self) -> u32 {
        self.slots.limit()
    }
}

impl<T: Entry> HeapTable<T> {
    /// Releases the memory of the slots after the last entry. Their bookkeeping stays, so they are
    /// reused in the same order.
    pub fn give_back(&mut self) {
        self.slots.give_back(|slot| !slot.is_vacant());
    }

    /// Borrows the storage as a [`Table`].
    #[inline]
    pub fn view(&mut self) -> Table<'_, T> {
        Table::over(self.slots.lend(), self.buckets.lend(), &mut self.meta)
    }
}

impl HeapTimers {
    /// Creates storage for the slots numbered below `capacity`, with no deadline set.
    #[must_use]
    pub fn new(capacity: u32) -> Self {
        Self {
            cells: Grown::whole(capacity),
            meta: TimersMeta::new(),
        }
    }

    /// Like [`Self::new`], but allocates memory on demand.
    #[must_use]
    pub fn lazy(capacity: u32) -> Self {
        Self {
            cells: Grown::lazy(capacity),
            meta: TimersMeta::new(),
        }
    }

    /// Releases the memory if nothing is stored.
    pub fn give_back(&mut self) {
        let set = self.meta.any();
        self.cells.give_back(|_| set);
    }

    /// Borrows the storage as [`Timers`].
    #[inline]
    pub fn view(&mut self) -> Timers<'_> {
        Timers::over(self.cells.lend(), &mut self.meta)
    }
}

/// The blocks beyond these 2 MB are allocated on first use, so that room for bursts costs an idle node nothing.
const EAGER_BLOCKS: u32 = 8_192;

impl HeapPool {
    /// Creates storage with `blocks` free blocks.
    #[must_use]
    pub fn new(blocks: u32) -> Self {
        let mut pool = Self::lazy(blocks);
        pool.blocks.grow(EAGER_BLOCKS);
        pool
    }

    /// Like [`Self::new`], but allocates memory on demand.
    #[must_use]
    pub fn lazy(blocks: u32) -> Self {
        Self {
            blocks: Grown::lazy(blocks),
            meta: PoolMeta::new(),
        }
    }

    /// The current and the highest number of blocks in use.
    #[must_use]
    pub const fn meta(&self) -> &PoolMeta {
        &self.meta
    }

    /// Releases the memory if nothing is stored.
    pub fn give_back(&mut self) {
        let used = !self.meta.start_over();
        self.blocks.give_back(|_| used);
    }

    /// Borrows the storage as a [`Pool`].
    #[inline]
    pub fn view(&mut self) -> Pool<'_> {
        Pool::over(self.blocks.lend(), &mut self.meta)
    }
}

impl<T> HeapSlab<T> {
    /// Creates storage with `capacity` vacant cells.
    #[must_use]
    pub fn new(capacity: u32) -> Self {
        Self {
            cells: Grown::whole(capacity),
            meta: SlabMeta::new(),
        }
    }

    /// Like [`Self::new`], but allocates memory on demand.
    #[must_use]
    pub fn lazy(capacity: u32) -> Self {
        Self {
            cells: Grown::lazy(capacity),
            meta: SlabMeta::new(),
        }
    }

    /// The current and the highest number of elements.
    #[must_use]
    pub const fn meta(&self) -> &SlabMeta {
        &self.meta
    }

    /// Releases the memory if nothing is stored.
    pub fn give_back(&mut self) {
        let used = !self.meta.start_over();
        self.cells.give_back(|_| used);
    }

    /// Borrows the storage as a [`Slab`].
    #[inline]
    pub fn view(&mut self) -> Slab<'_, T> {
        Slab::over(self.cells.lend(), &mut self.meta)
    }
}
