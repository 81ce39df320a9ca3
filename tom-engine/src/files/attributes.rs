//! The mode and the time of an entry. Spec: files, "Attributes".

use alloc::vec::Vec;

use crate::output::Found;
use crate::wire::Reader;

/// The value of `modified` when the sender knows none.
const NO_TIME: i64 = i64::MIN;

#[derive(Clone, Copy, Debug)]
pub(super) struct Attributes {
    pub(super) mode: u16,
    pub(super) modified_ns: Option<i64>,
}

impl Attributes {
    /// `mode` has 2 bytes, and `modified` 8.
    pub(super) const LEN: usize = 10;

    pub(super) const fn of(found: &Found) -> Self {
        Self {
            mode: found.mode,
            modified_ns: found.modified_ns,
        }
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        out.extend(self.mode.to_le_bytes());
        out.extend(self.modified_ns.unwrap_or(NO_TIME).to_le_bytes());
    }

    /// Those of one entry, among the bytes of all.
    pub(super) fn read(all: &[u8], entry: usize) -> Option<Self> {
        let mut reader = Reader(all.get(entry * Self::LEN..)?);
        let mode = u16::from_le_bytes(reader.array()?);
        let modified = i64::from_le_bytes(reader.array()?);
        Some(Self {
            mode,
            modified_ns: (modified != NO_TIME).then_some(modified),
        })
    }
}
