//! Timers, the pool and the slab.

use std::collections::{BTreeMap, VecDeque};
use std::hint::black_box;

use tom_core::bounded::{HeapPool, HeapSlab, HeapTimers, Idx, List};
use tom_core::time::Instant;

use crate::measure::{ENTRIES, OPS, Rounds, mix};

pub(crate) fn timers() {
    let mut timers = HeapTimers::new(ENTRIES);
    let mut timers = timers.view();
    let mut tree = std::collections::BTreeSet::new();
    let mut at = BTreeMap::new();
    for slot in 0..ENTRIES {
        let when = Instant::from_millis(mix(slot.into()) % 1_000_000);
        timers.set(Idx::new(slot), when);
        tree.insert((when, slot));
        at.insert(slot, when);
    }
    assert_eq!(timers.next().map(|(when, idx)| (when, idx.get())), {
        tree.first().map(|(when, slot)| (*when, Some(*slot)))
    });
    let later = |when: Instant, n: u64| Instant::from_millis(when.as_millis() + mix(n) % 1000);
    Rounds::run(
        || {
            for n in 0..OPS {
                let (when, idx) = timers.next().expect("all are set");
                timers.set(idx, later(when, n));
            }
        },
        || {
            for n in 0..OPS {
                let (when, slot) = tree.pop_first().expect("all are set");
                tree.insert((later(when, n), slot));
            }
        },
    )
    .print("timers: the earliest set anew");
    let any = |n: u64| (mix(n) % u64::from(ENTRIES)) as u32;
    at.clear();
    at.extend(tree.iter().map(|(when, slot)| (*slot, *when)));
    Rounds::run(
        || {
            for n in 0..OPS {
                timers.set(Idx::new(any(n)), Instant::from_millis(mix(!n) % 1_000_000));
            }
        },
        || {
            for n in 0..OPS {
                let when = Instant::from_millis(mix(!n) % 1_000_000);
                if let Some(old) = at.insert(any(n), when) {
                    tree.remove(&(old, any(n)));
                }
                tree.insert((when, any(n)));
            }
        },
    )
    .print("timers: any one set anew");
}

pub(crate) fn pool_and_slab() {
    let mut pool = HeapPool::new(ENTRIES);
    let mut pool = pool.view();
    for len in [200, 1200] {
        let payload = vec![0x5A; len];
        Rounds::run(
            || {
                for _ in 0..OPS {
                    let chain = pool.store(&[black_box(&payload)]).expect("room");
                    black_box(pool.free(chain));
                }
            },
            || {
                for _ in 0..OPS {
                    let mut own: Box<[u8]> = black_box(&payload).as_slice().into();
                    own.fill(0);
                    black_box(own);
                }
            },
        )
        .print(&format!("pool: store and free {len} B, wiped (Box)"));
    }
    let mut slab = HeapSlab::<u32>::new(ENTRIES);
    let mut slab = slab.view();
    let mut list = List::new();
    let mut queue = VecDeque::new();
    for n in 0..ENTRIES - 1 {
        slab.push_back(&mut list, n).expect("room");
        queue.push_back(n);
    }
    Rounds::run(
        || {
            for n in 0..OPS {
                slab.push_back(&mut list, n as u32).expect("room");
                black_box(slab.pop_front(&mut list));
            }
        },
        || {
            for n in 0..OPS {
                queue.push_back(n as u32);
                black_box(queue.pop_front());
            }
        },
    )
    .print("slab: push and pop (VecDeque)");
}
