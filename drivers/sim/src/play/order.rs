//! A message comes after the earlier ones of its sender, or says that it is late. Spec ORD-3, ORD-6.

use std::collections::BTreeMap;

use tom_core::api::MessageState;
use tom_engine::kinds::{Kind, Promise};
use tom_engine::{Message, Port};

use super::scene::Scene;
use crate::check::Told;
use crate::time::Time;

#[derive(Default)]
pub(super) struct Order {
    /// The highest number that was handed over, and when, by sender, recipient and port.
    newest: BTreeMap<(u32, u32, Port), (u32, Time)>,
}

impl Order {
    pub(super) fn check(&mut self, scene: &mut Scene<'_>, node: u32, message: &Message) {
        let found = scene.sim.ledger.find(message.id);
        let Some((told, _)) = found.filter(|_| scene.is_hunt()) else {
            return;
        };
        // One from an earlier release's records gets its number only now, which says nothing of when it was written.
        if told.accepted == scene.now() {
            return;
        }
        let Told { number, from, .. } = *told;
        let this = (number, scene.now());
        let newest = self
            .newest
            .entry((from, node, message.port))
            .or_insert(this);
        let (later, since) = *newest;
        if later <= number {
            *newest = this;
        } else if !message.late && told.deliveries == 1 && is_order_known(scene, told, since) {
            let what =
                format!("message {number} comes after message {later}, and is not called late");
            scene.miss(node, &[from], what);
        }
    }
}

/// `overtaken` is when its recipient has handed over a later one. Spec: order, "Receiving".
fn is_order_known(scene: &Scene<'_>, told: &Told, overtaken: Time) -> bool {
    let Told {
        from, to, accepted, ..
    } = *told;
    // The later ones do not name a message that their sender no longer has.
    let is_given_up = told.state == MessageState::Expired
        || scene.doors.recalled.contains(&told.number)
        || scene.has_lost_record_of(from, accepted)
        || scene.was_of(from, Kind::WithoutStore, accepted)
            && scene.state(from).started_at > accepted;
    !is_given_up
        && !scene.has_lost_records(to, overtaken)
        && scene.have_kept([from, to], Promise::Order, accepted)
}
