//! Tells a contact that is away from one whose node runs, but does not take a retirement. Spec RET-9.
//!
//! Such a node drops the statement in silence, but proves an empty frame for the directory.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;

use crate::Port;
use crate::context::Context;
use crate::sorted::SortedMap;

const SHORTEST_INTERVAL: Span = Span::from_secs(60);
const LONGEST_INTERVAL: Span = Span::from_secs(3_600);
/// A node that has answered so many probes has been online for long enough to prove the statement.
const ENOUGH_ANSWERS: u8 = 2;

#[derive(Debug, Default)]
pub(crate) struct Probes {
    /// Those of the last round.
    asked: SortedMap<MessageId, PublicKey>,
    /// How many each peer has answered in a row.
    answers: SortedMap<PublicKey, u8>,
    last_round: Instant,
    /// It doubles while nobody answers.
    interval: Span,
}

impl Probes {
    /// Whether a peer's node runs, and yet proves no retirement.
    pub(crate) fn declines(&self, peer: &PublicKey) -> bool {
        (self.answers.get(peer)).is_some_and(|count| *count >= ENOUGH_ANSWERS)
    }

    /// Somebody new is to be told.
    pub(super) fn hasten(&mut self) {
        self.interval = self.interval.min(SHORTEST_INTERVAL);
    }

    pub(super) fn on_proven(&mut self, id: &MessageId) {
        let Some(peer) = self.asked.remove(id) else {
            return;
        };
        *self.answers.entry(peer).or_default() += 1;
        self.hasten();
    }

    /// Probes up to `most` of the peers to whom a statement is under way, if it is time.
    pub(super) fn run(&mut self, cx: &mut dyn Context, mut untold: Vec<PublicKey>, most: usize) {
        if cx.now().since(self.last_round) < self.interval {
            return;
        }
        self.last_round = cx.now();
        self.interval = (self.interval.times(2)).clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
        while let Some((id, silent)) = self.asked.pop_first() {
            cx.news().awaited.remove(&id);
            self.answers.remove(&silent);
        }
        self.answers.retain(|peer, _| untold.contains(peer));
        untold.retain(|peer| !self.answers.contains_key(peer));
        let answered_once = self.answers.keys().filter(|peer| !self.declines(peer));
        let next: Vec<PublicKey> = answered_once.copied().chain(untold).take(most).collect();
        for peer in next {
            if let Some(id) = cx.send_probe(peer, Port::DIRECTORY) {
                cx.news().awaited.insert(id);
                self.asked.insert(id, peer);
            }
        }
    }
}
