//! A message comes after the earlier ones of its sender, or says that it is late. Spec ORD-3, ORD-6.

use std::collections::BTreeMap;

use tom_engine::{Message, Port};

use super::scene::Scene;
use crate::check::Invariant;
use crate::time::Time;

#[derive(Default)]
pub(super) struct Order {
    /// The highest number that was handed over, by sender, recipient and port.
    newest: BTreeMap<(u32, u32, Port), (u32, Time)>,
}

impl Order {
    pub(super) fn check(&mut self, scene: &mut Scene<'_>, node: u32, message: &Message) {
        let Some((told, _)) = scene
            .sim
            .ledger
            .find(message.id)
            .filter(|_| scene.is_hunt())
        else {
            return;
        };
        let (number, from, now) = (told.number, told.from, scene.sim.now());
        // The sender has given up one that it no longer has, and the later ones do not name it.
        let is_awaited = told.deliveries == 1
            && scene.sim.ledger.truth.is_open(number)
            && scene.state(from).started_at <= told.accepted;
        let started_at = scene.state(node).started_at;
        let key = (from, node, message.port);
        let newest = self.newest.entry(key).or_insert((number, now));
        let (later, since) = *newest;
        *newest = (later.max(number), if later > number { since } else { now });
        if later > number && since >= started_at && is_awaited && !message.late {
            let what =
                format!("message {number} comes after message {later}, and is not called late");
            scene.check_between(node, &[from], Err((Invariant::Converges, what)));
        }
    }
}
