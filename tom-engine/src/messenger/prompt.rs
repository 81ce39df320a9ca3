//! Predicts whether a message will be handled before its record is worth a sync. Spec DRV-48.
//!
//! It times one message at a time. A wrong guess only delays a proof until the store's next commit.

use tom_core::time::{Instant, Span};

use crate::Port;

/// Half of the time for which a record may linger.
const PROMPT: Span = Span::from_millis(10);

#[derive(Clone, Copy, Debug)]
struct Sample {
    id: [u8; 16],
    port: Port,
    arrived: Instant,
}

#[derive(Debug, Default)]
pub(super) struct PromptReader {
    /// The port whose last sample was handled promptly.
    port: Option<Port>,
    sample: Option<Sample>,
}

impl PromptReader {
    /// Returns whether this message is likely to be handled promptly.
    pub(super) fn note_arrived(&mut self, now: Instant, id: [u8; 16], port: Port) -> bool {
        if let Some(overdue) = self.sample.take_if(|it| now.since(it.arrived) >= PROMPT) {
            self.port.take_if(|port| *port == overdue.port);
        }
        self.sample.get_or_insert(Sample {
            id,
            port,
            arrived: now,
        });
        self.port == Some(port)
    }

    pub(super) fn note_handled(&mut self, now: Instant, id: [u8; 16]) {
        let is_prompt = |it: &mut Sample| it.id == id && now.since(it.arrived) < PROMPT;
        if let Some(sample) = self.sample.take_if(is_prompt) {
            self.port = Some(sample.port);
        }
    }

    /// A proof waits for a record that lingers.
    pub(super) const fn note_wrong_guess(&mut self) {
        self.port = None;
    }
}
