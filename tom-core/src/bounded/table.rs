//! A map of bounded size that remembers the order of insertion.

use super::buckets::{Bucket, Chains, Meta, Walk};
use super::{Entry, Hash, Idx, Key, Lent};

#[cfg(test)]
mod tests;

/// Room for one entry of a [`Table`].
#[derive(Clone, Debug)]
pub struct Slot<T>(Option<T>);

/// A bounded map over borrowed storage: seeded chained hashing, iteration in insertion order.
/// Spec MEM-4.
///
/// Every operation takes O(1) expected time: in a full table, the average bucket has one entry. No
/// chain is longer than the number of entries.
///
/// Without the feature `heap` nothing is hashed, and a search or an insertion compares the key with
/// every entry's. That saves memory where tables have at most a few hundred entries.
#[derive(Debug)]
pub struct Table<'a, T: Entry> {
    slots: Lent<'a, Slot<T>>,
    buckets: Lent<'a, Bucket>,
    meta: &'a mut Meta,
}

impl<T> Slot<T> {
    /// A vacant slot.
    #[must_use]
    pub const fn new() -> Self {
        Self(None)
    }

    #[cfg(feature = "heap")]
    pub(super) const fn is_vacant(&self) -> bool {
        self.0.is_none()
    }
}

impl<T> Default for Slot<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<'a, T: Entry> Table<'a, T> {
    /// Creates a view. The three parts must start out empty and always be used together.
    ///
    /// The capacity is the number of slots or of buckets, whichever is smaller. Mixing parts of
    /// different tables gives wrong results, but never panics or hangs.
    #[must_use]
    pub fn new(slots: &'a mut [Slot<T>], buckets: &'a mut [Bucket], meta: &'a mut Meta) -> Self {
        Self::over(Lent::whole(slots), Lent::whole(buckets), meta)
    }

    pub(super) fn over(
        slots: Lent<'a, Slot<T>>,
        buckets: Lent<'a, Bucket>,
        meta: &'a mut Meta,
    ) -> Self {
        Self {
            slots,
            buckets,
            meta,
        }
    }

