//! What carriers change in a hunt's demands. A guest is a node that has no other way than its carriers.
//!
//! A carrier beside UDP changes no deadline, since it has to stand by.

use super::Scene;
use crate::scenario::{CarrierEntry, Medium};
use crate::sim::Uplink;
use crate::time::{Span, Time};

/// What a guest may have under way at once, with the keys of a first contact, and twice that for repairs.
const LOAD: u64 = 32_000;
/// A link, a pair key, a session and a file take so many round trips together.
const ROUND_TRIPS: u64 = 12;

fn slack_on(carrier: &CarrierEntry) -> Span {
    let senders = match carrier.medium {
        Medium::Bytes | Medium::Packets => 1,
        Medium::Bus => carrier.nodes.len() as u64,
    };
    Span(carrier.time_for(LOAD * senders).0 + carrier.round_trip().0 * ROUND_TRIPS)
}

impl Scene<'_> {
    pub(in crate::play) fn is_guest(&self, node: u32) -> bool {
        !self.sim.host(node).machine.has_udp
    }

    /// The steps of a guest's way to UDP. Other nodes have none.
    fn uplinks_of(&self, node: u32) -> impl Iterator<Item = &Uplink> {
        let uplink = |node: u32| self.sim.host(node).machine.uplink.as_ref();
        std::iter::successors(uplink(node), move |last| uplink(last.gateway))
    }

    /// A guest depends on these.
    pub(in crate::play) fn gateways_of(&self, node: u32) -> impl Iterator<Item = u32> {
        self.uplinks_of(node).map(|uplink| uplink.gateway)
    }

    /// Since when the carriers between a node and its gateways have been plugged in.
    pub(in crate::play) fn plugged_since(&self, node: u32) -> Time {
        let until = |end| self.sim.host(end).unplugged_until;
        let of_gateways = self.gateways_of(node).map(until).max();
        of_gateways.map_or(Time::ZERO, |theirs| theirs.max(until(node)))
    }

    /// How much longer everything between two nodes may take, because of their carriers.
    pub(in crate::play) fn slack(&self, one: u32, other: u32) -> Span {
        let uplinks = self.uplinks_of(one).chain(self.uplinks_of(other));
        Span(uplinks.map(|uplink| slack_on(&uplink.carrier).0).sum())
    }

    /// The longest that any carrier may take to come to rest.
    pub(in crate::play) fn most_slack(&self) -> Span {
        let all = self.sim.wires.iter().map(|wire| slack_on(&wire.entry));
        all.max().unwrap_or_default()
    }
}
