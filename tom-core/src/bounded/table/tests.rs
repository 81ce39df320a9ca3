use core::cell::Cell;
use std::vec;
use std::vec::Vec;

use proptest::prelude::*;

use super::{Bucket, Meta, Slot, Table};
use crate::bounded::{Entry, FixedTable, HeapTable, Idx, Seed2};
use model::{Model, apply, check};

mod model;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Pair {
    key: u32,
    value: u8,
}

impl Entry for Pair {
    type Key = u32;

    fn key(&self) -> u32 {
        self.key
    }
}

#[derive(Clone, Copy, Debug)]
enum Op {
    Insert(u32, u8),
    Remove(u32),
    Discard(u32),
    EvictOldest,
    Touch(u32),
    RotateTo(u32),
    Change(u32, u8),
    /// A slot number that may be vacant, untouched or out of range.
    RemoveSlot(u32),
    TouchSlot(u32),
    Clear,
}

const KEYS: u32 = 12;

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let op = prop_oneof![
        6 => (0..KEYS, any::<u8>()).prop_map(|(key, value)| Op::Insert(key, value)),
        3 => (0..KEYS).prop_map(Op::Remove),
        1 => (0..KEYS).prop_map(Op::Discard),
        2 => Just(Op::EvictOldest),
        2 => (0..KEYS).prop_map(Op::Touch),
        2 => (0..KEYS).prop_map(Op::RotateTo),
        1 => (0..KEYS, any::<u8>()).prop_map(|(key, value)| Op::Change(key, value)),
        1 => (0..12_u32).prop_map(Op::RemoveSlot),
        1 => (0..12_u32).prop_map(Op::TouchSlot),
        1 => Just(Op::Clear),
    ];
    prop::collection::vec(op, 0..120)
}

fn storage(slots: usize, buckets: usize, seed: [u64; 2]) -> (Vec<Slot<Pair>>, Vec<Bucket>, Meta) {
    let cells = core::iter::repeat_with(Slot::new).take(slots).collect();
    (
        cells,
        vec![Bucket::new(); buckets],
        Meta::seeded(Seed2(seed)),
    )
}

/// The same capacity, allocated at once or on demand.
enum Storage {
    Whole(Vec<Slot<Pair>>, Vec<Bucket>, Meta),
    Lazy(HeapTable<Pair>),
}

impl Storage {
    fn view(&mut self) -> Table<'_, Pair> {
        match self {
            Self::Whole(slots, buckets, meta) => Table::new(slots, buckets, meta),
            Self::Lazy(table) => table.view(),
        }
    }
}

proptest! {
    /// More buckets than slots make collisions rare, and fewer limit the capacity. Allocating and
    /// releasing memory on demand changes no result, not even a slot number.
    #[test]
    fn behaves_like_a_list_of_pairs(
        capacity in 0..9_usize,
        buckets in 1..20_usize,
        seed in any::<[u64; 2]>(),
        ops in ops(),
    ) {
        let (slots, buckets, meta) = storage(capacity, buckets, seed);
        let capacity = capacity.min(buckets.len());
        let mut lazy = HeapTable::lazy(capacity as u32);
        lazy.set_seed(Seed2(seed));
        let storages = [Storage::Whole(slots, buckets, meta), Storage::Lazy(lazy)];
        let slots = storages.map(|mut storage| {
            let mut model = Model::default();
            let mut slots = Vec::new();
            for (number, op) in ops.iter().enumerate() {
                if let (Storage::Lazy(table), 4) = (&mut storage, number % 5) {
                    table.give_back();
                }
                let mut table = storage.view();
                apply(*op, &mut table, &mut model, capacity);
                check(&table, &model, capacity);
                slots.push(model.at.clone());
            }
            slots
        });
        prop_assert_eq!(&slots[0], &slots[1]);
    }

    /// MEM-4: the seed moves entries between buckets, never in the order anybody sees.
    // Covers: MEM-4
    #[test]
    fn the_seed_shows_nowhere(seeds in any::<[[u64; 2]; 2]>(), ops in ops()) {
        let views = seeds.map(|seed| {
            let (mut slots, mut buckets, mut meta) = storage(6, 6, seed);
            let mut table = Table::new(&mut slots, &mut buckets, &mut meta);
            let mut model = Model::default();
            for op in &ops {
                apply(*op, &mut table, &mut model, 6);
            }
            table.iter().map(|(idx, pair)| (idx, *pair)).collect::<Vec<_>>()
        });
        prop_assert_eq!(&views[0], &views[1]);
    }

    /// With parts of two tables in one view, results may be wrong, but nothing panics or hangs.
    #[test]
    fn mixed_up_storage_neither_panics_nor_hangs(
        first in ops(),
        second in ops(),
        mixed in ops(),
    ) {
        let (mut slots, mut buckets, mut meta) = storage(8, 8, [1, 2]);
        let (mut other_slots, mut other_buckets, mut other_meta) = storage(5, 9, [3, 4]);
        let mut model = Model::default();
        for op in first {
            let mut table = Table::new(&mut slots, &mut buckets, &mut meta);
            apply(op, &mut table, &mut model, 8);
        }
        let mut model = Model::default();
        for op in second {
            let mut table = Table::new(&mut other_slots, &mut other_buckets, &mut other_meta);
            apply(op, &mut table, &mut model, 5);
        }
        let mut table = Table::new(&mut slots, &mut other_buckets, &mut other_meta);
        for op in mixed {
            match op {
                Op::Insert(key, value) | Op::Change(key, value) => {
                    let _ = table.insert(Pair { key, value });
                }
                Op::Remove(key) | Op::Discard(key) | Op::Touch(key) => {
                    if let Some(idx) = table.find(&key) {
                        table.remove(idx);
                    }
                }
                Op::EvictOldest => {
                    if let Some(idx) = table.oldest() {
                        table.discard(idx);
                    }
                }
                Op::RemoveSlot(slot) => drop(table.remove(Idx::new(slot))),
                Op::TouchSlot(slot) => drop(table.touch(Idx::new(slot))),
                Op::RotateTo(slot) => table.rotate_to(Idx::new(slot)),
                Op::Clear => table.clear(),
            }
            prop_assert!(table.iter().count() <= 8);
        }
    }
}

