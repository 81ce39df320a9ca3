//! The recalled messages that a holder may still deliver. Later messages skip ahead of them, so that the recipient can
//! tell which came first. Spec ORD-12.
//!
//! Their record has 24 bytes for each: the party, the id, and the end in Unix seconds, little-endian.

use alloc::vec::Vec;

use tom_core::identity::Handle;
use tom_core::wire::Reference;

use super::{NEAR, Number};
use crate::output::Outputs;
use crate::store_key::Kind;
use crate::wire::Reader;

/// The one that has changed longest ago makes room.
const CAPACITY: usize = 1_024;

#[derive(Debug)]
struct Entry {
    party: Handle,
    /// The recalled message, or the last one that has skipped ahead of it.
    id: Reference,
    /// When no holder has the recalled message any more.
    until: u64,
}

/// One entry for each recipient and port.
#[derive(Debug, Default)]
pub(crate) struct Recalls(Vec<Entry>);

impl Recalls {
    /// The id that the next run to this party has to skip ahead of.
    pub(crate) fn find(&self, party: Handle) -> Option<Reference> {
        let entry = self.0.iter().find(|entry| entry.party == party)?;
        Some(entry.id)
    }

    /// Notes a recalled message, or one that has skipped ahead of it.
    pub(crate) fn note(&mut self, outputs: &mut Outputs, party: Handle, id: Reference, until: u64) {
        let is_later = |known: &Reference| Number::of(*known).is_later_than(Number::of(id));
        let id = self.find(party).filter(is_later).unwrap_or(id);
        self.0.retain(|entry| entry.party != party);
        if self.0.len() == CAPACITY {
            self.0.remove(0);
        }
        self.0.push(Entry { party, id, until });
        self.store(outputs);
    }

    /// A recipient that has proven a message knows that those before it are late.
    #[inline]
    pub(crate) fn note_proven(&mut self, outputs: &mut Outputs, id: Reference) {
        if !self.0.is_empty() {
            let is_open = |entry: &Entry| Number::of(id).since(Number::of(entry.id)) >= NEAR;
            self.retain(outputs, &is_open);
        }
    }

    pub(crate) fn expire(&mut self, outputs: &mut Outputs, time: u64) {
        self.retain(outputs, &|entry| entry.until >= time);
    }

    fn retain(&mut self, outputs: &mut Outputs, keeps: &dyn Fn(&Entry) -> bool) {
        let before = self.0.len();
        self.0.retain(keeps);
        if self.0.len() < before {
            self.store(outputs);
        }
    }

    fn store(&self, outputs: &mut Outputs) {
        let mut record = Vec::new();
        for entry in &self.0 {
            record.extend_from_slice(&entry.party.0);
            record.extend_from_slice(&entry.id.0);
            record.extend_from_slice(&entry.until.to_le_bytes());
        }
        outputs.store_unless_empty(Kind::Recalls.only_key(), record);
    }

    pub(crate) fn restore(&mut self, record: &[u8]) {
        let mut reader = Reader(record);
        while let (Some(party), Some(id), Some(until)) =
            (reader.array(), reader.array(), reader.u64())
        {
            let (party, id) = (Handle(party), Reference(id));
            self.0.push(Entry { party, id, until });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Output;

    #[test]
    fn a_full_table_forgets_its_oldest_entry_and_the_record_ends_with_the_last() {
        let party = |number: u64| Handle(number.to_le_bytes());
        let mut outputs = Outputs::new(party(0), true, true);
        let mut recalls = Recalls::default();
        let last = CAPACITY as u64;
        for number in 0..=last {
            recalls.note(&mut outputs, party(number), Reference([7; 8]), number);
        }
        assert_eq!(recalls.find(party(0)), None);
        assert_eq!(recalls.find(party(1)), Some(Reference([7; 8])));
        recalls.expire(&mut outputs, last);
        assert_eq!(recalls.0.len(), 1);
        recalls.expire(&mut outputs, last + 1);
        let written = core::iter::from_fn(|| outputs.pop(tom_core::time::Instant::ZERO)).last();
        assert!(matches!(written, Some(Output::Forget(_))));
    }
}
