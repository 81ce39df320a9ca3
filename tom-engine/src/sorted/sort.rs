//! Stable sorts that share one copy of the standard library's: it sorts positions, whatever the items are.

use alloc::vec::Vec;
use core::cmp::Ordering;

/// As `slice::sort_by`.
pub(crate) fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let sources = sorted_positions(items.len(), &|one, other| {
        compare(&items[one], &items[other])
    });
    rearrange(sources, &mut |one, other| items.swap(one, other));
}

/// As `slice::sort_by_key`.
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
}

/// Calls `key` once for each item in order, and never if there are fewer than two. Callers that draw their keys from
/// a seeded generator rely on that.
pub(crate) fn sort_by_cached_key<T, K: Ord>(items: &mut [T], key: impl FnMut(&T) -> K) {
    if items.len() < 2 {
        return;
    }
    let keys: Vec<K> = items.iter().map(key).collect();
    let sources = sorted_positions(keys.len(), &|one, other| keys[one].cmp(&keys[other]));
    rearrange(sources, &mut |one, other| items.swap(one, other));
}

/// For each position in the sorted list, where its item is now.
fn sorted_positions(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut positions: Vec<usize> = (0..len).collect();
    // Positions break ties, which makes the sort stable.
    positions.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    positions
}

/// Brings the item at `sources[at]` to `at`, one cycle of the permutation after the other.
fn rearrange(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut at = start;
        loop {
            // A position that is its own source is done.
            let source = core::mem::replace(&mut sources[at], at);
            if source == start {
                break;
            }
            swap(at, source);
            at = source;
        }
    }
}
