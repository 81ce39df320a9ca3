//! Received messages that are read back. Their records come in any order, so they wait until all have come.
//! Spec ORD-10.

use alloc::vec::Vec;

use tom_core::time::Span;

use super::confirmed::Mark;
use crate::Message;
use crate::sorted::SortedMap;

#[derive(Debug)]
pub(super) struct Arrival {
    pub(super) message: Message,
    pub(super) has_orig: bool,
    pub(super) mark: Option<Mark>,
}

/// The core's inbox bounds these tables.
#[derive(Debug, Default)]
pub(super) struct RestoredInbox {
    /// The versions of the records that the core has taken but not delivered yet. They grow in the order of arrival.
    /// Each has the record's age.
    versions: SortedMap<[u8; 16], (u32, Span)>,
    /// By version. Those with the same one stay as they came.
    waiting: SortedMap<(u32, usize), Arrival>,
    /// Of messages that have not been delivered yet. These records come first.
    marks: SortedMap<[u8; 16], Mark>,
}

impl RestoredInbox {
    pub(super) fn note_record(&mut self, id: [u8; 16], version: u32, age: Span) {
        self.versions.insert(id, (version, age));
    }

    /// Returns the version and the age of a message's record if it was read back.
    pub(super) fn take_version(&mut self, id: &[u8; 16]) -> Option<(u32, Span)> {
        self.versions.remove(id)
    }

    pub(super) fn note_mark(&mut self, id: [u8; 16], mark: Mark) {
        self.marks.insert(id, mark);
    }

    pub(super) fn take_mark(&mut self, id: &[u8; 16]) -> Option<Mark> {
        self.marks.remove(id)
    }

    /// The marks whose messages the store has lost. Call it once all records have come.
    pub(super) fn take_stray_marks(&mut self) -> Vec<([u8; 16], Mark)> {
        self.marks.take_if(|id, _| !self.versions.contains_key(id))
    }

    pub(super) fn hold(&mut self, version: u32, arrival: Arrival) {
        self.waiting.insert((version, self.waiting.len()), arrival);
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// All that wait, in the order in which they once arrived.
    pub(super) fn take_all(&mut self) -> Vec<((u32, usize), Arrival)> {
        self.waiting.take_if(|_, _| true)
    }
}
