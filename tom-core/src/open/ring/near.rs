//! The links that a node's handle and position decide: its homes and its leaf set. `upkeep` chooses them.

use crate::wire::Handle;

/// Two on each side of a point.
pub(super) type Four<T> = heapless::Vec<T, 4>;

#[derive(Clone, Debug, Default)]
pub(super) struct NearLinks {
    /// The homes, best first, and what stands in for missing ones. They need not be neighbours yet.
    pub(super) homes: Four<Handle>,
    pub(super) leaf_set: Four<Handle>,
    /// Former homes and leaves, which stay until their successors work.
    pub(super) outgoing: Four<Handle>,
}

impl NearLinks {
    pub(super) fn all(&self) -> impl Iterator<Item = Handle> {
        let chosen = self.homes.iter().chain(&self.leaf_set);
        chosen.chain(&self.outgoing).copied()
    }

    pub(super) fn holds(&self, handle: Handle) -> bool {
        self.all().any(|held| held == handle)
    }

    /// Whether it is a home, or stays until a successor works.
    pub(super) fn is_or_was_home(&self, handle: Handle) -> bool {
        self.homes.contains(&handle) || self.outgoing.contains(&handle)
    }
}
