//! Which peers of spare links are this node's gateways. Spec: gateways, "Who is a gateway".
//!
//! This is distance-vector routing to one destination, the open network, with poisoned reverse (RFC 2453, 3.4.3).

use crate::context::Context;
use crate::egress::{HAS_SPARE_LINKS, Link, LinkJob, LinkRef};
use crate::wire::open::Services;

/// What the two ends of a spare link do for each other.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LinkState {
    pub(crate) heard: Services,
    pub(crate) told: Services,
}

impl LinkState {
    /// Whether nobody is behind the peer, or it is a guest that names all who are.
    pub(crate) fn is_dead_end(self) -> bool {
        let is_guest = self.told.depth() > 0 && self.heard.depth() == 0;
        self.heard.is_only_link() || is_guest && self.heard != Services::default()
    }

    pub(crate) const fn leads_up(self) -> bool {
        self.heard.depth() > 0 && self.told.depth() == 0
    }
}

/// The best neighbour that a node has had in this run. Spec GWY-2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Met {
    Nobody,
    /// One outside the open network, over a link that is not slow.
    Visitor,
    OpenNetwork,
}

impl Met {
    pub(crate) fn updated(self, cx: &Context<'_>) -> Self {
        if self == Self::OpenNetwork || is_inside(cx) {
            Self::OpenNetwork
        } else if cx.out.links.any(|it| it.greeted && it.speed.is_none()) {
            Self::Visitor
        } else {
            self
        }
    }
}

/// False at most nodes, which then skip all that is about gateways.
#[inline]
pub(crate) const fn may_have_carriers(cx: &Context<'_>) -> bool {
    HAS_SPARE_LINKS && cx.own.has_met_slow_link
}

/// Whether this node has a neighbour in the open network.
pub(crate) fn is_inside(cx: &Context<'_>) -> bool {
    cx.out.links.any(Link::is_in_network)
}

/// Whether no other neighbour forwards.
pub(crate) fn is_only_relay(cx: &Context<'_>, link: &Link) -> bool {
    !(cx.out.links).any(|other| other.relays && other.handle != link.handle)
}

/// How many carriers lie between a guest of this node and the open network.
fn depth_of_guests(cx: &Context<'_>, met: Met) -> Option<u8> {
    if is_inside(cx) {
        return Some(1);
    }
    // It may be the last member that is left, and still has mail. With 1, two such nodes would each follow the other.
    if met == Met::OpenNetwork {
        return Some(2);
    }
    let heard = cx.out.links.values().map(|it| it.open.uplink.heard.depth());
    Some(heard.filter(|depth| *depth > 0).min()? + 1)
}

/// Whether another link is not slow, or leads up for free while this one is metered.
fn has_better_link(cx: &Context<'_>, link: &Link) -> bool {
    let is_cheaper = |other: &Link| link.is_metered() && !other.is_metered() && other.is_gateway();
    (cx.out.links).any(|other| other.speed.is_none() || is_cheaper(other))
}

/// Tells the peer of each spare link what this node does for it, if that has changed. Spec GWY-2.
pub(crate) fn offer_services(cx: &mut Context<'_>, holds_mail: bool, met: Met) {
    let forwards = cx.config.forwards();
    let own = depth_of_guests(cx, met).filter(|depth| forwards && *depth <= Services::MAX_DEPTH);
    let has_gateway = cx.out.links.any(|link| link.open.uplink.heard.depth() > 0);
    let is_visited = met == Met::Visitor && !has_gateway;
    let mut next = cx.out.links.oldest();
    while let Some(idx) = next {
        next = cx.out.links.after(idx);
        let Some(link) = cx.out.links.get(idx).filter(|link| link.is_spare()) else {
            continue;
        };
        let LinkState { heard, told } = link.open.uplink;
        let depth = match own {
            Some(own) if (1..own).contains(&heard.depth()) => 0,
            Some(own) => own,
            None => 0,
        };
        // A router's build has no directory.
        let locates = depth > 0 && cfg!(not(tom_router));
        let services = Services::new(depth, forwards && holds_mail, locates);
        let services = services.with_links(has_better_link(cx, link), cx.out.links.len() > 1);
        let services = services.with_visits(is_visited);
        let at = LinkRef { idx, id: link.id };
        if services != told
            && cx.out.push_control(at, LinkJob::Gateway)
            && let Some(link) = cx.out.link_mut(at)
        {
            link.open.uplink.told = services;
        }
    }
}

/// The best of the spare links that qualify, unless this node is in the open network.
fn best(cx: &Context<'_>, qualifies: impl Fn(&Link) -> bool) -> Option<LinkRef> {
    if !may_have_carriers(cx) || is_inside(cx) {
        return None;
    }
    let links = (cx.out).links_where(|link| link.is_spare() && link.greeted && qualifies(link));
    let rank = |link: &Link| {
        let depth = link.open.uplink.heard.depth();
        (depth == 0, link.is_metered(), depth, link.patience(0))
    };
    links.min_by_key(|(_, link)| rank(link)).map(|(at, _)| at)
}

/// The link to this node's best gateway.
pub(crate) fn gateway(cx: &Context<'_>) -> Option<LinkRef> {
    best(cx, Link::is_gateway)
}

/// The link over which this node deposits its mail, if it is a guest. Spec GWY-4.
#[inline]
pub(crate) fn holder(cx: &Context<'_>) -> Option<LinkRef> {
    best(cx, |link| {
        let LinkState { heard, told } = link.open.uplink;
        let is_next_best = told.depth() == 0 && (heard.is_visited() || is_only_relay(cx, link));
        heard.holds_mail() && (link.is_gateway() || is_next_best)
    })
}
