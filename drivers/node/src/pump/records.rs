//! Writes the engine's records to the store, and restores them. Spec: driver, "Records".

use tom_core::api::{DeliveryId, Input, Record, RecordKey, RecordKind, Verdict};
use tom_core::time::Span;
use tom_core::wire::MessageId;

use super::Pump;
use crate::event::Event;
use crate::status::StoreHealth;
use crate::store::{Answer, Kept, Store};

impl Pump {
    /// Feeds the wall clock and the stored records, before any other input. Records use the clock that they were
    /// written under, so their messages survive if it has been set since. Spec DRV-16, DRV-31.
    pub(crate) fn restore(&mut self, all: &[(RecordKey, Kept)]) {
        let then = self.store.as_ref().map(Store::time);
        if let Some(then) = then {
            self.feed_clock(then);
        }
        let mut refused = 0;
        for (key, kept) in all {
            let record = Record {
                key: *key,
                version: kept.version,
                bytes: &kept.bytes,
            };
            if !matches!(
                self.insist(|| Input::Restored(record)),
                Verdict::Accepted(_)
            ) {
                refused += 1;
            } else if key.kind == RecordKind::Outbox {
                let age = then.map_or(Span::ZERO, |then| kept.age(then));
                self.before.insert(MessageId(key.id), age);
            }
        }
        if refused > 0 {
            // They stay where they are: a node with larger tables can read them.
            tracing::warn!(
                "{refused} of {} records of the store were not read back",
                all.len()
            );
        }
        self.drain();
        self.feed_wall_clock();
    }

    pub(super) fn persist(&mut self, record: &Record<'_>) {
        // First, so that a wrong clock does not expire the record.
        self.sync_store_time();
        if let Some(store) = &mut self.store {
            store.put(record);
        }
    }

    /// Sets the store's clock to the engine's time. Spec DRV-31.
    pub(super) fn sync_store_time(&mut self) {
        let time = self.time();
        if let Some(store) = &mut self.store {
            store.set_time(time);
        }
    }

    pub(super) fn forget(&mut self, key: RecordKey) {
        if key.kind == RecordKind::Outbox {
            self.before.remove(&MessageId(key.id));
        }
        if let Some(store) = &self.store {
            store.forget(key);
        }
    }

    /// The application confirmed this message before the last restart: its sender waits for the proof alone.
    pub(super) fn was_taken(&self, id: DeliveryId) -> bool {
        let store = self.store.as_ref();
        store.is_some_and(|store| store.was_taken(id))
    }

    pub(super) fn is_behind(&self) -> bool {
        self.store.as_ref().is_some_and(|store| store.is_behind())
    }

    /// Tells the engine what has become durable. Spec DRV-28.
    pub(super) fn store_answers(&mut self) {
        let mut answers = Vec::new();
        if let Some(store) = &self.store {
            store.answers(&mut answers);
        }
        for answer in answers {
            let event = match answer {
                Answer::Persisted { key, version, ok } => {
                    self.insist(|| Input::Persisted { key, version, ok });
                    continue;
                }
                Answer::Fails => Event::StoreFails,
                Answer::Works => Event::StoreWorks,
            };
            self.store_fails = answer == Answer::Fails;
            let _nobody_listens = self.events.send(event);
        }
    }

    /// Runs the callbacks once this round's records are durable, or at once without a store.
    pub(super) fn tell_once_durable(&mut self) {
        if self.tell.is_empty() {
            return;
        }
        let tell = std::mem::take(&mut self.tell);
        let tell = move || tell.into_iter().for_each(|tell| tell());
        match &self.store {
            Some(store) => store.then(tell),
            None => tell(),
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
