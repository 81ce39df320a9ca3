//! Passes an adversary's traffic through its filter.

use super::item::Flight;
use super::member::EndState;
use super::{By, Item, What, World};
use crate::adversary::{Adversary, Doing, Scene};
use crate::engine::Queue;
use crate::engine::payload::Handle as Payload;
use crate::suite::SimSuite;
use crate::time::Span;

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Lets the adversary of a node act, if the node is one.
    fn act_adverse<T>(
        &mut self,
        node: u32,
        act: impl FnOnce(&mut Adversary, Scene<'_>) -> T,
    ) -> Option<T> {
        let (seed, now) = (self.seed, self.now);
        let longest = self.bundle() as usize;
        let mut links: Vec<u32> = self.mesh_links(node).collect();
        let member = self.members.get_mut(node as usize)?;
        let up = member.ends.iter().filter(|end| end.state == EndState::Up);
        links.extend(up.map(|end| end.link));
        let scene = Scene {
            seed,
            node,
            now,
            me: member.public.handle(),
            links: &links,
            longest,
            is_message: &|copy| self.checks.truth.copies.contains_key(&copy),
        };
        let adversary = member.adversary.as_mut()?;
        Some(act(adversary, scene))
    }

    /// The core of an adversary sends. `false`: the access link is full, and the bytes wait for it.
    pub(super) fn send_adverse(&mut self, node: u32, link: u32, bytes: &[u8]) -> bool {
        let doing = self.act_adverse(node, |it, scene| it.outgoing(scene, link, bytes));
        doing.is_none_or(|doing| self.outward(node, Some(link), doing))
    }

    /// A datagram arrives at an adversary.
    pub(super) fn arrive_adverse(&mut self, node: u32, from: u32, flight: Flight) {
        let mut bytes = Vec::new();
        self.payloads.take(flight.payload, &mut bytes);
        let link = flight.link;
        let Some(mut doing) = self.act_adverse(node, |it, scene| it.incoming(scene, link, &bytes))
        else {
            return;
        };
        let inward = std::mem::take(&mut doing.inward);
        self.outward(node, None, doing);
        if !inward.is_empty() {
            let payload = self.payloads.put(&inward);
            self.open(node, from, Flight { payload, ..flight });
        }
    }

    /// Runs a spammer that is due.
    pub(super) fn spam(&mut self, node: u32) {
        let Some(Some((doing, next))) = self.act_adverse(node, Adversary::spam) else {
            return;
        };
        let now = self.now;
        let runs = self.members.get(node as usize).is_some_and(|m| m.runs(now));
        if runs {
            self.outward(node, None, doing);
        }
        self.due(By::Node(node), now.plus(next), node, What::Spam);
    }

    /// Sends an adversary's datagrams. Only its core's own, over `core`, wait for room, so the others cannot displace
    /// them. Returns `false` if the core's must wait.
    fn outward(&mut self, node: u32, core: Option<u32>, doing: Doing) -> bool {
        let mut free = true;
        for (wait, link, bytes) in doing.outward {
            if wait > Span::ZERO {
                let payload = self.payloads.put(&bytes);
                let at = self.now.plus(wait);
                self.due(By::Node(node), at, node, What::Later { link, payload });
            } else if core == Some(link) && free {
                free = self.send(node, link, &bytes);
            } else {
                self.send_if_room(node, link, &bytes);
            }
        }
        free
    }

    fn send_if_room(&mut self, node: u32, link: u32, bytes: &[u8]) {
        let len = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let wire = len.saturating_add(self.overhead());
        if self.is_up(node, link) && self.air.room_at(node, self.now, wire) <= self.now {
            self.send(node, link, bytes);
        }
    }

    /// Sends a datagram that an adversary delayed.
    pub(super) fn later(&mut self, node: u32, link: u32, payload: Payload) {
        let mut bytes = Vec::new();
        self.payloads.take(payload, &mut bytes);
        let now = self.now;
        if self.members.get(node as usize).is_some_and(|m| m.runs(now)) {
            self.send_if_room(node, link, &bytes);
        }
    }
}

#[cfg(test)]
#[path = "adverse_test.rs"]
mod tests;
