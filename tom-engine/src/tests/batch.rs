//! A store that gathers changes and commits them atomically, as the library's does.

use std::collections::BTreeMap;

use tom_core::time::Instant;

use super::Host;
use crate::{Output, StoreKey};

/// What a power cut would lose.
#[derive(Default)]
pub(super) struct Batch {
    outputs: Vec<Output>,
}

impl Batch {
    /// Returns an output that is not for the store.
    pub(super) fn gather(&mut self, output: Output) -> Option<Output> {
        if !matches!(
            output,
            Output::Store { .. } | Output::Forget(_) | Output::Load(_)
        ) {
            return Some(output);
        }
        self.outputs.push(output);
        None
    }

    /// For each record of a received message, whether it may linger.
    pub(super) fn lingering(&self) -> Vec<bool> {
        let of_message = |output: &Output| {
            let Output::Store {
                key, may_linger, ..
            } = output
            else {
                return None;
            };
            is_of_inbox(*key).then_some(*may_linger)
        };
        self.outputs.iter().filter_map(of_message).collect()
    }
}

pub(super) fn is_of_inbox(key: StoreKey) -> bool {
    let kind = key.of_core().map(|key| key.kind);
    kind == Some(tom_core::api::RecordKind::Inbox)
}

impl Host {
    /// Writes only the last change of each record, and answers them all.
    pub(super) fn commit(&mut self, now: Instant) {
        let Batch { outputs } = self.batch.replace(Batch::default()).unwrap();
        let mut changes = BTreeMap::new();
        for output in &outputs {
            if let Output::Store {
                key,
                version,
                bytes,
                ..
            } = output
            {
                changes.insert(*key, Some((0, *version, bytes.to_vec())));
            } else if let Output::Forget(key) = output {
                changes.insert(*key, None);
            }
        }
        for (key, change) in changes {
            match change {
                Some(record) => self.disk.insert(key, record),
                None => self.disk.remove(&key),
            };
        }
        for output in outputs {
            if let Output::Store { key, version, .. } = output {
                self.engine.stored(now, key, version, true).unwrap();
            } else if let Output::Load(key) = output {
                let bytes = self.disk.get(&key).map(|(.., bytes)| &bytes[..]);
                self.engine.loaded(now, key, bytes);
            }
        }
        self.drain(now);
    }
}
