//! Which entries of a roster count at a view, and who is a member by them. Spec GRP-2, GRP-3.

use alloc::{vec, vec::Vec};

use tom_core::identity::PublicKey;

use super::hash;
use super::roster::{Change, FOUNDERS_LOG, Member, Roster, SERVER, ShortId};
use crate::sorted::{SortedMap, sort_by_cached_key};

/// A count of the entries that end a log.
#[derive(Clone, Copy, Debug, Default)]
struct Ends {
    closes_and_seals: u32,
    seals: u32,
}

impl Ends {
    const fn count(&mut self, end: &Change) {
        self.closes_and_seals += 1;
        if matches!(end, Change::Seal(_)) {
            self.seals += 1;
        }
    }
}

/// What a roster says at one view.
struct Evaluation {
    /// The ADDs and REMOVEs that count.
    changes: Vec<Change>,
    /// The signers of the admins' logs that have no CLOSE or SEAL.
    admins: Vec<PublicKey>,
}

/// What the entries that count say of one key. A stay of 0 is none.
#[derive(Clone, Copy, Debug, Default)]
struct Stays {
    highest_added: u32,
    /// The highest among the ADDs with that stay.
    class: u8,
    highest_removed: u32,
}

impl Stays {
    fn add(&mut self, stay: u32, class: u8) {
        if stay > self.highest_added {
            self.highest_added = stay;
            self.class = class;
        } else if stay == self.highest_added {
            self.class = self.class.max(class);
        }
    }
}

impl Roster {
    /// Spec GRP-2.
    fn evaluate(&self, view: &[ShortId]) -> Evaluation {
        let is_in_view = self.closure(view);
        let entries_in_view = || {
            let entries = self.entries.iter().enumerate();
            entries.filter(|(place, _)| is_in_view[*place])
        };

        // An entry is within every end of its log if it is within as many as the log has.
        let mut ends_of_log = vec![Ends::default(); self.logs.len()];
        let mut ends_around_entry = vec![Ends::default(); self.entries.len()];
        for (_, entry) in entries_in_view() {
            if let Some((log, last)) = entry.ends {
                ends_of_log[log].count(&entry.change);
                for place in self.branch(last) {
                    ends_around_entry[place].count(&entry.change);
                }
            }
        }

        let mut changes = Vec::new();
        for (place, entry) in entries_in_view() {
            let all = ends_of_log[entry.log];
            let around = ends_around_entry[place];
            let counts = match entry.change {
                Change::Add { .. } => around.closes_and_seals == all.closes_and_seals,
                Change::Remove { key, .. } => {
                    let may_remove = entry.log == FOUNDERS_LOG || key != self.charter.owner;
                    may_remove && around.seals == all.seals
                }
                Change::Open(_) | Change::Close { .. } | Change::Seal(_) => false,
            };
            if counts {
                changes.push(entry.change);
            }
        }

        let mut admins = Vec::new();
        for (log, ends) in self.logs.iter().zip(&ends_of_log) {
            let is_opened = log.opened.is_some_and(|place| is_in_view[place]);
            if is_opened && ends.closes_and_seals == 0 {
                admins.push(log.signer);
            }
        }
        Evaluation { changes, admins }
    }

    /// The highest stay of a key that has ended, or 0. A void REMOVE must not keep anybody from being invited.
    pub(crate) fn removed_stay(&self, of: &PublicKey) -> u32 {
        let mut highest = 0;
        for change in self.evaluate(&self.view()).changes {
            if let Change::Remove { key, stay } = change
                && key == *of
            {
                highest = highest.max(stay);
            }
        }
        highest
    }

    /// The stays of every key that these changes or the charter name. Spec GRP-3.
    fn stays_by_key(&self, changes: &[Change]) -> SortedMap<PublicKey, Stays> {
        let mut by_key = SortedMap::<PublicKey, Stays>::new();
        // The charter counts as an ADD of the owner, with the first stay.
        let owners_stays = by_key.entry(self.charter.owner).or_default();
        owners_stays.add(1, self.charter.class);
        for change in changes {
            match *change {
                Change::Add { key, stay, class } => by_key.entry(key).or_default().add(stay, class),
                Change::Remove { key, stay } => {
                    let stays = by_key.entry(key).or_default();
                    if planted!(removes_one_addition) {
                        let class = stays.class;
                        let addition = Change::Add { key, stay, class };
                        if changes.iter().filter(|other| **other == addition).count() > 1 {
                            continue;
                        }
                    }
                    stays.highest_removed = stays.highest_removed.max(stay);
                }
                Change::Open(_) | Change::Close { .. } | Change::Seal(_) => {}
            }
        }
        by_key
    }

    /// In the order of their numbers. `None`: a head is not known. Spec GRP-3.
    #[must_use]
    pub fn members(&self, view: &[ShortId]) -> Option<Vec<Member>> {
        if !self.knows(view) {
            return None;
        }
        let Evaluation { changes, admins } = self.evaluate(view);
        let mut members = Vec::new();
        for (key, stays) in self.stays_by_key(&changes) {
            if stays.highest_added > stays.highest_removed {
                members.push(Member {
                    key,
                    stay: stays.highest_added,
                    class: stays.class,
                    is_admin: key != self.charter.owner && admins.contains(&key),
                });
            }
        }
        Some(members)
    }

    /// The numbers of members, in the order of their rank: the higher class first, and then the lower hash.
    #[must_use]
    pub fn ranking(&self, members: &[Member]) -> Vec<usize> {
        let mut numbers: Vec<usize> = (0..members.len()).collect();
        sort_by_cached_key(&mut numbers, |number| {
            let member = &members[*number];
            let classes_above = SERVER - member.class;
            let lot = hash(&[b"ToM1-rank", &self.hash, member.key.as_bytes()]);
            (classes_above, lot)
        });
        numbers
    }
}
