//! Tells the other concerns what the overlay has found.

use crate::api::LinkId;
use crate::concern::Concern;
use crate::context::Context;
use crate::crypto::Suite;
use crate::delivery::Why;
use crate::dispatch::{World, each_concern};
use crate::egress::LinkRef;
use crate::identity::Keys;
use crate::open::custody::Host as _;
use crate::open::overlay::{Lookup, NetworkStatus, PeerInfo};
use crate::open::{custody, overlay};
use crate::routing;
use crate::routing::Outcome;
use crate::wire::Handle;
use crate::wire::open::{Beat, Prekey};

impl<'a, K: Keys, C: Suite> overlay::Host<'a> for World<'a, K, C> {
    type Keys = K;
    type Suite = C;

    #[inline]
    fn overlay(&mut self) -> Option<(overlay::Tables<'_>, &mut Context<'a>, &routing::Tables<'a>)> {
        Some((self.open.overlay()?, &mut self.cx, &self.routing))
    }

    fn signer(&mut self) -> (&'a K, Option<Prekey>) {
        let prekey = self
            .open
            .prekeys()
            .zip(self.cx.unix())
            .and_then(|(mut prekeys, unix)| {
                prekeys.rotate::<C>(&mut self.cx, unix);
                prekeys.newest(unix)
            });
        (self.me.keys, prekey)
    }

    fn neighbours_changed(&mut self) {
        each_concern!(self.on_neighbours(&mut self.cx));
    }

    fn learnt(&mut self, handle: Handle, record: &Beat<'_>) {
        self.remember_prekey(handle, record);
    }

    /// The route is a guess, like the answer to a reachability probe.
    fn route_found(&mut self, dst: Handle, at: LinkRef) {
        self.routing.answered(dst, at, 2, self.cx.now);
        self.delivery.retry_for(&self.cx, dst, Why::Route);
        if let Some(mut custody) = self.open.custody() {
            custody.on_route(&mut self.cx, dst, at);
        }
        if self.cx.config.forwards() {
            self.routing.forward_waiting(&mut self.cx, dst);
        }
    }

    fn no_route(&mut self, dst: Handle) {
        self.probe_ended(Outcome::Ended(dst));
    }

    fn holders_found(&mut self, lookup: &Lookup) {
        if let Some((mut custody, cx, routing, mut overlay)) = self.custody() {
            custody.on_holders(cx, routing, &mut overlay, lookup);
        }
    }

    fn collect(&mut self) {
        custody::collect(self);
    }

    fn tidy(&mut self) {
        if let Some(mut gossip) = self.open.gossip() {
            gossip.tidy(&self.cx);
        }
    }

    fn close_link(&mut self, id: LinkId) {
        self.close(id);
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// All nodes whose peer record is stored here.
    pub(crate) fn peers(&mut self) -> alloc::vec::Vec<PeerInfo> {
        let Some(overlay) = self.open.overlay() else {
            return alloc::vec::Vec::new();
        };
        let near = |handle: Handle| {
            let link = self
                .routing
                .linked_to(&self.cx, handle)
                .and_then(|at| self.cx.out.link(at));
            link.is_some_and(|link| link.open.active)
        };
        let peers = overlay.peers.iter();
        peers
            .filter_map(|(idx, peer)| overlay.show(idx, near(peer.handle)))
            .collect()
    }

    /// How the open network looks from here.
    pub(crate) fn network_status(&mut self) -> NetworkStatus {
        let (kept, kept_bytes) = self.open.custody().map_or((0, 0), |it| it.for_others());
        let Some(overlay) = self.open.overlay() else {
            return NetworkStatus::default();
        };
        let (size, size_error) = overlay.size(self.me.handle);
        let near = self
            .cx
            .out
            .links
            .iter()
            .filter(|(_, link)| link.open.active);

        NetworkStatus {
            neighbours: u32::try_from(near.count()).unwrap_or(u32::MAX),
            peers: overlay.peers.len(),
            serves: overlay.serves(self.cx.now),
            size,
            size_error,
            look_ups: overlay.lookups.len(),
            kept,
            kept_bytes,
        }
    }
}
