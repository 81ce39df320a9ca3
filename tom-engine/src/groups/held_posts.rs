//! The posts of one group, in the three orders in which they are looked for.

use alloc::collections::{BTreeMap, BTreeSet};
use core::ops::Bound;

use super::held::Held;
use crate::wire::roster::ShortId;

const HIGHEST_ID: ShortId = [u8::MAX; size_of::<ShortId>()];

/// A post's place and expiry must not change while it is here.
#[derive(Debug, Default)]
pub(super) struct HeldPosts {
    by_id: BTreeMap<ShortId, Held>,
    by_place: BTreeSet<(u64, ShortId)>,
    by_expiry: BTreeSet<(u64, ShortId)>,
    /// How often a post was looked at. Tests measure work by it.
    #[cfg(test)]
    pub(super) visits: core::cell::Cell<u64>,
}

impl HeldPosts {
    #[cfg(test)]
    fn count_visit(&self) {
        self.visits.update(|visits| visits + 1);
    }

    #[cfg(not(test))]
    const fn count_visit(&self) {}

    pub(super) fn contains(&self, id: &ShortId) -> bool {
        self.get(id).is_some()
    }

    pub(super) fn get(&self, id: &ShortId) -> Option<&Held> {
        self.count_visit();
        self.by_id.get(id)
    }

    pub(super) fn get_mut(&mut self, id: &ShortId) -> Option<&mut Held> {
        self.count_visit();
        self.by_id.get_mut(id)
    }

    /// In the order of their ids. There may be tens of thousands, so nothing that happens for each post may call this.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Held> {
        self.by_id.values().inspect(|_| self.count_visit())
    }

    /// Those with a higher place, oldest first. Outcomes are not among them.
    pub(super) fn after(&self, place: u64) -> impl Iterator<Item = &Held> {
        let later = (Bound::Excluded((place, HIGHEST_ID)), Bound::Unbounded);
        self.by_place
            .range(later)
            .filter_map(|(_, id)| self.get(id))
    }

    /// Of those within their day.
    pub(super) fn first_to_expire(&self) -> Option<&Held> {
        let (_, id) = self.by_expiry.first()?;
        self.get(id)
    }

    pub(super) fn insert(&mut self, held: Held) -> &mut Held {
        let id = held.id();
        if !held.is_outcome() {
            self.by_place.insert((held.place, id));
        }
        if !held.is_over {
            self.by_expiry.insert((held.expiry.into(), id));
        }
        self.by_id.entry(id).or_insert(held)
    }

    pub(super) fn remove(&mut self, id: &ShortId) -> Option<Held> {
        let held = self.by_id.remove(id)?;
        self.by_place.remove(&(held.place, *id));
        self.by_expiry.remove(&(held.expiry.into(), *id));
        Some(held)
    }
}
