//! A node's store. Like that of `tom node`, it keeps what it cannot write, and goes on once it can.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use tom_engine::StoreKey;

use super::Restore;
use crate::time::{Span, Time};

/// How long a write takes.
pub(crate) const WRITE_TIME: Span = Span::from_millis(2);

/// The order in which a driver gives its records to a new engine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RestoreOrder {
    /// As the bindings ask of their users.
    #[default]
    ByKey,
    /// By kind, and then in the order of writing, as `tom node` does.
    AsWritten,
}

#[derive(Clone, Default)]
pub(super) struct Record {
    pub(super) version: u32,
    pub(super) bytes: Vec<u8>,
    pub(super) first_stored: Time,
    /// How many writes came before its first.
    pub(super) place: u64,
    /// The engine leaves it to the store to remove it then.
    pub(super) expires: Option<Time>,
}

pub(super) enum Operation {
    Store(Record),
    Forget,
    Load,
}

/// What the engine is told of an operation.
pub(super) enum Answer {
    Stored(u32),
    Loaded(Option<Vec<u8>>),
    Nothing,
}

#[derive(Default)]
pub(crate) struct Disk {
    pub(super) records: BTreeMap<StoreKey, Record>,
    /// Oldest first, with the time when each is done.
    pub(super) pending: VecDeque<(Time, StoreKey, Operation)>,
    pub(super) copy: Option<BTreeMap<StoreKey, Record>>,
    writes: u64,
    pub(crate) fails: bool,
    /// Whether the next start can tell that the records are a copy.
    pub(super) is_known_copy: bool,
    /// When it last lost something that its node had given it.
    pub(crate) lost_at: Option<Time>,
    /// When it was last wiped or put back.
    pub(crate) replaced_at: Option<Time>,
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

    pub(super) fn in_order(&self, order: RestoreOrder) -> Vec<(&StoreKey, &Record)> {
        let mut records = Vec::from_iter(&self.records);
        if order == RestoreOrder::AsWritten {
            records.sort_by_key(|(key, it)| (key.0[0], (!key.is_decision()).then_some(it.place)));
        }
        records
    }

    /// Carries out the oldest operation, if it is due by then.
    pub(super) fn finish_one(&mut self, by: Time) -> Option<(StoreKey, Answer)> {
        if self.fails {
            return None;
        }
        let (_, key, operation) = self.pending.pop_front_if(|(at, ..)| *at <= by)?;
        let answer = match operation {
            Operation::Store(mut record) => {
                let version = record.version;
                record.place = self.writes;
                self.writes += 1;
                if let Some(old) = self.records.get(&key) {
                    record.place = old.place;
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
        };
        Some((key, answer))
    }

    pub(super) fn purge(&mut self, now: Time) {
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
        self.lost_at = Some(now);
        self.replaced_at = Some(now);
    }

    pub(super) fn restore(&mut self, now: Time, how: Restore) {
        self.records = self.copy.clone().unwrap_or_default();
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
