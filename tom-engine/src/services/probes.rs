//! Tells a contact that is away from one whose node runs, but does not take a retirement. Spec RET-9.
//!
//! Such a node drops the statement in silence. But every release since 0.3 proves an empty frame for the directory, and
//! one that knows retirements also proves an empty frame for revocations.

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

/// What a peer has answered since it was last silent.
#[derive(Debug, Default)]
struct Answers {
    /// For the directory, in a row.
    count: u8,
    knows_retirements: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Probes {
    /// Those of the last round.
    asked: SortedMap<MessageId, (PublicKey, Port)>,
    answers: SortedMap<PublicKey, Answers>,
    last_round: Instant,
    /// It doubles while nobody answers.
    interval: Span,
}

impl Probes {
    /// Whether a peer's node runs, and yet proves no retirement.
    pub(crate) fn declines(&self, peer: &PublicKey) -> bool {
        (self.answers.get(peer)).is_some_and(|it| it.count >= ENOUGH_ANSWERS)
    }

    pub(crate) fn is_outdated(&self, peer: &PublicKey) -> bool {
        self.declines(peer) && (self.answers.get(peer)).is_some_and(|it| !it.knows_retirements)
    }

    /// Somebody new is to be told.
    pub(super) fn hasten(&mut self) {
        self.interval = self.interval.min(SHORTEST_INTERVAL);
    }

    pub(super) fn on_proven(&mut self, id: &MessageId) {
        let Some((peer, port)) = self.asked.remove(id) else {
            return;
        };
        let answers = self.answers.entry(peer).or_default();
        if port == Port::DIRECTORY {
            answers.count += 1;
        } else {
            answers.knows_retirements = true;
        }
        self.hasten();
    }

    /// Probes up to `most` of the peers to whom a statement is under way, if it is time.
    pub(super) fn run(&mut self, cx: &mut dyn Context, mut untold: Vec<PublicKey>, most: usize) {
        if cx.now().since(self.last_round) < self.interval {
            return;
        }
        self.last_round = cx.now();
        self.interval = (self.interval.times(2)).clamp(SHORTEST_INTERVAL, LONGEST_INTERVAL);
        while let Some((id, (silent, port))) = self.asked.pop_first() {
            cx.news().awaited.remove(&id);
            if port == Port::DIRECTORY {
                self.answers.remove(&silent);
            }
        }
        self.answers.retain(|peer, _| untold.contains(peer));
        untold.retain(|peer| !self.answers.contains_key(peer));
        let answered_once = self.answers.keys().filter(|peer| !self.declines(peer));
        let next: Vec<PublicKey> = answered_once.copied().chain(untold).take(most).collect();
        for peer in next {
            // Unless the first has left, an answer to the second would make the peer look outdated.
            for port in [Port::REVOCATIONS, Port::DIRECTORY] {
                let Some(id) = cx.send_probe(peer, port) else {
                    break;
                };
                cx.news().awaited.insert(id);
                self.asked.insert(id, (peer, port));
            }
        }
    }
}