    /// Reborrows the view, to pass it to a function.
    pub fn reborrow(&mut self) -> Table<'_, T> {
        Table {
            slots: self.slots.reborrow(),
            buckets: self.buckets.reborrow(),
            meta: self.meta,
        }
    }

    /// How many entries there are.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.meta.len
    }

    /// Whether there is no entry.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.meta.len == 0
    }

    /// How many entries fit.
    #[must_use]
    pub fn capacity(&self) -> u32 {
        self.slots.limit().min(self.buckets.limit())
    }

    /// Whether the next insertion is refused.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.meta.len >= self.capacity()
    }

    /// The highest number of entries so far.
    #[must_use]
    pub fn high_water(&self) -> u32 {
        self.meta.touched
    }

    /// The hash of a key, for [`Table::find_hashed`] and [`Table::insert_hashed`].
    #[cfg(feature = "heap")]
    #[must_use]
    pub fn hash(&self, key: &T::Key) -> Hash {
        if T::has_local_keys()
            && let Ok(key) = key.hash_bytes().as_ref().try_into()
        {
            return self.meta.seed.hash_local(key);
        }
        self.meta.seed.hash(key)
    }

    /// The hash of a key, for [`Table::find_hashed`] and [`Table::insert_hashed`].
    #[cfg(not(feature = "heap"))]
    #[must_use]
    pub fn hash(&self, _key: &T::Key) -> Hash {
        Hash::NONE
    }

    /// The slot of the entry with this key.
    #[must_use]
    #[inline]
    pub fn find(&self, key: &T::Key) -> Option<Idx> {
        // Saves the hash.
        if cfg!(feature = "heap") && self.is_empty() {
            return None;
        }
        self.find_hashed(self.hash(key), key)
    }

    /// Like [`Table::find`], for a key that is often the newest entry's. That case needs no hash.
    #[inline(always)]
    pub(crate) fn find_recent(&self, key: &T::Key) -> Option<Idx> {
        let newest = self.meta.newest;
        if cfg!(feature = "heap") && self.get(newest).is_some_and(|value| value.key() == *key) {
            return Some(newest);
        }
        self.find(key)
    }

    /// Notes where a key is, so that [`Table::by_key_with_hint`] finds it without a hash.
    #[cfg(feature = "heap")]
    pub(crate) fn set_hint(&mut self, key: &T::Key) {
        self.meta.hint = self.find(key).unwrap_or_default();
    }

    #[inline]
    pub(crate) fn by_key_with_hint(&self, key: &T::Key) -> Option<&T> {
        #[cfg(feature = "heap")]
        if let Some(entry) = self.get(self.meta.hint).filter(|it| it.key() == *key) {
            return Some(entry);
        }
        self.by_key(key)
    }

    /// Like [`Table::find`], but takes the key's hash instead of computing it.
    #[must_use]
    pub fn find_hashed(&self, hash: Hash, key: &T::Key) -> Option<Idx> {
        let fits = |idx: &Idx| self.get(*idx).is_some_and(|value| value.key() == *key);
        Walk::new(&self.buckets, self.meta, hash).find(fits)
    }

    /// The entry in a slot.
    #[must_use]
    pub fn get(&self, idx: Idx) -> Option<&T> {
        self.slots.get(idx.at())?.0.as_ref()
    }

    /// The entry in a slot, mutably. Do not change its key.
    #[must_use]
    pub fn get_mut(&mut self, idx: Idx) -> Option<&mut T> {
        self.slots.get_mut(idx.at())?.0.as_mut()
    }

    /// Adds an entry as the newest one.
    ///
    /// # Errors
    /// Returns the entry if the table is full or already has this key.
    #[cfg_attr(feature = "heap", inline(always))]
    pub fn insert(&mut self, value: T) -> Result<Idx, T> {
        self.insert_hashed(self.hash(&value.key()), value)
    }

    /// Like [`Table::insert`], with the hash of the entry's key. A wrong hash is the caller's bug:
    /// the entry can then be reached only by slot number or by iteration.
    ///
    /// # Errors
    /// Returns the entry if the table is full or already has this key.
    #[cfg_attr(feature = "heap", inline(always))]
    pub fn insert_hashed(&mut self, hash: Hash, value: T) -> Result<Idx, T> {
        // If the buckets run out before the slots, `occupy` fails below.
        let full = self.meta.len >= self.slots.limit();
        if full || self.find_hashed(hash, &value.key()).is_some() {
            return Err(value);
        }
        let idx = self.meta.vacant();
        let Some(slot) = self.slots.reach(idx).0.get_mut(idx.at()) else {
            return Err(value);
        };
        let (cells, more) = self.buckets.reach(idx);
        let meta = &mut *self.meta;
        let mut chains = Chains { cells, meta };
        #[cfg(not(feature = "heap"))]
        let _never_grows = more;
        #[cfg(feature = "heap")]
        if more {
            // There are more buckets now. Callers cannot see which one an entry is in.
            chains.rechain();
        }
        if !chains.occupy(idx, hash) {
            return Err(value);
        }
        slot.0 = Some(value);
        Ok(idx)
    }

    /// Removes an entry. Its bytes stay in the slot until that is reused, so use [`Table::discard`]
    /// for entries with secrets.
    pub fn remove(&mut self, idx: Idx) -> Option<T> {
        let value = self.slots.get_mut(idx.at())?.0.take()?;
        self.chains().vacate(idx);
        Some(value)
    }

    /// Drops an entry in place, so that one which wipes itself on drop leaves no copy. Returns
    /// `false` if the slot was empty.
    pub fn discard(&mut self, idx: Idx) -> bool {
        let Some(slot) = self.slots.get_mut(idx.at()) else {
            return false;
        };
        if slot.0.is_none() {
            return false;
        }
        slot.0 = None;
        self.chains().vacate(idx);
        true
    }

    /// The least recently inserted or touched entry.
    #[must_use]
    pub fn oldest(&self) -> Option<Idx> {
        self.meta.oldest.some()
    }

    /// The entry inserted or touched last.
    #[must_use]
    pub fn newest(&self) -> Option<Idx> {
        self.meta.newest.some()
    }

    /// The next newer entry. `None` for the newest entry or an empty slot.
    #[must_use]
    pub fn after(&self, idx: Idx) -> Option<Idx> {
        self.get(idx)?;
        self.buckets.get(idx.at())?.next().some()
    }

    /// The next older entry. `None` for the oldest entry or an empty slot.
    #[must_use]
    pub fn before(&self, idx: Idx) -> Option<Idx> {
        self.get(idx)?;
        self.buckets.get(idx.at())?.prev().some()
    }

    /// Every entry from the oldest to the newest.
    #[must_use]
    pub fn iter(&self) -> Iter<'_, T> {
        Iter {
            slots: &self.slots,
            cells: &self.buckets,
            at: self.meta.oldest,
            left: self.meta.len,
        }
    }

    /// The entries without their indices, oldest first.
    #[inline]
    pub(crate) fn values(&self) -> impl Iterator<Item = &T> + Clone {
        self.iter().map(|(_, entry)| entry)
    }

    /// The entries that `which` selects, oldest first.
    #[inline]
    pub(crate) fn filter(
        &self,
        which: impl Fn(&T) -> bool + Clone,
    ) -> impl Iterator<Item = &T> + Clone {
        self.values().filter(move |entry| which(entry))
    }

    #[inline]
    pub(crate) fn any(&self, which: impl FnMut(&T) -> bool) -> bool {
        self.values().any(which)
    }

    /// The oldest entry that `which` selects.
    pub(crate) fn position(&self, which: impl Fn(&T) -> bool) -> Option<Idx> {
        Some(self.iter().find(|(_, entry)| which(entry))?.0)
    }

    #[inline]
    pub(crate) fn by_key(&self, key: &T::Key) -> Option<&T> {
        self.get(self.find(key)?)
    }

    #[inline]
    pub(crate) fn by_key_mut(&mut self, key: &T::Key) -> Option<&mut T> {
        self.get_mut(self.find(key)?)
    }

    /// Keeps the entries for which `keep` returns true. It must not change their keys.
    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&mut T) -> bool) {
        let mut next = self.oldest();
        while let Some(idx) = next {
            next = self.after(idx);
            if !self.get_mut(idx).is_some_and(&mut keep) {
                self.discard(idx);
            }
        }
    }

    /// Changes each entry, but not its key.
    pub(crate) fn for_each_mut(&mut self, mut change: impl FnMut(&mut T)) {
        self.retain(|entry| {
            change(entry);
            true
        });
    }

    /// Makes an entry the newest one. Returns `false` if the slot is empty.
    pub fn touch(&mut self, idx: Idx) -> bool {
        if self.get(idx).is_none() {
            return false;
        }
        self.chains().touch(idx);
        true
    }

    /// Makes an entry the oldest one, as if each older one were touched in turn.
    pub(crate) fn rotate_to(&mut self, idx: Idx) {
        if self.get(idx).is_some() {
            self.chains().rotate_to(idx);
        }
    }

    /// Drops every entry in place. O(entries).
    pub fn clear(&mut self) {
        while let Some(oldest) = self.oldest() {
            if !self.discard(oldest) {
                break;
            }
        }
    }

    fn chains(&mut self) -> Chains<'_> {
        Chains {
            cells: &mut self.buckets,
            meta: self.meta,
        }
    }
}

/// The entries of a table from the oldest to the newest; see [`Table::iter`].
#[derive(Debug)]
pub struct Iter<'a, T> {
    slots: &'a [Slot<T>],
    cells: &'a [Bucket],
    at: Idx,
    /// Ends the walk even if parts of different tables were mixed.
    left: u32,
}

impl<T> Clone for Iter<'_, T> {
    fn clone(&self) -> Self {
        Self {
            slots: self.slots,
            cells: self.cells,
            at: self.at,
            left: self.left,
        }
    }
}

impl<'a, T> Iterator for Iter<'a, T> {
    type Item = (Idx, &'a T);

    fn next(&mut self) -> Option<Self::Item> {
        self.left = self.left.checked_sub(1)?;
        let idx = self.at;
        self.at = self.cells.get(idx.at())?.next();
        Some((idx, self.slots.get(idx.at())?.0.as_ref()?))
    }
}
