//! A radio's mesh beside the other links. Spec: radio, "Gateways".
//!
//! Nothing that is about addresses, dials or idle links sees the mesh's links.

use tom_core::api::{Command, Input, LinkId, Verdict};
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
        let has_ip = self.links.has(&peer) || self.links.is_early(&peer);
        // A peer on the air has passed no NAT, so it must not count as a stranger who has dialled. Spec OVL-12.
        base.feed(Input::Command(Command::Dialling(peer.handle())));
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
