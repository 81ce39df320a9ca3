//! What holds of the network as a whole: who is in its ring, and what it sends at rest.

use super::SETTLING;
use crate::check::Invariant;
use crate::play::scene::Scene;
use crate::time::{Span, Time};

/// Traffic is measured over this time.
const WINDOW: Span = Span::from_secs(100);
/// The most that a node may send at rest, on average over the network, with IP and UDP headers.
const BYTES_PER_SECOND: u64 = 1_000;
/// At rest, a carrier that is not metered is busy for at most this part of the time.
const RESTING_SHARE: u64 = 10;

#[derive(Default)]
pub(in crate::play) struct Rest {
    /// When a user has last done something.
    pub(in crate::play) acted_at: Time,
    meter: Option<Meter>,
}

/// The start of a measurement.
#[derive(Clone)]
struct Meter {
    since: Time,
    bytes: u64,
    carried: Vec<u64>,
}

impl Rest {
    pub(in crate::play) fn audit(&mut self, scene: &mut Scene<'_>) {
        let now = scene.now();
        let nodes = 0..scene.sim.node_count();
        let bytes = nodes
            .clone()
            .map(|node| scene.sim.host(node).bytes_sent)
            .sum();
        let mended = scene
            .faultless_since()
            .max(scene.faults.others.over_since());
        let busy = mended.max(scene.faults.changed);
        let settled = busy.max(self.acted_at).plus(SETTLING);
        let rests_from = settled.plus(scene.most_slack());
        let meter = self.meter.clone();
        let meter = meter.filter(|it| it.since >= rests_from);
        if meter
            .as_ref()
            .is_some_and(|meter| now.since(meter.since) < WINDOW)
        {
            return;
        }
        let is_at_rest = rests_from <= now && !scene.sim.has_backlog();
        self.meter = is_at_rest.then(|| Meter {
            since: now,
            bytes,
            carried: carried(scene),
        });
        let Some(meter) = meter.filter(|_| is_at_rest) else {
            return;
        };
        audit_resting_carriers(scene, &meter.carried, now.since(meter.since));
        let running = nodes.filter(|node| scene.sim.runs(*node)).count() as u64;
        let each = (bytes - meter.bytes) / now.since(meter.since).as_secs() / running.max(1);
        scene.sim.tap.count("check", "rest", 1);
        if each > BYTES_PER_SECOND {
            let what = format!("each node sends {each} bytes a second at rest");
            scene.check(0, Err((Invariant::Converges, what)));
        }
    }
}

/// A node that has lost its records, or has no room for its peers, cannot know whom its NAT still admits. Spec OVL-12, OVL-43.
pub(in crate::play) fn audit_ring(scene: &mut Scene<'_>) {
    for node in 0..scene.sim.node_count() {
        let has_room = !scene.faults.of(node).had_small_tables;
        let knows_its_peers = has_room && !scene.has_lost_records(node, Time::ZERO);
        if knows_its_peers && !scene.is_relay(node) && scene.sim.is_in_ring(node) {
            let what = "a node behind a filter is in the ring".to_owned();
            scene.check(node, Err((Invariant::Converges, what)));
        }
    }
}

/// The bytes that each carrier has carried so far.
fn carried(scene: &Scene<'_>) -> Vec<u64> {
    scene.sim.wires.iter().map(|wire| wire.bytes_sent).collect()
}

/// `before` is what they had [`carried`] when a rest of this length began.
fn audit_resting_carriers(scene: &mut Scene<'_>, before: &[u64], rest: Span) {
    for (index, earlier) in before.iter().enumerate() {
        let wire = &scene.sim.wires[index];
        let (node, bytes) = (wire.entry.nodes[0], wire.bytes_sent - earlier);
        let what = if wire.entry.metered && bytes > 0 {
            Some(format!("a metered carrier has {bytes} bytes at rest"))
        } else if wire.entry.time_for(bytes).0 > rest.0 / RESTING_SHARE {
            Some(format!("a carrier is kept busy by {bytes} bytes at rest"))
        } else {
            None
        };
        scene.sim.tap.count("check", "resting carrier", 1);
        let outcome = what.map_or(Ok(()), |what| Err((Invariant::Converges, what)));
        scene.check(node, outcome);
    }
}
