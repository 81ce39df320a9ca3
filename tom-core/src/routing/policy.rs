//! Choosing the next hop: a pure function of what is known. Spec: routing, "Choice".

use super::Router;
use super::routes::{RANK_FAILED, Source, Via};
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::egress::{Egress, HAS_SPARE_LINKS, Link, LinkRef, relays};
use crate::time::Instant;
use crate::wire::Handle;

/// From this attempt on, a walk also takes spare links.
const SPARE_FROM: u8 = 2;

/// What to do with an envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Choice {
    /// Send it over this link.
    Over(LinkRef),
    /// No route is known and there are several neighbours, so probe them.
    Probe,
    /// There is no neighbour to give it to.
    Nowhere,
}

/// What the open network says about the next hop. Spec RNG-21.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RouteHint {
    /// Nothing, so the usual choice applies.
    None,
    Over(LinkRef),
    /// The copy waits here for its destination.
    Hold,
}

/// What the choice depends on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RouteQuery {
    pub(crate) dst: Handle,
    /// The in-link, which is never chosen.
    pub(crate) from: Option<LinkId>,
    /// The previous attempt's out-link, which is avoided if possible.
    pub(crate) last: Option<LinkId>,
    pub(crate) attempt: u8,
    /// The frame's length. Links with a lower limit are skipped.
    pub(crate) frame: usize,
    /// Whether a probe has already ended. Without a route, the envelope then walks.
    pub(crate) asked: bool,
}

/// A gateway is the default route of a node with only slow links. Every fourth attempt may take those. Spec GWY-12.
#[inline]
fn takes_gateway(out: &Egress<'_>, query: RouteQuery, is_eligible: impl Fn(&Link) -> bool) -> bool {
    let links = || relays::iter(&out.links).map(|(_, link)| link);
    HAS_SPARE_LINKS
        && query.attempt % 4 != 3
        && links().all(|link| link.speed.is_some())
        && links().any(|link| link.is_gateway() && is_eligible(link))
}

