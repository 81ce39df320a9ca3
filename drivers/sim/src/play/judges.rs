//! The judges of a hunt, and when they look.

use super::contacts::Contacts;
use super::effects::Effects;
use super::order::Order;
use super::reading::Reading;
use super::recovery::{
    Custody, Deadlines, Deliveries, Lasting, Promise, Recalls, Rendezvous, Rest, Subject,
    audit_requests, audit_revocations, audit_ring,
};
use super::refusals::Refusals;
use super::scene::scene;
use super::{Player, Task};
use crate::time::Span;

const INTERVAL: Span = Span::from_secs(5);

#[derive(Default)]
pub(super) struct Judges {
    pub(super) deliveries: Deliveries,
    pub(super) custody: Custody,
    pub(super) order: Order,
    pub(super) reading: Reading,
    pub(super) contacts: Contacts,
    pub(super) refusals: Refusals,
    pub(super) recalls: Recalls,
    lasting: Lasting,
    pub(super) effects: Effects,
    pub(super) rest: Rest,
    pub(super) rendezvous: Rendezvous,
    is_audit_planned: bool,
}

/// Like [`scene`], this leaves the rest of the player free.
macro_rules! deadlines {
    ($player:expr) => {
        Deadlines {
            calls: &$player.calls,
            files: &$player.files,
            group: &$player.group,
            topic: &$player.topic,
            publishers: &$player.publishers,
        }
    };
}

impl Player {
    /// In a hunt, has something judged that begins now.
    pub(super) fn expect(&mut self, subject: Subject, from: u32, to: u32) -> Option<Promise> {
        if !self.is_hunt() {
            return None;
        }
        let promise = Promise::begin(scene!(self), subject, from, to);
        let within = promise.time_allowed(scene!(self));
        self.later(within, from, Task::CheckRecovered(promise));
        self.judges.lasting.watch(promise);
        Some(promise)
    }

    pub(super) fn check_deadline(&mut self, promise: &Promise) {
        deadlines!(self).check(scene!(self), promise);
    }

    pub(super) fn resume_audits(&mut self) {
        if self.is_hunt() && !std::mem::replace(&mut self.judges.is_audit_planned, true) {
            self.later(INTERVAL, 0, Task::Audit);
        }
    }

    pub(super) fn audit(&mut self) {
        for node in 0..self.sim.node_count() {
            self.note_damage(node);
        }
        let (judges, scene) = (&mut self.judges, scene!(self));
        judges.deliveries.audit(scene);
        judges.reading.audit(scene);
        judges.custody.audit(scene);
        judges.contacts.audit(scene);
        judges.recalls.audit(scene);
        judges.lasting.audit(scene, &deadlines!(self));
        audit_revocations(scene, &mut self.calls);
        self.publishers.audit(scene);
        judges.effects.audit(scene);
        audit_ring(scene);
        judges.rest.audit(scene);
        judges.rendezvous.audit_cards(scene);
        judges.rendezvous.audit_meetings(scene);
        let mut nodes = Vec::from_iter(0..scene.sim.node_count());
        nodes.retain(|node| scene.state(*node).is_up);
        for node in &nodes {
            audit_requests(scene, &self.files, *node);
        }
        judges.is_audit_planned = false;
        if !nodes.is_empty() {
            self.resume_audits();
        }
    }
}
