//! Restores the store's records, and tells the engine what has become durable. Spec: driver, "Records".

use tom_core::api::RecordKey;
use tom_core::time::Span;
use tom_engine::StoreKey;
use tom_engine::api::Event;

use super::Pump;
use crate::status::StoreHealth;
use crate::store::{Answer, Kept, Store};

impl Pump {
    /// Feeds the wall clock and the stored records, before any other input. Records use the clock that they were
    /// written under, so their messages survive if it has been set since. Spec DRV-16, DRV-31.
    pub(crate) fn restore(&mut self, all: &[(RecordKey, Kept)]) {
        if let Some(store) = &mut self.store {
            let (now, then) = (self.now, store.time());
            self.engine.clock(now, then.as_secs().saturating_mul(1_000));
            for key in store.take_confirmed() {
                let _never_refused = self.engine.restore(now, key, 1, &[], Span::ZERO);
            }
            let refused = all.iter().filter(|(key, kept)| {
                let restored = self.engine.restore(
                    now,
                    (*key).into(),
                    kept.version,
                    &kept.bytes,
                    kept.age(then),
                );
                restored.is_err()
            });
            if let refused @ 1.. = refused.count() + store.restore_spooled(&mut self.engine, now) {
                // They stay where they are: a node with larger tables can read them.
                tracing::warn!("{refused} records of the store were not read back");
            }
        }
        self.drain();
        self.engine.clock(self.now, tom_host::clock::unix_ms());
    }

    /// Sets the store's clock to the engine's time. Spec DRV-31.
    pub(super) fn sync_store_time(&mut self) {
        if let Some(store) = &mut self.store {
            store.set_time(self.engine.time());
        }
    }

    pub(super) fn is_behind(&self) -> bool {
        self.store.as_ref().is_some_and(Store::is_behind)
    }

    /// Spec DRV-28.
    pub(super) fn store_answers(&mut self) {
        let mut answers = Vec::new();
        if let Some(store) = &self.store {
            store.answers(&mut answers);
            for (key, bytes) in store.take_loaded() {
                self.engine
                    .loaded(self.now, StoreKey(key), bytes.as_deref());
            }
        }
        for answer in answers {
            if let Answer::Persisted { key, version, ok } = answer {
                let _restoring_has_ended = self.engine.stored(self.now, key.into(), version, ok);
            } else if let Answer::PersistedAbove { key, ok } = answer {
                let _never_refused = self.engine.stored(self.now, key, 1, ok);
            } else {
                self.store_fails = answer == Answer::Fails;
                self.notify(if self.store_fails {
                    Event::StoreFails
                } else {
                    Event::StoreWorks
                });
            }
        }
    }

    /// Is told when all confirmations so far are durable.
    #[cfg(feature = "local-api")]
    pub(crate) fn once_durable(&mut self) -> tokio::sync::oneshot::Receiver<()> {
        let (tell, durable) = tokio::sync::oneshot::channel();
        self.on_durable.push(Box::new(move || _ = tell.send(())));
        durable
    }

    /// Commits this round's records, and runs the callbacks once they are durable, or at once without a store.
    pub(super) fn run_on_durable(&mut self) {
        if self.on_durable.is_empty() {
            return self.store.iter().for_each(Store::flush);
        }
        let callbacks = std::mem::take(&mut self.on_durable);
        let run = move || callbacks.into_iter().for_each(|callback| callback());
        match &self.store {
            Some(store) => store.then(run),
            None => run(),
        }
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

    pub(super) fn store_state(&self) -> StoreHealth {
        match (&self.store, self.store_fails) {
            (None, _) => StoreHealth::Off,
            (Some(_), false) => StoreHealth::Works,
            (Some(_), true) => StoreHealth::Fails,
        }
    }
}