#[test]
fn a_hash_taken_once_serves_the_lookup_and_the_insertion() {
    let mut fixed = FixedTable::<Pair, 4>::new();
    assert!(fixed.set_seed(Seed2([7, 9])));
    let mut table = fixed.view();
    let hash = table.hash(&3);
    assert_eq!(table.find_hashed(hash, &3), None);
    let idx = table
        .insert_hashed(hash, Pair { key: 3, value: 1 })
        .unwrap();
    assert_eq!(table.find_hashed(hash, &3), Some(idx));
    assert_eq!(table.find(&3), Some(idx));
    assert!(
        table
            .insert_hashed(hash, Pair { key: 3, value: 2 })
            .is_err(),
        "duplicate"
    );
}

#[test]
fn keys_of_equal_hash_are_different_keys() {
    let mut fixed = FixedTable::<Pair, 4>::new();
    let mut table = fixed.view();
    let hash = table.hash(&3);
    let three = table
        .insert_hashed(hash, Pair { key: 3, value: 1 })
        .unwrap();
    assert_eq!(table.find_hashed(hash, &4), None);
    let four = table
        .insert_hashed(hash, Pair { key: 4, value: 1 })
        .unwrap();
    assert_eq!(table.find_hashed(hash, &3), Some(three));
    assert_eq!(table.find_hashed(hash, &4), Some(four));
}

#[test]
fn the_seed_is_refused_while_it_would_lose_entries() {
    let mut fixed = FixedTable::<Pair, 2>::new();
    let idx = fixed.view().insert(Pair { key: 1, value: 1 }).unwrap();
    assert!(!fixed.set_seed(Seed2([1, 1])));
    assert_eq!(fixed.view().find(&1), Some(idx));
    fixed.view().remove(idx);
    assert!(fixed.set_seed(Seed2([1, 1])));
}

#[test]
fn without_buckets_nothing_fits() {
    let (mut slots, _, mut meta) = storage(2, 0, [0, 0]);
    let mut table = Table::new(&mut slots, &mut [], &mut meta);
    assert_eq!(table.capacity(), 0);
    assert!(table.insert(Pair { key: 1, value: 1 }).is_err());
    assert_eq!(table.find(&1), None);
}

struct Tells<'a>(&'a Cell<usize>);

impl Entry for Tells<'_> {
    type Key = u32;

    fn key(&self) -> u32 {
        0
    }
}

impl Drop for Tells<'_> {
    fn drop(&mut self) {
        self.0.set(core::ptr::from_ref(self).addr());
    }
}

/// An entry that wipes itself on drop must do so in the slot, not in a copy beside it.
#[test]
fn discard_and_clear_drop_in_place() {
    let dropped_at = Cell::new(0);
    let mut fixed = FixedTable::<Tells<'_>, 1>::new();
    let mut table = fixed.view();
    for by_clear in [false, true] {
        let idx = table.insert(Tells(&dropped_at)).ok().unwrap();
        let lay_at = core::ptr::from_ref(table.get(idx).unwrap()).addr();
        if by_clear {
            table.clear();
        } else {
            assert!(table.discard(idx));
        }
        assert_eq!(dropped_at.take(), lay_at);
        assert!(table.is_empty());
    }
}

/// The bookkeeping lies in the other cell; the entry's `Option` has a tag unless the type has a niche.
#[test]
fn an_entry_costs_twenty_bytes_and_a_tag() {
    assert_eq!(size_of::<Bucket>(), 20);
    assert_eq!(size_of::<Slot<core::num::NonZeroU32>>(), 4);
    assert_eq!(size_of::<Slot<u32>>(), 4 + 4);
    assert_eq!(size_of::<Slot<[u8; 24]>>(), 24 + 1);
}
