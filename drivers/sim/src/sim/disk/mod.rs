//! A node's records. They are in an ideal table, as a binding's program may have one, or in the store of `tom node`.
//! Either keeps what it cannot write, and goes on once it can.
//!
//! Beside the real store, the table holds what that has called durable. The judges read it, and the store is compared
//! with it.

mod audit;
mod real;

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use tom_core::time::UnixTime;
use tom_engine::StoreKey;

use super::Restore;
use crate::time::{Span, Time};
pub(super) use real::Clocks;
use real::Real;

/// How long a write takes.
pub(crate) const WRITE_TIME: Span = Span::from_millis(2);

/// The order in which a driver gives its records to a new engine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RestoreOrder {
    /// As the bindings ask of their users.
    #[default]
    ByKey,
    /// By kind, and then in the order of writing: the node has the store of `tom node`.
    AsWritten,
}

#[derive(Clone, Default)]
pub(super) struct Record {
    pub(super) version: u32,
    pub(super) bytes: Vec<u8>,
    pub(super) first_stored: Time,
    /// The engine leaves it to the store to remove it then.
    pub(super) expires: Option<Time>,
    /// The same by the real store's own clock.
    pub(super) end: Option<UnixTime>,
}

/// What is wrong with a disk that fails. The ideal table takes no writes in any of these cases.
#[derive(Clone, Copy)]
pub(crate) enum Ailment {
    /// So many bytes are free when it begins.
    Full(u64),
    /// So many more writes and syncs succeed.
    Broken { after: usize, reads_fail: bool },
}

impl Default for Ailment {
    fn default() -> Self {
        Self::Full(0)
    }
}

/// A copy of a disk.
#[derive(Clone, Default)]
pub(super) struct Backup {
    records: BTreeMap<StoreKey, Record>,
    files: Option<real::Files>,
}

#[derive(Clone)]
pub(super) enum Operation {
    Store(Record),
    Forget,
    Load,
}

/// What the engine is told of an operation.
pub(super) enum Answer {
    Stored(u32),
    Loaded(Option<Vec<u8>>),
    /// The store has begun to fail, or works again.
    Fails(bool),
    /// The store has broken a promise.
    Wrong(String),
    Nothing,
}

#[derive(Default)]
pub(crate) struct Disk {
    pub(super) records: BTreeMap<StoreKey, Record>,
    /// Oldest first, with the time when each is done.
    pub(super) pending: VecDeque<(Time, StoreKey, Operation)>,
    pub(super) copy: Option<Backup>,
    /// `None` until its node first runs with the real store.
    real: Option<Box<Real>>,
    pub(super) fails: bool,
    pub(super) ailment: Ailment,
    /// Whether the next start can tell that the records are a copy.
    pub(super) is_known_copy: bool,
    /// When it last lost something that its node had given it.
    pub(crate) lost_at: Option<Time>,
    /// When it was last wiped or put back, or its store has reported a loss.
    pub(crate) replaced_at: Option<Time>,
    /// When its store has last reported a loss.
    pub(crate) damaged_at: Option<Time>,
}

impl Disk {
    /// The bytes of all keys and contents.
    pub(crate) fn size(&self) -> usize {
        let records = self.records.iter();
        records.map(|(key, it)| key.0.len() + it.bytes.len()).sum()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }

    pub(crate) fn holds(&self, payload: &[u8]) -> bool {
        let mut records = self.records.values();
        records.any(|record| record.bytes.ends_with(payload))
    }

    /// Whether writes may have to wait. The real store tries again only some time after its disk has recovered.
    pub(crate) fn is_in_trouble(&self) -> bool {
        self.fails || self.real.as_ref().is_some_and(|real| real.says_it_fails)
    }

    pub(crate) const fn is_unreadable(&self) -> bool {
        self.fails
            && matches!(
                self.ailment,
                Ailment::Broken {
                    reads_fail: true,
                    ..
                }
            )
    }

