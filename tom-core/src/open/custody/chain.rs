//! Linked lists of held envelopes: one per place, and one per source.

use super::Item;
use crate::bounded::{Idx, Table};

/// One of the two lists that every item is in.
#[derive(Clone, Copy, Debug)]
pub(super) enum ItemList {
    Place,
    Source,
}

/// An item's neighbours in a list.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ListNode {
    before: Idx,
    after: Idx,
}

/// The oldest and the newest item of a list.
#[derive(Clone, Copy, Debug)]
pub(super) struct ListEnds {
    pub(super) first: Idx,
    pub(super) last: Idx,
}

impl Item {
    /// The next item in a list.
    pub(super) const fn next(&self, along: ItemList) -> Idx {
        match along {
            ItemList::Place => self.in_place.after,
            ItemList::Source => self.in_source.after,
        }
    }

    const fn knot(&mut self, along: ItemList) -> &mut ListNode {
        match along {
            ItemList::Place => &mut self.in_place,
            ItemList::Source => &mut self.in_source,
        }
    }
}

impl ListEnds {
    pub(super) const NONE: Self = Self {
        first: Idx::NONE,
        last: Idx::NONE,
    };

    /// Puts an item at the end.
    pub(super) fn append(&mut self, items: &mut Table<'_, Item>, along: ItemList, idx: Idx) {
        let last = core::mem::replace(&mut self.last, idx);
        if last.is_none() {
            self.first = idx;
        }
        if let Some(last) = items.get_mut(last) {
            last.knot(along).after = idx;
        }
        if let Some(item) = items.get_mut(idx) {
            item.knot(along).before = last;
        }
    }

    /// Unlinks an item that was already removed from the table.
    pub(super) fn remove(
        &mut self,
        items: &mut Table<'_, Item>,
        along: ItemList,
        idx: Idx,
        item: &Item,
    ) {
        let knot = match along {
            ItemList::Place => item.in_place,
            ItemList::Source => item.in_source,
        };
        if let Some(before) = items.get_mut(knot.before) {
            before.knot(along).after = knot.after;
        }
        if let Some(after) = items.get_mut(knot.after) {
            after.knot(along).before = knot.before;
        }
        if self.first == idx {
            self.first = knot.after;
        }
        if self.last == idx {
            self.last = knot.before;
        }
    }
}
