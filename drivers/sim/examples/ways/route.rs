//! The way of one first attempt. Spec: ring, "Next hop" and "Leaps".

use crate::ring::{Ring, gap};

const MAX_HOPS: u8 = 8;
/// What it costs to halve the distance to the target, in ms, and what it costs with few hops left.
const HALVING: u64 = 40;
const URGENT_HALVING: u64 = 400;
const FEW_HOPS: u8 = 5;
/// A distance of more than so many spacings is far.
const FAR: u64 = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hops {
    WithLeaps,
    /// For comparison: every relay spends a hop.
    AlwaysSpent,
}

/// A copy at a node.
struct Step<'a> {
    ring: &'a Ring,
    at: usize,
    from: Option<usize>,
    to: usize,
    /// How many more relays it may cross.
    hops: u8,
}

/// A member's sight and its own distance. The lesser pair is the nearer member.
type Nearness = (u64, u64);
const ANYWHERE: Nearness = (u64::MAX, u64::MAX);

/// The number of relays that a copy crosses. `None`: it does not arrive.
pub(crate) fn follow(ring: &Ring, from: usize, to: usize, rule: Hops) -> Option<usize> {
    let mut step = Step {
        ring,
        at: from,
        from: None,
        to,
        hops: MAX_HOPS,
    };
    let mut relays = 0;
    while !ring.are_linked(step.at, to) {
        let next = step.next_hop()?;
        if rule == Hops::WithLeaps && relays > 1 && step.is_leap(next) {
            step.hops += 1;
        }
        step.hops = step.hops.checked_sub(1)?;
        step.from = Some(step.at);
        step.at = next;
        relays += 1;
    }
    Some(relays)
}

/// The binary logarithm in sixteenths, linear between powers of two.
fn log(n: u64) -> u64 {
    let whole = n.max(1).ilog2();
    u64::from(whole) * 16 + ((n << (63 - whole) >> 59) & 15)
}

impl Step<'_> {
    fn distance(&self, member: usize) -> u64 {
        let nodes = &self.ring.nodes;
        gap(nodes[member].position, nodes[self.to].handle)
    }

    fn sight(&self, member: usize) -> u64 {
        let listed = self.ring.linked_members(member);
        let distances = listed.map(|other| self.distance(other));
        distances.fold(self.distance(member), u64::min)
    }

    /// Spec RNG-36.
    fn is_leap(&self, next: usize) -> bool {
        let own = self.distance(self.at);
        own / FAR > self.ring.nodes[self.at].spacing() && self.sight(next) <= own / 2
    }

    /// Spec RNG-19, RNG-22.
    fn next_hop(&self) -> Option<usize> {
        if self.at >= self.ring.members {
            return self.best_below(ANYWHERE);
        }
        let own = self.distance(self.at);
        let sight = self
            .usable()
            .map(|other| self.distance(other))
            .fold(own, u64::min);
        let nearer = self.best_below((sight, own));
        if nearer.is_none() && self.from.is_none() {
            return self.best_below(ANYWHERE);
        }
        nearer
    }

    fn usable(&self) -> impl Iterator<Item = usize> {
        let members = self.ring.linked_members(self.at);
        members.filter(|other| Some(*other) != self.from)
    }

    fn best_below(&self, bound: Nearness) -> Option<usize> {
        let nodes = &self.ring.nodes;
        let cost = |next: usize| nodes[self.at].cost(&nodes[next]);
        let lists_recipient = |next: &usize| self.ring.are_linked(*next, self.to);
        let last_relay = self
            .usable()
            .filter(lists_recipient)
            .min_by_key(|next| cost(*next) + nodes[*next].round_trip(&nodes[self.to]));
        last_relay.or_else(|| {
            let whole_way = |next| Some((cost(next) + self.rest_of_way(next, bound)?, next));
            self.usable()
                .filter_map(whole_way)
                .min()
                .map(|(_, next)| next)
        })
    }

    /// The estimated cost from a neighbour to the target, in ms. `None`: it does not get below `bound`.
    fn rest_of_way(&self, next: usize, bound: Nearness) -> Option<u64> {
        let nodes = &self.ring.nodes;
        let per_halving = if self.hops < FEW_HOPS {
            URGENT_HALVING
        } else {
            HALVING
        };
        let spacing = nodes[self.at].spacing();
        let rest = |distance: u64| log(distance.saturating_add(spacing)) * per_halving / 16;
        let own = self.distance(next);
        let listed = self.ring.linked_members(next);
        let onward = listed
            .filter(|other| self.distance(*other) < own.min(bound.0))
            .map(|other| nodes[next].cost(&nodes[other]) + rest(self.distance(other)));
        onward.min().or(((own, own) < bound).then(|| rest(own)))
    }
}
