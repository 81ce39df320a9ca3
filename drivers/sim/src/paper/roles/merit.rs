//! Who gets the audit orders of default engines, and what their health shows.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use tom_core::api::LinkId;
use tom_core::identity::Handle;
use tom_core::wire::open::{RingFrame, RoleFrame};
use tom_engine::Tamperer;
use tom_engine::api::request::Status;

use super::lab::{DAY, HOUR, MINUTE, ring_frame, role_frame};
use super::{Figure, Limit, share};
use crate::paper::engines::{add_members, wait};
use crate::scenario::Behaviour;
use crate::sim::{Fault, Sim};
use crate::world::script::frames;

const HONEST: u32 = 42;
const HOSTILE: u32 = 18;

/// By its point, whether each order of an honest member has reached a hostile one.
type Orders = BTreeMap<u64, bool>;

/// Notes the orders that reach a node. A hostile one keeps them.
#[derive(Clone)]
struct Watcher {
    is_hostile: bool,
    honest_keys: Arc<BTreeSet<[u8; 32]>>,
    orders: Arc<Mutex<Orders>>,
}

impl Watcher {
    fn orders(&self) -> MutexGuard<'_, Orders> {
        self.orders.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn point_of_honest_order(&self, frame: &[u8]) -> Option<u64> {
        let RingFrame::Route { target, frame, .. } = ring_frame(frame)? else {
            return None;
        };
        let RoleFrame::Audit(order) = role_frame(frame)? else {
            return None;
        };
        self.honest_keys.contains(&order.observer).then_some(target)
    }
}

impl Tamperer for Watcher {
    fn incoming(&self, _: Handle, _: LinkId, bytes: &mut Vec<u8>) -> Vec<u8> {
        let mut passed = Vec::new();
        for frame in frames(bytes) {
            let point = self.point_of_honest_order(frame);
            if let Some(point) = point {
                *self.orders().entry(point).or_default() |= self.is_hostile;
            }
            if point.is_none() || !self.is_hostile {
                passed.extend_from_slice(frame);
            }
        }
        *bytes = passed;
        Vec::new()
    }

    fn outgoing(&self, _: LinkId, _: &mut Vec<u8>) {}
}

/// Newcomers join a ring of this age. Returns the share of orders that they get, and the share that bring a verdict.
fn orders_after(seed: u64, age: u64) -> Result<(f64, f64)> {
    let mut sim = Sim::new(seed);
    let honest = add_members(&mut sim, 0, HONEST)?;
    wait(&mut sim, age)?;
    let hostile = add_members(&mut sim, 0, HOSTILE)?;
    let keys = honest
        .clone()
        .map(|node| *sim.host(node).address().as_bytes());
    let mut watcher = Watcher {
        is_hostile: false,
        honest_keys: Arc::new(keys.collect()),
        orders: Arc::default(),
    };
    for node in 0..sim.node_count() {
        watcher.is_hostile = hostile.contains(&node);
        sim.tamper(node, Box::new(watcher.clone()))?;
    }
    let verdicts_before = verdicts(&mut sim, honest.clone())?;
    wait(&mut sim, 2 * HOUR)?;
    let verdicts = verdicts(&mut sim, honest)? - verdicts_before;
    let orders = watcher.orders();
    Ok((
        share(orders.values().copied()),
        f64::from(verdicts) / orders.len() as f64,
    ))
}

fn verdicts(sim: &mut Sim, nodes: Range<u32>) -> Result<u32> {
    let mut count = 0;
    for node in nodes {
        let signs = sim.ask(node, Status::new())?.vital_signs;
        count += signs.audits_passed + signs.audits_failed;
    }
    Ok(count)
}

pub(super) fn validators(seed: u64) -> Result<Vec<Figure>> {
    let (captured, answered) = orders_after(seed, DAY + 2 * HOUR)?;
    let (control, _) = orders_after(seed, 10 * MINUTE)?;
    Ok(vec![
        Limit::AtMost(0.05).of(
            "orders that hostile newcomers get, as 30 % of the ring",
            captured,
        ),
        Limit::Shown.of("orders that bring a verdict", answered),
        Limit::AtLeast(0.3).of("control: what they get while all are on probation", control),
    ])
}

pub(super) fn health(seed: u64) -> Result<Vec<Figure>> {
    let mut sim = Sim::new(seed);
    let honest = add_members(&mut sim, 0, 14)?;
    let holes = add_members(&mut sim, 0, 6)?;
    let mut health_after = |behaviour: Option<Behaviour>, seconds: u64| -> Result<f64> {
        for node in holes.clone() {
            sim.inject(Fault::Turn(node, behaviour))?;
        }
        wait(&mut sim, seconds)?;
        let mut sum = 0.0;
        for node in honest.clone() {
            let signs = sim.ask(node, Status::new())?.vital_signs;
            sum += signs.delivered_percent.map_or(f64::NAN, f64::from);
        }
        Ok(sum / honest.len() as f64)
    };
    let before = health_after(None, 30 * MINUTE)?;
    let during = health_after(Some(Behaviour::BlackHole), HOUR)?;
    let after = health_after(None, 4 * HOUR)?;
    Ok(vec![
        Limit::AtLeast(95.0).of("mean health, in percent", before),
        Limit::AtMost(80.0).of(
            "an hour after 30 % of the relays began to drop everything",
            during,
        ),
        Limit::AtLeast(95.0).of("four hours after they stopped", after),
    ])
}
