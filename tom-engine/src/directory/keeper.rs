//! The entries that this node keeps for others. Spec: services, "Directory".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::Name;
use crate::wire::directory::Entry;

const CAPACITY: usize = 4_096;
const MAX_FOR_NAME: usize = 64;
const MAX_OF_PROVIDER: usize = 32;
/// With at most this many bytes, the entries of one answer fit a 0-RTT message.
const MAX_ANSWER: usize = 1_000;

#[derive(Debug)]
struct Kept {
    name: Name,
    provider: PublicKey,
    tags: String,
    grant: Vec<u8>,
    until: Instant,
}

impl Kept {
    fn entry(&self) -> Entry<'_> {
        Entry {
            provider: self.provider,
            tags: &self.tags,
            grant: &self.grant,
        }
    }
}

/// In the order in which they first came.
#[derive(Debug, Default)]
pub(super) struct Keeper(Vec<Kept>);

impl Keeper {
    /// Keeps or renews an entry. One that ends now withdraws the earlier one. Spec SRV-13, SRV-15.
    pub(super) fn keep(&mut self, now: Instant, name: Name, entry: Entry<'_>, until: Instant) {
        let provider = entry.provider;
        let new = Kept {
            name,
            provider,
            tags: entry.tags.into(),
            grant: entry.grant.into(),
            until,
        };
        let is_same = |old: &&mut Kept| old.name == name && old.provider == provider;
        if let Some(old) = self.0.iter_mut().find(is_same) {
            *old = new;
            return;
        }
        self.0.retain(|old| old.until > now);
        let of_provider = self.0.iter().filter(|old| old.provider == provider);
        if until <= now || of_provider.count() >= MAX_OF_PROVIDER {
            return;
        }
        self.make_room(name);
        self.0.push(new);
    }

    /// The entry in the middle goes. So a flood never displaces the older half, and a newcomer still gets its turn.
    fn make_room(&mut self, name: Name) {
        let places = 0..self.0.len();
        let rivals: Vec<usize> = places.filter(|at| self.0[*at].name == name).collect();
        if rivals.len() >= MAX_FOR_NAME {
            self.0.remove(rivals[MAX_FOR_NAME / 2]);
        } else if self.0.len() >= CAPACITY {
            self.0.remove(CAPACITY / 2);
        }
    }

    /// As many entries as fit one answer. `turn` chooses the first, so that all providers are named in time.
    pub(super) fn list(&self, now: Instant, name: Name, tags: &str, turn: usize) -> Vec<Entry<'_>> {
        let is_valid = |kept: &&Kept| kept.name == name && kept.until > now;
        let valid = self.0.iter().filter(is_valid).map(Kept::entry);
        let mut entries: Vec<_> = valid.filter(|entry| entry.has_tags(tags)).collect();
        let first = turn % entries.len().max(1);
        entries.rotate_left(first);
        let mut size = 0;
        entries.retain(|entry| {
            size += entry.size();
            size <= MAX_ANSWER
        });
        entries
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    // Covers: SRV-15
    #[test]
    fn a_flood_takes_neither_the_older_half_nor_a_newcomers_turn() {
        let (mut keeper, now, until) = (Keeper::default(), Instant::ZERO, Instant::from_millis(1));
        let named = |number: u64| Name {
            service: number.to_le_bytes(),
            owner: None,
        };
        let keys: Vec<_> = (0..=255).map(key).collect();
        let mut keep = |name, provider: usize| {
            keeper.keep(
                now,
                named(name),
                Entry {
                    provider: keys[provider],
                    tags: "",
                    grant: &[],
                },
                until,
            )
        };
        (0..200).for_each(|provider| keep(0, provider));
        (1..100).for_each(|name| keep(name, 200));
        let providers = |keeper: &Keeper| -> Vec<_> {
            keeper
                .0
                .iter()
                .filter(|kept| kept.name == named(0))
                .map(|kept| kept.provider)
                .collect()
        };
        assert_eq!(providers(&keeper), [&keys[..32], &keys[168..200]].concat());
        assert_eq!(keeper.0.len(), MAX_FOR_NAME + MAX_OF_PROVIDER);
        for name in 100..5_100 {
            keeper.keep(
                now,
                named(name),
                Entry {
                    provider: keys[name as usize % 200],
                    tags: "",
                    grant: &[],
                },
                until,
            );
        }
        assert_eq!(
            (keeper.0.len(), providers(&keeper).len()),
            (CAPACITY, MAX_FOR_NAME)
        );
        assert_eq!(keeper.list(now, named(5_099), "", 0).len(), 1);
        assert_eq!(keeper.list(now, named(0), "", 5).len(), MAX_ANSWER / 35);
    }
}
