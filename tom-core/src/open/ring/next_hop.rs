//! The next hop towards a point on the ring. Spec: ring, "Next hop".

use super::silence::is_silent;
use super::{Sight, gap, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::neighbours::Neighbour;
use crate::wire::Handle;

/// The round trip assumed for a link that has not been measured, in ms.
const UNMEASURED: u64 = 200;
/// What it costs to halve the distance to the target, in ms.
const HALVING: u64 = 40;
/// With fewer hops left than this, progress matters far more than delay.
const FEW_HOPS: u8 = 5;

/// The unit of a delay in a neighbour's list, in ms.
const DELAY_UNIT: u64 = 4;

/// The lowest wins. Each field counts only if all before it are equal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_suspect: bool,
    is_silent: bool,
    is_avoided: bool,
    way: Way,
    is_blocked: bool,
    is_untested: bool,
    /// The estimated time to the target, in ms.
    cost: u64,
}

/// How a neighbour leads to the target, the best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Way {
    /// It has a link to the wanted node.
    Listed,
    /// It, or a member that it lists, is nearer to the target.
    Nearer,
    LastResort,
}

/// A node's distances to the target. Each hop lowers this pair, so that no frame goes in a circle.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Progress {
    /// The least among the node and its neighbours.
    in_sight: u64,
    own: u64,
}

impl Progress {
    /// That of a node outside the ring, from which any member is a step forward.
    const NONE: Self = Self {
        in_sight: u64::MAX,
        own: u64::MAX,
    };
}

/// What the choice depends on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Aim {
    pub(crate) target: u64,
    /// The node that is wanted, if it is not simply the member nearest to the target.
    pub(crate) node: Option<Handle>,
    /// The in-link, which is never chosen.
    pub(crate) from: Option<LinkId>,
    /// A link that is chosen only if there is no other.
    pub(crate) avoid: Option<LinkId>,
    /// How many more relays the frame may cross.
    pub(crate) hops: u8,
    /// The frame's length.
    pub(crate) frame: usize,
    /// Whether a neighbour that is no nearer will do as a last resort.
    pub(crate) anywhere: bool,
    /// Whether the way ends rather than lead over a newcomer. Spec MRT-2.
    pub(crate) only_established: bool,
}

impl Aim {
    pub(crate) const fn at(target: u64, frame: usize) -> Self {
        Self {
            target,
            node: None,
            from: None,
            avoid: None,
            hops: u8::MAX,
            frame,
            anywhere: false,
            only_established: false,
        }
    }

    pub(crate) const fn at_node(node: Handle, frame: usize) -> Self {
        Self {
            node: Some(node),
            ..Self::at(point(node), frame)
        }
    }
}

/// The binary logarithm in sixteenths, linear between powers of two.
fn log(n: u64) -> u64 {
    let whole = n.max(1).ilog2();
    u64::from(whole) * 16 + (n << (63 - whole) >> 59 & 15)
}

