//! The hash chains, insertion order and free list of a [`Table`](super::Table). This code is not
//! generic over the entry type, so it is compiled only once.
//!
//! Without a heap there are no hash chains: a search goes through the entries in order. Such tables
//! are small, and the chains and seeds would take 1.3 KB of a leaf's RAM.

#[cfg(feature = "heap")]
use super::index::count;
use super::{Hash, Idx, Seed2};

/// One bucket of a table, and the bookkeeping of one slot.
///
/// Cell `i` holds two unrelated things: the head of bucket `i`, and the hash and list pointers of
/// slot `i`. A search walks these compact cells, and reads a slot only if the whole hash matches.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bucket {
    #[cfg(feature = "heap")]
    head: Idx,
    #[cfg(feature = "heap")]
    hash: Hash,
    /// The next entry in the same bucket.
    #[cfg(feature = "heap")]
    chain: Idx,
    prev: Idx,
    /// The next entry in insertion order. In a vacant slot, the next vacant one.
    next: Idx,
}

impl Bucket {
    /// An unused cell.
    #[must_use]
    pub const fn new() -> Self {
        Self {
            #[cfg(feature = "heap")]
            head: Idx::NONE,
            #[cfg(feature = "heap")]
            hash: Hash::NONE,
            #[cfg(feature = "heap")]
            chain: Idx::NONE,
            prev: Idx::NONE,
            next: Idx::NONE,
        }
    }

    /// The next entry in insertion order.
    pub(super) const fn next(&self) -> Idx {
        self.next
    }

    /// The previous entry in insertion order.
    pub(super) const fn prev(&self) -> Idx {
        self.prev
    }
}

/// The counters and list ends of one table. Always use it with the same slots and buckets.
#[derive(Clone, Debug, Default)]
pub struct Meta {
    #[cfg(feature = "heap")]
    pub(super) seed: Seed2,
    pub(super) len: u32,
    /// Slots used at least once. Freed slots are reused first, so this is also the high-water mark.
    pub(super) touched: u32,
    vacated: Idx,
    pub(super) oldest: Idx,
    pub(super) newest: Idx,
    /// The slot that [`Table::expect`](super::Table::expect) has found. It may hold another entry by now.
    #[cfg(feature = "heap")]
    pub(super) hint: Idx,
}

impl Meta {
    /// The bookkeeping of an empty table without a hash seed; see [`Meta::set_seed`].
    #[must_use]
    pub const fn new() -> Self {
        Self::seeded(Seed2([0; 2]))
    }

    /// The bookkeeping of an empty table.
    #[must_use]
    pub const fn seeded(seed: Seed2) -> Self {
        let none = Idx::NONE;
        #[cfg(not(feature = "heap"))]
        let _no_hash = seed;
        Self {
            #[cfg(feature = "heap")]
            seed,
            len: 0,
            touched: 0,
            vacated: none,
            oldest: none,
            newest: none,
            #[cfg(feature = "heap")]
            hint: none,
        }
    }

    /// Sets the hash seed. Returns `false` and does nothing unless the table is empty.
    pub fn set_seed(&mut self, seed: Seed2) -> bool {
        let empty = self.len == 0;
        #[cfg(feature = "heap")]
        if empty {
            self.seed = seed;
        }
        #[cfg(not(feature = "heap"))]
        let _no_hash = seed;
        empty
    }

    /// How many entries there are.
    #[must_use]
    pub const fn len(&self) -> u32 {
        self.len
    }

    /// Whether there is no entry.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The highest number of entries so far.
    #[must_use]
    pub const fn high_water(&self) -> u32 {
        self.touched
    }

    /// The slot for the next entry. It may be beyond the capacity.
    pub(super) fn vacant(&self) -> Idx {
        if self.vacated.is_none() {
            Idx::new(self.touched)
        } else {
            self.vacated
        }
    }
}

/// Iterates over the slots of one bucket whose whole hash matches. Without a heap: over all entries.
pub(super) struct Walk<'b> {
    cells: &'b [Bucket],
    #[cfg(feature = "heap")]
    hash: Hash,
    at: Idx,
    /// Ends the walk even if parts of different tables were mixed.
    left: u32,
}

impl<'b> Walk<'b> {
    /// Starts with the newest entry, which is the one most often asked for.
    #[cfg(not(feature = "heap"))]
    pub(super) const fn new(cells: &'b [Bucket], meta: &Meta, _: Hash) -> Self {
        Self {
            cells,
            at: meta.newest,
            left: meta.len,
        }
    }

    #[cfg(feature = "heap")]
    pub(super) fn new(cells: &'b [Bucket], meta: &Meta, hash: Hash) -> Self {
        let first = cells.get(hash.bucket(count(cells)));
        Self {
            cells,
            hash,
            at: first.map_or(Idx::NONE, |cell| cell.head),
            left: meta.len,
        }
    }
}

impl Iterator for Walk<'_> {
    type Item = Idx;

    #[cfg(not(feature = "heap"))]
    fn next(&mut self) -> Option<Idx> {
        self.left = self.left.checked_sub(1)?;
        let older = self.cells.get(self.at.at())?.prev;
        Some(core::mem::replace(&mut self.at, older))
    }

    #[cfg(feature = "heap")]
    fn next(&mut self) -> Option<Idx> {
        while let Some(left) = self.left.checked_sub(1) {
            self.left = left;
            let at = self.at;
            let cell = self.cells.get(at.at())?;
            self.at = cell.chain;
            if cell.hash == self.hash {
                return Some(at);
            }
        }
        None
    }
}

