//! When the core's records end. A driver would remove them by its own clock, which may be wrong, so the engine does it.
//! Spec DRV-29, CON-26.

use alloc::vec::Vec;

use tom_core::api::{RecordKey, RecordKind};
use tom_core::time::UnixTime;

use crate::sorted::SortedMap;

/// More than the largest tables have. The driver removes any further records.
const CAPACITY: usize = 65_536;

#[derive(Debug, Default)]
pub(super) struct Ends {
    all: SortedMap<RecordKey, UnixTime>,
    /// No record ends before this.
    first: Option<UnixTime>,
}

impl Ends {
    /// Whether mail may be lost with such a record. A session is simply made anew.
    pub(super) const fn covers(kind: RecordKind) -> bool {
        matches!(
            kind,
            RecordKind::Outbox | RecordKind::Opened | RecordKind::Custody | RecordKind::Prekey
        )
    }

    /// Returns false if there is no room.
    pub(super) fn note(&mut self, key: RecordKey, end: UnixTime) -> bool {
        if self.all.len() >= CAPACITY && !self.all.contains_key(&key) {
            return false;
        }
        self.all.insert(key, end);
        self.first = Some(self.first.map_or(end, |first| first.min(end)));
        true
    }

    pub(super) fn remove(&mut self, key: RecordKey) {
        self.all.remove(&key);
    }

    /// Takes out at most `room` records that have ended before `time`.
    pub(super) fn take_ended(&mut self, time: UnixTime, mut room: usize) -> Vec<RecordKey> {
        if self.first.is_none_or(|first| first >= time) {
            return Vec::new();
        }
        let ended = self.all.take_if(|_, end| {
            let is_taken = *end < time && room > 0;
            room -= usize::from(is_taken);
            is_taken
        });
        self.first = self.all.values().copied().min();
        ended.into_iter().map(|(key, _)| key).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_table_takes_only_the_records_that_it_has() {
        let key = |number: usize| RecordKey {
            kind: RecordKind::Opened,
            id: (number as u128).to_be_bytes(),
        };
        let (mut ends, at) = (Ends::default(), UnixTime::from_secs);
        assert!((0..CAPACITY).all(|number| ends.note(key(number), at(20))));
        assert!(!ends.note(key(CAPACITY), at(10)) && ends.note(key(7), at(10)));
        assert_eq!(ends.take_ended(at(11), 2), [key(7)]);
        assert_eq!(ends.take_ended(at(21), 2), [key(0), key(1)]);
    }
}
