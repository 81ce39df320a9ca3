//! Checks the bytes that go into a node and the outputs that come out.

use tom_core::api::Output;
use tom_core::wire::MessageId;

use super::{Checks, Invariant, Own, Situation, wire};
use crate::time::{Span, Time};

/// What a NACK has sealed again leaves once its record is written.
const RESEALED_WITHIN: Span = Span::from_secs(1);

impl Checks {
    /// Checks an output. Returns the references of the node's own envelopes that are not known yet. `over` is the
    /// neighbour that the bytes go to.
    pub(crate) fn output(
        &mut self,
        node: u32,
        now: Time,
        output: &Output<'_>,
        over: Option<u32>,
    ) -> Vec<Own> {
        if self.hushed == Some(node) {
            let what = format!("woken before its deadline, it put out {output:?}");
            self.violate(Invariant::DeadlinesComplete, now, node, what);
        }
        match output {
            Output::Transmit(transmit) => {
                let bytes = transmit.bytes;
                if let Err((invariant, what, about)) = self.wire.leaves(node, now, bytes) {
                    let number = about.and_then(|reference| self.proofs.carried(reference));
                    self.violate_about(invariant, now, node, what, number);
                }
                let mut replaced = self.truth.replaced_at(node);
                let claimed = replaced.find(|(lost, from)| self.proofs.proves(bytes, *from, *lost));
                drop(replaced);
                if let Some((number, _)) = claimed {
                    let what = format!(
                        "message {number} is proven by a node that does not have it any more"
                    );
                    self.violate_about(Invariant::NoFalseDelivered, now, node, what, Some(number));
                }
                let own = wire::own_envelopes(bytes);
                return own
                    .filter_map(|own| self.own_leaves(node, now, own, over))
                    .collect();
            }
            Output::Persist(record)
                if self.wire.shows(record.bytes) && !self.truth.is_end(node) =>
            {
                let what = "a record of a node that has no part in it holds a payload".into();
                self.violate(Invariant::NoPlaintext, now, node, what);
            }
            Output::Persist(_)
            | Output::Dial { .. }
            | Output::Close(_)
            | Output::Deliver(_)
            | Output::Heard { .. }
            | Output::Notify(_)
            | Output::Forget(_)
            | Output::Check(_)
            | Output::Connect { .. } => {}
            _ => {}
        }
        Vec::new()
    }

    /// An envelope leaves its sender. Returns it if it carries no known message, as a probe does not.
    fn own_leaves(&mut self, node: u32, now: Time, own: Own, over: Option<u32>) -> Option<Own> {
        if own.attempt >= 2 {
            self.tally.saw(Situation::SecondRetry, now);
        }
        let unknown = self.unknown(node, own);
        if let Some(number) = self.proofs.number(node, own.reference) {
            self.truth.leaves(number, &own);
        }
        if over.is_some_and(|over| self.proofs.turns(node, own.reference, over)) {
            self.tally.saw(Situation::Failover, now);
        }
        unknown
    }

    /// Whether this envelope of the node still has to be matched to a message.
    fn unknown(&mut self, node: u32, own: Own) -> Option<Own> {
        if self.proofs.knows(node, own.reference) {
            return None;
        }
        if let Some(number) = self.truth.by_reference(node, own.reference) {
            self.proofs.expect(node, &own, number);
            return None;
        }
        Some(own)
    }

    /// The messages of a node that are not settled.
    pub(crate) fn open_of(&self, node: u32) -> Vec<(u32, MessageId)> {
        self.truth.open_of(node)
    }

    /// Records the new envelope of a resealed message.
    pub(crate) fn carries(&mut self, node: u32, own: &Own, number: u32, now: Time) {
        self.tally.saw(Situation::Resealed, now);
        self.truth.leaves(number, own);
        self.proofs.expect(node, own, number);
    }

    /// A message of a session has got NO_KEY.
    pub(crate) fn refused_in_session(&mut self, number: u32, now: Time) {
        self.refused
            .retain(|_, since| now.since(*since) <= RESEALED_WITHIN);
        self.refused.insert(number, now);
    }

    /// A message that was sealed again leaves as a 0-RTT message. A NACK must not be the reason. Spec HRD-8.
    pub(crate) fn leaves_without_session(&mut self, node: u32, number: u32, now: Time) {
        let refused = self.refused.get(&number).copied();
        if refused.is_some_and(|at| now.since(at) <= RESEALED_WITHIN && self.truth.ran(node, at)) {
            let what = format!("a NACK has moved message {number} out of its session");
            self.violate_about(Invariant::NoPlaintext, now, node, what, Some(number));
        }
    }

    /// Bytes are about to be an input of a node. Returns its messages that they answer with NO_KEY.
    pub(crate) fn incoming<C: tom_core::crypto::Suite>(
        &mut self,
        node: u32,
        from: u32,
        now: Time,
        bytes: &[u8],
    ) -> Vec<u32> {
        for (reference, head) in wire::carried(bytes) {
            self.wire.comes(node, now, reference, head.attempt);
            self.truth.reaches(node, from, reference, &head);
        }
        let came = self.proofs.arrive::<C>(node, bytes);
        for number in came.proven {
            self.truth.proof_came(number, now);
        }
        for number in came.answered {
            if let Some(told) = self.truth.get(number) {
                self.answered(node, told.to, now);
            }
        }
        came.refused
    }
}
