//! Which handles a member observes, and how the observers of a handle are found. Spec PRS-7, PRS-13.

use super::members::confirms;
use super::nearest::nearest;
use super::{Members, Requester, Ring, RouteHead, Sight, point};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::neighbours::{Neighbour, sector};
use crate::routing;
use crate::wire::Handle;
use crate::wire::open::{RingFrame, RingFrameType};

/// The observers on each side of a handle.
const EACH_SIDE: usize = 4;

/// A part of the ring: a point, and how far the part reaches on each side of it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RingArc {
    middle: u64,
    before: u64,
    after: u64,
}

impl RingArc {
    pub(crate) const fn contains(self, handle: Handle) -> bool {
        point(handle).wrapping_sub(self.middle) <= self.after
            || self.middle.wrapping_sub(point(handle)) <= self.before
    }
}

impl<'a> Sight<'a> {
    /// The link and the sector of each confirmed member in the leaf set.
    pub(crate) fn leaf_set_links(self) -> impl Iterator<Item = (LinkRef, u32)> {
        self.leaf_set_neighbours()
            .filter_map(|neighbour| Some((neighbour.at, sector(neighbour.position?))))
    }

    pub(super) fn leaf_set_neighbours(self) -> impl Iterator<Item = &'a Neighbour> {
        self.neighbours
            .filter(move |neighbour| self.near.leaf_set.contains(&neighbour.handle))
    }

    /// The handles that this node observes, if it is a member. Spec PRS-7.
    pub(crate) fn observed(self) -> Option<RingArc> {
        let middle = self.place.position?;
        let other = |position: &u64| sector(*position) != sector(middle);
        let linked = || {
            self.leaf_set_neighbours()
                .filter_map(|neighbour| neighbour.position)
                .filter(other)
        };
        let seen = || {
            self.leaf_set_neighbours()
                .flat_map(|neighbour| &neighbour.list)
                .filter_map(|listed| listed.position())
                .filter(other)
                .chain(linked())
        };
        let reach = |away: &dyn Fn(u64) -> u64| {
            // A list may be a lie, but a leaf's own position is confirmed.
            let least = nearest::<2>(linked(), away)
                .last()
                .map_or(0, |last| away(*last).saturating_mul(2));
            nearest::<EACH_SIDE>(seen(), away)
                .get(EACH_SIDE - 1)
                .map_or(u64::MAX, |last| away(*last).max(least))
        };
        Some(RingArc {
            middle,
            before: reach(&|other| middle.wrapping_sub(other)),
            after: reach(&|other| other.wrapping_sub(middle)),
        })
    }
}

impl Members<'_> {
    /// The nearest known members on each side of a point, among those whose positions `which` selects.
    pub(crate) fn observers_of(
        &self,
        target: u64,
        which: impl Fn(u64) -> bool,
    ) -> heapless::Vec<(u64, Handle), { 2 * EACH_SIDE }> {
        let all = || {
            self.values()
                .map(|member| member.position)
                .filter(|position| which(*position))
        };
        let after = nearest::<EACH_SIDE>(all(), |position| position.wrapping_sub(target));
        let others = all().filter(|position| {
            after
                .iter()
                .all(|taken| sector(*taken) != sector(*position))
        });
        let before = nearest::<EACH_SIDE>(others, |position| target.wrapping_sub(position));
        after
            .iter()
            .chain(&before)
            .filter_map(|position| Some((*position, self.get(*position)?.handle)))
            .collect()
    }
}

/// Sends NEAR for a point and for points around it, so that different members answer.
pub(crate) fn survey(
    ring: &mut Ring<'_>,
    cx: &mut Context<'_>,
    target: u64,
    over: Option<LinkRef>,
) {
    for offset in [0u64, 2, 2u64.wrapping_neg()] {
        let over = over.or_else(|| {
            Some(
                ring.any_neighbour(|neighbour| neighbour.trusted_position().is_some())?
                    .0,
            )
        });
        let point = target.wrapping_add(ring.state.place.spacing().wrapping_mul(offset));
        ring.ask_near(cx, point, over, Requester::Near);
    }
}

/// Sends a NEAR that the other end answers itself.
pub(crate) fn ask_who_is_near(ring: &mut Ring<'_>, cx: &mut Context<'_>, at: LinkRef, target: u64) {
    let nonce = ring.draw_nonce();
    ring.requests.note(cx, nonce, Requester::Near, at);
    let head = RouteHead::new(nonce, 0, target);
    ring.send_wrapped(cx, at, RingFrameType::Route, head, &RingFrame::NEAR);
}

/// The link to a member, if it confirms the position. Dials the member if there is no link.
pub(crate) fn reach_member(
    ring: &mut Ring<'_>,
    cx: &mut Context<'_>,
    routing: &routing::Router<'_>,
    position: u64,
) -> Option<LinkRef> {
    let member = ring.members.get(position)?;
    let Some(at) = routing.well_linked_to(cx, member.handle) else {
        if member.avoid <= cx.now {
            ring.dial_member(cx, routing, position);
        }
        return None;
    };
    let link = cx.out.link(at)?;
    (link.routes() && confirms(cx, link, member.locator()?)).then_some(at)
}
