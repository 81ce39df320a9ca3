//! The store's own code on that disk, without its thread and in simulated time.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex};

use tom_core::api::RecordKind;
use tom_core::entropy::Seed;
use tom_core::time::{Instant, Span};

use crate::lock::lock;
use crate::store::batch::{Answer, Batch};
use crate::store::decisions::Records;
use crate::store::files::{Files, Location};
use crate::store::health::Health;
use crate::store::keeper::{Done, Keeper};
use crate::store::mail::Mail;
use crate::store::record::{Kept, Key};
use crate::store::simulated::{Loan, Simulated};
use crate::store::testing::owner;

pub(super) const SESSION: Key = [RecordKind::Session.code(); 17];

pub(super) fn path() -> &'static Path {
    Path::new("store")
}

pub(super) fn key(kind: u8, number: usize) -> Key {
    let mut key = [kind; 17];
    key[1..].copy_from_slice(&(number as u128).to_be_bytes());
    key
}

/// The key of a message in the spool.
pub(super) fn spooled(mail: Mail, number: usize) -> Key {
    let [_, spooled] = mail.keys(&(number as u128).to_be_bytes());
    spooled
}

pub(super) fn contents(key: &Key, len: usize) -> Vec<u8> {
    vec![key[16] | 1; len]
}

/// A batch with records of these lengths.
pub(super) fn puts(records: &[(Key, usize)]) -> Batch {
    let mut batch = Batch::default();
    for (key, len) in records {
        batch.put(*key, Kept::lasting(contents(key, *len)), false);
    }
    batch
}

pub(super) struct Bench {
    pub(super) machine: Simulated,
    _loan: Loan,
    location: Location,
    keeper: Option<Keeper>,
    pub(super) health: Arc<Mutex<Health>>,
    now: Instant,
    /// The records that were called durable.
    pub(super) durable: BTreeSet<Key>,
    /// The messages whose removal was called durable.
    pub(super) removed: Arc<Mutex<BTreeSet<Key>>>,
    /// The answers to loads.
    pub(super) loaded: Vec<(Key, Option<Vec<u8>>)>,
    /// What the pump was told last.
    pub(super) fails: bool,
}

impl Bench {
    pub(super) fn new(is_locked: bool) -> Self {
        let machine = Simulated::new(&Seed::new([1; 32]));
        if is_locked {
            machine.lock_folder([1; 32]);
        }
        let mut bench = Self {
            location: Location::with_file(path(), owner()),
            _loan: machine.lend(),
            machine,
            keeper: None,
            health: Arc::default(),
            now: Instant::ZERO,
            durable: BTreeSet::new(),
            removed: Arc::default(),
            loaded: Vec::new(),
            fails: false,
        };
        bench.start();
        bench
    }

    /// Returns the records that it finds.
    pub(super) fn start(&mut self) -> Records {
        let mut files = Files::open(&self.location).unwrap();
        let all = files.read().unwrap();
        let keeper = Keeper::new(files, self.location.clone(), self.now);
        self.health = keeper.health();
        self.keeper = Some(keeper);
        self.fails = false;
        self.serve(Batch::default());
        all
    }

    pub(super) fn kill(&mut self) {
        self.keeper = None;
    }

    pub(super) fn stop(&mut self) {
        let done = self.keeper.take().unwrap().end(self.now);
        self.note(done);
    }

    pub(super) fn serve(&mut self, batch: Batch) {
        let keeper = self.keeper.as_mut().unwrap();
        let done = keeper.serve(batch, self.now);
        keeper.tidy(self.now);
        self.note(done);
    }

    /// Lets time pass, and wakes the keeper when it asks for that.
    pub(super) fn wait(&mut self, span: Span) {
        let end = self.now.plus(span);
        for _ in 0..1_000 {
            let rest = self.keeper.as_ref().unwrap().rest(self.now);
            if self.now.plus(rest) > end {
                self.now = end;
                return;
            }
            self.now = self.now.plus(rest);
            self.serve(Batch::default());
        }
        panic!("it never rests");
    }

    fn note(&mut self, done: Done) {
        for answer in done.answers {
            match answer {
                Answer::Persisted { key, .. } => _ = self.durable.insert(key.to_bytes()),
                Answer::PersistedAbove { key, .. } => _ = self.durable.insert(key.0),
                Answer::Fails => assert!(!std::mem::replace(&mut self.fails, true)),
                Answer::Works => assert!(std::mem::take(&mut self.fails)),
            }
        }
        self.loaded.extend(done.loaded);
        done.callbacks.into_iter().for_each(|callback| callback());
    }

    /// `None`: there is no answer yet.
    pub(super) fn load(&mut self, key: Key) -> Option<Option<Vec<u8>>> {
        let mut batch = Batch::default();
        batch.loads.push(key);
        self.loaded.clear();
        self.serve(batch);
        self.loaded.pop().map(|(_, bytes)| bytes)
    }

    /// Confirms a received message as the pump does. Returns whether that is durable at once.
    pub(super) fn take(&mut self, key: Key) -> bool {
        let ([_, id @ ..], removed) = (key, self.removed.clone());
        let mut batch = puts(&[(SESSION, 300)]);
        batch.changes.insert(key, None);
        batch.taken.push(id);
        let note = move || _ = lock(&removed).insert(key);
        batch.then_taken.push(Box::new(note));
        self.serve(batch);
        self.durable.remove(&key);
        lock(&self.removed).contains(&key)
    }

    pub(super) fn backlog(&self) -> usize {
        self.keeper.as_ref().unwrap().backlog()
    }

    pub(super) fn error(&self) -> String {
        lock(&self.health).error.clone().unwrap_or_default()
    }

    pub(super) fn damage(&self) -> String {
        lock(&self.health).describe_damage().unwrap_or_default()
    }
}
