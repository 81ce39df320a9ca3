//! The next hops that the mesh has learned. Spec: radio, "Finding the way".

use super::gateway::Roster;
use super::packet::Short;
use crate::wire::Handle;

/// The destinations that this node can reach without a flood.
#[derive(Clone, Debug)]
pub(super) struct Ways<const N: usize, const GUESTS: usize> {
    /// The oldest first.
    routes: heapless::Vec<(Handle, Short), N>,
    /// A gateway's guests, each with its own next hop, so that other routes cannot evict it.
    pub(super) roster: Roster<GUESTS>,
}

impl<const N: usize, const GUESTS: usize> Ways<N, GUESTS> {
    pub(super) const fn new() -> Self {
        Self {
            routes: heapless::Vec::new(),
            roster: Roster::EMPTY,
        }
    }

    /// The neighbour that leads to a destination.
    pub(super) fn next_hop(&self, dst: Handle) -> Option<Short> {
        let route = self.routes.iter().find(|route| route.0 == dst);
        route
            .map(|route| route.1)
            .or_else(|| self.roster.get(dst)?.via)
    }

    /// Spec RAD-24.
    pub(super) fn learn(&mut self, dst: Handle, via: Short) {
        self.forget(dst);
        if let Some(guest) = self.roster.get_mut(dst) {
            guest.via = Some(via);
            return;
        }
        if self.routes.is_full() {
            self.routes.remove(0);
        }
        let _has_room = self.routes.push((dst, via));
    }

    pub(super) fn forget_all(&mut self) {
        self.routes.clear();
    }

    pub(super) fn forget(&mut self, dst: Handle) {
        self.routes.retain(|route| route.0 != dst);
        if let Some(guest) = self.roster.get_mut(dst) {
            guest.via = None;
        }
    }
}
