//! The ids of confirmed messages, so that a restart does not deliver them again.
//!
//! The engine knows them while it runs. After a restart it knows most by their records, but not one that
//! came in a session, whose proof got lost, and that its sender has sealed again. Spec DLV-20.

use std::collections::{BTreeSet, VecDeque};

use tom_core::api::DeliveryId;

/// The capacity. The oldest ids are evicted.
const MOST: usize = 65_536;

/// Ids of messages, oldest first.
#[derive(Debug, Default)]
pub(super) struct Seen {
    ids: BTreeSet<[u8; 16]>,
    order: VecDeque<[u8; 16]>,
}

impl Seen {
    /// Adds an id and returns the one it evicts.
    pub(super) fn add(&mut self, id: [u8; 16]) -> Option<[u8; 16]> {
        if !self.ids.insert(id) {
            return None;
        }
        self.order.push_back(id);
        if self.order.len() <= MOST {
            return None;
        }
        let oldest = self.order.pop_front()?;
        self.ids.remove(&oldest);
        Some(oldest)
    }

    /// Whether the application confirmed this message.
    pub(super) fn has(&self, id: DeliveryId) -> bool {
        self.ids.contains(&id.to_bytes())
    }
}
