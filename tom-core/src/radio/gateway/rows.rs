//! A list whose capacity is a multiple of a mesh's `GUESTS`, so that a mesh without guests pays nothing for it.

use core::ops::{Deref, DerefMut, Range};

/// What an unused entry holds.
pub(super) trait Blank: Copy {
    const BLANK: Self;
}

impl Blank for u8 {
    const BLANK: Self = 0;
}

/// Up to `EACH` × `ROWS` entries. With a heap they are allocated as needed, since a mesh is built on the stack.
#[derive(Clone, Debug)]
pub(super) struct Rows<T, const EACH: usize, const ROWS: usize> {
    #[cfg(feature = "heap")]
    entries: alloc::vec::Vec<T>,
    #[cfg(not(feature = "heap"))]
    entries: [[T; EACH]; ROWS],
    len: usize,
}

impl<T: Blank, const EACH: usize, const ROWS: usize> Rows<T, EACH, ROWS> {
    pub(super) const EMPTY: Self = Self {
        #[cfg(feature = "heap")]
        entries: alloc::vec::Vec::new(),
        #[cfg(not(feature = "heap"))]
        entries: [[T::BLANK; EACH]; ROWS],
        len: 0,
    };

    pub(super) const fn capacity(&self) -> usize {
        EACH * ROWS
    }

    pub(super) const fn free(&self) -> usize {
        self.capacity() - self.len
    }

    /// Adds all of them, or none.
    pub(super) fn append(&mut self, more: &[T]) -> Option<()> {
        if more.len() > self.free() {
            return None;
        }
        let start = self.len;
        self.len += more.len();
        #[cfg(feature = "heap")]
        self.entries.resize(self.len, T::BLANK);
        self.get_mut(start..)?.copy_from_slice(more);
        Some(())
    }

    /// Removes and wipes entries. Later ones move down.
    pub(super) fn remove(&mut self, range: Range<usize>) {
        let left = self.len - range.len();
        self.copy_within(range.end.., range.start);
        self.iter_mut()
            .skip(left)
            .for_each(|entry| *entry = T::BLANK);
        self.len = left;
    }
}

impl<T, const EACH: usize, const ROWS: usize> Deref for Rows<T, EACH, ROWS> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        let entries = self.entries.as_slice();
        #[cfg(not(feature = "heap"))]
        let entries = entries.as_flattened();
        entries.get(..self.len).unwrap_or_default()
    }
}

impl<T, const EACH: usize, const ROWS: usize> DerefMut for Rows<T, EACH, ROWS> {
    fn deref_mut(&mut self) -> &mut [T] {
        let entries = self.entries.as_mut_slice();
        #[cfg(not(feature = "heap"))]
        let entries = entries.as_flattened_mut();
        entries.get_mut(..self.len).unwrap_or_default()
    }
}
