//! The one record that holds the accounts over a restart. Spec ACC-9.
//!
//! `hour 4 | took 1 | gave 1 | (handle 8 | took 1 | gave 1 | hours 1 | absent 2)*`. An amount is stored as its
//! number of binary digits.

use super::Accounts;
use super::ledger::{Account, Amounts, PROBATION};
use crate::api::{Record, RecordKey, RecordKind};
use crate::record::{RecordReader, RecordWriter};
use crate::wire::TooShort;

pub(super) const KEY: RecordKey = RecordKey {
    kind: RecordKind::Accounts,
    id: [0; 16],
};
const STORED: usize = 64;

fn rounded(amounts: Amounts) -> [u8; 2] {
    [amounts.took, amounts.gave].map(|amount| (u32::BITS - amount.leading_zeros()) as u8)
}

fn amounts(digits: [u8; 2]) -> Amounts {
    let [took, gave] = digits.map(|digit| (1u64 << digit.min(32) >> 1) as u32);
    Amounts { took, gave }
}

impl Accounts<'_> {
    pub(super) fn write(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = RecordWriter::new(out)?;
        w.put(&self.state.stored.1.to_le_bytes())?
            .put(&rounded(self.state.own))?;
        let mut all: heapless::Vec<&Account, { super::NODES as usize }> =
            self.nodes.filter(|node| node.hours > 0).collect();
        all.sort_unstable_by_key(|node| (PROBATION - node.hours, node.absent, node.name));
        for node in all.iter().take(STORED) {
            w.put(&node.name)?
                .put(&rounded(node.amounts))?
                .put(&[node.hours])?
                .put(&node.absent.to_le_bytes())?;
        }
        Ok(w.finish())
    }

    /// Reads the record back at this Unix hour. `None`: it is malformed, and nothing has changed.
    pub(super) fn restore(&mut self, record: Record<'_>, hour: u64) -> Option<()> {
        let mut r = RecordReader::new(record.bytes)?;
        let (then, own) = (r.u32()?, amounts(r.array()?));
        let (rows, []) = r.rest().as_chunks::<13>() else {
            return None;
        };
        let passed = hour.saturating_sub(then.into());
        (self.state.stored, self.state.own) = ((record.version, then), own);
        self.state.own.decay(passed);
        for [name @ .., took, gave, hours, low, high] in rows.iter().copied().take(STORED) {
            let mut account = Account {
                amounts: amounts([took, gave]),
                hours: hours.min(PROBATION),
                absent: u16::from_le_bytes([low, high]),
                ..self.blank(name)
            };
            if account.age(passed) && self.nodes.find(&name).is_none() {
                let _room = self.nodes.insert(account);
            }
        }
        Some(())
    }
}