    /// Returns when to [look](Self::finish_one) for its answer, unless that is arranged already.
    pub(super) fn ask(
        &mut self,
        clocks: Clocks,
        key: StoreKey,
        operation: Operation,
    ) -> Option<Time> {
        let at = clocks.time.plus(WRITE_TIME);
        if !self.has_real_store() {
            self.pending.push_back((at, key, operation));
            return Some(at);
        }
        self.ask_real_store(clocks, key, &operation);
        if !matches!(operation, Operation::Load) {
            self.pending.push_back((at, key, operation));
        }
        self.plan_work(clocks)
    }

    /// Returns the next answer that is due by then.
    pub(super) fn finish_one(&mut self, clocks: Clocks, by: Time) -> Option<(StoreKey, Answer)> {
        if self.has_real_store() {
            return self.next_real_answer(clocks, by);
        }
        if self.fails {
            return self.load_past_writes(by);
        }
        let (_, key, operation) = self.pending.pop_front_if(|(at, ..)| *at <= by)?;
        Some((key, self.carry_out(key, operation)))
    }

    /// A store that takes no writes still gives out what it has, or has been given. Spec DRV-51.
    fn load_past_writes(&mut self, by: Time) -> Option<(StoreKey, Answer)> {
        if self.is_unreadable() {
            return None;
        }
        let mut due = self.pending.iter().take_while(|(at, ..)| *at <= by);
        let place = due.position(|(.., operation)| matches!(operation, Operation::Load))?;
        let (_, key, _) = self.pending.remove(place)?;
        let record = match self.pending.range(..place).rfind(|(_, it, _)| *it == key) {
            Some((.., Operation::Store(record))) => Some(record),
            Some((.., Operation::Forget | Operation::Load)) => None,
            None => self.records.get(&key),
        };
        Some((key, Answer::Loaded(record.map(|it| it.bytes.clone()))))
    }

    fn carry_out(&mut self, key: StoreKey, operation: Operation) -> Answer {
        match operation {
            Operation::Store(mut record) => {
                let version = record.version;
                if let Some(old) = self.records.get(&key) {
                    record.first_stored = old.first_stored;
                }
                self.records.insert(key, record);
                Answer::Stored(version)
            }
            Operation::Forget => {
                self.records.remove(&key);
                Answer::Nothing
            }
            Operation::Load => {
                Answer::Loaded(self.records.get(&key).map(|record| record.bytes.clone()))
            }
        }
    }

    pub(super) fn purge(&mut self, now: Time) {
        if self.has_current_files() {
            return self.purge_by_real_clock();
        }
        self.records
            .retain(|_, record| record.expires.is_none_or(|at| now <= at));
    }

    pub(super) fn lose_pending(&mut self, now: Time) {
        if !self.pending.is_empty() {
            self.pending.clear();
            self.lost_at = Some(now);
        }
    }

    pub(super) fn wipe(&mut self, now: Time) {
        self.records.clear();
        self.outdate_files();
        self.lost_at = Some(now);
        self.replaced_at = Some(now);
    }

    pub(super) fn back_up(&mut self) {
        self.copy = Some(Backup {
            records: self.records.clone(),
            files: self.copy_files(),
        });
    }

    pub(super) fn restore(&mut self, now: Time, how: Restore) {
        let Backup { records, files } = self.copy.clone().unwrap_or_default();
        self.records = records;
        match files.filter(|_| how != Restore::Backup) {
            Some(files) => self.put_files_back(files, how == Restore::Folder),
            None => self.outdate_files(),
        }
        self.lost_at = Some(now);
        self.replaced_at = Some(now);
        self.is_known_copy = how == Restore::Folder;
        // Spec DRV-35, DRV-36.
        if how == Restore::Backup {
            self.records
                .retain(|key, _| key.is_decision() || *key == StoreKey::CONTACTS);
        }
        if how != Restore::Image {
            self.records.insert(StoreKey::DOUBT, Record::default());
        }
    }
}
