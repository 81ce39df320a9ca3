//! What has to be on a device's flash, and what its application knows. All of it outlives resets.

use core::fmt::{Display, Formatter, Result};

use tom_core::api::{Record, RecordKey};
use tom_core::time::UnixTime;

/// More records than a leaf has at once.
pub(crate) const RECORDS: usize = 96;
/// The most messages a device writes.
const MESSAGES: usize = 8_192;

/// What a record was when it was last stored.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Row {
    /// The key; its kind is never 0 in one that is used.
    key: [u8; 17],
    version: u32,
    print: u32,
    /// From when on the store may remove it unasked, in seconds since 1970; 0: never.
    end: u32,
}

impl Row {
    const FREE: Self = Self {
        key: [0; 17],
        version: 0,
        print: 0,
        end: 0,
    };

    fn of(record: &Record<'_>) -> Self {
        // FNV-1a: any other bytes have another print, but for luck.
        let fold = |sum: u32, byte: &u8| (sum ^ u32::from(*byte)).wrapping_mul(0x0100_0193);
        let end = record.end().and_then(|end| end.as_secs().try_into().ok());
        Self {
            key: record.key.to_bytes(),
            version: record.version,
            print: record.bytes.iter().fold(0x811C_9DC5, fold),
            end: end.unwrap_or(0),
        }
    }
}

/// Everything that was acknowledged to one device.
pub(crate) struct Witness {
    rows: [Row; RECORDS],
    /// What the store was asked to do to a record and did not answer yet: from what to what.
    asked: [Row; 2],
    /// How many messages the application wrote.
    pub(crate) written: u32,
    /// Messages the application was told are accepted.
    pub(crate) accepted: Bits,
    /// Messages of the other that the application has taken.
    pub(crate) received: Bits,
    /// How many of those came again.
    pub(crate) again: u32,
    /// How many records were read back.
    read: u32,
}

impl Witness {
    /// The store is about to be asked to put this record.
    pub(crate) fn will_put(&mut self, record: &Record<'_>) {
        let new = Row::of(record);
        self.asked = [self.known(new.key), new];
    }

    /// The store is about to be asked to forget a record.
    pub(crate) fn will_forget(&mut self, key: RecordKey) {
        self.asked = [self.known(key.to_bytes()), Row::FREE];
    }

    fn known(&self, key: [u8; 17]) -> Row {
        let known = self.rows.iter().find(|row| row.key == key);
        known.copied().unwrap_or(Row::FREE)
    }

    /// The store says that it is done. `None`: there are more records than there may be.
    pub(crate) fn done(&mut self) -> Option<()> {
        let [old, new] = core::mem::replace(&mut self.asked, [Row::FREE; 2]);
        let row = self.rows.iter_mut().find(|row| **row == old);
        row.map(|row| *row = new)
    }

    /// What has to come back after a start.
    pub(crate) const fn missing(&self) -> Missing {
        Missing(self.rows)
    }

    /// A record is read back. False: it was never stored like this, or it was forgotten.
    pub(crate) fn came(&mut self, record: &Record<'_>, missing: &mut Missing) -> bool {
        self.read += 1;
        let (row, [old, new]) = (Row::of(record), self.asked);
        // What was asked for last may have happened.
        let awaited = if row == new && self.done().is_some() {
            old
        } else {
            row
        };
        awaited == Row::FREE || missing.strike(awaited)
    }

    /// All records were read back. False: one is missing that has not ended.
    pub(crate) fn all_came(&mut self, mut missing: Missing, now: UnixTime) -> bool {
        let [old, new] = self.asked;
        if old != Row::FREE && new == Row::FREE && missing.strike(old) {
            self.done();
        }
        self.asked = [Row::FREE; 2];
        let may_miss =
            |row: &Row| *row == Row::FREE || (1..now.as_secs()).contains(&row.end.into());
        missing.0.iter().all(may_miss)
    }
}

/// Records that were acknowledged and not yet read back.
pub(crate) struct Missing([Row; RECORDS]);

impl Missing {
    fn strike(&mut self, row: Row) -> bool {
        let place = self.0.iter_mut().find(|it| **it == row);
        place.map(|it| *it = Row::FREE).is_some()
    }
}

impl Display for Witness {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let (accepted, received) = (self.accepted.len(), self.received.len());
        let Self { read, again, .. } = self;
        writeln!(
            f,
            "a device: {read} records read back, {accepted} messages accepted, {received} received, {again} of them again"
        )
    }
}

/// A set of small numbers.
pub(crate) struct Bits([u32; MESSAGES / 32]);

impl Bits {
    /// Adds a number; false: it was there.
    pub(crate) fn add(&mut self, number: u32) -> bool {
        let (word, bit) = (self.0.get_mut(number as usize / 32), 1 << (number % 32));
        word.is_some_and(|word| {
            let new = *word & bit == 0;
            *word |= bit;
            new
        })
    }

    pub(crate) fn len(&self) -> u32 {
        self.0.iter().map(|word| word.count_ones()).sum()
    }

    /// Whether all of these are in it too.
    pub(crate) fn has(&self, others: &Self) -> bool {
        self.0
            .iter()
            .zip(&others.0)
            .all(|(own, other)| other & !own == 0)
    }
}
