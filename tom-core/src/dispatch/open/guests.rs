//! Where copies, own messages and held mail meet the pointers to guests. Spec: guests, "Following a pointer".

use crate::context::Context;
use crate::crypto::Suite;
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::identity::{Keys, PublicKey};
use crate::open::Network;
use crate::open::guests;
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

impl Network<'_> {
    /// Few envelopes are for guests, so the others ask this before they borrow the ring.
    #[inline]
    pub(super) fn has_pointer_to(&mut self, dst: Handle) -> bool {
        self.guests().is_some_and(|guests| guests.points_to(dst))
    }

    /// Spec GST-8.
    #[inline]
    pub(super) fn prove_pointer(&mut self, cx: &Context<'_>, dst: Handle, at: LinkRef) {
        if let Some(mut guests) = self.guests() {
            guests.on_proof(cx, dst, at);
        }
    }
}
