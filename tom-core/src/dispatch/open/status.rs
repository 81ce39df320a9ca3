//! Snapshots of the open network for the application. A concern that is switched off reports its defaults.

use crate::api::Role;
use crate::context::Context;
use crate::egress::Link;
use crate::open::Network;
use crate::open::accounts::{Score, VitalSigns};
use crate::open::overlay::NetworkStatus;
use crate::open::peers::PeerInfo;
use crate::open::traversal::NatStatus;
use crate::routing::Router;
use crate::wire::Handle;

impl Network<'_> {
    pub(crate) fn role(&mut self) -> Role {
        self.accounts()
            .map_or(Role::Client, |accounts| accounts.role())
    }

    pub(crate) fn score(&mut self, cx: &Context<'_>) -> Score {
        self.accounts()
            .map(|accounts| accounts.score(cx))
            .unwrap_or_default()
    }

    pub(crate) fn vital_signs(&mut self, cx: &Context<'_>) -> VitalSigns {
        let accounts = self.accounts();
        let signs = accounts.map(|accounts| accounts.vital_signs(cx));
        let size = self.ring().map_or(0, |ring| ring.state.place.size);
        let presence = self.presence();
        let (observed, evidence) = presence.map_or((0, 0), |presence| presence.counts());
        let health = self.ring().map(|ring| ring.state.health.report(cx.now));
        VitalSigns {
            health: health.unwrap_or_default(),
            size,
            observed,
            evidence,
            ..signs.unwrap_or_default()
        }
    }

    /// All nodes whose peer record is stored here.
    pub(crate) fn peers(
        &mut self,
        cx: &Context<'_>,
        routing: &Router<'_>,
    ) -> alloc::vec::Vec<PeerInfo> {
        let Some(ring) = self.ring() else {
            return alloc::vec::Vec::new();
        };
        let near = |handle: Handle| {
            let at = routing.well_linked_to(cx, handle);
            at.and_then(|at| cx.out.link(at))
                .is_some_and(Link::is_active)
        };
        let peers = ring.peers.values();
        peers
            .filter_map(|peer| peer.info(near(peer.handle)))
            .collect()
    }

    /// How the open network looks from here.
    pub(crate) fn status(&mut self, cx: &Context<'_>) -> NetworkStatus {
        let custody = self.custody();
        let (kept, kept_bytes) = custody.map_or((0, 0), |custody| custody.for_others());
        let Some(overlay) = self.overlay() else {
            return NetworkStatus::default();
        };
        NetworkStatus {
            kept,
            kept_bytes,
            ..overlay.status(cx.now)
        }
    }

    pub(crate) fn nat(&mut self, cx: &Context<'_>) -> NatStatus {
        self.traversal()
            .map(|traversal| traversal.status(cx))
            .unwrap_or_default()
    }
}
