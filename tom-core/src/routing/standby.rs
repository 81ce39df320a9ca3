//! The relay of a pair that is behind NATs. Spec: traversal, "Relays".

use super::routes::{RANK_FAILED, Via};
use super::{Router, Source};
use crate::api::LinkId;
use crate::egress::{Egress, LinkRef};
use crate::time::Span;
use crate::wire::Handle;

impl Router<'_> {
    fn last_proven(&self, dst: Handle) -> Option<&Via> {
        let vias = self.route(dst)?.vias.iter();
        vias.filter(|via| via.source == Source::Proof)
            .max_by_key(|via| via.at)
    }

    /// The round trip to a destination over its relay, or zero if it is unknown.
    pub(crate) fn relayed_rtt(&self, dst: Handle) -> Span {
        let rtt = self.last_proven(dst).and_then(|via| via.rtt);
        rtt.map_or(Span::ZERO, |rtt| rtt.span())
    }

    /// Whether a link takes over if some direct link fails. Spec NAT-28.
    pub(crate) fn is_standby(&self, out: &Egress<'_>, id: LinkId) -> bool {
        let mut standbys = out
            .links
            .iter()
            .filter_map(|(_, link)| self.last_proven(link.handle));
        standbys.any(|via| via.link.id == id)
    }

    /// Whether a route has failed since its last answer or proof.
    pub(crate) fn has_failed(&self, dst: Handle, id: LinkId) -> bool {
        let mut vias = self.route(dst).into_iter().flat_map(|route| &route.vias);
        vias.any(|via| via.link.id == id && via.rank <= RANK_FAILED)
    }

    /// Forgets the routes that a shortcut replaces. Spec OVL-23.
    pub(crate) fn keep_routes(&mut self, dst: Handle, keep: impl Fn(LinkRef) -> bool) {
        if let Some(route) = self.route_mut(dst) {
            route.vias.retain(|via| keep(via.link));
        }
    }
}
