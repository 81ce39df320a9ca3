//! Linked lists of held envelopes: one per place, and one per source.

use super::Item;
use crate::bounded::{Idx, Table};

/// One of the two lists that every item is in.
#[derive(Clone, Copy, Debug)]
pub(super) enum Along {
    Place,
    Source,
}

/// An item's neighbours in a list.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Knot {
    before: Idx,
    after: Idx,
}

/// The oldest and the newest item of a list.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ends {
    pub(super) first: Idx,
    pub(super) last: Idx,
}

impl Item {
    /// The next item in a list.
    pub(super) const fn next(&self, along: Along) -> Idx {
        match along {
            Along::Place => self.in_place.after,
            Along::Source => self.in_source.after,
        }
    }

    const fn knot(&mut self, along: Along) -> &mut Knot {
        match along {
            Along::Place => &mut self.in_place,
            Along::Source => &mut self.in_source,
        }
    }
}

impl Ends {
    pub(super) const NONE: Self = Self {
        first: Idx::NONE,
        last: Idx::NONE,
    };

    /// Puts an item at the end.
    pub(super) fn append(&mut self, items: &mut Table<'_, Item>, along: Along, idx: Idx) {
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
        along: Along,
        (idx, item): (Idx, &Item),
    ) {
        let knot = match along {
            Along::Place => item.in_place,
            Along::Source => item.in_source,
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
