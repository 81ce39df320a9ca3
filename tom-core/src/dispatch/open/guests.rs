//! Where copies, own messages and held mail meet the pointers to guests. Spec: guests, "Following a pointer".

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::egress::{FRAME_FLOOR, LinkRef};
use crate::identity::{Keys, PublicKey};
use crate::open::guests::{self, Host as _, Way, is_pointers_turn};
use crate::open::ring::{Aim, point};
use crate::routing::{RouteHint, RouteQuery};
use crate::wire::Handle;

impl<'a, K: Keys, C: Suite> guests::Host<'a> for World<'a, K, C> {
    #[inline]
    fn guests(&mut self) -> Option<guests::Borrowed<'_, 'a>> {
        let stores = self.open.0.as_mut()?;
        let (guests, overlay) = (stores.guests.as_mut()?, stores.overlay.as_mut()?);
        let ring = overlay.view().ring;
        Some((guests.view(), &mut self.cx, &mut self.routing, ring))
    }

    fn pointer_stored(&mut self, guest: Handle) {
        if let Some(mut custody) = self.open.custody() {
            custody.on_sighted(&self.cx, |dst| dst == guest);
        }
    }

    fn entrance_failed(&mut self, node: &PublicKey) {
        if let Some(stores) = self.open.0.as_mut()
            && let Some((guests, custody)) = stores.guests.as_mut().zip(stores.custody.as_mut())
        {
            let guests = guests.view();
            let needs_turn = |dst| guests.has_way_around(dst, node);
            custody.view().on_sighted(&self.cx, needs_turn);
        }
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Replaces the ring's hint for a copy whose way ends here, or leads to a neighbour that lists a guest. Spec GST-9.
    #[inline]
    pub(super) fn copy_to_guest(
        &mut self,
        query: RouteQuery,
        hint: Option<RouteHint>,
    ) -> Option<RouteHint> {
        let applies = match hint {
            Some(RouteHint::Over(to)) => self.is_guest_listed_by(to, query.dst),
            Some(RouteHint::Hold) => true,
            Some(RouteHint::None) | None => is_pointers_turn(query.attempt.into()),
        };
        match applies.then(|| self.follow_pointer(query)).flatten() {
            Some(Way::Over(to)) => Some(RouteHint::Over(to)),
            Some(Way::Dialling) => Some(RouteHint::Hold),
            None => hint,
        }
    }

    /// The first hop of a keeper's own message. Spec GST-9.
    #[inline]
    pub(super) fn message_to_guest(&mut self, query: RouteQuery) -> Option<LinkRef> {
        if !self.open.guests()?.points_to(query.dst) {
            return None;
        }
        let aim = Aim::at(point(query.dst), 0);
        let is_keeper = self.open.ring()?.sight().next_hop(&self.cx, aim).is_none();
        let applies = is_keeper
            && is_pointers_turn(query.attempt.into())
            && !self.routing.reaches(&self.cx, query.dst);
        applies.then(|| self.follow_pointer(query))??.link()
    }

    /// The link for held mail, in the turn with this number. Spec GST-9.
    pub(super) fn mail_to_guest(&mut self, dst: Handle, turn: u32) -> Option<LinkRef> {
        if !is_pointers_turn(turn) && self.routing.reaches(&self.cx, dst) {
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
        self.follow_pointer(query)?.link()
    }

    /// Spec GST-8.
    pub(super) fn prove_pointer(&mut self, dst: Handle, at: LinkRef) {
        if let Some(mut guests) = self.open.guests() {
            guests.on_proof(&self.cx, dst, at);
        }
    }

    #[inline]
    fn is_guest_listed_by(&mut self, at: LinkRef, dst: Handle) -> bool {
        self.open
            .guests()
            .is_some_and(|guests| guests.points_to(dst))
            && self
                .open
                .ring()
                .is_some_and(|ring| ring.neighbours.is_named_by(at, dst))
    }

    fn follow_pointer(&mut self, query: RouteQuery) -> Option<Way> {
        let (mut guests, cx, routing, mut ring) = self.guests()?;
        let way = guests.follow(cx, routing, &mut ring, query)?;
        if let Way::Over(to) = way {
            ring.expect_answer(cx, to);
        }
        Some(way)
    }
}
