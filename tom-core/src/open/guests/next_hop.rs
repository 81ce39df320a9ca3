//! Forwarding by indirection: when a pointer to a guest's gateway replaces the ring's next hop. Spec: guests,
//! "Following a pointer".

use super::Guests;
use super::follow::{Way, is_pointers_turn};
use crate::context::Context;
use crate::egress::{FRAME_FLOOR, LinkRef};
use crate::open::ring::{Aim, Ring, point};
use crate::routing::{RouteHint, RouteQuery, Router};
use crate::wire::Handle;

impl Guests<'_> {
    /// Replaces the ring's hint for a copy whose way ends here, or leads to a neighbour that lists a guest. Spec GST-9.
    pub(crate) fn route_copy(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        query: RouteQuery,
        hint: Option<RouteHint>,
    ) -> Option<RouteHint> {
        let applies = match hint {
            Some(RouteHint::Over(to)) => ring.neighbours.is_named_by(to, query.dst),
            Some(RouteHint::Hold) => true,
            Some(RouteHint::None) | None => is_pointers_turn(query.attempt.into()),
        };
        match applies
            .then(|| self.follow_and_watch(cx, routing, ring, query))
            .flatten()
        {
            Some(Way::Over(to)) => Some(RouteHint::Over(to)),
            Some(Way::Dialling) => Some(RouteHint::Hold),
            None => hint,
        }
    }

    /// The first hop of a keeper's own message. Spec GST-9.
    pub(crate) fn route_own(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        query: RouteQuery,
    ) -> Option<LinkRef> {
        let aim = Aim::at(point(query.dst), 0);
        let is_keeper = ring.sight().next_hop(cx, aim).is_none();
        let applies =
            is_keeper && is_pointers_turn(query.attempt.into()) && !routing.reaches(cx, query.dst);
        applies
            .then(|| self.follow_and_watch(cx, routing, ring, query))??
            .link()
    }

    /// The link for held mail, in the turn with this number. Spec GST-9.
    pub(crate) fn route_mail(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        dst: Handle,
        turn: u32,
    ) -> Option<LinkRef> {
        if !is_pointers_turn(turn) && routing.reaches(cx, dst) {
            return None;
        }
        let query = RouteQuery {
            dst,
            from: None,
            last: None,
            attempt: u8::from(turn % 2 == 1),
            frame: FRAME_FLOOR as usize,
            asked: true,
        };
        self.follow_and_watch(cx, routing, ring, query)?.link()
    }

    /// Follows a pointer, and has the ring expect an answer over its link.
    fn follow_and_watch(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        query: RouteQuery,
    ) -> Option<Way> {
        let way = self.follow(cx, routing, ring, query)?;
        if let Way::Over(to) = way {
            ring.expect_answer(cx, to);
        }
        Some(way)
    }
}
