//! The connections that an exposed port can have, and who gets them.

use std::cell::RefCell;
use std::collections::BTreeMap;

use tokio::sync::Notify;

/// One caller can have this many, if there are a few more.
const FOR_ONE_CALLER: usize = 1_000;
/// At least this many are kept for callers that have few, and at most this part of all.
const MIN_RESERVED: usize = 8;
const RESERVED_PART: usize = 4;

#[derive(Debug)]
pub(super) struct Places {
    capacity: usize,
    /// How many each caller has, by its address.
    taken: RefCell<BTreeMap<String, usize>>,
    freed: Notify,
}

/// Dropping it makes room.
#[derive(Debug)]
pub(super) struct Place<'a> {
    places: &'a Places,
    caller: &'a str,
}

impl Places {
    pub(super) fn new(capacity: usize) -> Self {
        Self {
            capacity,
            taken: RefCell::default(),
            freed: Notify::new(),
        }
    }

    fn reserved(&self) -> usize {
        let beyond_one_caller = self.capacity.saturating_sub(FOR_ONE_CALLER);
        beyond_one_caller
            .min(self.capacity / RESERVED_PART)
            .max(MIN_RESERVED)
    }

    pub(super) fn try_take<'a>(&'a self, caller: &'a str) -> Option<Place<'a>> {
        let mut taken = self.taken.borrow_mut();
        let free = self.capacity - taken.values().sum::<usize>();
        let own = taken.get(caller).copied().unwrap_or(0);
        let has_few = 2 * own < free;
        if free <= self.reserved() && !has_few {
            return None;
        }
        taken.insert(caller.to_owned(), own + 1);
        Some(Place {
            places: self,
            caller,
        })
    }

    pub(super) async fn take<'a>(&'a self, caller: &'a str) -> Place<'a> {
        loop {
            if let Some(place) = self.try_take(caller) {
                return place;
            }
            self.freed.notified().await;
        }
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        let mut taken = self.places.taken.borrow_mut();
        if let Some(own @ 2..) = taken.remove(self.caller) {
            taken.insert(self.caller.to_owned(), own - 1);
        }
        self.places.freed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_the_usual_limit_of_files_one_caller_gets_a_thousand_and_others_some() {
        let places = Places::new(1_008);
        let take_all = |caller| Vec::from_iter(std::iter::from_fn(|| places.try_take(caller)));
        let taken = ["ben", "cat", "dan", "eve"].map(take_all);
        assert_eq!(taken.each_ref().map(Vec::len), [1_000, 3, 2, 1]);
        drop(taken);
        assert_eq!(take_all("eve").len(), 1_000);
    }
}
