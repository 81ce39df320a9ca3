//! The store: the engine's durable records, in one file. The user's decisions are in a second file too.
//!
//! The engine says what to write and what to remove. A thread commits the changes in batches, so neither the engine
//! nor the socket waits for the disk. Keys and values are opaque and each record carries its expiry, so a new kind of
//! record needs no change here.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the store as the pump sees it |
//! | `engine.rs` | what every driver does between it and an engine |
//! | `writer.rs`, `batch.rs` | the thread, and what gathers for it |
//! | `keeper.rs` | the thread's work, also on a disk that is full or fails |
//! | `renewals.rs` | when the files are written anew |
//! | `mail.rs` | which records are messages |
//! | `clock.rs` | the time that records go by |
//! | `offline.rs` | what waits in it while no node runs |
//! | `files.rs` | both files as one |
//! | `decisions/` | the second file, and which copy counts |
//! | `repair.rs` | what is saved of a damaged store |
//! | `damage.rs`, `health.rs` | what its user is told |
//! | `file.rs` | the file: how it is opened, and renewed so that what was removed is gone |
//! | `log/` | the log in it |
//! | `record.rs`, `cipher.rs` | a record's bytes, and how they are encrypted |
//! | `machine.rs`, `disk.rs` | the computer that it runs on, and its file system |
//! | `simulated/` | a computer in memory, whose disk gets into trouble |
//! | `keys.rs` | the key file beside it |
//! | `binding.rs` | the ciphers of a locked folder's store |
//! | `upgrade/` | converts the formats of earlier releases |
//! | `refusal.rs` | why a store is refused, and what to do about it |

mod batch;
pub(crate) mod binding;
pub(crate) mod cipher;
mod clock;
mod damage;
mod decisions;
pub(crate) mod disk;
mod engine;
mod file;
mod files;
mod health;
mod keeper;
mod keys;
mod log;
mod machine;
mod mail;
mod offline;
mod original;
mod record;
mod refusal;
mod renewals;
mod repair;
pub mod simulated;
mod upgrade;
mod writer;

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use tom_core::api::{DeliveryId, Record, RecordKey};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, UnixTime};
use tom_engine::{Engine, StoreKey};

use crate::error::Error;
use crate::lock::lock;
pub use batch::Answer;
pub use decisions::{export_decisions, import_decisions};
pub use engine::end_of;
use files::{Files, Location, PUT_BACK};
use health::Health;
use keeper::Keeper;
pub use keeper::Loaded;
pub use offline::{Snapshot, exists};
pub use record::Kept;
use record::Key;
use writer::Queue;

type CoreRecords = Vec<(RecordKey, Kept)>;

/// A node's open store. Dropping it writes pending changes and closes the file.
#[derive(Debug)]
pub struct Store {
    queue: Arc<Queue>,
    writer: Option<JoinHandle<()>>,
    health: Arc<Mutex<Health>>,
    /// The position of the next new record.
    next: u64,
    /// The engine's records that come before the core's.
    first: Vec<(Key, Kept)>,
    spooled: Vec<(Key, Kept)>,
    /// Its bytes and the free ones of its disk, when it was opened.
    room: u64,
    copied: bool,
    /// It has lost records, or was a copy when something that uses no sessions opened it.
    put_back: bool,
    clock: clock::Reading,
    confirmed: clock::Confirmed,
    /// The clock's record was written in this run.
    timed: bool,
}

