//! A store whose thread's work is done by its caller, so that a run can be repeated.

use std::path::Path;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use tom_engine::{Engine, StoreKey};

use crate::error::Error;
use crate::lock::lock;
use crate::store::batch::Batch;
use crate::store::files::{Location, PUT_BACK};
use crate::store::keeper::Keeper;
use crate::store::machine::clock;
use crate::store::writer::Queue;
use crate::store::{CoreRecords, Kept, Store};

/// Dropping it is like killing its process.
pub struct Threadless {
    /// What a driver sees of it.
    pub store: Store,
    keeper: Keeper,
    of_core: CoreRecords,
}

impl Threadless {
    /// Like [`Store::open`].
    pub fn open(path: &Path, owner: PublicKey) -> Result<Self, Error> {
        let opened = Self::open_at(Location::with_file(path, owner))?;
        opened.store.forget(StoreKey(PUT_BACK));
        Ok(opened)
    }

    /// Like [`Store::open_for_decisions`].
    pub fn open_for_decisions(path: &Path, owner: PublicKey) -> Result<Self, Error> {
        let mut opened = Self::open_at(Location::as_found(path, owner))?;
        opened.store.keep_only_decisions();
        opened.of_core.clear();
        Ok(opened)
    }

    fn open_at(location: Location) -> Result<Self, Error> {
        let (store, keeper, of_core) = Store::open_with_keeper(location, Queue::new(|| {}))?;
        Ok(Self {
            store,
            keeper,
            of_core,
        })
    }

    /// The records that wait to be [restored](Self::restore). Those of the spool have only their heads.
    pub fn found(&self) -> impl Iterator<Item = (StoreKey, &Kept)> {
        let own = self.store.first.iter().chain(&self.store.spooled);
        let of_core = self.of_core.iter().map(|(key, kept)| ((*key).into(), kept));
        own.map(|(key, kept)| (StoreKey(*key), kept)).chain(of_core)
    }

    /// Like [`Store::restore`].
    pub fn restore<K: tom_core::identity::Keys>(&mut self, engine: &mut Engine<K>, now: Instant) {
        self.store
            .restore(engine, now, &std::mem::take(&mut self.of_core));
    }

    /// Does what has gathered and what is due.
    pub fn work(&mut self) {
        let mut batch = Batch::default();
        self.store
            .queue
            .add(|gathered| std::mem::swap(gathered, &mut batch));
        self.store.queue.serve(&mut self.keeper, batch);
    }

    /// Whether anything has gathered since it last [worked](Self::work).
    #[must_use]
    pub fn has_work(&self) -> bool {
        let mut has_work = false;
        self.store
            .queue
            .add(|gathered| has_work = !gathered.is_empty());
        has_work
    }

    /// How long it has nothing to do by itself.
    #[must_use]
    pub fn rest(&self) -> Span {
        self.keeper.rest(clock::now())
    }

    /// Whether all changes up to its last [work](Self::work) are durable.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        self.keeper.backlog() == 0
    }

    /// Records that have ended before this time may be erased.
    #[must_use]
    pub fn erases_before(&self) -> UnixTime {
        self.store.confirmed.now()
    }

    /// Whether it has told its user that records may be missing.
    #[must_use]
    pub fn reports_loss(&self) -> bool {
        lock(&self.store.health).may_lack_records()
    }

    /// Closes it as a node that stops does.
    pub fn close(mut self) {
        self.work();
        self.keeper.end(clock::now());
    }
}
