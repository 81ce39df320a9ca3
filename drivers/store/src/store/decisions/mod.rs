//! The user's decisions: the records that [the engine calls so](StoreKey::is_decision). Spec DRV-35 to DRV-37.
//!
//! They are in the store, and once more in a file beside it, so that damage to either loses none. Both have a record
//! that counts the commits with decisions, which shows whether one of them is behind.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | which copy counts |
//! | `second.rs` | the file with the second copy |
//! | `backup.rs` | decisions for a backup, and from one |

mod backup;
mod second;

use std::io;

use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;

use super::log::Log;
use super::record::{Kept, Key};
use super::upgrade;
pub(super) use backup::read_exported;
pub use backup::{export_decisions, import_decisions};
pub(super) use second::SecondCopy;

/// The key of the record that counts the commits with decisions.
pub(super) const GENERATION: Key = [0xfc; 17];

pub(super) type Records = LargeMap<Key, Kept>;

pub(super) const fn is_decision(key: &Key) -> bool {
    StoreKey(*key).is_decision()
}

pub(super) fn generation_record(generation: u64) -> Kept {
    Kept::lasting(generation.to_le_bytes().into())
}

/// The decisions in one file. The default stands for a file that does not exist.
#[derive(Debug, Default)]
pub(super) struct Decisions {
    pub(super) records: Records,
    /// `None`: the file is missing, or no commit has been counted in it yet.
    pub(super) generation: Option<u64>,
    pub(super) is_damaged: bool,
}

impl Decisions {
    pub(super) fn read(log: &mut Log) -> io::Result<Self> {
        let generation = log.get(&GENERATION)?;
        let generation = generation.and_then(|kept| kept.bytes.try_into().ok());
        Ok(Self {
            records: log
                .records_of(StoreKey::is_decision)
                .collect::<io::Result<_>>()?,
            generation: generation.map(u64::from_le_bytes),
            is_damaged: log.is_incomplete(),
        })
    }

    /// Whether this copy is whole, and has all that the other had.
    fn outranks(&self, other: &Self) -> bool {
        let is_comparable = self.generation.is_some() || !other.is_damaged;
        !self.is_damaged && is_comparable && self.generation >= other.generation
    }

    /// The decisions that count. They are damaged if neither copy is known to have all.
    pub(super) fn choose(in_store: &Self, second: &Self) -> Self {
        let whole = if in_store.outranks(second) {
            Some(in_store)
        } else {
            second.outranks(in_store).then_some(second)
        };
        let mut records = match whole {
            Some(whole) => whole.records.clone(),
            None if in_store.generation < second.generation => remains(in_store, second),
            None => remains(second, in_store),
        };
        upgrade::lift_expiry(&mut records);
        Self {
            records,
            generation: in_store.generation.max(second.generation),
            is_damaged: whole.is_none(),
        }
    }
}

/// What is safe to use of two incomplete copies. The change that took a right away may be among what is missing.
fn remains(older: &Decisions, newer: &Decisions) -> Records {
    let mut records = older.records.clone();
    records.extend(newer.records.clone());
    records.retain(|key, _| !StoreKey(*key).opens_a_port());
    doubt_grants(&mut records);
    records
}

pub(super) fn doubt_grants(records: &mut Records) {
    records.insert(StoreKey::DOUBT.0, Kept::lasting(Vec::new()));
}
