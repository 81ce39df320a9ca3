//! Whom each node has pinned, as far as its disk must remember that. The records themselves are not consulted, so a pin
//! that the core fails to store or to restore is found.

use std::collections::BTreeMap;

use crate::time::Time;

/// For a node and a peer, when the pin was first seen.
#[derive(Clone, Debug, Default)]
pub(super) struct Pins(BTreeMap<(u32, u32), Time>);

impl Pins {
    pub(super) fn has(&self, node: u32, peer: u32) -> bool {
        self.0.contains_key(&(node, peer))
    }

    pub(super) fn note(&mut self, node: u32, peer: u32, now: Time) {
        self.0.entry((node, peer)).or_insert(now);
    }

    /// The node has lost what it has learnt from this moment on.
    pub(super) fn lose_since(&mut self, node: u32, since: Time) {
        self.0
            .retain(|(owner, _), seen| *owner != node || *seen < since);
    }
}