impl Store {
    /// Opens or creates the store in `path`. Reads all unexpired records, by kind and in insertion order. `wake` is
    /// called when there are answers.
    pub fn open(
        path: &Path,
        owner: PublicKey,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> Result<(Self, Vec<(RecordKey, Kept)>), Error> {
        let location = Location::with_file(path, owner);
        let (store, records) = Self::open_at(location, wake)?;
        store.forget(StoreKey(PUT_BACK));
        Ok((store, records))
    }

    /// Opens it for a node that stores only decisions. Other records stay as they are, and if there is no store, only
    /// the file with the decisions is made.
    pub fn open_for_decisions(
        path: &Path,
        owner: PublicKey,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let location = Location::as_found(path, owner);
        let (mut store, _) = Self::open_at(location, wake)?;
        store.keep_only_decisions();
        Ok(store)
    }

    fn keep_only_decisions(&mut self) {
        self.first.clear();
        self.spooled.retain(|(key, _)| decisions::is_decision(key));
        self.keep_put_back();
    }

    /// Leaves the news of [`was_copied`](Self::was_copied) for the next node that uses the sessions.
    fn keep_put_back(&mut self) {
        if self.was_copied() {
            self.write(PUT_BACK, 1, None, []);
            self.flush();
        }
    }

    fn open_at(
        location: Location,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> Result<(Self, Vec<(RecordKey, Kept)>), Error> {
        let path = location.path.clone();
        let (mut store, keeper, left) = Self::open_with_keeper(location, Queue::new(wake))?;
        let queue = store.queue.clone();
        let thread = std::thread::Builder::new().name("tom-store".into());
        let writer = thread.spawn(move || queue.write_all(keeper));
        store.writer = Some(writer.map_err(|error| refusal::failed(&path, &error))?);
        Ok((store, left))
    }

    /// Nothing is written until somebody lets the keeper serve the queue.
    fn open_with_keeper(
        location: Location,
        queue: Queue,
    ) -> Result<(Self, Keeper, CoreRecords), Error> {
        let mut files = Files::open(&location)?;
        let path = &location.path;
        files.warn(path);
        let copied = files.is_a_copy();
        if copied {
            tracing::warn!(
                "the store {} was copied or put back from a backup: see to it that the other copy does not run, \
                 since an identity belongs to one running node",
                path.display()
            );
        }
        let all = files.read()?;
        let put_back = all.contains_key(&PUT_BACK);
        let last = all.values().map(|kept| kept.place).max();
        let next = last.map_or(0, |last| last.saturating_add(1));
        let clock = clock::reading(&all);
        let confirmed = clock::Confirmed::of(&all);
        let mut all = in_order(all, confirmed.now());
        let first = all.extract_if(.., |(key, _)| key[0] == 0).collect();
        let spooled = all
            .extract_if(.., |(key, _)| {
                StoreKey(*key).is_spooled() || StoreKey(*key).is_above()
            })
            .collect();
        let known = |(key, kept)| Some((RecordKey::from_bytes(key)?, kept));
        let left = all.into_iter().filter_map(known).collect();
        let room = files.log_mut().map_or(u64::MAX, |log| log.room());
        let keeper = Keeper::new(files, location, machine::clock::now());
        let health = keeper.health();
        let store = Self {
            queue: Arc::new(queue),
            writer: None,
            health,
            next,
            first,
            spooled,
            room,
            copied,
            put_back,
            clock,
            confirmed,
            timed: false,
        };
        // The first commit brings both files up to date.
        store.then(|| {});
        Ok((store, keeper, left))
    }

    /// Whether its records may be older than they once were: when it was opened, its file had been copied, restored
    /// from a backup, or damaged.
    #[must_use]
    pub const fn was_copied(&self) -> bool {
        self.copied || self.put_back
    }

    /// Whether it was a copy, so that another node may run on the other one.
    pub const fn may_have_a_twin(&self) -> bool {
        self.copied
    }

    /// Makes a record durable; [`Store::answers`] reports the result.
    pub fn put(&mut self, record: &Record<'_>) {
        let key = record.key.to_bytes();
        self.write(key, record.version, record.end(), record.bytes);
        self.flush();
    }

    /// Gives an engine its records of kind 0: the confirmed time, and the ids of confirmed messages.
    fn restore_first<K: Keys>(&mut self, engine: &mut Engine<K>, now: Instant) {
        engine.set_disk_room(self.room);
        let then = self.time();
        for (key, kept) in std::mem::take(&mut self.first) {
            let _delivered_again_at_worst = kept.restore(engine, StoreKey(key), now, then);
        }
    }

    /// Gives an engine the heads of the messages that wait here and its records about ports, and returns how many it has
    /// refused.
    fn restore_spooled<K: Keys>(&mut self, engine: &mut Engine<K>, now: Instant) -> usize {
        let (then, spooled) = (self.time(), std::mem::take(&mut self.spooled));
        let is_refused =
            |(key, kept): &(Key, Kept)| !kept.restore(engine, StoreKey(*key), now, then);
        spooled.into_iter().filter(is_refused).count()
    }

    /// Reads a record as all changes so far leave it, even if the disk refuses them.
    pub fn load(&self, key: StoreKey) {
        self.queue.add(|batch| batch.loads.push(key.0));
    }

    /// The records that have been read since the last call.
    pub fn take_loaded(&self) -> Vec<Loaded> {
        self.queue.take_loaded()
    }

    /// Like [`put`](Self::put), but it may wait for a [`flush`](Self::flush).
    pub fn write(
        &mut self,
        key: Key,
        version: u32,
        end: Option<UnixTime>,
        bytes: impl Into<Vec<u8>>,
    ) {
        let kept = self.next_record(version, end, bytes.into());
        self.queue.add(|batch| batch.put(key, kept, false));
    }

    /// Like [`write`](Self::write), for a record that nothing waits for. As a removal does, it waits briefly for
    /// another change's sync.
    pub fn write_lazily(&mut self, key: Key, version: u32, end: Option<UnixTime>, bytes: &[u8]) {
        let kept = self.next_record(version, end, bytes.into());
        self.queue.add(|batch| batch.put(key, kept, true));
    }

    fn next_record(&mut self, version: u32, end: Option<UnixTime>, bytes: Vec<u8>) -> Kept {
        let place = self.next;
        self.next = place.saturating_add(1);
        Kept {
            version,
            end,
            place,
            since: self.time(),
            bytes,
        }
    }

    /// Removes a record.
    pub fn forget(&self, key: impl Into<StoreKey>) {
        self.remove(key.into());
        self.flush();
    }

    /// Like [`forget`](Self::forget), but it may wait for a [`flush`](Self::flush).
    pub fn remove(&self, key: StoreKey) {
        self.queue
            .add(|batch| _ = batch.changes.insert(key.0, None));
    }

    /// Starts on what has gathered. Changes that come together then share a commit.
    pub fn flush(&self) {
        self.queue.flush();
    }

    /// Runs a callback once all changes so far are durable.
    pub fn then(&self, callback: impl FnOnce() + Send + 'static) {
        self.queue.add(|batch| batch.then.push(Box::new(callback)));
        self.flush();
    }

    /// The program has confirmed these messages, so their removals so far need not wait for other changes.
    pub fn note_taken(&self, ids: &[DeliveryId]) {
        let ids = ids.iter().map(|id| id.to_bytes());
        self.queue.add(|batch| batch.taken.extend(ids));
    }

    /// Like [`then`](Self::then), but on a full disk it waits only for those removals. It may wait for a
    /// [`flush`](Self::flush).
    pub fn then_taken(&self, callback: impl FnOnce() + Send + 'static) {
        let callback = Box::new(callback);
        self.queue.add(|batch| batch.then_taken.push(callback));
    }

    /// Why writes or reads fail at present.
    pub fn error(&self) -> Option<String> {
        lock(&self.health).error.clone()
    }

    /// The damage that was found since it was opened, and what that has cost.
    pub fn damage(&self) -> Option<String> {
        lock(&self.health).describe_damage()
    }

    /// The results of writes since the last call.
    pub fn answers(&self, into: &mut Vec<Answer>) {
        self.queue.answers(into);
    }

    /// Whether the write queue is so long that input should pause.
    pub fn is_behind(&self) -> bool {
        self.queue.is_behind()
    }
}

/// What is left of the records, in the order in which they are restored.
fn in_order(all: decisions::Records, now: UnixTime) -> Vec<(Key, Kept)> {
    let left = |(key, kept): (Key, Kept)| Some((key, kept.left_at(key, now)?));
    let mut all: Vec<(Key, Kept)> = all.into_iter().filter_map(left).collect();
    // Decisions stay in the order of their keys, since they may come from another file.
    let place = |key: &Key, kept: &Kept| (!decisions::is_decision(key)).then_some(kept.place);
    all.sort_by_key(|(key, kept)| (key[0], place(key, kept)));
    all
}

impl Kept {
    /// Gives it to an engine, with its age at `then`. Returns false if the engine refuses it.
    pub fn restore<K: Keys>(
        &self,
        engine: &mut Engine<K>,
        key: StoreKey,
        now: Instant,
        then: UnixTime,
    ) -> bool {
        let restored = engine.restore(now, key, self.version, &self.bytes, self.age(then));
        restored.is_ok()
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        self.queue.end();
        if let Some(writer) = self.writer.take() {
            let _panicked = writer.join();
        }
    }
}

#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
