//! The flight recorder: what goes into the core, on a tape. Spec: driver, "Tapes".

use tom_core::api::{Input, Output, Verdict};
use tom_core::time::Instant;
use tom_tape::{Line, Recorder, Ring};

/// A tape being recorded. Each entry is written at once, so that neither a panic nor a kill costs
/// more than the last; a disk that fails ends the tape, never the node.
#[derive(Debug)]
pub(crate) struct Taping {
    recorder: Recorder,
    ring: Option<Ring>,
    unanswered: Option<Line>,
}

impl tom_engine::Recorder for Taping {
    fn input(&mut self, now: Instant, input: &Input<'_>) {
        self.unanswered = Some(self.recorder.input_line(now, input));
    }

    fn verdict(&mut self, verdict: Verdict) {
        if let Some(mut line) = self.unanswered.take() {
            self.recorder.answered(&mut line.entry, verdict);
            self.put(&line);
        }
    }

    fn output(&mut self, now: Instant, output: &Output<'_>) {
        if let Some(line) = self.recorder.output_line(now, output) {
            self.put(&line);
        }
    }
}

impl Taping {
    pub(crate) fn new(ring: Ring, now: Instant) -> Self {
        Self {
            recorder: Recorder::new(now),
            ring: Some(ring),
            unanswered: None,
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
