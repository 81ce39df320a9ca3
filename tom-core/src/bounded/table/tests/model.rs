//! A simple model that a table must agree with.

use std::collections::BTreeMap;

use super::*;

/// Entries in order, and where each was put.
#[derive(Default)]
pub(super) struct Model {
    order: Vec<Pair>,
    pub(super) at: BTreeMap<u32, Idx>,
    high_water: usize,
}

impl Model {
    fn position(&self, key: u32) -> Option<usize> {
        self.order.iter().position(|pair| pair.key == key)
    }

    fn key_at(&self, idx: Idx) -> Option<u32> {
        self.at
            .iter()
            .find(|(_, at)| **at == idx)
            .map(|(key, _)| *key)
    }

    fn take(&mut self, key: u32) -> Option<Pair> {
        self.at.remove(&key);
        self.position(key)
            .map(|position| self.order.remove(position))
    }

    fn touch(&mut self, key: u32) -> bool {
        match self.position(key) {
            Some(position) => {
                let pair = self.order.remove(position);
                self.order.push(pair);
                true
            }
            None => false,
        }
    }
}

fn insert(pair: Pair, table: &mut Table<'_, Pair>, model: &mut Model, capacity: usize) {
    let key = pair.key;
    let fits = model.position(key).is_none() && model.order.len() < capacity;
    match table.insert(pair) {
        Ok(idx) => {
            assert!(fits);
            assert_eq!(model.key_at(idx), None, "the slot had an entry");
            model.order.push(pair);
            model.at.insert(key, idx);
            model.high_water = model.high_water.max(model.order.len());
        }
        Err(back) => {
            assert!(!fits);
            assert_eq!(back, pair);
        }
    }
}

pub(super) fn apply(op: Op, table: &mut Table<'_, Pair>, model: &mut Model, capacity: usize) {
    match op {
        Op::Insert(key, value) => {
            insert(Pair { key, value }, table, model, capacity);
        }
        Op::Remove(key) => {
            let found = table.find(&key);
            assert_eq!(found.and_then(|idx| table.remove(idx)), model.take(key));
        }
        Op::Discard(key) => {
            let found = table.find(&key);
            assert_eq!(
                found.is_some_and(|idx| table.discard(idx)),
                model.take(key).is_some()
            );
        }
        Op::EvictOldest => {
            let oldest = model.order.first().map(|pair| pair.key);
            let removed = table.oldest().and_then(|idx| table.remove(idx));
            assert_eq!(removed, oldest.and_then(|key| model.take(key)));
        }
        Op::Touch(key) => {
            let found = table.find(&key);
            assert_eq!(found.is_some_and(|idx| table.touch(idx)), model.touch(key));
        }
        Op::RotateTo(key) => {
            table.rotate_to(table.find(&key).unwrap_or(Idx::NONE));
            let position = model.position(key).unwrap_or(0);
            model.order.rotate_left(position);
        }
        Op::Change(key, value) => {
            let found = table.find(&key).and_then(|idx| table.get_mut(idx));
            let expected = model
                .position(key)
                .and_then(|position| model.order.get_mut(position));
            assert_eq!(found.is_some(), expected.is_some());
            found
                .into_iter()
                .chain(expected)
                .for_each(|pair| pair.value = value);
        }
        Op::RemoveSlot(slot) => {
            let key = model.key_at(Idx::new(slot));
            assert_eq!(
                table.remove(Idx::new(slot)),
                key.and_then(|key| model.take(key))
            );
        }
        Op::TouchSlot(slot) => {
            let key = model.key_at(Idx::new(slot));
            assert_eq!(
                table.touch(Idx::new(slot)),
                key.is_some_and(|key| model.touch(key))
            );
        }
        Op::Clear => {
            table.clear();
            model.order.clear();
            model.at.clear();
        }
    }
}

pub(super) fn check(table: &Table<'_, Pair>, model: &Model, capacity: usize) {
    assert_eq!(table.len() as usize, model.order.len());
    assert_eq!(table.is_empty(), model.order.is_empty());
    assert_eq!(table.is_full(), model.order.len() >= capacity);
    assert_eq!(table.high_water() as usize, model.high_water);
    assert_eq!(
        table.iter().map(|(_, pair)| *pair).collect::<Vec<_>>(),
        model.order
    );
    for key in 0..KEYS {
        assert_eq!(table.find(&key), model.at.get(&key).copied());
    }
    for slot in 0..12 {
        let idx = Idx::new(slot);
        assert_eq!(
            table.get(idx).map(|pair| pair.key),
            model.key_at(idx),
            "stale or lost {idx:?}"
        );
        if model.key_at(idx).is_none() {
            assert_eq!((table.before(idx), table.after(idx)), (None, None));
        }
    }
    let at = |pair: Option<&Pair>| pair.and_then(|pair| model.at.get(&pair.key).copied());
    assert_eq!(table.oldest(), at(model.order.first()));
    assert_eq!(table.newest(), at(model.order.last()));
    for (position, pair) in model.order.iter().enumerate() {
        let idx = at(Some(pair)).unwrap();
        assert_eq!(table.after(idx), at(model.order.get(position + 1)));
        let before = position.checked_sub(1).map(|it| &model.order[it]);
        assert_eq!(table.before(idx), at(before));
    }
}
