//! A radio's mesh beside the other links. Spec: radio, "Gateways".
//!
//! Nothing that is about addresses, dials or idle links sees the mesh's links.

use tom_core::api::{Input, LinkId, Verdict};
use tom_core::identity::{Keys, PublicKey};

use crate::base::Base;
use crate::links::Network;

impl<K: Keys> Network<K> {
    /// Gives the core the input `up`, unless the peer is reached better.
    pub(crate) fn mesh_link_up(
        &mut self,
        base: &mut Base<K>,
        link: LinkId,
        peer: PublicKey,
        up: Input<'_>,
    ) {
        // No ring reaches over the air, so this holds also for a node without IP addresses. Spec OVL-12, GST-11.
        super::announce_dial(base, &peer);
        let has_ip = self.links.has(&peer) || self.links.is_early(&peer);
        if has_ip || !matches!(base.feed(up), Verdict::Accepted(_)) {
            return self.close(base, link);
        }
        self.links.radio.insert(link, peer);
    }

    pub(crate) fn mesh_link_down(&mut self, link: LinkId) {
        self.links.radio.remove(&link);
    }

    pub(crate) fn goes_by_air(&self, to: &PublicKey) -> bool {
        self.links.live.is_empty() || self.guest_link(to).is_some()
    }

    pub(crate) fn guest_link(&self, peer: &PublicKey) -> Option<LinkId> {
        let mut links = self.links.radio.iter();
        links.find_map(|(link, guest)| (guest == peer).then_some(*link))
    }
}
