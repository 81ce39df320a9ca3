//! What holds of the network as a whole: who is in its ring, and what it sends at rest.

use tom_engine::api::request;
use tom_engine::kinds::Kind;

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
/// A guest now and then asks its gateway about mail, and a holder that has missed a proof sends a short envelope again.
/// Spec GWY-6, CUS-15.
const ROUND_BYTES: u64 = 600;

#[derive(Default)]
pub(in crate::play) struct Rest {
    /// When a user has last done something.
    pub(in crate::play) acted_at: Time,
    meter: Option<Meter>,
    /// Whether the last measurement was above the limit.
    was_excessive: bool,
}

/// The start of a measurement.
#[derive(Clone)]
struct Meter {
    since: Time,
    bytes: u64,
    carried: Vec<u64>,
    /// Some message has waited since, at its sender or at a holder.
    has_waiting: bool,
    /// Two nodes have tried to punch since. A port search sends thousands of checks. Spec NAT-20.
    has_punched: bool,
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
        if let Some(meter) = self.meter.as_mut().filter(|it| !it.carried.is_empty()) {
            meter.has_waiting = meter.has_waiting || scene.sim.has_waiting_mail();
        }
        if let Some(meter) = &mut self.meter {
            meter.has_punched = meter.has_punched || scene.sim.is_punching();
        }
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
            has_waiting: scene.sim.has_waiting_mail(),
            has_punched: scene.sim.is_punching(),
        });
        let Some(meter) = meter.filter(|_| is_at_rest) else {
            return;
        };
        audit_resting_carriers(scene, &meter);
        let running = nodes.filter(|node| scene.sim.runs(*node)).count() as u64;
        let each = (bytes - meter.bytes) / now.since(meter.since).as_secs() / running.max(1);
        scene.sim.tap.count("check", "rest", 1);
        // One search may fall into a time of rest, but not one into each.
        let is_excused = meter.has_punched && !self.was_excessive;
        self.was_excessive = each > BYTES_PER_SECOND;
        if self.was_excessive && !is_excused {
            let what = format!("each node sends {each} bytes a second at rest");
            scene.check(0, Err((Invariant::Converges, what)));
        }
    }
}

/// A node that has lost its records, or has no room for its peers, cannot know whom its NAT still admits. Spec OVL-12, OVL-43.
pub(in crate::play) fn audit_ring(scene: &mut Scene<'_>) {
    for node in 0..scene.sim.node_count() {
        let has_room = !scene.was_of(node, Kind::Small, Time::ZERO);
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

fn audit_resting_carriers(scene: &mut Scene<'_>, meter: &Meter) {
    let rest = scene.now().since(meter.since);
    let has_waiting = meter.has_waiting;
    for (index, earlier) in meter.carried.iter().enumerate() {
        let wire = &scene.sim.wires[index];
        let (carrier, bytes) = (wire.entry.clone(), wire.bytes_sent - earlier);
        // A spare line is the last way left to an absent recipient. Spec CAR-23.
        let is_last_way = has_waiting && carrier.without_udp.is_empty();
        // The others knock while an end is away. Spec CAR-6.
        let is_opening = carrier.metered && !carrier.nodes.iter().all(|node| scene.sim.runs(*node));
        if is_last_way || is_opening || carrier.metered && has_upkeep(scene, &carrier.without_udp) {
            continue;
        }
        scene.sim.tap.count("check", "resting carrier", 1);
        let when = if has_waiting {
            "while a message waits"
        } else {
            "at rest"
        };
        let allowed = if has_waiting { ROUND_BYTES } else { 0 };
        let what = if carrier.metered && bytes > allowed {
            format!("a metered carrier has {bytes} bytes {when}")
        } else if carrier.time_for(bytes).0 > rest.0 / RESTING_SHARE {
            format!("a carrier is kept busy by {bytes} bytes {when}")
        } else {
            continue;
        };
        scene.miss(carrier.nodes[0], &carrier.nodes[1..], what);
    }
}

/// Whether one of these renews an entry in the directory, for a service or a topic. Spec SRV-12.
fn has_upkeep(scene: &mut Scene<'_>, nodes: &[u32]) -> bool {
    nodes.iter().any(|node| {
        let services = scene.query(*node, request::Services::new());
        let topics = scene.query(*node, request::Subscriptions::new());
        services.is_ok_and(|all| !all.is_empty()) || topics.is_ok_and(|all| !all.is_empty())
    })
}
