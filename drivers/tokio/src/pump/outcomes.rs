//! Tells the engine which outcomes have reached a program, so that it keeps the others. Spec: driver, "Outcomes".

use std::collections::VecDeque;
use std::sync::{Arc, Weak};

use tom_core::api::{MessageState, RecordKind};
use tom_core::time::{Instant, Span};
use tom_core::wire::MessageId;
use tom_engine::StoreKey;

use super::Pump;
use crate::progress::{Relay, Reporter};

/// An outcome that has not left for its client by then is stored.
const TELL_WITHIN: Span = Span::from_secs(1);
/// How soon the pump looks whether it has left, if nothing else happens.
const LOOK_AGAIN: Span = Span::from_millis(20);
const LOG_AGAIN: Span = Span::from_secs(60);

/// An outcome on its way to a client of the local API, which outlives a crash of the node.
#[derive(Debug)]
struct Untold {
    id: MessageId,
    is_proven: bool,
    relay: Relay,
    until: Instant,
    /// The record of a proven message stays meanwhile. After a crash the message is then proven again.
    record: Option<StoreKey>,
}

#[derive(Debug, Default)]
pub(crate) struct Outcomes {
    /// Those of one second at most.
    untold: VecDeque<Untold>,
    /// Each stream of events in this process has a clone.
    streams: Arc<()>,
    /// The engine's counts as the log has them.
    logged: (u32, u64),
    log_from: Option<Instant>,
}

impl Outcomes {
    pub(crate) fn streams(&self) -> Weak<()> {
        Arc::downgrade(&self.streams)
    }

    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        self.untold.front().map(|_| now.plus(LOOK_AGAIN))
    }

    /// Returns whether the removal of this record has to wait. It follows its message's event.
    pub(super) fn defers_removal(&mut self, key: StoreKey) -> bool {
        let Some(last) = self.untold.back_mut().filter(|last| last.is_proven) else {
            return false;
        };
        let StoreKey([kind, id @ ..]) = key;
        let is_of_last =
            kind == RecordKind::Outbox.code() && MessageId(id).reference() == last.id.reference();
        if is_of_last {
            last.record = Some(key);
        }
        is_of_last
    }
}

impl Pump {
    /// Tells a message's sender of its end.
    pub(super) fn on_settled(&mut self, id: MessageId, state: MessageState) {
        let is_proven = state != MessageState::Expired;
        let Some(watched) = self.watched.remove(&id).filter(Reporter::is_watched) else {
            // A stream says itself when it has returned an expiry.
            let has_stream = Arc::strong_count(&self.outcomes.streams) > 1;
            return self.note_outcome(
                id,
                state == MessageState::Delivered,
                is_proven && has_stream,
            );
        };
        let path = self.engine.core().message_path(id);
        // A program may keep a `Sending` for a day, and never look at it.
        let is_seen = is_proven || watched.is_awaited();
        watched.report(|progress| {
            progress.state = state;
            progress.protection = path.and_then(|path| path.protection);
        });
        match watched.into_relay() {
            Some(relay) => self.outcomes.untold.push_back(Untold {
                id,
                is_proven,
                relay,
                until: self.now.plus(TELL_WITHIN),
                record: None,
            }),
            None => self.note_outcome(id, is_proven, is_seen),
        }
    }

    fn note_outcome(&mut self, id: MessageId, is_new_proof: bool, is_seen: bool) {
        if is_seen {
            self.engine.outcomes().note_seen(id);
        } else if is_new_proof {
            self.engine.outcomes().keep_proof(id);
        }
    }

    /// Finishes with the outcomes that have left for their clients, and with those that have not by `time`.
    pub(super) fn follow_untold(&mut self, time: Instant) {
        let is_over = |it: &mut Untold| it.relay.has_told().is_some() || it.until <= time;
        while let Some(untold) = self.outcomes.untold.pop_front_if(is_over) {
            let is_seen = untold.relay.has_told() == Some(true);
            self.note_outcome(untold.id, untold.is_proven, is_seen);
            if !is_seen {
                // Its outcome goes to the store first.
                self.drain();
            }
            if let Some((store, key)) = self.store.as_ref().zip(untold.record) {
                store.remove(key);
            }
        }
    }

    /// The node stops.
    pub(super) fn keep_untold(&mut self) {
        self.follow_untold(self.now.plus(TELL_WITHIN));
        self.drain();
    }

    /// Warns of unseen expiries and of dropped outcomes when there are more, once a minute at most.
    pub(super) fn log_outcomes(&mut self) {
        if self.outcomes.log_from > Some(self.now) {
            return;
        }
        let (expired, dropped) = self.engine.outcomes().counts();
        let logged = std::mem::replace(&mut self.outcomes.logged, (expired, dropped));
        if expired > logged.0 {
            tracing::warn!(
                "{expired} messages have expired without a proof, and no program has seen that; `tom outbox` lists them"
            );
        }
        if dropped > logged.1 {
            tracing::warn!(
                "the outcomes of {dropped} messages were dropped before a program saw them"
            );
        }
        if expired > logged.0 || dropped > logged.1 {
            self.outcomes.log_from = Some(self.now.plus(LOG_AGAIN));
        }
    }
}
