//! Entropy for long runs, in which one step may seal hundreds of messages again.

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;
use rand_core::Rng;
use serde_json::{Value, json};

use crate::craft::*;
use crate::transcript::Outputs;

/// Values of each list that every step gets.
const SPARE: usize = 4;

/// Gives each step as much entropy as it can need. Long lists in every step would take most of a run's time.
#[derive(Default)]
pub(super) struct Supply {
    /// The ids of each node's unsettled messages.
    unsettled: BTreeMap<usize, BTreeSet<String>>,
    /// The nodes that have made a handshake since all their messages were last settled. Any proof may let them seal more.
    recent_handshakes: BTreeSet<usize>,
}

impl Supply {
    /// The entropy for an input. `is_due` says whether the node's timers may run in this step.
    pub(super) fn entropy(
        &self,
        rng: &mut ChaCha8Rng,
        at: usize,
        input: &Value,
        is_due: bool,
    ) -> Value {
        let mut handshakes = SPARE;
        if is_due || self.recent_handshakes.contains(&at) || may_seal_again(input) {
            handshakes += self.unsettled.get(&at).map_or(0, BTreeSet::len);
        }
        // Each recipient may be offered a sid, and probed for.
        let recipients = handshakes.min(SPARE * self.unsettled.len()).max(SPARE);
        json!({
            "e": list(rng, handshakes, 32),
            "sid": list(rng, recipients, 4),
            "id": list(rng, 2, 16),
            "nonce": list(rng, recipients, 4),
        })
    }

    /// Notes the messages that a step accepted or settled. `drawn` is the entropy that it used.
    pub(super) fn note(&mut self, at: usize, out: &Outputs, drawn: &Value) {
        if !drawn["e"][0].is_null() {
            self.recent_handshakes.insert(at);
        }
        let unsettled = self.unsettled.entry(at).or_default();
        for event in &out.events {
            let id = event["message"].as_str().unwrap_or_default();
            if event["is"] == "accepted" {
                unsettled.insert(id.to_owned());
            } else if matches!(
                event["state"].as_str(),
                Some("delivered" | "read" | "expired")
            ) {
                unsettled.remove(id);
            }
        }
        if unsettled.is_empty() {
            self.recent_handshakes.remove(&at);
        }
    }
}

/// Whether this input may make a node retry or release many messages at once.
fn may_seal_again(input: &Value) -> bool {
    match input["is"].as_str() {
        Some("send" | "taken" | "read") => false,
        Some("datagram") => {
            let datagram = unhex(&input["bytes"]).unwrap_or_default();
            !split_frames(&datagram).all(|(ftype, body)| is_routine(ftype, body))
        }
        Some(_) | None => true,
    }
}

fn is_routine(ftype: u8, body: &[u8]) -> bool {
    match (ftype, body) {
        (TAKEN | PASSED, _) => true,
        (ENVELOPE, [_, _, vt, ..]) => matches!(vt & 15, DATA | ACK),
        _ => false,
    }
}

/// `count` values of `len` bytes, in hex. `len` is a multiple of 4.
fn list(rng: &mut ChaCha8Rng, count: usize, len: usize) -> Vec<String> {
    let mut value = |_| -> String {
        let words = (0..len / 4).map(|_| format!("{:08x}", rng.next_u32()));
        words.collect()
    };
    (0..count).map(&mut value).collect()
}
