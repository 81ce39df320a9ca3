//! The ids of confirmed messages, so that they are not delivered again.
//!
//! The core knows the newest while it runs, but other senders can push those out. After a restart it knows most by their records, but not one that came in a
//! session, whose proof got lost, and that its sender has sealed again. Spec DLV-20.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::time::UnixTime;
use tom_core::wire::port;

use crate::Port;
use crate::sorted::LargeSet;
use crate::store_key::BadRecord;
use crate::wire::Reader;

/// The oldest ids are evicted.
const CAPACITY: usize = 65_536;

/// How a message was handed over, if its id does not show that after a restart. Spec ORD-10.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    PastGap = 1,
    Late = 2,
}

/// What the record of a confirmed message says. An unconfirmed one has such a record if it has a mark, so that its
/// confirmation replaces the mark.
#[derive(Clone, Copy, Debug)]
pub(super) struct Confirmation {
    pub(super) id: [u8; 16],
    /// No copy comes after this.
    pub(super) end: UnixTime,
    pub(super) port: Port,
    pub(super) mark: Option<Mark>,
}

impl Confirmation {
    pub(super) fn to_record(self) -> Vec<u8> {
        let mark = self.mark.map(|mark| mark as u8);
        [
            &self.end.as_secs().to_le_bytes()[..],
            &self.port.0.0,
            mark.as_slice(),
        ]
        .concat()
    }

    pub(super) fn read(id: [u8; 16], record: &[u8]) -> Option<Self> {
        let mut reader = Reader(record);
        let end = UnixTime::from_secs(reader.u64()?);
        let (port, mark) = reader.0.split_first_chunk()?;
        let port = Port(port::Port(*port));
        let mut marks = [Mark::PastGap, Mark::Late].into_iter();
        let mark = marks.find(|known| mark == [*known as u8]);
        Some(Self {
            id,
            end,
            port,
            mark,
        })
    }
}

#[derive(Debug, Default)]
pub(crate) struct Confirmed {
    /// As numbers, which compare without a call. Read as little-endian, the ids of a run are neighbours, so a
    /// search stays in the cache.
    ids: LargeSet<u128>,
    oldest_first: VecDeque<([u8; 16], UnixTime)>,
    /// The version of the newest record. Versions grow, so that the order outlasts a restart. Spec ORD-10.
    version: u32,
    /// The records that were read back, with their versions, until all have come.
    restored: Vec<(u32, Confirmation)>,
}

impl Confirmed {
    /// Adds an id and returns the one it evicts.
    pub(super) fn add(&mut self, id: [u8; 16], end: UnixTime) -> Option<[u8; 16]> {
        if self.ids.insert(u128::from_le_bytes(id)) {
            self.oldest_first.push_back((id, end));
        }
        let is_full = self.ids.len() > CAPACITY;
        self.take_oldest_if(|_| is_full)
    }

    /// Takes out the oldest id if it has ended before `time`.
    pub(super) fn take_ended(&mut self, time: UnixTime) -> Option<[u8; 16]> {
        self.take_oldest_if(|end| end < time)
    }

    fn take_oldest_if(&mut self, goes: impl FnOnce(UnixTime) -> bool) -> Option<[u8; 16]> {
        let (oldest, _) = self.oldest_first.pop_front_if(|(_, end)| goes(*end))?;
        self.ids.remove(&u128::from_le_bytes(oldest));
        Some(oldest)
    }

    pub(super) fn has(&self, id: &[u8; 16]) -> bool {
        self.ids.contains(&u128::from_le_bytes(*id))
    }

    pub(super) const fn next_version(&mut self) -> u32 {
        self.version = self.version.saturating_add(1);
        self.version
    }

    pub(super) fn restore(&mut self, version: u32, record: Confirmation) -> Result<(), BadRecord> {
        // A crash may have left a few that were evicted.
        if self.restored.len() >= 2 * CAPACITY {
            return Err(BadRecord);
        }
        self.version = self.version.max(version);
        self.restored.push((version, record));
        Ok(())
    }

    /// The records that were read back, oldest first.
    pub(super) fn take_restored(&mut self) -> impl Iterator<Item = Confirmation> + use<> {
        let mut restored = core::mem::take(&mut self.restored);
        crate::sorted::sort_by_key(&mut restored, |(version, _)| *version);
        restored.into_iter().map(|(_, record)| record)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_id_makes_room() {
        let (mut confirmed, id) = (Confirmed::default(), |n| (n as u128).to_le_bytes());
        let end = UnixTime::from_secs(1);
        assert!((0..CAPACITY).all(|n| confirmed.add(id(n), end).is_none()));
        assert_eq!(confirmed.add(id(1), end), None);
        assert_eq!(confirmed.add(id(CAPACITY), end), Some(id(0)));
        assert!(!confirmed.has(&id(0)) && confirmed.has(&id(1)));
    }
}
