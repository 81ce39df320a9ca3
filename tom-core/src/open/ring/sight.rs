//! What a node sees of the ring: its neighbours, and the members that they list.

use super::near::{Four, NearLinks};
use super::nearest::nearest;
use super::place::{Place, SMALL};
use super::{gap, point};
use crate::open::neighbours::{Neighbour, Neighbours, head};
use crate::wire::Handle;

/// The size of the ring is estimated from this many members. Spec OVL-20.
const SAMPLE: usize = 6;

/// It only reads, so its answers change nothing and can be asked in any order.
#[derive(Clone, Copy)]
pub(crate) struct Sight<'a> {
    pub(super) place: &'a Place,
    pub(super) near: &'a NearLinks,
    pub(super) neighbours: &'a Neighbours<'a>,
}

impl Sight<'_> {
    /// The neighbours in the leaf set.
    pub(crate) fn leaf_set(self) -> Four<Handle> {
        self.among_neighbours(&self.near.leaf_set)
    }

    /// Whether this node is a member, and nearer to a recipient than all others in its leaf set. Spec CUS-4.
    pub(crate) fn is_nearer_than_leaf_set(self, dst: Handle) -> bool {
        let Some(own) = self.place.position else {
            return false;
        };
        let target = point(dst);
        self.leaf_set_neighbours()
            .filter(|neighbour| neighbour.handle != dst)
            .filter_map(|neighbour| neighbour.position)
            .all(|position| gap(own, target) <= gap(position, target))
    }

    /// The homes that are neighbours, best first.
    pub(crate) fn homes(self) -> Four<Handle> {
        self.among_neighbours(&self.near.homes)
    }

    fn among_neighbours(self, handles: &Four<Handle>) -> Four<Handle> {
        let linked = |handle: &Handle| self.neighbours.contains(*handle);
        handles.iter().copied().filter(linked).collect()
    }

    /// Whether a member is a neighbour that works as a home.
    pub(super) fn is_home(self, position: u64) -> bool {
        let neighbour = self
            .neighbours
            .values()
            .find(|neighbour| neighbour.position == Some(position));
        neighbour.is_some_and(|neighbour| {
            self.near.is_or_was_home(neighbour.handle) && !neighbour.trust.is_suspect()
        })
    }

    /// Whether this node has a whole leaf set, so that a way which ends here has no other continuation.
    pub(super) fn is_enclosed(self) -> bool {
        !self.place.is_small() && self.leaf_set().is_full()
    }

    /// The positions nearest to a point among the neighbours, and in the lists of the homes and the leaf set.
    pub(super) fn nearest_to<const N: usize>(
        self,
        point: u64,
        me: Handle,
    ) -> heapless::Vec<u64, N> {
        // Other lists have little to add, and any node can make itself a neighbour.
        let chosen = self
            .neighbours
            .filter(|neighbour| self.near.holds(neighbour.handle));
        let listed = chosen
            .flat_map(|neighbour| neighbour.list.iter().filter_map(|listed| listed.position()));
        let all = listed.chain(
            self.neighbours
                .values()
                .filter_map(|neighbour| neighbour.position),
        );
        nearest(
            all.filter(|position| *position as u32 != head(me)),
            |position| gap(position, point),
        )
    }

    /// Positions are uniform, so the k-th nearest of n lies at about k / 2n of the ring. Spec OVL-20.
    pub(super) fn estimate_size(self, me: Handle) -> u64 {
        let own = self.place.position;
        let from = own.unwrap_or(point(me));
        let near = nearest::<SAMPLE>(
            self.nearest_to::<SAMPLE>(from, me).into_iter().chain(own),
            |position| gap(position, from),
        );
        let Some(last) = near.last().filter(|_| near.is_full()) else {
            return near.len() as u64;
        };
        let others = SAMPLE as u64 - u64::from(own.is_some());
        // Dividing by one less than their number keeps the estimate unbiased.
        let mean_gap = gap(*last, from) / (others - 1);
        let half_ring = 1 << 63;
        (half_ring / mean_gap.max(1 << 32)).max(SMALL)
    }

    /// The positions in the leaf set whose lists name a node.
    pub(super) fn other_homes_of(self, node: Handle) -> impl Iterator<Item = u64> {
        let leaf_set = &self.near.leaf_set;
        self.neighbours
            .filter(move |leaf| leaf_set.contains(&leaf.handle) && leaf.names(node).is_some())
            .filter_map(Neighbour::trusted_position)
    }

    /// Only the further of two homes lets a node go, so that they never both do.
    pub(super) fn has_nearer_home(self, node: Handle) -> bool {
        let distance = |position| gap(position, point(node));
        self.place.position.is_some_and(|own| {
            self.other_homes_of(node)
                .any(|other| distance(other) < distance(own))
        })
    }
}
