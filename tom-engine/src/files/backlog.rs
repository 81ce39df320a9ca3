//! The offers that wait for their turn. There may be thousands, so they are kept where no round visits them.
//!
//! Whatever changes one takes it out first, and the next round puts it back.

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::{Transfer, TransferId};
use crate::wire::{hash, prefix};

pub(super) type PathKey = [u8; 8];

pub(super) fn path_key(path: &str) -> PathKey {
    prefix(&hash(&[path.as_bytes()]))
}

/// A request searches these keys, which lie close together, and not the transfers.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) id: TransferId,
    pub(super) path_key: PathKey,
    pub(super) transfer: Box<Transfer>,
}

/// Sorted by recipient, and then by place.
#[derive(Debug)]
pub(super) struct Backlog(Vec<Entry>);

impl Backlog {
    pub(super) const fn new() -> Self {
        Self(Vec::new())
    }

    pub(super) fn entries(&self) -> &[Entry] {
        &self.0
    }

    /// How many come before this place among a recipient's offers, with those to all earlier recipients.
    fn count_before(&self, peer: &PublicKey, place: u64) -> usize {
        self.0.partition_point(|Entry { transfer, .. }| {
            (&transfer.peer, u64::from(transfer.place)) < (peer, place)
        })
    }

    /// The offers to a recipient, from a place on.
    pub(super) fn to(&self, peer: &PublicKey, place: u32) -> &[Entry] {
        &self.0[self.count_before(peer, place.into())..self.count_before(peer, u64::MAX)]
    }

    pub(super) fn add(&mut self, transfer: Transfer) {
        let at = self.count_before(&transfer.peer, transfer.place.into());
        let entry = Entry {
            id: transfer.id,
            path_key: path_key(&transfer.path),
            transfer: Box::new(transfer),
        };
        self.0.insert(at, entry);
    }

    pub(super) fn position(&self, id: &TransferId) -> Option<usize> {
        self.0.iter().position(|entry| entry.id == *id)
    }

    /// Whoever changes it has to [take](Self::take) it next.
    pub(super) fn get_mut(&mut self, at: usize) -> &mut Transfer {
        &mut self.0[at].transfer
    }

    pub(super) fn take(&mut self, at: usize) -> Transfer {
        *self.0.remove(at).transfer
    }
}
