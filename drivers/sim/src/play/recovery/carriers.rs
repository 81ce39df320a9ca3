//! What carriers change in a hunt's demands. A guest is a node that has no other way than its carriers.
//!
//! A carrier beside UDP changes no deadline, since it has to stand by.

use crate::check::Invariant;
use crate::play::Player;
use crate::scenario::{CarrierEntry, Medium};
use crate::time::{Span, Time};

/// What a guest may have under way at once, with the keys of a first contact, and twice that for repairs.
const LOAD: u64 = 32_000;
/// A link, a pair key, a session and a file take so many round trips together.
const ROUND_TRIPS: u64 = 12;
/// At rest, a carrier that is not metered is busy for at most this part of the time.
const RESTING_SHARE: u64 = 10;

fn slack_on(carrier: &CarrierEntry) -> Span {
    let senders = match carrier.medium {
        Medium::Bytes | Medium::Packets => 1,
        Medium::Bus => carrier.nodes.len() as u64,
    };
    Span(carrier.time_for(LOAD * senders).0 + carrier.round_trip().0 * ROUND_TRIPS)
}

impl Player {
    pub(super) fn is_guest(&self, node: u32) -> bool {
        !self.sim.host(node).machine.has_udp
    }

    /// A guest depends on these. Other nodes have none.
    pub(super) fn gateways_of(&self, node: u32) -> impl Iterator<Item = u32> {
        let carriers = self.sim.carriers_of(node);
        let neighbours = carriers.flat_map(|carrier| carrier.nodes.iter().copied());
        neighbours.filter(move |other| self.is_guest(node) && !self.is_guest(*other))
    }

    /// Since when the carriers between a node and its gateways have been plugged in.
    pub(super) fn plugged_since(&self, node: u32) -> Time {
        let until = |end| self.sim.host(end).unplugged_until;
        let of_gateways = self.gateways_of(node).map(until).max();
        of_gateways.map_or(Time::ZERO, |theirs| theirs.max(until(node)))
    }

    /// How much longer everything between two nodes may take, because of their carriers.
    pub(super) fn slack(&self, one: u32, other: u32) -> Span {
        let guests = [one, other].into_iter().filter(|end| self.is_guest(*end));
        let carriers = guests.flat_map(|guest| self.sim.carriers_of(guest));
        Span(carriers.map(|carrier| slack_on(carrier).0).sum())
    }

    /// The bytes that each carrier has carried so far.
    pub(super) fn carried(&self) -> Vec<u64> {
        self.sim.wires.iter().map(|wire| wire.bytes_sent).collect()
    }

    /// The longest that any carrier may take to come to rest.
    pub(super) fn most_slack(&self) -> Span {
        let all = self.sim.wires.iter().map(|wire| slack_on(&wire.entry));
        all.max().unwrap_or_default()
    }

    /// `before` is what they had [carried](Self::carried) when a rest of this length began.
    pub(super) fn audit_resting_carriers(&mut self, before: &[u64], rest: Span) {
        for (index, earlier) in before.iter().enumerate() {
            let wire = &self.sim.wires[index];
            let (node, bytes) = (wire.entry.nodes[0], wire.bytes_sent - earlier);
            let what = if wire.entry.metered && bytes > 0 {
                Some(format!("a metered carrier has {bytes} bytes at rest"))
            } else if wire.entry.time_for(bytes).0 > rest.0 / RESTING_SHARE {
                Some(format!("a carrier is kept busy by {bytes} bytes at rest"))
            } else {
                None
            };
            self.sim.tap.count("check", "resting carrier", 1);
            let outcome = what.map_or(Ok(()), |what| Err((Invariant::Converges, what)));
            self.check(node, outcome);
        }
    }
}
