//! Tables, alone and as a relay uses them.

use std::collections::{BTreeMap, VecDeque};
use std::hint::black_box;

use tom_core::bounded::{
    Block, Cell, Chain, Entry, HeapPool, HeapSlab, HeapTable, Idx, List, Seed2, Slot, Table,
    TimerCell,
};

use crate::measure::{ENTRIES, OPS, Rounds, mix};

const PAYLOAD: [u8; 200] = [0x5A; 200];

type Ref = [u8; 16];

/// Roughly what a relay stores about a forwarded envelope.
#[derive(Clone, Copy)]
struct Forward {
    id: Ref,
    payload: Chain,
    deadline: u64,
}

impl Entry for Forward {
    type Key = Ref;

    fn key(&self) -> Ref {
        self.id
    }
}

/// Key families a stranger could choose to hurt a table with a weak hash.
#[derive(Clone, Copy)]
enum Family {
    Spread,
    Sequential,
    SameLowBits,
    SamePrefix,
}

impl Family {
    const ALL: [(&str, Self); 4] = [
        ("spread", Self::Spread),
        ("sequential", Self::Sequential),
        ("same low bits", Self::SameLowBits),
        ("same prefix", Self::SamePrefix),
    ];

    /// The `n`-th key; different `n` give different keys.
    fn key(self, n: u64) -> Ref {
        let wide = match self {
            Self::Spread => {
                let mixed = mix(n);
                u128::from(mixed) | (u128::from(mix(!n)) << 64)
            }
            Self::Sequential => u128::from(n),
            Self::SameLowBits => u128::from(n) << 64,
            Self::SamePrefix => u128::from(n) << 96 | u128::MAX >> 32,
        };
        wide.to_le_bytes()
    }
}

/// A `BTreeMap` with the same promises: bounded, the oldest entry leaves first.
#[derive(Default)]
struct Tree {
    map: BTreeMap<Ref, Forward>,
    order: VecDeque<Ref>,
}

impl Tree {
    fn insert_evicting(&mut self, value: Forward) -> Option<Forward> {
        let full = self.map.len() >= ENTRIES as usize;
        let oldest = if full { self.order.pop_front() } else { None };
        let evicted = oldest.and_then(|oldest| self.map.remove(&oldest));
        self.order.push_back(value.id);
        self.map.insert(value.id, value);
        evicted
    }
}

fn forward(id: Ref) -> Forward {
    Forward {
        id,
        payload: Chain::EMPTY,

        deadline: 9,
    }
}

/// What a relay does: looks up the key and, if it is new, evicts the oldest entry and inserts.
fn insert_evicting(table: &mut Table<'_, Forward>, value: Forward) -> Option<Forward> {
    let hash = table.hash(&value.id);
    if table.find_hashed(hash, &value.id).is_some() {
        return None;
    }
    let evicted = if table.is_full() {
        table.oldest().and_then(|oldest| table.remove(oldest))
    } else {
        None
    };
    let inserted = table.insert_hashed(hash, value);
    assert!(inserted.is_ok());
    evicted
}

fn full(family: Family) -> (HeapTable<Forward>, Tree) {
    let mut table = HeapTable::new(ENTRIES);
    assert!(table.set_seed(Seed2([0x0123_4567_89AB_CDEF, 0xFEDC_BA98_7654_3210])));
    let mut tree = Tree::default();
    for n in 0..u64::from(ENTRIES) {
        insert_evicting(&mut table.view(), forward(family.key(n)));
        tree.insert_evicting(forward(family.key(n)));
    }
    (table, tree)
}

/// Both sides must store, find and evict the same entries, even after slots are reused.
fn check(family: Family) {
    let (mut table, mut tree) = full(family);
    let mut table = table.view();
    for n in u64::from(ENTRIES)..3 * u64::from(ENTRIES) {
        let evicted = insert_evicting(&mut table, forward(family.key(n)));
        let expected = tree.insert_evicting(forward(family.key(n)));
        assert_eq!(evicted.map(|f| f.id), expected.map(|f| f.id));
    }
    assert!(
        table
            .iter()
            .map(|(_, f)| f.id)
            .eq(tree.order.iter().copied())
    );
    for n in 0..4 * u64::from(ENTRIES) {
        let key = family.key(n);
        let found = table
            .find(&key)
            .and_then(|idx| table.get(idx))
            .map(|f| f.id);
        assert_eq!(found, tree.map.get(&key).map(|f| f.id));
    }
}

