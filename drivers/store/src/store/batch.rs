//! What the pump has asked of the store, and which part of it may go first while the disk has no room for all.

use tom_core::api::RecordKey;
use tom_engine::StoreKey;
use tom_engine::sorted::{LargeMap, LargeSet};

use super::mail::{Mail, MessageId};
use super::record::{Change, Kept, Key};

pub(super) type Callback = Box<dyn FnOnce() + Send>;
pub(super) type Changes = LargeMap<Key, Change>;

/// A report from the writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// This version of a record is durable. A write that fails is repeated until it is.
    Persisted {
        /// Which record.
        key: RecordKey,
        /// Which version.
        version: u32,
    },
    /// The same for one of the engine's own records, such as a post.
    PersistedAbove {
        /// Which record.
        key: StoreKey,
        /// Which version.
        version: u32,
    },
    /// Writes or reads have started to fail.
    Fails,
    /// They succeed again.
    Works,
}

/// The changes of one commit. Only a record's last version is written, which is safe because the commit is atomic.
/// Spec DRV-18.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) changes: Changes,
    /// The writes to answer, in order.
    puts: Vec<(Key, u32)>,
    /// Those among them that are answered without being written. The core's inbox bounds them.
    waived: LargeSet<Key>,
    /// Whether something waits for one of them.
    has_awaited_put: bool,
    /// The messages that the program has confirmed.
    pub(super) taken: Vec<MessageId>,
    /// These wait for all changes.
    pub(super) then: Vec<Callback>,
    /// These wait only until the confirmed messages are gone.
    pub(super) then_taken: Vec<Callback>,
    /// The records to read afterwards.
    pub(super) loads: Vec<Key>,
}

impl Batch {
    pub(super) fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.taken.is_empty() && !self.is_awaited()
    }

    pub(super) fn is_awaited(&self) -> bool {
        let has_callback = !self.then.is_empty() || !self.then_taken.is_empty();
        self.has_awaited_put || has_callback || !self.loads.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.changes.len().max(self.puts.len())
    }

    pub(super) fn put(&mut self, key: Key, kept: Kept, may_linger: bool) {
        let is_awaited = RecordKey::from_bytes(key).is_some() || StoreKey(key).is_above();
        self.has_awaited_put |= is_awaited && !may_linger;
        self.puts.push((key, kept.version));
        self.changes.insert(key, Some(kept));
    }

    pub(super) fn append(&mut self, newer: Self) {
        if self.changes.is_empty() {
            self.changes = newer.changes;
        } else {
            self.changes.extend(newer.changes);
        }
        self.puts.extend(newer.puts);
        self.taken.extend(newer.taken);
        self.then.extend(newer.then);
        self.then_taken.extend(newer.then_taken);
        self.loads.extend(newer.loads);
    }

    /// Takes the answers for the changes that have left the batch. The barrier stands for all that came before it.
    pub(super) fn take_answers(&mut self) -> impl Iterator<Item = Answer> {
        self.waived = LargeSet::new();
        let waiting = &self.changes;
        let is_durable = move |(key, _): &mut (Key, u32)| {
            waiting.is_empty() || StoreKey(*key) != StoreKey::BARRIER && !waiting.contains_key(key)
        };
        let answer = |(key, version): (Key, u32)| match RecordKey::from_bytes(key) {
            Some(key) => Answer::Persisted { key, version },
            None => Answer::PersistedAbove {
                key: StoreKey(key),
                version,
            },
        };
        self.puts.extract_if(.., is_durable).map(answer)
    }

    /// Drops what later changes have made needless. If the disk stays full, the batch is then bounded by the engine's
    /// tables and the file.
    pub(super) fn shrink(&mut self, is_stored: impl Fn(&Key) -> bool) {
        let changes = &mut self.changes;
        changes.retain(|key, change| change.is_some() || is_stored(key));
        let mut later = LargeSet::new();
        self.puts.reverse();
        self.puts.retain(|(key, _)| {
            let is_wanted =
                changes.get(key).is_some_and(Option::is_some) || self.waived.contains(key);
            (is_wanted || StoreKey(*key) == StoreKey::BARRIER) && later.insert(*key)
        });
        self.puts.reverse();
    }

    /// Leaves out the core's records of confirmed messages. The engine removes one only when it is durable, so a full
    /// inbox of them would never fit on a small disk. Their confirmations are in this batch. Spec DRV-51.
    pub(super) fn waive_taken(&mut self) {
        for id in &self.taken {
            let [in_core, _] = Mail::Received.keys(id);
            if self.changes.get(&in_core).is_some_and(Option::is_some) {
                self.changes.remove(&in_core);
                self.waived.insert(in_core);
            }
        }
    }

    /// Takes all changes but the node's new messages and held envelopes, which are not accepted yet. Earlier messages
    /// need these changes to leave. `None`: a post or a transfer has changed, which may count on a new message. Spec DRV-51.
    pub(super) fn take_all_but_new_messages(
        &mut self,
        is_stored: impl Fn(&Key) -> bool,
    ) -> Option<Changes> {
        let may_depend = |key: StoreKey| {
            key.is_above() && !key.is_decision() && !key.is_outcome() && key != StoreKey::BARRIER
        };
        let is_new = |key: &Key, change: &Change| Mail::is_new(key, change, &is_stored);
        let has_new = self.changes.iter().any(|(key, change)| is_new(key, change));
        if !has_new || self.changes.keys().any(|key| may_depend(StoreKey(*key))) {
            return None;
        }
        let is_other = |key: &Key, change: &mut Change| !is_new(key, change);
        Some(self.changes.extract_if(.., is_other).collect())
    }

    /// The removals of the messages that the program has confirmed. They depend on no other change. Spec DRV-51.
    pub(super) fn removals_of_taken(&self) -> Changes {
        let keys = self.taken.iter().flat_map(|id| Mail::Received.keys(id));
        let removed = keys.filter(|key| self.changes.get(key).is_some_and(Option::is_none));
        removed.map(|key| (key, None)).collect()
    }
}
