//! What holds of the network as a whole: who is in its ring, and what it sends at rest.

use super::SETTLING;
use crate::check::Invariant;
use crate::play::Player;
use crate::time::{Span, Time};

/// Traffic is measured over this time.
const WINDOW: Span = Span::from_secs(100);
/// The most that a node may send at rest, on average over the network, with IP and UDP headers.
const BYTES_PER_SECOND: u64 = 1_000;

/// The start of a measurement.
#[derive(Clone)]
pub(super) struct Meter {
    since: Time,
    bytes: u64,
    carried: Vec<u64>,
}

impl Player {
    /// A node that has lost its records, or has no room for its peers, cannot know whom its NAT still admits. Spec OVL-12, OVL-43.
    pub(super) fn audit_ring(&mut self) {
        for node in 0..self.sim.node_count() {
            let has_room = !self.faults.of(node).had_small_tables;
            let knows_its_peers = has_room && !self.has_lost_records(node, Time::ZERO);
            if knows_its_peers && !self.is_relay(node) && self.sim.is_in_ring(node) {
                let what = "a node behind a filter is in the ring".to_owned();
                self.check(node, Err((Invariant::Converges, what)));
            }
        }
    }

    pub(super) fn audit_rest(&mut self) {
        let now = self.now();
        let nodes = 0..self.sim.node_count();
        let bytes = nodes
            .clone()
            .map(|node| self.sim.host(node).bytes_sent)
            .sum();
        let mended = self.faultless_since().max(self.faults.others.over_since());
        let busy = mended.max(self.faults.changed);
        let settled = busy.max(self.recovery.acted_at).plus(SETTLING);
        let rests_from = settled.plus(self.most_slack());
        let meter = self.recovery.meter.clone();
        let meter = meter.filter(|it| it.since >= rests_from);
        if meter
            .as_ref()
            .is_some_and(|meter| now.since(meter.since) < WINDOW)
        {
            return;
        }
        let is_at_rest = rests_from <= now && !self.sim.has_backlog();
        self.recovery.meter = is_at_rest.then(|| Meter {
            since: now,
            bytes,
            carried: self.carried(),
        });
        let Some(meter) = meter.filter(|_| is_at_rest) else {
            return;
        };
        self.audit_resting_carriers(&meter.carried, now.since(meter.since));
        let running = nodes.filter(|node| self.sim.runs(*node)).count() as u64;
        let each = (bytes - meter.bytes) / now.since(meter.since).as_secs() / running.max(1);
        self.sim.tap.count("check", "rest", 1);
        if each > BYTES_PER_SECOND {
            let what = format!("each node sends {each} bytes a second at rest");
            self.check(0, Err((Invariant::Converges, what)));
        }
    }
}
