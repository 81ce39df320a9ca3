//! The next hop towards a point on the ring. Spec: ring, "Next hop".

use super::silence::is_silent;
use super::{Ring, gap, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::neighbours::Neighbour;
use crate::wire::Handle;

/// The round trip assumed for a link that has not been measured, in ms.
const UNMEASURED: u64 = 200;
/// What it costs to halve the distance to the target, in ms.
const HALVING: u64 = 40;
/// With fewer hops left than this, progress matters far more than delay.
const FEW_HOPS: u8 = 5;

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

impl Ring<'_> {
    /// `None`: the way ends here. Spec RNG-19, RNG-20.
    pub(crate) fn next_hop(&self, cx: &Context<'_>, aim: Aim) -> Option<LinkRef> {
        let usable = self.neighbours.values().filter_map(|neighbour| {
            let link = cx.out.link(neighbour.at)?;
            let usable = link.relays
                && link.carries(aim.frame)
                && Some(link.id) != aim.from
                && neighbour.position != Some(aim.target);
            usable.then_some((neighbour, link))
        });
        // Each hop lowers this pair, so that no frame goes in a circle.
        let bound = self.state.position.filter(|own| *own != aim.target).map_or(
            (u64::MAX, u64::MAX),
            |own| {
                let alive = usable.clone().filter(|(_, link)| !is_silent(link));
                let sight = alive
                    .filter_map(|(neighbour, _)| neighbour.trusted_position())
                    .map(|position| gap(position, aim.target));
                let own = gap(own, aim.target);
                (sight.fold(own, u64::min), own)
            },
        );
        let ranked = usable.filter_map(|(neighbour, link)| {
            let rtt =
                link.rtt.map_or(UNMEASURED, |rtt| rtt.as_millis()) + relay_cost(neighbour.server);
            let (step, rest) = match aim.node.and_then(|node| neighbour.names(node)) {
                // Any node can list any other, so a retry prefers a neighbour that was tested.
                Some(_)
                    if aim.avoid.is_some() && neighbour.position.is_none() && !self.is_small() =>
                {
                    (2, 0)
                }
                Some(listed) => (0, u64::from(listed.delay) * 4),
                None if neighbour.trust.is_suspect() && !aim.anywhere => return None,
                None => match self.rest_of_way(neighbour, aim, bound) {
                    Some(rest) => (1, rest),
                    None if aim.anywhere => {
                        (2, self.rest_of_way(neighbour, aim, (u64::MAX, u64::MAX))?)
                    }
                    None => return None,
                },
            };
            let doubts = (
                neighbour.trust.is_suspect(),
                is_silent(link),
                Some(link.id) == aim.avoid,
            );
            let (untested, cost) = (
                !neighbour.trust.has_passed(),
                rtt + rest + neighbour.trust.penalty(),
            );
            Some(((doubts, step, link.blocked, untested, cost), neighbour.at))
        });
        ranked.min_by_key(|(rank, _)| *rank).map(|(_, at)| at)
    }

    /// The estimated cost from a neighbour to the target, in ms. `None`: it does not get below `bound`.
    fn rest_of_way(&self, neighbour: &Neighbour, aim: Aim, bound: (u64, u64)) -> Option<u64> {
        let own = gap(neighbour.position?, aim.target);
        let floor = self.spacing();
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
                u64::from(listed.delay) * 4 + relay_cost(listed.server),
            ))
        });
        let nearer = listed
            .filter(|(distance, _)| *distance < own.min(bound.0))
            .map(|(distance, cost)| cost + rest(distance));
        nearer.min().or(((own, own) < bound).then(|| rest(own)))
    }

    /// The best neighbour whose list names a node.
    pub(crate) fn naming(&self, cx: &Context<'_>, node: Handle) -> Option<LinkRef> {
        self.next_hop(cx, Aim::at_node(node, 0))
            .filter(|at| self.neighbours.is_named_by(*at, node))
    }

    /// Whether this node has a whole leaf set, so that a way which ends here has no other continuation.
    pub(super) fn is_enclosed(&self) -> bool {
        !self.is_small() && self.leaf_set().is_full()
    }
}

/// What crossing a relay adds to the cost of a way, in ms. A server is faster, and has more links to go on by.
pub(super) const fn relay_cost(server: bool) -> u64 {
    if server { 10 } else { 50 }
}
