//! The order in which readers get a topic's publications. Spec TOP-16.
//!
//! Each has a place. One that is lost on its way leaves its place empty, and so does one that leaves the cache. So the
//! distance between two places tells any reader how many it has missed.

use alloc::vec::Vec;

use crate::wire::roster::ShortId;

#[derive(Debug)]
pub(super) struct Entry {
    pub(super) place: u64,
    pub(super) id: ShortId,
    pub(super) is_late: bool,
    /// How many counts of its run were given up just before it. `None` if it is not known where to count from.
    pub(super) gap: Option<u32>,
}

#[derive(Debug, Default)]
pub(super) struct Feed {
    /// By place. Some name publications that the cache no longer has.
    entries: Vec<Entry>,
    last_place: u64,
}

impl Feed {
    pub(super) const fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) const fn last_place(&self) -> u64 {
        self.last_place
    }

    pub(super) fn push(&mut self, id: ShortId, is_late: bool) {
        self.add(id, is_late, None);
    }

    pub(super) fn push_in_order(&mut self, id: ShortId, gap: Option<u32>) {
        self.skip(gap.unwrap_or(0));
        self.add(id, false, gap);
    }

    fn add(&mut self, id: ShortId, is_late: bool, gap: Option<u32>) {
        self.skip(1);
        self.entries.push(Entry {
            place: self.last_place,
            id,
            is_late,
            gap,
        });
    }

    pub(super) fn skip(&mut self, lost: u32) {
        self.last_place = self.last_place.saturating_add(lost.into());
    }

    pub(super) fn after(&self, place: u64) -> &[Entry] {
        let start = self.entries.partition_point(|entry| entry.place <= place);
        &self.entries[start..]
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&ShortId) -> bool) {
        self.entries.retain(|entry| is_kept(&entry.id));
        self.entries.shrink_to(2 * self.entries.len());
    }
}
