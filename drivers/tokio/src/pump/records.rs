//! Restores the store's records, and tells the engine what has become durable. Spec: driver, "Records".

use tom_core::api::{DeliveryId, RecordKey, RecordKind};
use tom_core::time::UnixTime;
use tom_engine::StoreKey;

use super::Pump;
use crate::status::StoreHealth;
use crate::store::{Answer, Kept, Store};

fn is_of_inbox(answer: &Answer) -> bool {
    matches!(answer, Answer::Persisted { key, .. } if key.kind == RecordKind::Inbox)
}

impl Pump {
    /// Feeds the wall clock and the stored records, before any other input. Spec DRV-16, DRV-31.
    pub(crate) fn restore(&mut self, all: &[(RecordKey, Kept)]) {
        if let Some(store) = &mut self.store
            && let refused @ 1.. = store.restore(&mut self.engine, self.now, all)
        {
            // They stay where they are: a node with larger tables can read them.
            tracing::warn!("{refused} records of the store were not read back");
        }
        if !crate::flavour::ROUTER && self.engine.doubts_grants() {
            tracing::warn!(
                "earlier grants are shut, because a revocation may have been lost: look at `tom grants`, revoke what \
                 you had revoked, and run `tom grants --confirm`"
            );
        }
        self.drain();
        self.engine.clock(self.now, tom_host::clock::unix_ms());
        self.log_outcomes();
    }

    /// Sets the store's clock to the engine's time. Spec DRV-31.
    pub(super) fn sync_store_time(&mut self) {
        if let Some(store) = &mut self.store {
            store.follow_clock(&self.engine);
        }
    }

    pub(super) fn write_record(
        &mut self,
        key: StoreKey,
        version: u32,
        expires: Option<UnixTime>,
        bytes: &[u8],
        may_linger: bool,
    ) {
        // First, so that a wrong clock does not expire the record.
        self.sync_store_time();
        let Some(store) = &mut self.store else { return };
        let expires = tom_store::store::end_of(key, version, expires, bytes);
        let is_session = key.0[0] == RecordKind::Session.code();
        // Such a session only has to precede the removal of the message's record, so it can share the next sync.
        if may_linger || self.is_confirming && is_session {
            store.write_lazily(key.0, version, expires, bytes);
        } else {
            store.write(key.0, version, expires, bytes);
        }
    }

    pub(super) fn is_behind(&self) -> bool {
        self.store.as_ref().is_some_and(Store::is_behind)
    }

    /// Spec DRV-28.
    pub(super) fn store_answers(&mut self) {
        self.run_synced();
        let mut answers = Vec::new();
        if let Some(store) = &self.store {
            store.answers(&mut answers);
            for (key, bytes) in store.take_loaded() {
                self.engine
                    .loaded(self.now, StoreKey(key), bytes.as_deref());
            }
        }
        let has_lone_message = answers.iter().filter(|answer| is_of_inbox(answer)).count() == 1;
        for answer in answers {
            // A confirmation that was quicker than the disk takes effect now. Those of a burst share a sync anyway.
            if has_lone_message && is_of_inbox(&answer) {
                self.drain();
                self.feed_answer(answer);
                self.drain_confirmations();
            } else {
                self.feed_answer(answer);
            }
        }
    }

    fn feed_answer(&mut self, answer: Answer) {
        if let Answer::Persisted { key, version } = answer {
            let _restoring_has_ended = self.engine.stored(self.now, key.into(), version, true);
        } else if let Answer::PersistedAbove { key, version } = answer {
            let _never_refused = self.engine.stored(self.now, key, version, true);
        } else {
            self.engine.set_store_fails(answer == Answer::Fails);
        }
    }

    /// Drains outputs that all follow from the application's confirmations.
    pub(super) fn drain_confirmations(&mut self) {
        self.is_confirming = true;
        self.drain();
        self.is_confirming = false;
    }

    /// Runs the callbacks whose records are durable or overdue.
    pub(super) fn run_synced(&mut self) {
        self.unsynced.run(self.now);
        self.unsynced_confirmations.run(self.now);
    }

    /// Lets the store remove confirmed messages even while it refuses other changes. Spec DRV-51.
    pub(super) fn note_taken(&self, ids: &[DeliveryId]) {
        if let Some(store) = self.store.as_ref().filter(|_| self.stores_messages()) {
            store.note_taken(ids);
        }
    }

    /// Is told when all confirmations so far are durable.
    #[cfg(feature = "local-api")]
    pub(crate) fn once_durable(&mut self) -> tokio::sync::oneshot::Receiver<super::Durable> {
        let (tell, durable) = tokio::sync::oneshot::channel();
        self.on_confirmed
            .push(Box::new(move |result| _ = tell.send(result)));
        durable
    }

    /// Commits this round's records, and runs the callbacks once they are durable, or at once without a store.
    pub(super) fn run_on_durable(&mut self) {
        let on_durable = std::mem::take(&mut self.on_durable);
        let on_confirmed = std::mem::take(&mut self.on_confirmed);
        if let Some(store) = self.store.as_ref().filter(|_| self.stores_messages()) {
            if !on_confirmed.is_empty() {
                store.then_taken(self.unsynced_confirmations.add(self.now, on_confirmed));
            }
            if !on_durable.is_empty() {
                return store.then(self.unsynced.add(self.now, on_durable));
            }
        } else {
            for callback in on_durable.into_iter().chain(on_confirmed) {
                callback(Ok(()));
            }
        }
        self.store.iter().for_each(Store::flush);
    }

    /// Warns once when the room for waiting messages is three quarters used, and again after it was half free.
    pub(super) fn log_full_queues(&mut self) {
        let Some(queues) = self.engine.queues() else {
            return;
        };
        let both = [
            (queues.outgoing, "outbox", "for"),
            (queues.incoming, "inbox", "from"),
        ];
        for ((queue, name, relation), warned) in both.into_iter().zip(&mut self.warned_full) {
            *warned &= queue.full_percent >= 50;
            if let Some(party) = queue
                .heaviest
                .filter(|_| queue.full_percent >= 75 && !*warned)
            {
                *warned = true;
                tracing::warn!(
                    "the {name} is {} % full, mostly of messages {relation} {party}",
                    queue.full_percent
                );
            }
        }
    }

    /// A node that does not may still have a store for its decisions.
    const fn stores_messages(&self) -> bool {
        self.store.is_some() && self.engine.is_durable()
    }

    pub(super) const fn store_state(&self) -> StoreHealth {
        if self.store_fails {
            StoreHealth::Fails
        } else if self.stores_messages() {
            StoreHealth::Works
        } else {
            StoreHealth::Off
        }
    }
}
