//! The user's transfers that have ended and are no longer listed. Their outcome can still be asked for by their id.

use alloc::vec::Vec;

use tom_core::time::UnixTime;

use super::ends::OUTCOME_KEPT_FOR;
use super::{Transfer, TransferId};
use crate::context::Context;
use crate::store_key::Kind;

/// Twice the offers that can wait. Each takes about 200 bytes, besides its path.
pub(super) const MAX_ARCHIVED: usize = 16_384;

#[derive(Debug)]
struct Entry {
    id: TransferId,
    moved: UnixTime,
    /// As in the store, where it stays too.
    record: Vec<u8>,
}

/// Sorted by the time at which they last moved.
#[derive(Debug)]
pub(super) struct Archive(Vec<Entry>);

impl Archive {
    pub(super) const fn new() -> Self {
        Self(Vec::new())
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, transfer: &Transfer) {
        let Transfer { id, moved, .. } = *transfer;
        let at = self.0.partition_point(|entry| entry.moved <= moved);
        let record = transfer.to_record();
        self.0.insert(at, Entry { id, moved, record });
    }

    pub(super) fn take(&mut self, id: &TransferId) -> Option<Transfer> {
        let at = self.0.iter().position(|entry| entry.id == *id)?;
        Transfer::from_record(&self.0.remove(at).record)
    }

    /// Forgets those that are too old at this time, and then the oldest of too many.
    pub(super) fn trim(&mut self, cx: &mut dyn Context, time: UnixTime) {
        let has_expired = |entry: &Entry| entry.moved.plus(OUTCOME_KEPT_FOR) <= time;
        let surplus = self.0.len().saturating_sub(MAX_ARCHIVED);
        let count = self.0.partition_point(has_expired).max(surplus);
        for entry in self.0.drain(..count) {
            cx.unstore(Kind::Transfer.key(&entry.id));
        }
    }
}
