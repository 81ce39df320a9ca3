//! The relay of a pair that is behind NATs. Spec: traversal, "Relays".

use super::routes::Via;
use super::{Source, Tables};
use crate::api::LinkId;
use crate::egress::Egress;
use crate::time::Span;
use crate::wire::Handle;

impl Tables<'_> {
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

    /// Breaks a tie between the best routes in favour of the nearest neighbour. Spec NAT-27.
    pub(crate) fn prefer_nearest(&mut self, out: &Egress<'_>, dst: Handle) {
        let rtt = |via: &Via| out.link(via.link).and_then(|link| link.rtt);
        let vias = self
            .route_mut(dst)
            .into_iter()
            .flat_map(|route| &mut route.vias);
        if let Some(via) = vias.max_by_key(|via| (via.rank, rtt(via).map(core::cmp::Reverse))) {
            via.rank += 1;
        }
    }

    /// Allows another probe for a destination at once. Spec NAT-26.
    pub(crate) fn end_quiet(&mut self, dst: Handle) {
        if let Some(route) = self.route_mut(dst) {
            route.quiet_until = None;
        }
    }
}
