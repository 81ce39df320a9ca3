//! The tie-break after a simultaneous open: both ends of two links to one peer choose the same one, by comparing
//! their public keys. Spec: routing, "Introduction".

use super::Router;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::identity::PublicKey;
use crate::wire::Handle;

impl Router<'_> {
    /// Makes one of two links the direct route, and returns the other if it is to be closed. The link dialled by the
    /// lower key stays. If the same node dialled both, the newer stays, because the older is probably dead.
    /// Spec RTE-29, CON-4.
    #[inline]
    pub(crate) fn choose_link(
        &mut self,
        cx: &Context<'_>,
        peer: &PublicKey,
        handle: Handle,
        old: LinkRef,
        new: LinkRef,
    ) -> Option<LinkRef> {
        if cx.out.link_is(old, Link::is_spare) || cx.out.link_is(new, Link::is_spare) {
            // Both stay. Spec CAR-21.
            if let Some(best) = cx.out.best_link_to(peer) {
                self.direct_up(handle, best);
            }
            return None;
        }
        let lower_is_me = cx.public.as_bytes() < peer.as_bytes();
        let dialed = |at: LinkRef| cx.out.link(at).is_some_and(|link| link.dialed);
        let (old_dialed, new_dialed) = (dialed(old), dialed(new));
        let keep_new = old_dialed == new_dialed || new_dialed == lower_is_me;
        let (keep, go) = if keep_new { (new, old) } else { (old, new) };
        self.direct_up(handle, keep);
        Some(go)
    }
}
