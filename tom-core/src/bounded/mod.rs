//! Containers whose capacity is fixed before the first message arrives. Spec: memory.
//!
//! [`Table`], [`Timers`], [`Pool`] and [`Slab`] are views that borrow their storage. The `Fixed*`
//! types own it as arrays, for statics and small machines. The `Heap*` types (feature `heap`) own
//! it as boxed slices, allocated at once or on demand. The same code runs on both.
//!
//! * Inserting into a full container returns the value. No capacity grows, and nothing panics.
//! * No order depends on a hash. Tables iterate in insertion order. Timers fire by deadline, then
//!   by slot number.
//! * New storage in arrays is all zeros, so statics take no flash.
//! * Slot numbers ([`Idx`]) are reused. If you keep one across a removal, check the entry's key.

mod buckets;
mod fixed;
#[cfg(feature = "heap")]
mod grown;
#[cfg(feature = "heap")]
mod heap;
mod index;
mod key;
mod lent;
mod pool;
mod slab;
mod table;
mod timers;

pub use buckets::{Bucket, Meta};
pub use fixed::{FixedPool, FixedSlab, FixedTable, FixedTimers};
#[cfg(feature = "heap")]
pub(crate) use grown::Grown;
#[cfg(feature = "heap")]
pub use heap::{HeapPool, HeapSlab, HeapTable, HeapTimers};
pub use index::Idx;
pub use key::{Entry, Hash, Key, Seed2};
pub(crate) use lent::Lent;
pub use pool::{BLOCK, Block, Chain, Pool, PoolMeta};
pub use slab::{Cell, List, Slab, SlabMeta};
pub use table::{Iter, Slot, Table};
pub use timers::{TimerCell, Timers, TimersMeta};
