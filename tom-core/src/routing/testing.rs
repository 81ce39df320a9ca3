//! Neighbours, entries and tables for the tests of this concern.

use crate::api::LinkId;
use crate::egress::{Egress, Link, LinkJob, LinkRef, RoutingJob};
use crate::identity::{Keys, SoftKeys};
use crate::routing::Router;
use crate::storage::{Capacities, Heap, Parts, Storage};
pub(super) use crate::testing::{link, now};
use crate::wire::Handle;

/// Somebody no link leads to.
pub(super) const DST: Handle = Handle([7; 8]);
/// What every link of [`Net::up`] carries.
pub(super) const MAX_FRAME: u32 = 2_000;

/// A node's tables with room for many links.
pub(super) struct Net(Heap);

impl Net {
    pub(super) fn new() -> Self {
        let mut heap = Heap::with_capacities(Capacities {
            links: 24,
            asks: 4,
            routes: 8,
            returns: 8,
            jobs: 512,
            ..Capacities::minimum()
        });
        heap.seed(&crate::entropy::Seed::new([3; 32]), 1);
        Self(heap)
    }

    pub(super) fn parts(&mut self) -> (Router<'_>, Egress<'_>) {
        let Parts { routing, out, .. } = self.0.parts();
        (routing, out)
    }

    /// A link to the neighbour of this number comes up.
    pub(super) fn up(&mut self, id: u32) -> LinkRef {
        let peer = *SoftKeys::from_seed([id as u8; 32]).public();
        let mut link = Link::new(LinkId(id), peer, 1_500, MAX_FRAME, true);
        link.greeted = true;
        let (_, mut out) = self.parts();
        let idx = out.links.insert(link).expect("room");
        crate::egress::relays::relink(&mut out.links);
        LinkRef {
            idx,
            id: LinkId(id),
        }
    }

    /// The neighbours `ids`, in this order.
    pub(super) fn with(ids: impl IntoIterator<Item = u32>) -> Self {
        let mut net = Self::new();
        for id in ids {
            net.up(id);
        }
        net
    }

    pub(super) fn at(&mut self, id: u32) -> LinkRef {
        self.parts().1.find(LinkId(id)).expect("a link")
    }

    /// Changes what is known of a link.
    pub(super) fn change(&mut self, id: u32, change: impl FnOnce(&mut Link)) {
        let at = self.at(id);
        change(self.parts().1.link_mut(at).expect("a link"));
    }

    /// What is to be sent over a link next, taken off its queue.
    pub(super) fn sent(&mut self, id: u32) -> Option<RoutingJob> {
        let at = self.at(id);
        let (_, mut out) = self.parts();
        let (queue, _) = out.front(at)?;
        let LinkJob::Routing(job) = out.pop(at, queue)? else {
            panic!("a job of another concern")
        };
        Some(job)
    }
}
