//! What holds of the nodes that use the board. Spec: rendezvous.

use std::collections::BTreeMap;

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::Keys;

use crate::check::Invariant;
use crate::net::nat::punches;
use crate::play::Player;
use crate::sim::Written;
use crate::time::Time;

const DAY_SECS: u64 = 86_400;

#[derive(Default)]
pub(super) struct Rendezvous {
    /// By pair. They are kept because a key agreement is slow.
    secrets: BTreeMap<(u32, u32), [u8; 32]>,
    /// When a node has first sent a peer a message since it started, by the two.
    befriended: BTreeMap<(u32, u32), Time>,
    /// When such a pair was last found linked.
    linked: BTreeMap<(u32, u32), Time>,
}

impl Player {
    /// Spec RDV-3, RDV-6.
    pub(super) fn audit_cards(&mut self) {
        let writes = self.sim.board.writes.as_mut().map(std::mem::take);
        for written in writes.unwrap_or_default() {
            let node = written.node;
            let mut peers = 0..self.sim.node_count();
            let Some(peer) = peers.find(|peer| self.is_card_for(&written, *peer)) else {
                continue;
            };
            self.sim.tap.count("check", "card", 1);
            if self.doors.blocks(node, peer) && self.doors.changed(node) < written.at {
                let what = format!("it writes a card for node {peer}, which it has blocked");
                self.check_between(node, &[peer], Err((Invariant::NoBug, what)));
            }
        }
    }

    /// Derives the slot as the specification does, since a node cannot be its own judge.
    fn is_card_for(&mut self, written: &Written, peer: u32) -> bool {
        let keys = &self.sim.host(written.node).keys;
        let secrets = &mut self.recovery.rendezvous.secrets;
        let secret = *secrets.entry((written.node, peer)).or_insert_with(|| {
            let shared = keys.agree(&self.sim.host(peer).address().to_x());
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

    pub(in crate::play) fn note_befriended(&mut self, node: u32, peer: u32) {
        if self.sim.host(node).machine.uses_board && self.befriended_at(node, peer).is_none() {
            let now = self.now();
            self.recovery
                .rendezvous
                .befriended
                .insert((node, peer), now);
        }
    }

    fn befriended_at(&self, node: u32, peer: u32) -> Option<Time> {
        let at = *self.recovery.rendezvous.befriended.get(&(node, peer))?;
        (self.sim.host(node).started_at < at).then_some(at)
    }

    /// Since when two nodes have had to seek each other, if they have and their NATs let them meet.
    fn sought_since(&self, one: u32, other: u32) -> Option<Time> {
        let since = self
            .befriended_at(one, other)?
            .max(self.befriended_at(other, one)?);
        let nat = |node| self.sim.host(node).machine.nat;
        let can_meet = punches(nat(one), nat(other)) && !self.doors.is_either_blocked(one, other);
        can_meet.then_some(since)
    }

    /// Two who have written to each other do not stay without a link.
    pub(super) fn audit_meetings(&mut self) {
        let pairs = self.recovery.rendezvous.befriended.keys().copied();
        for (one, other) in Vec::from_iter(pairs.filter(|(one, other)| one < other)) {
            let Some(since) = self.sought_since(one, other) else {
                continue;
            };
            let is_linked = self.expect_link(one, other).is_ok();
            let linked = self
                .recovery
                .rendezvous
                .linked
                .entry((one, other))
                .or_default();
            if is_linked {
                *linked = self.sim.now();
            }
            let apart_since = since.max(*linked);
            if self.have_met(one, other, apart_since) {
                let what =
                    format!("two contacts with the board have no link: nodes {one} and {other}");
                self.check_between(one, &[other], Err((Invariant::Converges, what)));
            } else if self.have_met(one, other, since) {
                self.sim.tap.count("check", "meeting", 1);
            }
        }
    }
}