impl Router<'_> {
    /// The next hop for an envelope. Spec RTE-2, RTE-39, RTE-1.
    pub(crate) fn choose(&self, out: &Egress<'_>, now: Instant, query: RouteQuery) -> Choice {
        match self.choose_known(out, query) {
            Ok(link) => Choice::Over(link),
            Err(direct) => match (self.choose_unknown(out, now, query), direct) {
                (Choice::Nowhere, Some(direct)) => Choice::Over(direct),
                (choice, _) => choice,
            },
        }
    }

    /// The direct link or the best route. Failing that, the direct link as a last resort, if there is one.
    #[inline(always)]
    pub(crate) fn choose_known(
        &self,
        out: &Egress<'_>,
        query: RouteQuery,
    ) -> Result<LinkRef, Option<LinkRef>> {
        let usable = |at: LinkRef| {
            out.link(at)
                .filter(|link| Some(at.id) != query.from && link.carries(query.frame))
        };
        let route = self.route(query.dst);
        let direct = route.and_then(|route| route.direct);
        let direct_link = direct.and_then(usable);
        let direct = direct.filter(|_| direct_link.is_some());
        let avoid = |id: LinkId| query.attempt > 0 && query.last == Some(id);
        // The direct link gets the first two attempts. After that it alternates with other routes.
        let due_direct = direct.filter(|direct| query.attempt < 2 || !avoid(direct.id));
        let is_fallback = |link: &Link| {
            link.is_spare() && !link.is_only_way() || route.is_some_and(|it| it.has_left(link))
        };
        if let Some(direct) = due_direct.filter(|_| !direct_link.is_some_and(is_fallback)) {
            return Ok(direct);
        }
        // Spec CAR-23.
        let is_spare = |at: LinkRef| out.link_is(at, Link::is_spare);
        let beats_spare = |via: &Via| via.rank > RANK_FAILED && !is_spare(via.link);
        let best = route.and_then(|route| {
            let has_spare_via = route.vias.iter().any(|via| is_spare(via.link));
            route
                .vias
                .iter()
                // A neighbour may have become a leaf, which drops what is for others. Spec RTE-8.
                .filter(|via| usable(via.link).is_some_and(|link| link.relays))
                .filter(|via| !avoid(via.link.id))
                // After two attempts, a failed route is no better than an untried neighbour.
                .filter(|via| query.attempt < 2 || via.rank > RANK_FAILED)
                .max_by_key(|via| {
                    let is_demoted = is_spare(via.link) || has_spare_via && !beats_spare(via);
                    (!is_demoted, via.source != Source::Answer, via.rank)
                })
        });
        match (best, due_direct) {
            (Some(via), Some(_)) if beats_spare(via) => Ok(via.link),
            (_, Some(spare)) => Ok(spare),
            (Some(via), None) => Ok(via.link),
            (None, None) => Err(direct),
        }
    }

    /// No next hop is known, or the known one has just failed. Spec RTE-3.
    fn choose_unknown(&self, out: &Egress<'_>, now: Instant, query: RouteQuery) -> Choice {
        let from = query.from.and_then(|id| out.link(out.find(id)?));
        let from = from.map(|link| link.handle);
        let is_eligible =
            |link: &Link| Some(link.handle) != from && link.relays && link.carries(query.frame);
        // Spec CAR-23.
        let takes_spare = || {
            let mut links = relays::iter(&out.links);
            query.attempt >= SPARE_FROM || !links.any(|(_, it)| is_eligible(it) && !it.is_spare())
        };
        let takes_gateway = takes_gateway(out, query, is_eligible);
        let open = |link: &Link| {
            if takes_gateway {
                is_eligible(link) && link.is_gateway()
            } else {
                is_eligible(link) && (!link.is_spare() || !link.is_dead_end() && takes_spare())
            }
        };
        let mut candidates = 0u32;
        let mut others = 0u32;
        let mut only: Option<Idx> = None;
        for (idx, link) in relays::iter(&out.links) {
            if !open(link) {
                continue;
            }
            candidates += 1;
            if query.last != Some(link.id) || query.attempt == 0 {
                others += 1;
                only = Some(idx);
            } else if only.is_none() {
                only = Some(idx);
            }
        }
        let Some(only) = only else {
            return Choice::Nowhere;
        };
        let reference = |idx: Idx| {
            out.links.get(idx).map_or(Choice::Nowhere, |link| {
                Choice::Over(LinkRef { idx, id: link.id })
            })
        };
        if candidates == 1 {
            return reference(only);
        }
        let route = self.route(query.dst);
        let quiet = route
            .and_then(|route| route.quiet_until)
            .is_some_and(|until| now < until);
        if !query.asked && !quiet {
            return Choice::Probe;
        }
        // Walk: the attempt number rotates through the neighbours, skipping the last one tried.
        let turn = u32::from(query.attempt) % candidates;
        let mut at = None;
        let mut first = None;
        let open_links = relays::iter(&out.links).filter(|(_, link)| open(link));
        for (slot, (idx, link)) in (0u32..).zip(open_links) {
            if query.attempt > 0 && query.last == Some(link.id) && others > 0 {
                continue;
            }
            first = first.or(Some(idx));
            if slot >= turn {
                at = Some(idx);
                break;
            }
        }
        reference(at.or(first).unwrap_or(only))
    }

    /// Whether a destination has a route that has not failed recently.
    pub(crate) fn has_route(&self, out: &Egress<'_>, dst: Handle) -> bool {
        let leads = |via: &super::routes::Via| {
            via.rank > RANK_FAILED && out.link_is(via.link, |link| link.relays)
        };
        self.route(dst)
            .is_some_and(|route| route.vias.iter().any(leads))
    }

    /// Up to four neighbours that could take another attempt, best first.
    pub(crate) fn backups(&self, out: &Egress<'_>, dst: Handle) -> heapless::Vec<Handle, 4> {
        let mut list = heapless::Vec::new();
        let Some(route) = self.route(dst) else {
            return list;
        };
        let direct = route.direct.into_iter();
        for at in direct.chain(route.vias.iter().map(|via| via.link)) {
            if let Some(link) = out.link(at)
                && list.push(link.handle).is_err()
            {
                break;
            }
        }
        list
    }
}

#[cfg(test)]
mod tests;
