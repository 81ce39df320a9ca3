//! Reads a store while no node runs.

use std::path::Path;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, UnixTime};
use tom_engine::{Engine, StoreKey};

use super::damage::Damage;
use super::decisions::{Records, read_exported};
use super::files::{Files, Location};
use super::repair::is_gone;
use super::{Store, clock, disk, in_order};
use crate::error::Error;

/// Whether there is a store to read. The loss of one is logged.
#[must_use]
pub fn exists(path: &Path) -> bool {
    if is_gone(path) {
        tracing::warn!("the store {} {}", path.display(), Damage::Missing);
    }
    disk::exists(path)
}

/// The records of a store or of a backup, with their time.
#[derive(Debug)]
pub struct Snapshot {
    records: Records,
    /// The current time for them.
    pub time: UnixTime,
}

impl Snapshot {
    fn new(records: Records) -> Self {
        let time = clock::reading(&records).now();
        Self { records, time }
    }

    /// Reads the store in `path`.
    ///
    /// # Errors
    /// It is unusable.
    pub fn of_store(path: &Path, owner: PublicKey) -> Result<Self, Error> {
        read(&Location::as_found(path, owner)).map(Self::new)
    }

    /// `None`: the bytes are no exported decisions.
    pub fn of_decisions(bytes: &[u8]) -> Option<Self> {
        read_exported(bytes).map(Self::new)
    }

    /// Gives a new engine those that are needed, and drops its outputs.
    pub fn restore<K: Keys>(
        self,
        engine: &mut Engine<K>,
        now: Instant,
        is_needed: fn(StoreKey) -> bool,
    ) {
        for (key, kept) in in_order(self.records, self.time) {
            if is_needed(StoreKey(key)) {
                let _not_listed = kept.restore(engine, StoreKey(key), now, self.time);
                while engine.poll().is_some() {}
            }
        }
    }
}

/// Changes nothing, unless the store has to be repaired or converted before it can be read.
fn read(location: &Location) -> Result<Records, Error> {
    if let Some(records) = Files::peek(location) {
        return Ok(records);
    }
    let (mut store, _) = Store::open_at(location.clone(), || {})?;
    store.keep_put_back();
    drop(store);
    Files::open(location)?.read()
}
