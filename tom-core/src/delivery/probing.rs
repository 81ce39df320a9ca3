//! On-demand route discovery for a message: a query to the neighbours with a hop limit. Spec: routing, "Asking".

use super::{Messages, PhaseEvent};
use crate::bounded::Idx;
use crate::context::Context;
use crate::routing::{Asker, Router};
use crate::wire::Handle;

/// A probe reaches the neighbours, and theirs. Spec RTE-15.
const PROBE_HOPS: u8 = 2;

impl Messages<'_> {
    /// Asks the neighbours who reaches `dst`. Returns false if none can be asked.
    #[inline]
    pub(crate) fn start_probe(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut Router<'_>,
        idx: Idx,
        dst: Handle,
    ) -> bool {
        let now = cx.now;
        let wait = cx.config.ask_wait;
        let has_started = routing.probe(
            &mut cx.out,
            now,
            dst,
            Asker::Here,
            PROBE_HOPS,
            now.plus(wait),
        );
        if has_started {
            self.step(idx, PhaseEvent::ProbeStarted);
            // The probe's end wakes the message, so this timer is only a fallback.
            self.wake_at(cx, idx, wait.times(2));
        }
        has_started
    }
}
