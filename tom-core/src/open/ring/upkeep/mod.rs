//! Decides which links this node wants, and goes after them. Spec: ring, "Links".
//!
//! Each part owns the state of one kind of link or search. It gets the [`Ring`] as an argument, and the ring never
//! calls back. All run in a *review*, which any change plans; a part that waits plans one for the end of its wait.

mod conversations;
mod explore;
mod find;
mod long;
mod near;
mod relay;
mod subnets;
mod waiting;

use super::Ring;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::peers::PHONE;
use crate::routing::Router;
use crate::wire::Handle;

/// A node with room for fewer links is too small to be a member of a large ring.
const LEAST_LINKS: u32 = 16;

#[derive(Clone, Debug, Default)]
pub(crate) struct Upkeep {
    near: near::NearSearch,
    long: long::LongLinks,
    exploration: explore::Exploration,
    pub(crate) waiting: waiting::Waiting,
    pub(crate) subnets: subnets::Subnets,
    pub(crate) finds: find::Finds,
    pub(crate) relay: relay::RelaySearch,
    pub(crate) conversations: conversations::Conversations,
}

impl Upkeep {
    /// The `secret` aims the long links.
    pub(crate) fn new(secret: u64) -> Self {
        Self {
            long: long::LongLinks::new(secret),
            ..Self::default()
        }
    }

    /// Brings the node's links in line with what it knows of the ring. Each step uses the results of those before it.
    pub(crate) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
    ) {
        self.review_place(ring, cx);
        ring.members.note_neighbours(cx, &ring.neighbours);
        ring.state.coordinates.fit(cx, &ring.members);
        if ring.position().is_some() && ring.state.coordinates.take_news() {
            ring.neighbours.owe_lists();
        }
        self.waiting.review(ring, cx, routing);
        self.near
            .review(ring, cx, routing, &mut self.waiting, &mut self.relay);
        self.long.review(ring, cx, routing);
        self.exploration.review(ring, cx, routing, &self.waiting);
        self.finds.repeat(ring, cx);
        self.subnets.review(ring, cx);
    }

    /// Joins or leaves the ring. Only a node that strangers can dial is of use in it. Spec RNG-4.
    fn review_place(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>) {
        ring.state.place.size = ring.sight().estimate_size(cx.me);
        let place = &mut ring.state.place;
        let is_weak = ring.rules.service == PHONE || cx.out.links.capacity() < LEAST_LINKS;
        let is_excused = is_weak && !place.needs_weak_members();
        let is_member = ring.peers.serves(cx.now) && cx.config.forwards() && !is_excused;
        let old_position = place.position;
        if place.update(cx, is_member) {
            ring.neighbours.owe_lists();
        }
        if place.position != old_position {
            self.near.restart();
            self.long.clear();
        }
    }

    /// Whether this node needs a link to that one. Spec RNG-12.
    pub(crate) fn needs_link(&self, ring: &Ring<'_>, handle: Handle) -> bool {
        ring.state.near.holds(handle)
            || self.long.holds(handle)
            || self.subnets.holds(handle)
            || ring.state.audited == Some(handle)
    }

    /// A neighbour's link has gone down without BYE. After several, the others may be dead too.
    pub(crate) fn note_loss(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>) {
        let left = ring.neighbours.len();
        let lost = self.exploration.note_loss(cx.now, left);
        if lost > left {
            self.near.restart();
        }
        if lost * 4 > left {
            for at in ring.neighbours.links() {
                ring.expect_answer(cx, at);
            }
        }
    }

    /// The members near the target of a long link have been named.
    pub(crate) fn choose_long_link(&mut self, ring: &Ring<'_>, cx: &Context<'_>, slot: usize) {
        let is_free = |handle| !self.needs_link(ring, handle) && !ring.neighbours.contains(handle);
        if let Some(better) = self.long.better_member(ring, cx.now, slot, is_free) {
            self.long.choose(slot, better);
        }
    }

    /// A conversation with `dst` runs over its home on this link, so the node stays there. If that home is full,
    /// returns the one to move to. Spec ACC-20, ACC-21.
    pub(crate) fn join_subnet(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &Context<'_>,
        at: LinkRef,
        dst: Handle,
    ) -> Option<Handle> {
        let home = cx.out.link(at).filter(|link| link.routes())?.handle;
        if self.subnets.refresh(at, cx.now) {
            return None;
        }
        // The link stays anyway, or `dst` can dial this node.
        if self.needs_link(ring, home) || ring.peers.serves(cx.now) {
            return None;
        }
        if subnets::has_refused(ring, cx, home) {
            return subnets::home_with_room(ring, cx, dst);
        }
        self.subnets.join(ring, cx, at, home);
        None
    }

    /// Whether the leaf set has changed since the last call, or an earlier change has reached all lists.
    pub(crate) fn leaf_set_changed(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>) -> bool {
        self.near.leaf_set_changed(ring, cx)
    }
}
