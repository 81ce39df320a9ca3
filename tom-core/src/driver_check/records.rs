//! Records and restarts. Spec: driver, "Records".

use super::history::{Durable, History, Stored, print};
use crate::api::{Record, RecordKey};
use crate::identity::PublicKey;

impl History {
    pub(super) fn persist(&mut self, who: &PublicKey, record: &Record<'_>) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        node.order += 1;
        node.forgotten.remove(&record.key);
        let stored = Stored {
            key: record.key,
            version: record.version,
            print: print(record.bytes),
            at: node.life.last,
        };
        node.life.storing.insert(node.order, stored);
        node.life.put_out.insert((record.key, record.version));
    }

    pub(super) fn forget(&mut self, who: &PublicKey, key: RecordKey) {
        if let Some(node) = self.nodes.get_mut(who) {
            node.order += 1;
            node.stored.remove(&key);
            node.life.storing.retain(|_, stored| stored.key != key);
            node.forgotten.insert(key, node.order);
        }
    }

    /// Spec DRV-14, DRV-18.
    pub(super) fn persisted(&mut self, who: &PublicKey, key: RecordKey, version: u32, ok: bool) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let life = &mut node.life;
        if !life.put_out.contains(&(key, version)) {
            return self.breach(who, 14, "Persisted for a version that was never put out");
        }
        let this = |stored: &Stored| stored.key == key && stored.version == version;
        // The record may have been forgotten or answered already.
        let Some(order) = life
            .storing
            .iter()
            .rfind(|(_, s)| this(s))
            .map(|(at, _)| *at)
        else {
            return;
        };
        // The same version may have been output twice. Its first position counts.
        let first = life.storing.iter().find(|(_, s)| this(s));
        let first = first.map_or(order, |(at, _)| *at);
        let mut before = life.storing.range(..first);
        let jumped = ok && before.any(|(_, earlier)| earlier.key != key);
        let stored = life.storing.get(&order).map_or(0, |stored| stored.print);
        life.storing
            .retain(|at, stored| stored.key != key || *at > order);
        if ok {
            let stored = Durable {
                order,
                version,
                print: stored,
            };
            node.stored.insert(key, stored);
        }
        if jumped {
            self.breach(
                who,
                18,
                "a record called durable before one put out earlier",
            );
        }
    }

    /// Spec DRV-16, DRV-18.
    pub(super) fn restored(&mut self, who: &PublicKey, record: &Record<'_>) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        let late = node.life.begun;
        node.life.restored.insert(record.key);
        let stale = node.stored.get(&record.key).is_some_and(|stored| {
            record.version < stored.version
                || (record.version == stored.version && print(record.bytes) != stored.print)
        });
        let gone = node.forgotten.get(&record.key);
        let back = gone.is_some_and(|gone| node.stored.values().any(|stored| stored.order > *gone));
        if late {
            self.breach(who, 16, "a record read back after other inputs");
        }
        if stale {
            self.breach(
                who,
                18,
                "a record read back is older than what was called durable",
            );
        }
        if back {
            self.breach(
                who,
                18,
                "a record read back that was removed before a later one was kept",
            );
        }
    }

    /// Checks that all records were restored. This happens at the first input that is neither wall
    /// time nor a record. Spec DRV-16.
    pub(super) fn begun(&mut self, who: &PublicKey) {
        let Some(node) = self.nodes.get_mut(who) else {
            return;
        };
        if std::mem::replace(&mut node.life.begun, true) || !node.life.durable {
            return;
        }
        let missing = node
            .stored
            .keys()
            .any(|key| !node.life.restored.contains(key));
        if missing {
            self.breach(
                who,
                16,
                "not every durable record was read back at the start",
            );
        }
    }
}
