//! An adversary that waits for a sender to be put back. It remembers the secret of each counter, and answers another
//! message with that counter itself. It also answers some messages of sessions with NO_KEY.

use std::collections::{BTreeMap, VecDeque};

use tom_core::identity::Handle;
use tom_core::wire::{Body, NackCode, Reference, Secret, Sid, message_id};

use super::frames::{put_envelope, split};
use super::lie::{ack, nack};
use super::{Adversary, Doing, Scene, draws};
use crate::draw::Chance;
use crate::time::Span;

/// The maximum number of remembered envelopes. The oldest is evicted.
const REMEMBERED: usize = 65_536;

/// The share of DATA that gets NO_KEY. Each ends a session, so with many no counter would be used twice.
const REFUSES: Chance = Chance(1 << 24);

/// A counter of a session, as a relay sees it.
type Counter = (Handle, [u8; 4], u16);

#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    order: VecDeque<Reference>,
    counters: BTreeMap<Reference, Counter>,
    /// The envelope that each counter was proven for.
    secrets: BTreeMap<Counter, (Reference, Secret)>,
}

impl Memory {
    fn note(&mut self, reference: Reference, counter: Counter) {
        if self.counters.insert(reference, counter).is_some() {
            return;
        }
        self.order.push_back(reference);
        if self.order.len() > REMEMBERED
            && let Some(oldest) = self.order.pop_front()
            && let Some(counter) = self.counters.remove(&oldest)
        {
            self.secrets.remove(&counter);
        }
    }

    fn prove(&mut self, reference: Reference, secret: Secret) {
        if let Some(counter) = self.counters.get(&reference) {
            self.secrets.insert(*counter, (reference, secret));
        }
    }

    /// Takes the secret of another envelope with this counter.
    fn take_old_secret(&mut self, reference: Reference, counter: Counter) -> Option<Secret> {
        let (proven, secret) = *self.secrets.get(&counter)?;
        if proven == reference {
            return None;
        }
        self.secrets.remove(&counter);
        Some(secret)
    }
}

impl Adversary {
    pub(super) fn forge(&mut self, scene: Scene<'_>, link: u32, bytes: &[u8], doing: &mut Doing) {
        let mut answers = Vec::new();
        for raw in split(bytes) {
            let answer = raw.envelope().and_then(|(bytes, envelope)| {
                let (dst, expiry) = (envelope.head.dst, envelope.head.expiry);
                match envelope.body {
                    Body::Data { sid, n16, .. } if dst != scene.me => {
                        let reference = message_id(bytes)?.reference();
                        let Sid(sid) = sid;
                        self.false_answer(scene, link, reference, (dst, sid, n16), expiry)
                    }
                    Body::Ack(proofs) => {
                        for proof in proofs {
                            self.forged.prove(proof.reference, proof.secret);
                        }
                        None
                    }
                    Body::Data { .. }
                    | Body::Seal { .. }
                    | Body::Resp { .. }
                    | Body::Nack { .. } => None,
                }
            });
            let Some(answer) = answer else {
                doing.inward.extend_from_slice(raw.bytes);
                continue;
            };
            put_envelope(&mut answers, &answer);
            self.did.swallowed += 1;
            self.did.lies += 1;
        }
        if !answers.is_empty() {
            doing.outward.push((Span::ZERO, link, answers));
        }
    }

    /// What it answers to a DATA instead of forwarding it, if anything.
    fn false_answer(
        &mut self,
        scene: Scene<'_>,
        link: u32,
        reference: Reference,
        counter: Counter,
        expiry: u32,
    ) -> Option<Vec<u8>> {
        if let Some(Secret(secret)) = self.forged.take_old_secret(reference, counter) {
            return Some(ack(reference, expiry, secret));
        }
        if draws(scene, link, &mut self.draws).happens(REFUSES) {
            return Some(nack(reference, expiry, NackCode::NoKey, 0));
        }
        self.forged.note(reference, counter);
        None
    }
}
