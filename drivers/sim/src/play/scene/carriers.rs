//! What carriers change in a hunt's demands. A guest is a node that has no other way than its carriers.
//!
//! A carrier beside UDP changes no deadline, since it has to stand by.

use super::Scene;
use crate::scenario::{CarrierEntry, Medium};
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

    /// A guest depends on these. Other nodes have none.
    pub(in crate::play) fn gateways_of(&self, node: u32) -> impl Iterator<Item = u32> {
        let carriers = self.sim.carriers_of(node);
        let neighbours = carriers.flat_map(|carrier| carrier.nodes.iter().copied());
        neighbours.filter(move |other| self.is_guest(node) && !self.is_guest(*other))
    }

    /// Since when the carriers between a node and its gateways have been plugged in.
    pub(in crate::play) fn plugged_since(&self, node: u32) -> Time {
        let until = |end| self.sim.host(end).unplugged_until;
        let of_gateways = self.gateways_of(node).map(until).max();
        of_gateways.map_or(Time::ZERO, |theirs| theirs.max(until(node)))
    }

    /// How much longer everything between two nodes may take, because of their carriers.
    pub(in crate::play) fn slack(&self, one: u32, other: u32) -> Span {
        let guests = [one, other].into_iter().filter(|end| self.is_guest(*end));
        let carriers = guests.flat_map(|guest| self.sim.carriers_of(guest));
        Span(carriers.map(|carrier| slack_on(carrier).0).sum())
    }

    /// The longest that any carrier may take to come to rest.
    pub(in crate::play) fn most_slack(&self) -> Span {
        let all = self.sim.wires.iter().map(|wire| slack_on(&wire.entry));
        all.max().unwrap_or_default()
    }
}
