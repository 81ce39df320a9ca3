//! What every part below the rooms works with: the core, the time, and the queue to the driver.

mod fullness;
mod jumps;
mod last_run;
mod outcomes;
mod reports;
mod time;

use alloc::boxed::Box;
use alloc::string::String;
use core::panic::{RefUnwindSafe, UnwindSafe};

use tom_core::Node;
use tom_core::api::ports::Admission;
use tom_core::api::{self as core_api, Input, RecordKey, Verdict};
use tom_core::error::TableName;
use tom_core::identity::{Keys, PublicKey};
use tom_core::storage::Heap;
use tom_core::time::Instant;

use crate::output::Outputs;
use fullness::Fullness;
use jumps::Jumps;
use last_run::LastRun;
pub(crate) use outcomes::Ending;
use outcomes::Outcomes;

/// Sees every input and output of the core, as a flight recorder does.
pub trait Recorder: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Records an input, before the core decrypts it in place.
    fn input(&mut self, now: Instant, input: &Input<'_>);
    /// Records the core's verdict on the last input.
    fn verdict(&mut self, verdict: Verdict);
    /// Records an output of the core.
    fn output(&mut self, now: Instant, output: &core_api::Output<'_>);
}

pub(crate) struct Base<K: Keys> {
    pub(crate) node: Node<Heap, K>,
    pub(crate) now: Instant,
    pub(crate) started: Instant,
    pub(crate) outputs: Outputs,
    /// When the timers of links, dials and requests are next looked at. The core and the Noise links have theirs.
    pub(crate) upkeep_at: Option<Instant>,
    pub(crate) recorder: Option<Box<dyn Recorder>>,
    /// The driver's wall time less monotonic time, in seconds.
    wall_offset: Option<i64>,
    jumps: Jumps,
    last_run: LastRun,
    fullness: Fullness,
    outcomes: Outcomes,
}

impl<K: Keys> Base<K> {
    pub(crate) fn new(node: Node<Heap, K>, stores_decisions: bool, now: Instant) -> Self {
        Self {
            outputs: Outputs::new(
                node.public().handle(),
                node.settings().durable,
                stores_decisions,
            ),
            node,
            now,
            started: now,
            upkeep_at: Some(now),
            recorder: None,
            wall_offset: None,
            jumps: Jumps::default(),
            last_run: LastRun::default(),
            fullness: Fullness::default(),
            outcomes: Outcomes::default(),
        }
    }

    pub(crate) const fn address(&self) -> PublicKey {
        *self.node.public()
    }

    /// What it calls itself in the open network.
    pub(crate) fn name(&self) -> Option<String> {
        Some(self.node.settings().open?.name?.as_str().into())
    }

    pub(crate) fn capacity(&self, table: TableName) -> u32 {
        let mut tables = self.node.table_usage();
        let usage = tables.find(|usage| usage.table == table);
        usage.map_or(0, |usage| usage.capacity)
    }

    /// Makes the next tick look at the timers of links, dials and requests, because one may have moved.
    pub(crate) const fn wake(&mut self) {
        self.upkeep_at = Some(self.now);
    }

    /// Passes the result of writing a message's record to the replies that wait for it. Spec DRV-34.
    pub(crate) fn note_stored_outgoing(&mut self, key: RecordKey, ok: bool) {
        if ok {
            return self.outputs.note_settled_message(key.into());
        }
        // One that has ended meanwhile is not offered again, so no reply must wait for it.
        let unsettled = self.node.unsettled();
        if unsettled.iter().any(|message| message.id.0 == key.id) {
            self.outputs.note_unstored_message(key.into());
        }
    }

    /// Feeds an input that may be lost, and that is no datagram.
    pub(crate) fn feed(&mut self, input: Input<'_>) -> Verdict {
        self.feed_with(input, None)
    }

    /// Only a datagram can bring a message, so only a datagram needs `admission`.
    pub(crate) fn feed_with(
        &mut self,
        input: Input<'_>,
        admission: Option<&dyn Admission>,
    ) -> Verdict {
        let Some(recorder) = &mut self.recorder else {
            return self.node.handle_input_with(self.now, input, admission);
        };
        recorder.input(self.now, &input);
        let verdict = self.node.handle_input_with(self.now, input, admission);
        recorder.verdict(verdict);
        verdict
    }
}
