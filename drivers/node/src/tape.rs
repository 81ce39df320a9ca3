//! The flight recorder: what goes into the engine, on a tape. Spec: driver, "Tapes".

use tom_core::api::{Input, Output, Verdict};
use tom_core::time::Instant;
use tom_tape::{Line, Recorder, Ring};

/// A tape being recorded. Each entry is written at once, so that neither a panic nor a kill costs
/// more than the last; a disk that fails ends the tape, never the node.
#[derive(Debug)]
pub(crate) struct Taping {
    pub(crate) recorder: Recorder,
    pub(crate) ring: Option<Ring>,
}

impl Taping {
    /// Record first, since the engine decrypts in place.
    pub(crate) fn before(&mut self, now: Instant, input: &Input<'_>) -> Line {
        self.recorder.input_line(now, input)
    }

    pub(crate) fn after(&mut self, mut line: Line, verdict: Verdict) {
        self.recorder.answered(&mut line.entry, verdict);
        self.put(&line);
    }

    pub(crate) fn output(&mut self, now: Instant, output: &Output<'_>) {
        if let Some(line) = self.recorder.output_line(now, output) {
            self.put(&line);
        }
    }

    fn put(&mut self, line: &Line) {
        if let Some(ring) = &mut self.ring
            && let Err(error) = ring.push_line(line)
        {
            tracing::error!("the tape ends here: {error}");
            self.ring = None;
        }
    }
}
