//! The one record that holds the accounts over a restart. Spec ACC-9.
//!
//! `hour 4 | took 1 | gave 1 | (handle 8 | took 1 | gave 1 | hours 1 | absent 2)*`. An amount is stored as its
//! number of binary digits. Once probation is over, the account's work is added to `hours`.
//!
//! The last row has the node's exact totals in place of a handle. It looks like an account that has been absent for too
//! long. Spec MRT-9.

use super::ledger::{Account, Amounts, MAX_WORK, PROBATION};
use super::{Accounts, HOUR};
use crate::api::{Record, RecordKey, RecordKind};
use crate::context::Context;
use crate::egress::LocalJob;
use crate::record::{RecordReader, RecordWriter};
use crate::wire::TooShort;

pub(super) const KEY: RecordKey = RecordKey {
    kind: RecordKind::Accounts,
    id: [0; 16],
};
const STORED: usize = 64;
/// Ends the row of the exact totals.
const TOTALS: [u8; 5] = [0, 0, 0, u8::MAX, u8::MAX];

fn rounded(amounts: Amounts) -> [u8; 2] {
    [amounts.took, amounts.gave].map(|amount| (u32::BITS - amount.leading_zeros()) as u8)
}

fn amounts(digits: [u8; 2]) -> Amounts {
    let [took, gave] = digits.map(|digit| (1u64 << digit.min(32) >> 1) as u32);
    Amounts { took, gave }
}

fn exact_totals(row: &[u8; 13]) -> Option<Amounts> {
    let (took, gave) = row.strip_suffix(&TOTALS)?.split_first_chunk()?;
    Some(Amounts {
        took: u32::from_le_bytes(*took),
        gave: u32::from_le_bytes(gave.try_into().ok()?),
    })
}

impl Accounts<'_> {
    pub(super) fn store(&mut self, cx: &mut Context<'_>) {
        self.state.review.stored_sum = self.state.own.sum();
        if let Some(unix) = cx.unix().filter(|_| cx.config.keeps_records()) {
            let version = self.state.stored.0.saturating_add(1);
            self.state.stored = (version, (unix / HOUR.as_secs()) as u32);
            cx.out.push_local(LocalJob::Persist(KEY));
        }
    }

    pub(super) fn write(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = RecordWriter::new(out)?;
        w.put(&self.state.stored.1.to_le_bytes())?
            .put(&rounded(self.state.own))?;
        let mut all: heapless::Vec<&Account, { super::NODES as usize }> =
            self.nodes.filter(|node| node.hours > 0).collect();
        all.sort_unstable_by_key(|node| (PROBATION - node.hours, node.absent, node.name));
        for node in all.iter().take(STORED) {
            let work = node.work * u8::from(node.hours == PROBATION);
            w.put(&node.name)?
                .put(&rounded(node.amounts))?
                .put(&[node.hours + work])?
                .put(&node.absent.to_le_bytes())?;
        }
        let Amounts { took, gave } = self.state.own;
        w.put(&took.to_le_bytes())?
            .put(&gave.to_le_bytes())?
            .put(&TOTALS)?;
        Ok(w.finish())
    }

    /// Reads the record back at this Unix hour. `None`: it is malformed, and nothing has changed.
    pub(super) fn restore(&mut self, record: Record<'_>, hour: u64) -> Option<()> {
        let mut r = RecordReader::new(record.bytes)?;
        let (then, own) = (r.u32()?, amounts(r.array()?));
        let (rows, []) = r.rest().as_chunks::<13>() else {
            return None;
        };
        let own = rows.last().and_then(exact_totals).unwrap_or(own);
        let passed = hour.saturating_sub(then.into());
        (self.state.stored, self.state.own) = ((record.version, then), own);
        self.state.own.decay(passed);
        self.state.review.stored_sum = self.state.own.sum();
        for [name @ .., took, gave, hours, low, high] in rows.iter().copied().take(STORED) {
            let mut account = Account {
                amounts: amounts([took, gave]),
                work: hours.saturating_sub(PROBATION).min(MAX_WORK),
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
