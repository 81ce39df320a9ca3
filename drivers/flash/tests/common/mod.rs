//! A store on a small simulated flash, and what has to be in it.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]
#![allow(
    dead_code,
    unreachable_pub,
    reason = "each test is a program of its own, and not every one needs all of it"
)]

use std::collections::BTreeMap;
use std::ops::Range;

use tom_core::api::{Record, RecordKey, RecordKind};
use tom_flash::simulated::{Fault, Nor, at_once};
use tom_flash::{Error, Store};

/// The flash of these tests: words of 8 bytes, pages of 4 KB.
pub type Flash = Nor<Vec<u8>, 8, 4_096>;
/// A store over it.
pub type Records<'f> = Store<&'f mut Flash, 48>;

/// What is kept, by key: place, version, bytes.
pub type Model = BTreeMap<RecordKey, (u32, u32, Vec<u8>)>;

/// One thing asked of the store.
#[derive(Clone, Debug)]
pub enum Deed {
    /// This record, its version, and bytes of this length.
    Put(RecordKey, u32, usize),
    Forget(RecordKey),
}

/// Erased pages.
pub fn blank(pages: usize, chance: u64) -> Flash {
    Nor::new(vec![0xFF; pages * 4_096], chance)
}

/// The same with error correction.
pub fn blank_ecc(pages: usize, chance: u64) -> Flash {
    let mut flash = blank(pages, chance);
    flash.set_ecc();
    flash
}

/// All of a flash.
pub fn region(flash: &mut Flash) -> Range<u32> {
    0..u32::try_from(flash.memory().len()).unwrap()
}

pub fn open(flash: &mut Flash) -> Result<Records<'_>, Error<Fault>> {
    let region = region(flash);
    at_once(Store::open(flash, region))
}

pub fn key(kind: RecordKind, id: u8) -> RecordKey {
    RecordKey { kind, id: [id; 16] }
}

/// Bytes that differ between records and versions. Those of an inbox record never end.
pub fn bytes(key: RecordKey, version: u32, len: usize) -> Vec<u8> {
    let seed = u32::from(key.id[0]) ^ version.wrapping_mul(2_654_435_761);
    let byte = |n: u32| (seed.rotate_left(n % 31) ^ n).to_le_bytes()[0];
    (0..u32::try_from(len).unwrap()).map(byte).collect()
}

/// The record of a one-shot that was opened and whose life ends then, in seconds since 1970.
pub fn opened(expiry: u32) -> Vec<u8> {
    [&[1][..], &[0; 41], &expiry.to_le_bytes()].concat()
}

pub fn put(
    store: &mut Records<'_>,
    key: RecordKey,
    version: u32,
    bytes: &[u8],
) -> Result<(), Error<Fault>> {
    at_once(store.save(&Record {
        key,
        version,
        bytes,
    }))
}

impl Deed {
    pub fn ask(&self, store: &mut Records<'_>) -> Result<(), Error<Fault>> {
        match self {
            Self::Put(key, version, len) => {
                put(store, *key, *version, &bytes(*key, *version, *len))
            }
            Self::Forget(key) => at_once(store.remove(*key)),
        }
    }

    /// What is kept afterwards. `place` is that of a new record.
    pub fn done(&self, model: &Model, place: u32) -> Model {
        let mut model = model.clone();
        match self {
            Self::Put(key, version, len) => {
                let place = model.get(key).map_or(place, |(place, ..)| *place);
                model.insert(*key, (place, *version, bytes(*key, *version, *len)));
            }
            Self::Forget(key) => drop(model.remove(key)),
        }
        model
    }
}

/// Everything in the store, in the order in which it comes.
pub fn all(store: &mut Records<'_>) -> Vec<(RecordKey, u32, Vec<u8>)> {
    let (mut kept, mut buf, mut all) = (store.kept(), vec![0; 4_096], Vec::new());
    while let Some(record) = at_once(store.load_next(&mut kept, &mut buf)).unwrap() {
        let record = record.unwrap();
        all.push((record.key, record.version, record.bytes.to_vec()));
    }
    all
}

/// The same of a model.
pub fn wanted(model: &Model) -> Vec<(RecordKey, u32, Vec<u8>)> {
    let mut all: Vec<_> = model.iter().collect();
    all.sort_by_key(|(key, (place, ..))| (key.kind, *place));
    let record = |(key, (_, version, bytes)): (&RecordKey, &(u32, u32, Vec<u8>))| {
        (*key, *version, bytes.clone())
    };
    all.into_iter().map(record).collect()
}
