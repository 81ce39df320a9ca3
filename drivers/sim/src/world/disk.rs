//! The disks of durable nodes. Writes and deletions take effect in order.

use std::collections::{BTreeMap, VecDeque};

use tom_core::api::{Input, Record, RecordKey, RecordKind};
use tom_core::wire::MessageId;

use super::{By, Item, What, World};
use crate::engine::Queue;
use crate::sim::WRITE_TIME;
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// A node's disk. It survives a crash; what was not durable by then does not.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    records: BTreeMap<RecordKey, (u32, Vec<u8>)>,
    /// Writes under way, oldest first, with their numbers.
    under_way: VecDeque<(u32, Write)>,
    next: u32,
    /// It is full: nothing can be written. What is there can be removed.
    pub(crate) fails: bool,
    /// The maximum age of a backup. Changes are logged for this long.
    pub(crate) reach: Span,
    /// The undo log, oldest first.
    replaced: VecDeque<(Time, RecordKey, Content)>,
}

/// Version and bytes of a record, where there is one.
type Content = Option<(u32, Vec<u8>)>;

#[derive(Clone, Debug)]
enum Write {
    Keep(RecordKey, u32, Vec<u8>),
    Drop(RecordKey),
}

impl Disk {
    fn push(&mut self, write: Write) -> u32 {
        let slot = self.next;
        self.next = slot.wrapping_add(1);
        self.under_way.push_back((slot, write));
        slot
    }

    /// The power is gone.
    pub(crate) fn crash(&mut self) {
        self.under_way.clear();
    }

    /// Everything on it is gone.
    pub(crate) fn wipe(&mut self, now: Time) {
        let keys: Vec<RecordKey> = self.records.keys().copied().collect();
        for key in keys {
            self.put(now, key, None);
        }
    }

    /// Replaces or removes a record, and returns the old value.
    fn put(&mut self, now: Time, key: RecordKey, content: Content) -> Content {
        let before = match content {
            Some(content) => self.records.insert(key, content),
            None => self.records.remove(&key),
        };
        if self.reach > Span::ZERO {
            let reach = self.reach;
            while (self.replaced.front()).is_some_and(|(at, ..)| at.plus(reach) <= now) {
                self.replaced.pop_front();
            }
            self.replaced.push_back((now, key, before.clone()));
        }
        before
    }

    /// Rolls back to an earlier moment. Returns the inbox records that disappear or return, in undo order.
    fn back_to(&mut self, then: Time, now: Time) -> Vec<(Content, Content)> {
        let kept = self.replaced.partition_point(|(at, ..)| *at <= then);
        let since: Vec<_> = self.replaced.range(kept..).cloned().collect();
        let mut inbox = Vec::new();
        for (_, key, content) in since.into_iter().rev() {
            let gone = self.put(now, key, content.clone());
            if key.kind == RecordKind::Inbox {
                inbox.push((gone, content));
            }
        }
        inbox
    }

    /// Whether a message to send is on it.
    pub(crate) fn keeps(&self, id: MessageId) -> bool {
        let kind = RecordKind::Outbox;
        self.records.contains_key(&RecordKey { kind, id: id.0 })
    }

    /// What is on it.
    pub(crate) fn records(&self) -> Vec<(RecordKey, u32, Vec<u8>)> {
        let copy = |(key, (version, bytes)): (&RecordKey, &(u32, Vec<u8>))| {
            (*key, *version, bytes.clone())
        };
        self.records.iter().map(copy).collect()
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    pub(super) fn persist(&mut self, node: u32, record: Record<'_>) {
        if let Some(wiretap) = &mut self.wiretap {
            wiretap.note_record(node, &record);
        }
        let write = Write::Keep(record.key, record.version, record.bytes.to_vec());
        self.write(node, write);
    }

    pub(super) fn forget(&mut self, node: u32, key: RecordKey) {
        self.write(node, Write::Drop(key));
    }

    fn write(&mut self, node: u32, write: Write) {
        let slot = self
            .members
            .get_mut(node as usize)
            .and_then(|member| member.disk.as_mut())
            .map(|disk| disk.push(write));
        if let Some(slot) = slot {
            let at = self.now.plus(WRITE_TIME);
            self.due(By::Node(node), at, node, What::Stored { slot });
        }
    }

    /// Restores a node's disk from a backup of this age. A running node restarts.
    pub(super) fn restore(&mut self, node: u32, age: Span) {
        let now = self.now;
        let then = Time(now.0.saturating_sub(age.0));
        let up = self
            .members
            .get(node as usize)
            .is_some_and(|member| member.disk.is_some() && member.core.is_some());
        if up {
            self.crash(node);
        }
        let member = self.members.get_mut(node as usize);
        let Some(disk) = member.and_then(|member| member.disk.as_mut()) else {
            return;
        };
        if let Some(wiretap) = &mut self.wiretap {
            wiretap.note_rollback(node, then);
        }
        for (gone, back) in disk.back_to(then, now) {
            match (gone, back) {
                (Some((_, bytes)), None) => self.checks.replaced(&bytes),
                (None, Some((_, bytes))) => self.checks.back(&bytes),
                _ => {}
            }
        }
        self.checks.restored(node, &|id| disk.keeps(id));
        if up {
            self.start(node, false);
        }
    }

    /// Completes the oldest write, unless a crash discarded it.
    pub(super) fn stored(&mut self, node: u32, slot: u32) {
        let Some(disk) = self
            .members
            .get_mut(node as usize)
            .and_then(|member| member.disk.as_mut())
        else {
            return;
        };
        if disk.under_way.front().map(|(first, _)| *first) != Some(slot) {
            return;
        }
        let Some((_, write)) = disk.under_way.pop_front() else {
            return;
        };
        let ok = !disk.fails;
        if let Some(wiretap) = self.wiretap.as_mut().filter(|_| !ok) {
            wiretap.had_failing_disk.insert(node);
        }
        match write {
            Write::Keep(key, version, bytes) => {
                if ok {
                    if key.kind == RecordKind::Inbox {
                        self.checks.kept(self.now, &bytes);
                    }
                    disk.put(self.now, key, Some((version, bytes)));
                }
                self.feed(node, Input::Persisted { key, version, ok });
            }
            Write::Drop(key) => {
                let gone = disk.put(self.now, key, None);
                if key.kind == RecordKind::Inbox
                    && let Some((_, bytes)) = gone
                {
                    self.checks.over(&bytes);
                }
            }
        }
    }
}

#[cfg(test)]
#[path = "disk_test.rs"]
mod tests;
