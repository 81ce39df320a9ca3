//! The rules for a sender whose breach costs a message only under more load than a trial has.

use std::collections::{BTreeMap, BTreeSet};

use tom_core::wire::{Body, Envelope};

use super::step::Step;
use super::trial::HOUR;
use super::{Violation, timeline, wire};

/// The `hop` of an envelope that no relay has forwarded.
const OWN_HOP: u8 = 8;
/// How long a session may carry new messages. A responder may count from the first DATA that it receives.
const SESSION_LIFE: u64 = 25 * HOUR;

/// What the port has sent in one session.
struct Session {
    first_used: u64,
    /// The `ref` of each counter.
    sent: BTreeMap<u16, String>,
    /// One more than the highest proven counter.
    proven: u32,
}

/// A counter of a session.
#[derive(Clone, Copy)]
struct Counter {
    sid: [u8; 4],
    n: u16,
}

/// Watches the envelopes that the port sends. No trial reaches counter 65,536, so `n16` is n.
#[derive(Default)]
pub(super) struct Sender {
    /// The largest window that a peer announces.
    window: u32,
    sessions: BTreeMap<[u8; 4], Session>,
    /// The counter of each DATA, by `ref`.
    counters: BTreeMap<String, Counter>,
    /// The `ref` of each envelope whose ACK has arrived.
    proven: BTreeSet<String>,
}

impl Sender {
    pub(super) fn allow_window(&mut self, window: u32) {
        self.window = self.window.max(window);
    }

    /// Checks a step of the port.
    pub(super) fn watch(&mut self, step: &Step) -> Result<(), Violation> {
        if step.input.is_none() {
            // After a restart a node may not know what was proven, and may get the same sid again.
            self.proven.clear();
            for session in self.sessions.values_mut() {
                session.first_used = step.now;
            }
        }
        let proofs = proofs(step);
        for counter in proofs.iter().filter_map(|proof| self.counters.get(proof)) {
            if let Some(session) = self.sessions.get_mut(&counter.sid) {
                session.proven = session.proven.max(u32::from(counter.n) + 1);
            }
        }
        for frame in &step.sent {
            if let Some(envelope) = frame.envelope() {
                self.check(step.now, envelope)?;
            }
        }
        // A retry that was due may leave in the step that brings its proof.
        self.proven.extend(proofs);
        Ok(())
    }

    fn check(&mut self, now: u64, bytes: &[u8]) -> Result<(), Violation> {
        let parsed = Envelope::parse(bytes).ok();
        let Some(envelope) = parsed.filter(|envelope| envelope.head.hop == OWN_HOP) else {
            return Ok(());
        };
        let reference = wire::reference(bytes);
        let violation = |rule, expected: &str, got: String| Violation {
            subject: format!(
                "envelope {} of the port, at {}",
                timeline::short(&reference),
                timeline::time(now)
            ),
            expected: expected.to_owned(),
            got,
            rule,
            reference: Some(reference.clone()),
        };
        if self.proven.contains(&reference) {
            return Err(violation(
                "DLV-5",
                "no copy after its ACK",
                "another copy".to_owned(),
            ));
        }
        let Body::Data { sid, n16: n, .. } = envelope.body else {
            return Ok(());
        };
        let session = self.sessions.entry(sid.0).or_insert_with(|| Session {
            first_used: now,
            sent: BTreeMap::new(),
            proven: 0,
        });
        match session.sent.insert(n, reference.clone()) {
            Some(earlier) if earlier == reference => return Ok(()),
            Some(earlier) => {
                let got = format!(
                    "n = {n} again, after envelope {}",
                    timeline::short(&earlier)
                );
                return Err(violation("SES-18", "a new counter for each envelope", got));
            }
            None => {}
        }
        let limit = session.proven + self.window;
        if u32::from(n) >= limit {
            let expected = format!("n below {limit}, the end of the sending window");
            return Err(violation("SES-21", &expected, format!("n = {n}")));
        }
        if now - session.first_used > SESSION_LIFE {
            let got = format!(
                "a new DATA in the session of {}",
                timeline::time(session.first_used)
            );
            return Err(violation("SES-27", "a new handshake after 24 h", got));
        }
        self.counters.insert(reference, Counter { sid: sid.0, n });
        Ok(())
    }
}

/// The `ref` of each proof that a step received.
fn proofs(step: &Step) -> Vec<String> {
    let mut references = Vec::new();
    for frame in wire::received(step) {
        let envelope = frame
            .envelope()
            .and_then(|bytes| Envelope::parse(bytes).ok());
        if let Some(Body::Ack(proofs)) = envelope.map(|envelope| envelope.body) {
            references.extend(proofs.map(|proof| crate::craft::hex(&proof.reference.0)));
        }
    }
    references
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::craft::*;

    fn data(n: u16, content: u8) -> Vec<u8> {
        cat![
            header(DATA, 0, OWN_HOP, UNIX, &[1; 8]),
            [7; 4],
            n.to_le_bytes(),
            [content; 17]
        ]
    }

    fn step(now: u64, input: Value) -> Step {
        Step {
            now,
            input: Some(input),
            ..Step::default()
        }
    }

    /// The rule that the port breaks by sending this envelope.
    fn broken(sender: &mut Sender, now: u64, envelope: &[u8]) -> Option<&'static str> {
        let mut step = step(now, input::tick());
        step.sent = wire::frames_of(&of(&framed(envelope)));
        sender.watch(&step).err().map(|violation| violation.rule)
    }

    fn prove(sender: &mut Sender, envelope: &[u8]) {
        let reference = unhex(&wire::reference(envelope).into()).unwrap();
        let datagram = framed(&ack(UNIX, &reference, &[0; 16]));
        sender
            .watch(&step(START, input::datagram(1, &datagram)))
            .unwrap();
    }

    fn sender() -> Sender {
        let mut sender = Sender::default();
        sender.allow_window(128);
        sender
    }

    #[test]
    fn the_window_moves_with_the_highest_proof() {
        let mut sender = sender();
        assert_eq!(broken(&mut sender, START, &data(0, 0)), None);
        assert_eq!(broken(&mut sender, START, &data(127, 0)), None);
        prove(&mut sender, &data(0, 0));
        assert_eq!(broken(&mut sender, START, &data(128, 0)), None);
        assert_eq!(broken(&mut sender, START, &data(129, 0)), Some("SES-21"));
    }

    #[test]
    fn a_retry_is_allowed_until_its_proof_and_a_second_use_of_its_counter_never() {
        let mut sender = sender();
        assert_eq!(broken(&mut sender, START, &data(0, 0)), None);
        assert_eq!(broken(&mut sender, START, &attempt(&data(0, 0), 1)), None);
        assert_eq!(broken(&mut sender, START, &data(0, 1)), Some("SES-18"));
        prove(&mut sender, &data(0, 0));
        assert_eq!(broken(&mut sender, START, &data(0, 0)), Some("DLV-5"));
    }

    #[test]
    fn an_old_session_carries_retries_but_no_new_message() {
        let mut sender = sender();
        assert_eq!(broken(&mut sender, START, &data(0, 0)), None);
        assert_eq!(broken(&mut sender, 26 * HOUR, &data(0, 0)), None);
        assert_eq!(broken(&mut sender, 26 * HOUR, &data(1, 0)), Some("SES-27"));
    }
}