impl Sight<'_> {
    /// The best neighbour on the way. `None`: the way ends here. Spec RNG-19, RNG-20.
    pub(crate) fn next_hop(self, cx: &Context<'_>, aim: Aim) -> Option<LinkRef> {
        let usable = self.neighbours.values().filter_map(|neighbour| {
            let link = cx.out.link(neighbour.at)?;
            let is_usable = link.relays
                && link.carries(aim.frame)
                && Some(link.id) != aim.from
                && neighbour.position != Some(aim.target);
            is_usable.then_some((neighbour, link))
        });
        let alive = usable.clone().filter(|(_, link)| !is_silent(link));
        let positions = alive.filter_map(|(neighbour, _)| neighbour.trusted_position());
        let bound = self.progress(aim.target, positions);
        let ranked = usable.filter_map(|(neighbour, link)| {
            if aim.only_established && !neighbour.is_established(cx) {
                return None;
            }
            let (way, rest) = self.way_through(neighbour, aim, bound)?;
            let rtt = link.rtt.map_or(UNMEASURED, |rtt| rtt.as_millis());
            let rank = Rank {
                is_suspect: neighbour.trust.is_suspect(),
                is_silent: is_silent(link),
                is_avoided: Some(link.id) == aim.avoid,
                way,
                is_blocked: link.blocked,
                is_untested: !neighbour.trust.has_passed(),
                cost: rtt + relay_cost(neighbour.server) + rest + neighbour.trust.penalty(),
            };
            Some((rank, neighbour.at))
        });
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, at)| at)
    }

    /// The first hop of this node's own request. `None`: it ends here. Spec RNG-24.
    pub(crate) fn first_hop(self, cx: &Context<'_>, aim: Aim) -> Option<LinkRef> {
        let anywhere = aim.anywhere || self.place.position.is_none();
        self.next_hop(cx, Aim { anywhere, ..aim }).or_else(|| {
            let usable = |link: &Link| anywhere && link.routes() && link.relays;
            let best = cx.out.links_where(usable).min_by_key(|(_, link)| {
                let avoided = Some(link.id) == aim.avoid;
                (avoided, link.open.ring.silence, !link.dialed)
            });
            Some(best?.0)
        })
    }

    /// How near a frame has come at this node, whose neighbours have these positions.
    fn progress(self, target: u64, positions: impl Iterator<Item = u64>) -> Progress {
        let Some(position) = self.place.position.filter(|own| *own != target) else {
            return Progress::NONE;
        };
        let own = gap(position, target);
        let distances = positions.map(|position| gap(position, target));
        Progress {
            in_sight: distances.fold(own, u64::min),
            own,
        }
    }

    /// How a neighbour leads on, and at what further cost in ms. `None`: it does not.
    fn way_through(self, neighbour: &Neighbour, aim: Aim, bound: Progress) -> Option<(Way, u64)> {
        if let Some(listed) = aim.node.and_then(|node| neighbour.names(node)) {
            // Any node can list any other, and only members are tested. So a retry prefers those.
            let is_retry = aim.avoid.is_some();
            if is_retry && neighbour.position.is_none() && !self.place.is_small() {
                return Some((Way::LastResort, 0));
            }
            return Some((Way::Listed, u64::from(listed.delay) * DELAY_UNIT));
        }
        if neighbour.trust.is_suspect() && !aim.anywhere {
            return None;
        }
        if let Some(rest) = self.rest_of_way(neighbour, aim, bound) {
            return Some((Way::Nearer, rest));
        }
        if !aim.anywhere {
            return None;
        }
        let rest = self.rest_of_way(neighbour, aim, Progress::NONE)?;
        Some((Way::LastResort, rest))
    }

    /// The estimated cost from a neighbour to the target, in ms. `None`: it does not get below `bound`.
    fn rest_of_way(self, neighbour: &Neighbour, aim: Aim, bound: Progress) -> Option<u64> {
        let own = gap(neighbour.position?, aim.target);
        let floor = self.place.spacing();
        let per_halving = if aim.hops < FEW_HOPS {
            10 * HALVING
        } else {
            HALVING
        };
        let rest = |distance: u64| log(distance.saturating_add(floor)) * per_halving / 16;
        let listed = neighbour.list.iter().filter_map(|listed| {
            let position = listed
                .position()
                .filter(|position| *position != aim.target)?;
            Some((
                gap(position, aim.target),
                u64::from(listed.delay) * DELAY_UNIT + relay_cost(listed.server),
            ))
        });
        let nearer = listed
            .filter(|(distance, _)| *distance < own.min(bound.in_sight))
            .map(|(distance, cost)| cost + rest(distance));
        // If it lists nobody nearer, the way may end at the neighbour itself.
        let at_neighbour = Progress { in_sight: own, own };
        let ends_there = (at_neighbour < bound).then(|| rest(own));
        nearer.min().or(ends_there)
    }

    /// The best neighbour whose list names a node.
    pub(crate) fn naming(self, cx: &Context<'_>, node: Handle) -> Option<LinkRef> {
        self.next_hop(cx, Aim::at_node(node, 0))
            .filter(|at| self.neighbours.is_named_by(*at, node))
    }
}

/// What crossing a relay adds to the cost of a way, in ms. A server is faster, and has more links to go on by.
pub(super) const fn relay_cost(server: bool) -> u64 {
    if server { 10 } else { 50 }
}
