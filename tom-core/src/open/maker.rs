//! Allocates the tables of concerns that exist only on the heap.

use crate::bounded::{HeapPool, HeapTable, HeapTimers, Seed2};
use crate::entropy::{Drbg, Seed};

/// Makes the tables of one concern.
pub(crate) struct Maker {
    /// The concern's random stream, which its state takes over.
    pub(crate) rng: Drbg,
    /// Whether to allocate on first use.
    lazy: bool,
}

impl Maker {
    pub(crate) fn new(seed: &Seed, label: &str, lazy: bool) -> Self {
        let rng = Drbg::new(seed, label);
        Self { rng, lazy }
    }

    /// An empty table with a hash seed of its own.
    pub(crate) fn table<T>(&mut self, capacity: u32) -> HeapTable<T> {
        let mut table = if self.lazy {
            HeapTable::lazy(capacity)
        } else {
            HeapTable::new(capacity)
        };
        table.set_seed(Seed2([self.rng.next_u64(), self.rng.next_u64()]));
        table
    }

    pub(crate) fn timers(&self, capacity: u32) -> HeapTimers {
        if self.lazy {
            HeapTimers::lazy(capacity)
        } else {
            HeapTimers::new(capacity)
        }
    }

    pub(crate) fn pool(&self, blocks: u32) -> HeapPool {
        if self.lazy {
            HeapPool::lazy(blocks)
        } else {
            HeapPool::new(blocks)
        }
    }
}
