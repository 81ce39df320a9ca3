//! With which neighbours this node exchanges peer records, and when. Spec OVL-8.

use super::Ring;
use crate::context::Context;
use crate::egress::{LinkRef, OverlayJob};
use crate::open::neighbours::{Neighbour, head};
use crate::open::peers::FEW;
use crate::wire::Handle;

impl Ring<'_> {
    /// Queues PEERS. `wanted` asks for a sample in return.
    pub(crate) fn send_peers(&mut self, cx: &mut Context<'_>, at: LinkRef, wanted: bool) {
        let salt = self.rng.next_u64() as u32;
        cx.out.push_control(at, OverlayJob::Peers { wanted, salt });
    }

    /// Exchanges peer records with one neighbour.
    pub(crate) fn shuffle(&mut self, cx: &mut Context<'_>) {
        if let Some((at, _)) = self
            .any_neighbour(|neighbour| !neighbour.urgent)
            .or_else(|| self.any_neighbour(|_| true))
        {
            self.send_peers(cx, at, true);
        }
    }

    /// Asks a neighbour for the records of nodes that it has listed, so that a small network knows itself.
    pub(super) fn ask_about(&mut self, cx: &mut Context<'_>, at: LinkRef, heads: &[u32]) {
        let known = |listed: &u32| {
            *listed == head(cx.me) || self.peers.values().any(|peer| head(peer.handle) == *listed)
        };
        if self.peers.knows_few() && self.state.size < FEW.into() && !heads.iter().all(known) {
            self.send_peers(cx, at, true);
        }
    }

    /// A random active neighbour among those that `which` selects.
    pub(crate) fn any_neighbour(
        &mut self,
        which: impl Fn(&Neighbour) -> bool,
    ) -> Option<(LinkRef, Handle)> {
        let mut all = self.neighbours.filter(&which);
        let turn = self.rng.below(all.clone().count() as u64) as usize;
        all.nth(turn)
            .map(|neighbour| (neighbour.at, neighbour.handle))
    }
}
