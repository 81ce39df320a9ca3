//! What is proven can be read, also on a full disk, and comes again until its reader has confirmed it. Spec DRV-12,
//! DRV-51.

use std::collections::BTreeMap;

use tom_core::api::DeliveryId;
use tom_engine::kinds::Kind;

use super::recovery::TURN;
use super::scene::Scene;
use crate::check::Told;
use crate::time::Time;

#[derive(Default)]
pub(super) struct Reading {
    /// The numbers of the messages that are not confirmed.
    watched: Vec<u32>,
    /// When each node has last handed a message over, or could not read its disk.
    busy_at: BTreeMap<u32, Time>,
    /// When each message was last handed over.
    handed_at: BTreeMap<DeliveryId, Time>,
}

impl Reading {
    pub(super) fn watch(&mut self, number: u32) {
        self.watched.push(number);
    }

    pub(super) fn note_handed_over(&mut self, now: Time, node: u32, id: DeliveryId) {
        self.busy_at.insert(node, now);
        self.handed_at.insert(id, now);
    }

    pub(super) fn audit(&mut self, scene: &mut Scene<'_>) {
        for node in 0..scene.sim.node_count() {
            if scene.sim.host(node).disk.is_unreadable() {
                self.busy_at.insert(node, scene.now());
            }
        }
        let mut watched = std::mem::take(&mut self.watched);
        watched.retain(|number| self.audit_message(scene, *number) == Some(true));
        self.watched = watched;
    }

    /// Returns whether to go on watching it.
    fn audit_message(&self, scene: &mut Scene<'_>, number: u32) -> Option<bool> {
        let told = scene.sim.ledger.truth.get(number)?;
        let Told { from, to, .. } = *told;
        if scene.sim.ledger.entry(number)?.is_confirmed {
            return None;
        }
        let Some(proven) = told.proven else {
            return Some(scene.now() < told.ends);
        };
        let host = scene.sim.host(to);
        let busy_at = self.busy_at.get(&to).copied().unwrap_or_default();
        let times = [
            proven,
            busy_at,
            host.started_at,
            host.asleep_until,
            host.reads_from,
        ];
        let due = times.into_iter().max()?.plus(TURN);
        if !host.is_up() || scene.now() < due.plus(scene.slack(from, to)) {
            return Some(true);
        }
        let id = told.id.sent_by(scene.address(from).0.handle());
        let is_with_reader = self.handed_at.get(&id) >= Some(&host.started_at);
        if is_with_reader {
            return Some(true);
        }
        if !is_void(scene, told) {
            let what = format!(
                "a proven message cannot be read: message {number} from node {from} to node {to}"
            );
            scene.miss(to, &[from], what);
        }
        None
    }
}

fn is_void(scene: &Scene<'_>, told: &Told) -> bool {
    let Told {
        number,
        from,
        to,
        accepted,
        ..
    } = *told;
    // A run with other settings may leave its record for a later one. Spec DRV-17, DRV-43.
    let kinds = scene.faults.runs.last(to).map(|run| &run.kinds);
    let mut runs = scene.faults.runs.since(to, accepted);
    runs.any(|run| Some(&run.kinds) != kinds || run.is(Kind::WithoutStore))
        || scene.has_lost_decisions(to, accepted)
        || scene.doors.recalled.contains(&number)
        || scene.doors.was_either_blocked_since(from, to, accepted)
        || scene.has_port_changed(number, accepted)
}