fn table(name: &str, family: Family) {
    let (mut table, mut tree) = full(family);
    let mut table = table.view();

    let (mut ours, mut theirs) = (u64::from(ENTRIES), u64::from(ENTRIES));
    Rounds::run(
        || {
            for _ in 0..OPS {
                black_box(insert_evicting(&mut table, forward(family.key(ours))));
                ours += 1;
            }
        },
        || {
            for _ in 0..OPS {
                black_box(tree.insert_evicting(forward(family.key(theirs))));
                theirs += 1;
            }
        },
    )
    .print(&format!("find, evict oldest, insert: {name}"));

    let (first, last) = (ours - u64::from(ENTRIES), ours);
    let pick = |n: u64| family.key(first + mix(n) % (last - first));
    Rounds::run(
        || {
            for n in 0..OPS {
                let found = table.find(&pick(n)).and_then(|idx| table.get(idx));
                assert_eq!(found.map(|f| f.deadline), Some(9));
            }
        },
        || {
            for n in 0..OPS {
                assert_eq!(tree.map.get(&pick(n)).map(|f| f.deadline), Some(9));
            }
        },
    )
    .print(&format!("find one that is there, any: {name}"));

    let miss = |n: u64| family.key(last + mix(n) % u64::from(u32::MAX / 2));
    Rounds::run(
        || (0..OPS).for_each(|n| assert!(table.find(&miss(n)).is_none())),
        || (0..OPS).for_each(|n| assert!(!tree.map.contains_key(&miss(n)))),
    )
    .print(&format!("find one that is not there: {name}"));
}

/// Everything a relay does with the containers for one envelope, all of them at capacity.
fn relay_path(name: &str, family: Family) {
    let (mut table, mut tree) = full(family);
    let mut table = table.view();
    let mut pool = HeapPool::new(ENTRIES);
    let mut pool = pool.view();
    let mut slab = HeapSlab::<Idx>::new(1024);
    let mut slab = slab.view();
    let mut list = List::new();
    let mut boxes: BTreeMap<Ref, Box<[u8]>> = BTreeMap::new();
    let mut queue = VecDeque::new();
    let (mut ours, mut theirs) = (u64::from(ENTRIES), u64::from(ENTRIES));
    Rounds::run(
        || {
            for _ in 0..OPS {
                let id = family.key(ours);
                let hash = table.hash(&id);
                assert!(table.find_hashed(hash, &id).is_none());
                if let Some(old) = table.oldest().and_then(|idx| table.remove(idx)) {
                    pool.free(old.payload);
                }
                let payload = pool.store(&[&PAYLOAD]).expect("a block was freed");
                let value = Forward {
                    payload,
                    ..forward(id)
                };
                let idx = table
                    .insert_hashed(hash, value)
                    .ok()
                    .expect("room was made");
                slab.push_back(&mut list, idx).expect("the list is short");
                black_box(slab.pop_front(&mut list));
                ours += 1;
            }
        },
        || {
            for _ in 0..OPS {
                let id = family.key(theirs);
                assert!(!tree.map.contains_key(&id));
                if let Some(mut old) = tree
                    .insert_evicting(forward(id))
                    .and_then(|old| boxes.remove(&old.id))
                {
                    old.fill(0);
                    black_box(&old);
                }
                boxes.insert(id, PAYLOAD.into());
                queue.push_back(id);
                black_box(queue.pop_front());
                theirs += 1;
            }
        },
    )
    .print(&format!("relay path, 200 B payload: {name}"));
}

pub(crate) fn run() {
    for (_, family) in Family::ALL {
        check(family);
    }
    println!(
        "{ENTRIES} entries of {} B, {OPS} operations a round",
        size_of::<Forward>()
    );
    println!(
        "bytes beside the content: table slot {} + bucket 20, with a niche in the entry {} + 20; \
             slab cell {}, with a niche {}; pool block {}; timer {}",
        size_of::<Slot<Forward>>() - size_of::<Forward>(),
        size_of::<Slot<core::num::NonZeroU32>>() - 4,
        size_of::<Cell<u32>>() - 4,
        size_of::<Cell<core::num::NonZeroU32>>() - 4,
        size_of::<Block>() - tom_core::bounded::BLOCK,
        size_of::<TimerCell>(),
    );
    println!(
        "{:<44}{:>7} {:<15}{:>7}",
        "CPU ns per operation", "ours", "", "std"
    );
    for (name, family) in Family::ALL {
        table(name, family);
    }
    for (name, family) in Family::ALL {
        relay_path(name, family);
    }
}
