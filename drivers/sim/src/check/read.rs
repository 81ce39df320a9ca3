//! Counts what the wiretap reads.

use tom_core::wire::Reference;

use super::{Checks, Invariant};
use crate::scenario::names::READ;
use crate::time::Time;

/// Where the wiretap has found a payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Opening {
    ZeroRtt,
    Session,
    Mail,
}

impl Checks {
    pub(crate) fn start_wiretap(&mut self) {
        self.read.get_or_insert_default();
    }

    /// The message whose payload is in this plaintext.
    pub(crate) fn number_within(&self, plaintext: &[u8]) -> Option<u32> {
        self.wire.number_within(plaintext)
    }

    /// The message in this envelope of a node.
    pub(crate) fn number_of_envelope(&self, node: u32, reference: Reference) -> Option<u32> {
        self.proofs.number(node, reference)
    }

    pub(crate) fn note_read(&mut self, number: u32, opening: Opening) {
        self.read.get_or_insert_default().insert((opening, number));
    }

    /// A message was read although that was ruled out.
    pub(crate) fn leaked(&mut self, node: u32, now: Time, number: u32, why: &str) {
        let what = format!("message {number} can be read with X25519 alone, although {why}");
        self.violate_about(Invariant::NoPlaintext, now, node, what, Some(number));
    }

    /// Nothing in a run without a wiretap.
    pub(crate) fn read_figures(&self) -> Vec<(String, f64)> {
        let Some(read) = &self.read else {
            return Vec::new();
        };
        let count = |opening| read.iter().filter(|(found, _)| *found == opening).count() as f64;
        let counts = [Opening::ZeroRtt, Opening::Session, Opening::Mail].map(count);
        READ.map(String::from).into_iter().zip(counts).collect()
    }
}
