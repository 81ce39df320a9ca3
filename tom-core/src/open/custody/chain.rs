//! Chains through what is kept: all of one place, and all that one node gave.

use super::Item;
use crate::bounded::{Idx, Table};

/// Which chain of the two that every item is in.
#[derive(Clone, Copy, Debug)]
pub(super) enum Along {
    Place,
    Source,
}

/// Where an item stands in a chain.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Knot {
    before: Idx,
    after: Idx,
}

/// Both ends of a chain, the oldest first.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ends {
    pub(super) first: Idx,
    last: Idx,
}

impl Item {
    /// The next one in a chain.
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

    /// Closes the gap that an item leaves, which has been taken out of the table.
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
