//! The same steps on these types and on the standard library's give the same results.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

#[derive(Clone, Debug)]
enum Step {
    Insert(u8, u32),
    Remove(u8),
    Count(u8),
    PopFirst,
    Append(Vec<(u8, u32)>),
    /// Each with a divisor that picks values.
    Retain(u32),
    Take(u32),
    Range(Bound<u8>, Bound<u8>),
}

/// Few, so that they repeat.
fn key() -> impl Strategy<Value = u8> {
    0..48_u8
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => (key(), 0..100_u32).prop_map(|(key, value)| Step::Insert(key, value)),
        4 => key().prop_map(Step::Remove),
        4 => key().prop_map(Step::Count),
        1 => Just(Step::PopFirst),
        1 => vec((key(), 0..100_u32), 0..20).prop_map(Step::Append),
        1 => (1..8_u32).prop_map(Step::Retain),
        1 => (1..8_u32).prop_map(Step::Take),
        4 => (bound(), bound()).prop_map(|(start, end)| Step::Range(start, end)),
    ]
}

fn bound() -> impl Strategy<Value = Bound<u8>> {
    prop_oneof![
        key().prop_map(Bound::Included),
        key().prop_map(Bound::Excluded),
        Just(Bound::Unbounded),
    ]
}

fn take_step(step: Step, map: &mut SortedMap<u8, u32>, tree: &mut BTreeMap<u8, u32>) {
    match step {
        Step::Insert(key, value) => assert_eq!(map.insert(key, value), tree.insert(key, value)),
        Step::Remove(key) => {
            assert_eq!(map.get(&key), tree.get(&key));
            assert_eq!(map.get_mut(&key), tree.get_mut(&key));
            assert_eq!(map.contains_key(&key), tree.contains_key(&key));
            assert_eq!(map.remove(&key), tree.remove(&key));
        }
        Step::Count(key) => assert_eq!(
            map.entry(key).and_modify(|count| *count += 1).or_default(),
            tree.entry(key).and_modify(|count| *count += 1).or_default(),
        ),
        Step::PopFirst => {
            assert_eq!(map.first_key_value(), tree.first_key_value());
            assert_eq!(map.pop_first(), tree.pop_first());
        }
        Step::Append(entries) => {
            map.append(&mut entries.iter().copied().collect());
            tree.append(&mut entries.into_iter().collect());
        }
        Step::Retain(divisor) => {
            map.retain(|_, value| *value % divisor != 0);
            tree.retain(|_, value| *value % divisor != 0);
        }
        Step::Take(divisor) => {
            let taken = map.extract_if(.., |_, value| *value % divisor == 0);
            let expected = tree.extract_if(.., |_, value| *value % divisor == 0);
            assert_eq!(Vec::from_iter(taken), Vec::from_iter(expected));
        }
        Step::Range(start, end) => {
            // The tree's own `range` panics if the bounds are reversed.
            let from_start = tree.range((start, Bound::Unbounded));
            let up_to_end = BTreeSet::from_iter(tree.range((Bound::Unbounded, end)));
            let expected = from_start.filter(|entry| up_to_end.contains(entry));
            assert!(map.range((start, end)).eq(expected));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_map_does_what_a_tree_does(steps in vec(step(), 0..200)) {
        let mut map = SortedMap::new();
        let mut tree = BTreeMap::new();
        for step in steps {
            take_step(step, &mut map, &mut tree);
            prop_assert!(map.iter().eq(&tree));
            prop_assert!(map.capacity() <= 4 * map.len().max(2));
        }
        prop_assert!(map.into_iter().eq(tree));
    }

    #[test]
    fn a_set_does_what_a_tree_does(first in vec(key(), 0..64), steps in vec((key(), any::<bool>()), 0..200)) {
        let mut set = SortedSet::from_iter(first.clone());
        let mut tree = BTreeSet::from_iter(first);
        for (item, inserts) in steps {
            prop_assert_eq!(set.contains(&item), tree.contains(&item));
            if inserts {
                prop_assert_eq!(set.insert(item), tree.insert(item));
            } else {
                prop_assert_eq!(set.remove(&item), tree.remove(&item));
            }
            prop_assert_eq!(set.first(), tree.first());
            prop_assert!(set.iter().eq(&tree));
        }
    }

    #[test]
    fn sorts_are_stable(items in vec((key(), any::<u32>()), 0..200)) {
        let mut expected = items.clone();
        expected.sort_by_key(|(key, _)| *key);

        let mut by_key = items.clone();
        sort_by_key(&mut by_key, |(key, _)| *key);
        prop_assert_eq!(&by_key, &expected);

        let mut by_cached_key = items;
        sort_by_cached_key(&mut by_cached_key, |(key, _)| *key);
        prop_assert_eq!(&by_cached_key, &expected);
    }
}

#[test]
fn a_map_that_empties_gives_its_memory_back() {
    let mut map = SortedMap::new();
    for key in 0..1_000 {
        map.insert(key, ());
    }
    for key in 0..1_000 {
        map.remove(&key);
    }
    assert_eq!(map.capacity(), 4);
}

#[test]
fn cached_keys_are_made_in_order_and_only_if_there_is_something_to_sort() {
    for (mut items, expected) in [(vec![7], vec![]), (vec![3, 1, 2], vec![3, 1, 2])] {
        let mut asked = Vec::new();
        sort_by_cached_key(&mut items, |item| asked.push(*item));
        assert_eq!(asked, expected);
    }
}
