//! The entries that this node keeps for others. Spec: services, "Directory".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use super::Topic;
use crate::wire::directory::Entry;

const CAPACITY: usize = 4_096;
const MAX_FOR_NAME: usize = 64;
const MAX_OF_PROVIDER: usize = 32;
/// The entries of one answer fit a 0-RTT message.
const MAX_ANSWER: usize = 1_000;

#[derive(Debug)]
struct Kept {
    topic: Topic,
    provider: PublicKey,
    tags: String,
    grant: Vec<u8>,
    until: Instant,
}

/// In the order in which they first came.
#[derive(Debug, Default)]
pub(super) struct Keeper(Vec<Kept>);

impl Keeper {
    /// Spec SRV-13, SRV-15.
    pub(super) fn keep(&mut self, now: Instant, topic: Topic, entry: Entry<'_>, until: Instant) {
        let kept = Kept {
            topic,
            provider: entry.provider,
            tags: entry.tags.into(),
            grant: entry.grant.into(),
            until,
        };
        if let Some(old) = self
            .0
            .iter_mut()
            .find(|old| old.topic == topic && old.provider == entry.provider)
        {
            *old = kept;
            return;
        }
        self.0.retain(|old| old.until > now);
        if until <= now
            || self
                .0
                .iter()
                .filter(|old| old.provider == entry.provider)
                .count()
                >= MAX_OF_PROVIDER
        {
            return;
        }
        let rivals: Vec<_> = (0..self.0.len())
            .filter(|at| self.0[*at].topic == topic)
            .collect();
        if rivals.len() >= MAX_FOR_NAME {
            self.0.remove(rivals[MAX_FOR_NAME / 2]);
        } else if self.0.len() >= CAPACITY {
            self.0.remove(CAPACITY / 2);
        }
        self.0.push(kept);
    }

    /// `turn` chooses the first.
    pub(super) fn list(
        &self,
        now: Instant,
        topic: Topic,
        tags: &str,
        turn: usize,
    ) -> Vec<Entry<'_>> {
        let kept = self
            .0
            .iter()
            .filter(|kept| kept.topic == topic && kept.until > now);
        let entries = kept.map(|kept| Entry {
            provider: kept.provider,
            tags: &kept.tags,
            grant: &kept.grant,
        });
        let (mut entries, mut size): (Vec<_>, _) =
            (entries.filter(|entry| entry.has_tags(tags)).collect(), 0);
        let first = turn % entries.len().max(1);
        entries.rotate_left(first);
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

    #[test]
    fn a_flood_takes_neither_the_older_half_nor_a_newcomers_turn() {
        let (mut keeper, now, until) = (Keeper::default(), Instant::ZERO, Instant::from_millis(1));
        let topic = |number: u64| Topic {
            service: number.to_le_bytes(),
            owner: None,
        };
        let keys: Vec<_> = (0..=255).map(key).collect();
        let mut keep = |name, provider: usize| {
            keeper.keep(
                now,
                topic(name),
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
                .filter(|kept| kept.topic == topic(0))
                .map(|kept| kept.provider)
                .collect()
        };
        assert_eq!(providers(&keeper), [&keys[..32], &keys[168..200]].concat());
        assert_eq!(keeper.0.len(), MAX_FOR_NAME + MAX_OF_PROVIDER);
        for name in 100..5_100 {
            keeper.keep(
                now,
                topic(name),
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
        assert_eq!(keeper.list(now, topic(5_099), "", 0).len(), 1);
        assert_eq!(keeper.list(now, topic(0), "", 5).len(), MAX_ANSWER / 35);
    }
}
