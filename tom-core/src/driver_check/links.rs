//! Checks what a driver reports about its links and their datagrams.

use std::vec::Vec;

use super::history::{History, LinkState, Offer, print};
use super::outputs::stranger;
use crate::api::LinkEvent;
use crate::identity::{Keys, PublicKey};

impl History {
    pub(super) fn link(&mut self, who: &PublicKey, event: &LinkEvent<'_>) {
        let stranger = *stranger(self.plan.seed).public();
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let links = &mut node.life.links;
        let mut known = true;
        match event {
            LinkEvent::Up { link, peer, .. } => {
                let used = links.get(&link.0).is_some_and(|w| w.up && !w.closed);
                let again = node.life.owed.contains_key(&Offer::Up(link.0));
                if !used {
                    let wire = LinkState {
                        peer: *peer,
                        up: true,
                        closed: false,
                        blocked: false,
                        last: None,
                        refused: Vec::new(),
                    };
                    links.insert(link.0, wire);
                }
                node.life.dials.remove(peer);
                if used && !again {
                    self.breach(who, 11, "a link's number was used again while known");
                }
                if *peer == stranger {
                    self.breach(who, 13, "a link for a key that nobody can have proven");
                }
                return;
            }
            LinkEvent::DialFailed { peer } => {
                node.life.dials.remove(peer);
                return;
            }
            LinkEvent::Down { link } => match links.get_mut(&link.0) {
                Some(wire) => {
                    wire.up = false;
                    wire.refused.clear();
                    node.life.owed.remove(&Offer::Up(link.0));
                }
                None => known = false,
            },
            LinkEvent::Changed { link, .. } => {
                known = links.get(&link.0).is_some_and(|w| w.up);
            }
            LinkEvent::Blocked { link } => match links.get_mut(&link.0) {
                Some(wire) => {
                    known = wire.up;
                    wire.blocked = true;
                    wire.refused.extend(wire.last.take());
                }
                None => known = false,
            },
            LinkEvent::Writable { link } => match links.get_mut(&link.0) {
                Some(wire) => {
                    known = wire.up;
                    wire.blocked = false;
                }
                None => known = false,
            },
        }
        if !known {
            self.breach(who, 23, "a change of a link that is not up");
        }
    }

    pub(super) fn datagram(&mut self, who: &PublicKey, link: u32, bytes: &[u8]) {
        let hash = print(bytes);
        let Some(node) = self.nodes.get(who) else {
            return;
        };
        let life = &node.life;
        if life.owed.contains_key(&Offer::Up(link)) {
            return self.breach(
                who,
                22,
                "an Up refused with Backpressure was not offered again",
            );
        }
        let Some(peer) = life.links.get(&link).filter(|w| w.up).map(|w| w.peer) else {
            return self.breach(who, 23, "a datagram of a link that is not up");
        };
        let Some(other) = self.nodes.get_mut(&peer) else {
            return;
        };
        for wire in other.life.links.values_mut() {
            wire.refused.retain(|(_, refused)| *refused != hash);
            wire.last = wire.last.filter(|(_, last)| *last != hash);
        }
        // Two nodes can send identical bytes, such as their first HELLO.
        if self.ledger.contains(&(hash, peer)) {
            return;
        }
        let others = self.nodes.keys();
        match others
            .into_iter()
            .any(|key| self.ledger.contains(&(hash, *key)))
        {
            true => self.breach(who, 13, "a link's peer is not who is at its other end"),
            false => self.breach(who, 25, "bytes arrive that the link's peer did not put out"),
        }
    }
}
