//! What holds of the nodes that use the board. Spec: rendezvous.

use std::collections::BTreeMap;

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::Keys;
use tom_engine::api::request;

use crate::check::Invariant;
use crate::net::nat::punches;
use crate::play::scene::Scene;
use crate::sim::Written;
use crate::time::Time;

const DAY_SECS: u64 = 86_400;

#[derive(Default)]
pub(in crate::play) struct Rendezvous {
    /// By pair. They are kept because a key agreement is slow.
    secrets: BTreeMap<(u32, u32), [u8; 32]>,
    /// When a node has first sent a peer a message since it started, by the two.
    befriended: BTreeMap<(u32, u32), Time>,
    /// When such a pair was last found linked.
    linked: BTreeMap<(u32, u32), Time>,
}

impl Rendezvous {
    /// Spec RDV-3, RDV-6.
    pub(in crate::play) fn audit_cards(&mut self, scene: &mut Scene<'_>) {
        let writes = scene.sim.board.writes.as_mut().map(std::mem::take);
        for written in writes.unwrap_or_default() {
            let node = written.node;
            let mut peers = 0..scene.sim.node_count();
            let Some(peer) = peers.find(|peer| self.is_card_for(scene, &written, *peer)) else {
                continue;
            };
            scene.sim.tap.count("check", "card", 1);
            if scene.doors.blocks(node, peer) && scene.doors.changed(node) < written.at {
                let what = format!("it writes a card for node {peer}, which it has blocked");
                scene.check_between(node, &[peer], Err((Invariant::NoBug, what)));
            }
        }
    }

    /// Derives the slot as the specification does, since a node cannot be its own judge.
    fn is_card_for(&mut self, scene: &Scene<'_>, written: &Written, peer: u32) -> bool {
        let keys = &scene.sim.host(written.node).keys;
        let secrets = &mut self.secrets;
        let secret = *secrets.entry((written.node, peer)).or_insert_with(|| {
            let shared = keys.agree(&scene.sim.host(peer).address().to_x());
            Tom1::sha256(&[
                b"ToM1-meet",
                shared.expect("a host's key is valid").as_bytes(),
            ])
        });
        let [a, b, c, d, ..] = Tom1::sha256(&[b"ToM1-day", &secret]);
        let offset = u64::from(u32::from_le_bytes([a, b, c, d])) % DAY_SECS;
        let day = ((written.dated.as_secs() + offset) / DAY_SECS).to_le_bytes();
        let slot = Tom1::sha256(&[b"ToM1-slot", &secret, &day, keys.public().as_bytes()]);
        Tom1::sha256(&[b"ToM1-dht", &slot]) == written.slot.signing_seed()
    }

    pub(in crate::play) fn note_befriended(&mut self, scene: &mut Scene<'_>, node: u32, peer: u32) {
        // In a large ring, a single message over relays makes nobody worth a dial. Spec RDV-3, and its tuning.
        if scene.sim.host(node).machine.uses_board
            && (scene.is_linked(node, peer) || !sees_large_ring(scene, node))
            && self.befriended_at(scene, node, peer).is_none()
        {
            let now = scene.now();
            self.befriended.insert((node, peer), now);
        }
    }

    fn befriended_at(&self, scene: &Scene<'_>, node: u32, peer: u32) -> Option<Time> {
        let at = *self.befriended.get(&(node, peer))?;
        (scene.sim.host(node).started_at < at).then_some(at)
    }

    /// Since when two nodes have had to seek each other, if they have and their NATs let them meet.
    fn sought_since(&self, scene: &Scene<'_>, one: u32, other: u32) -> Option<Time> {
        let since = self
            .befriended_at(scene, one, other)?
            .max(self.befriended_at(scene, other, one)?);
        let nat = |node| scene.sim.host(node).machine.nat;
        let can_meet = punches(nat(one), nat(other)) && !scene.doors.is_either_blocked(one, other);
        can_meet.then_some(since)
    }

    /// Two who have written to each other do not stay without a link.
    pub(in crate::play) fn audit_meetings(&mut self, scene: &mut Scene<'_>) {
        let pairs = self.befriended.keys().copied();
        for (one, other) in Vec::from_iter(pairs.filter(|(one, other)| one < other)) {
            let Some(since) = self.sought_since(scene, one, other) else {
                continue;
            };
            let is_linked = scene.is_linked(one, other);
            let linked = self.linked.entry((one, other)).or_default();
            if is_linked {
                *linked = scene.sim.now();
            }
            let apart_since = since.max(*linked);
            if scene.have_met(one, other, apart_since) {
                let what =
                    format!("two contacts with the board have no link: nodes {one} and {other}");
                scene.check_between(one, &[other], Err((Invariant::Converges, what)));
            } else if scene.have_met(one, other, since) {
                scene.sim.tap.count("check", "meeting", 1);
            }
        }
    }
}

/// Only then does it know the ring's size to within a factor. Spec RNG-6.
fn sees_large_ring(scene: &mut Scene<'_>, node: u32) -> bool {
    let status = scene.query(node, request::Status::new());
    status.is_ok_and(|status| (1..100).contains(&status.network.size_error_percent))
}
