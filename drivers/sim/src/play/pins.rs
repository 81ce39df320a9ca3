//! A pinned peer gets nothing classical, until its user unpins it. A backup keeps that for the people in it. Spec
//! HYB-12, HYB-22.

use std::collections::{BTreeMap, BTreeSet};

use tom_engine::Message;

use super::scene::Scene;
use crate::check::Invariant;
use crate::sim::Restore;
use crate::time::Time;

/// What one user's node has to know.
#[derive(Clone, Default)]
struct Book {
    /// Each with the request that has made it known to the user, if not a message.
    known: BTreeSet<(u32, &'static str)>,
    pinned: BTreeSet<u32>,
}

#[derive(Default)]
pub(super) struct Pins {
    current: BTreeMap<u32, Book>,
    backups: BTreeMap<u32, Book>,
    /// The messages that were accepted for a pinned peer.
    protected: BTreeSet<u32>,
}

impl Pins {
    /// The user has written to a peer, named it or verified it, or has taken that back.
    pub(super) fn note_known(&mut self, node: u32, peer: u32, by: &'static str, is_known: bool) {
        let known = &mut self.current.entry(node).or_default().known;
        if is_known {
            known.insert((peer, by));
        } else {
            known.remove(&(peer, by));
        }
    }

    /// The pins may be gone, and count again once the node shows them.
    pub(super) fn forget_pins(&mut self, node: u32) {
        self.current.entry(node).or_default().pinned.clear();
    }

    pub(super) fn forget_all(&mut self, node: u32) {
        self.current.remove(&node);
    }

    pub(super) fn restore(&mut self, node: u32, with: Restore) {
        let mut book = self.backups.get(&node).cloned().unwrap_or_default();
        if with == Restore::Backup {
            let is_known = |peer: &u32| book.known.iter().any(|(known, _)| known == peer);
            book.pinned.retain(is_known);
        }
        self.current.insert(node, book);
    }

    /// Returns whether the peer has to be pinned.
    fn look_at_pin(&mut self, scene: &mut Scene<'_>, node: u32, peer: u32) -> bool {
        let is_shown = scene.sim.is_pinned(node, peer);
        let pinned = &mut self.current.entry(node).or_default().pinned;
        pinned.extend(is_shown.then_some(peer));
        pinned.contains(&peer)
    }

    pub(super) fn back_up(&mut self, scene: &mut Scene<'_>, node: u32) {
        for peer in 0..scene.sim.node_count() {
            self.look_at_pin(scene, node, peer);
        }
        let host = scene.sim.host(node);
        let is_on_disk = host.machine.setup.settings.durable && host.disk.is_idle();
        let book = self.current.get(&node).filter(|_| is_on_disk);
        self.backups.insert(node, book.cloned().unwrap_or_default());
    }

    /// Call it before the message is sent.
    pub(super) fn protect(&mut self, scene: &mut Scene<'_>, number: u32, from: u32, to: u32) {
        self.protected.remove(&number);
        let is_hybrid = scene.sim.host(from).machine.setup.settings.hybrid.is_some();
        if scene.is_hunt() && is_hybrid && self.look_at_pin(scene, from, to) {
            self.protected.insert(number);
        }
    }

    pub(super) fn check(&mut self, scene: &mut Scene<'_>, message: &Message) {
        let Some((told, entry)) = scene.sim.ledger.find(message.id) else {
            return;
        };
        let (from, to, number) = (told.from, told.to, told.number);
        let is_unpinned = scene.faults.of(from).unpinned >= Some(told.accepted);
        let (is_classical, accepted) = (entry.is_classical, told.accepted);
        // A full table undoes a pin too. Spec HYB-27.
        let may_be_lost = scene.has_lost_records(from, Time(accepted.0 + 1))
            || is_classical && self.protected.contains(&number) && scene.sim.was_full("Pins");
        if !self.protected.contains(&number) || is_unpinned || may_be_lost {
            return;
        }
        if is_classical {
            let what = format!("message {number} went classically to the pinned node {to}");
            scene.check(from, Err((Invariant::NoPlaintext, what)));
        }
        scene.count_effect("unpin");
        if !scene.has_all_decisions(from) {
            let known = self.current.get(&from).map(|book| book.known.clone());
            let by_name = known
                .into_iter()
                .flatten()
                .filter(|it| it.0 == to && it.1 != "submit");
            by_name.for_each(|(_, request)| scene.count_effect(request));
        }
    }
}
