//! The host's records, and its restart.

use tom_core::api::{Record, RecordKey};

use super::*;

impl Stage {
    /// Answers a Persist.
    pub(super) fn write(&mut self, key: RecordKey, version: u32, bytes: &[u8]) {
        let ok = self.disk_works;
        self.written.push((key, bytes.to_vec()));
        if ok {
            self.disk.insert(key, (version, bytes.to_vec()));
        }
        self.node.handle_input(
            Instant::from_millis(self.now),
            Input::Persisted { key, version, ok },
        );
    }

    /// The host stops, and starts again after a time, with its records and no links.
    pub fn restart(&mut self, away: u64) {
        assert!(self.try_restart(away));
    }

    /// Returns whether the host accepted all its records.
    pub fn try_restart(&mut self, away: u64) -> bool {
        // Each start has a time of its own, from which its seed follows.
        self.now += away.max(1);
        self.air.clear();
        self.node = node(0, self.setup.0, self.setup.1, self.now);
        let accepted = self.disk.iter().all(|(&key, &(version, ref bytes))| {
            let record = Input::Restored(Record {
                key,
                version,
                bytes,
            });
            self.node
                .handle_input(Instant::from_millis(self.now), record)
                == USED
        });
        self.move_to("10.0.0.1");
        accepted
    }
}