/// Mutable access to a table's bookkeeping.
pub(super) struct Chains<'b> {
    pub(super) cells: &'b mut [Bucket],
    pub(super) meta: &'b mut Meta,
}

impl Chains<'_> {
    /// Makes the vacant slot `idx` the newest entry, under this hash; `false` when there is no such
    /// cell.
    pub(super) fn occupy(&mut self, idx: Idx, hash: Hash) -> bool {
        let Some(cell) = self.cells.get(idx.at()) else {
            return false;
        };
        if self.meta.vacated.is_none() {
            self.meta.touched += 1;
        } else {
            self.meta.vacated = cell.next;
        }
        #[cfg(feature = "heap")]
        self.chain(idx, hash);
        #[cfg(not(feature = "heap"))]
        let _no_chains = hash;
        self.append(idx);
        self.meta.len += 1;
        true
    }

    /// Puts a slot at the head of its bucket's chain.
    #[cfg(feature = "heap")]
    #[inline(always)]
    fn chain(&mut self, idx: Idx, hash: Hash) {
        let Some(bucket) = self.cells.get_mut(hash.bucket(count(self.cells))) else {
            return;
        };
        let chain = core::mem::replace(&mut bucket.head, idx);
        if let Some(cell) = self.cells.get_mut(idx.at()) {
            (cell.hash, cell.chain) = (hash, chain);
        }
    }

    /// Rebuilds the hash chains for the current number of buckets.
    #[cfg(feature = "heap")]
    #[cold]
    #[inline(never)]
    pub(super) fn rechain(&mut self) {
        let buckets = count(self.cells);
        for cell in self.cells.iter_mut() {
            cell.head = Idx::NONE;
        }
        let mut at = self.meta.oldest;
        for _ in 0..self.meta.len {
            let Some((hash, next)) = self.cells.get(at.at()).map(|cell| (cell.hash, cell.next))
            else {
                return;
            };
            let Some(bucket) = self.cells.get_mut(hash.bucket(buckets)) else {
                return;
            };
            let chain = core::mem::replace(&mut bucket.head, at);
            if let Some(cell) = self.cells.get_mut(at.at()) {
                cell.chain = chain;
            }
            at = next;
        }
    }

    /// Moves an emptied slot from its bucket and the insertion order to the free list.
    pub(super) fn vacate(&mut self, idx: Idx) {
        #[cfg(feature = "heap")]
        self.unchain(idx);
        self.unlink(idx);
        if let Some(cell) = self.cells.get_mut(idx.at()) {
            cell.prev = Idx::NONE;
            cell.next = self.meta.vacated;
            self.meta.vacated = idx;
        }
        self.meta.len = self.meta.len.saturating_sub(1);
    }

    /// Makes an entry the newest one.
    pub(super) fn touch(&mut self, idx: Idx) {
        if self.meta.newest != idx {
            self.unlink(idx);
            self.append(idx);
        }
    }

    /// Joins the ends of the order, and cuts it before `idx`.
    pub(super) fn rotate_to(&mut self, idx: Idx) -> Option<()> {
        let before = self.cells.get(idx.at())?.prev.some()?;
        let (oldest, newest) = (self.meta.oldest, self.meta.newest);
        self.cells.get_mut(newest.at())?.next = oldest;
        self.cells.get_mut(oldest.at())?.prev = newest;
        self.cells.get_mut(before.at())?.next = Idx::NONE;
        self.cells.get_mut(idx.at())?.prev = Idx::NONE;
        self.meta.oldest = idx;
        self.meta.newest = before;
        Some(())
    }

    /// Puts a slot at the end of the order.
    fn append(&mut self, idx: Idx) {
        let newest = self.meta.newest;
        if let Some(cell) = self.cells.get_mut(idx.at()) {
            cell.prev = newest;
            cell.next = Idx::NONE;
        }
        match self.cells.get_mut(newest.at()) {
            Some(cell) => cell.next = idx,
            None => self.meta.oldest = idx,
        }
        self.meta.newest = idx;
    }

    /// Removes a slot from the insertion order. Its own pointers stay unchanged.
    fn unlink(&mut self, idx: Idx) {
        let Some(cell) = self.cells.get(idx.at()) else {
            return;
        };
        let (prev, next) = (cell.prev, cell.next);
        match self.cells.get_mut(prev.at()) {
            Some(before) => before.next = next,
            None => self.meta.oldest = next,
        }
        match self.cells.get_mut(next.at()) {
            Some(behind) => behind.prev = prev,
            None => self.meta.newest = prev,
        }
    }

    /// Takes a slot out of its bucket's chain.
    #[cfg(feature = "heap")]
    fn unchain(&mut self, idx: Idx) {
        let Some(cell) = self.cells.get(idx.at()) else {
            return;
        };
        let (bucket, rest) = (cell.hash.bucket(count(self.cells)), cell.chain);
        let Some(first) = self.cells.get_mut(bucket) else {
            return;
        };
        if first.head == idx {
            first.head = rest;
            return;
        }
        let mut at = first.head;
        for _ in 0..self.meta.len {
            let Some(cell) = self.cells.get_mut(at.at()) else {
                return;
            };
            if cell.chain == idx {
                cell.chain = rest;
                return;
            }
            at = cell.chain;
        }
    }
}
