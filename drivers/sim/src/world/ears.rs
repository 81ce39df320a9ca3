//! Tracks who receives each broadcast, when, and over how many hops.

use tom_core::api::{Command, Input, Verdict};
use tom_core::identity::PublicKey;

use super::{Item, World};
use crate::engine::Queue;
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// One broadcast, and whom it has reached.
#[derive(Clone, Debug)]
pub(crate) struct Said {
    /// The payload: the number of the broadcast, so that no two are the same.
    payload: [u8; 8],
    at: Time,
    /// The number of other nodes that were up when the broadcast was sent.
    pub others: u32,
    /// By node: the hops it took, or 0 if it did not arrive.
    hops: Vec<u16>,
    /// The number of nodes that received the broadcast.
    pub heard: u32,
    /// The hops to the last node that received the broadcast.
    pub last_hop: u16,
    /// The time until the last node received the broadcast.
    pub took: Span,
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Sends a broadcast. Returns false if the node cannot.
    pub(crate) fn tell_all(&mut self, node: u32) -> bool {
        let payload = (self.said.len() as u64).to_le_bytes();
        let up = self.members.iter().filter(|it| it.runs(self.now)).count();
        let said = Said {
            payload,
            at: self.now,
            others: u32::try_from(up).unwrap_or(u32::MAX).saturating_sub(1),
            hops: vec![0; self.members.len()],
            heard: 0,
            last_hop: 0,
            took: Span::ZERO,
        };
        self.said.push(said);
        let verdict = self.feed(node, Input::Command(Command::Gossip(&payload)));
        matches!(verdict, Some(Verdict::Accepted(_)))
    }

    /// All broadcasts so far.
    pub(crate) fn said(&self) -> &[Said] {
        &self.said
    }

    /// Records that a node received a broadcast.
    pub(super) fn hear(&mut self, node: u32, payload: &[u8], neighbour: &PublicKey) {
        let Some(from) = self.phone_book.by_key(neighbour) else {
            return;
        };
        let said = self.said.iter_mut().find(|said| said.payload == payload);
        let Some(said) = said else { return };
        let before = said.hops.get(from as usize).copied().unwrap_or(0);
        if let Some(hops) = said.hops.get_mut(node as usize) {
            *hops = before + 1;
            said.heard += 1;
            said.last_hop = said.last_hop.max(before + 1);
            said.took = self.now.since(said.at);
        }
    }
}
