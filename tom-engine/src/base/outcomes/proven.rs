//! One record names the newest proven messages, so that their read receipts count after a restart. It is a checkpoint of
//! the core's table, and costs a message nothing. Spec DRV-53.
//!
//! Each entry has the first half of an id, the recipient's handle, until when it is kept as 8 bytes, and whether it was
//! read as one.

use alloc::vec::Vec;

use tom_core::api::Proven;
use tom_core::identity::{Handle, Keys};
use tom_core::wire::Reference;

use crate::base::Base;
use crate::store_key::Kind;
use crate::wire::Reader;

const CAPACITY: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct Checkpoint {
    pub(super) is_outdated: bool,
    /// When the last entry of the record ends, in Unix seconds.
    until: Option<u64>,
}

fn read_entry(reader: &mut Reader<'_>) -> Option<Proven> {
    Some(Proven {
        name: Reference(reader.array()?),
        to: Handle(reader.array()?),
        until: reader.u64()?,
        is_read: reader.flag()?,
    })
}

impl<K: Keys> Base<K> {
    /// Writes the record if it is out of date, or removes it.
    pub(crate) fn store_proven(&mut self) {
        let (key, time) = (Kind::Proven.only_key(), self.confirmed_time().as_secs());
        let checkpoint = &mut self.outcomes.checkpoint;
        let is_due = checkpoint.is_outdated || checkpoint.until.is_some_and(|until| until < time);
        if !is_due || !self.outputs.is_stored(key) {
            return;
        }
        *checkpoint = Checkpoint::default();
        let all = self.node.proven_messages();
        let newest = &all[all.len().saturating_sub(CAPACITY)..];
        let mut record = Vec::new();
        for proven in newest.iter().filter(|proven| proven.until >= time) {
            record.extend_from_slice(&proven.name.0);
            record.extend_from_slice(&proven.to.0);
            record.extend_from_slice(&proven.until.to_le_bytes());
            record.push(proven.is_read.into());
            checkpoint.until = checkpoint.until.max(Some(proven.until));
        }
        self.outputs.store_unless_empty(key, record);
    }

    pub(crate) fn restore_proven(&mut self, record: &[u8]) {
        let checkpoint = &mut self.outcomes.checkpoint;
        let mut reader = Reader(record);
        while let Some(proven) = read_entry(&mut reader) {
            checkpoint.until = checkpoint.until.max(Some(proven.until));
            self.node.restore_proven(proven);
        }
    }
}
