//! The signed entries that say who is in a group. Spec: groups, "Charter", "Roster".

use alloc::collections::BTreeMap;
use alloc::{vec, vec::Vec};

use tom_core::identity::{PublicKey, Signature};

pub use super::entry::{Change, Charter};
use super::{Hash, Reader, hash, prefix};
use crate::sorted::{SortedMap, SortedSet, sort_by_cached_key};

pub(super) const LABEL: &[u8] = b"ToM1-entry";
pub const ENTRY_LEN: usize = 134;
const SIGNED_LEN: usize = ENTRY_LEN - 64;
pub const MAX_HEADS: usize = 64;
const MAX_LOGS: usize = 64;
/// The most entries and heads with which one more is taken: of an admin, and of the owner.
const ROOM: [(usize, usize); 2] = [(8_192, 32), (12_288, MAX_HEADS)];

pub const ON_RADIO: u8 = 0;
pub const PHONE: u8 = 1;
pub const COMPUTER: u8 = 2;
pub const SERVER: u8 = 3;

pub type ShortId = [u8; 8];
pub type EntryBytes = [u8; ENTRY_LEN];

#[derive(Clone, Debug)]
pub struct Entry {
    pub bytes: EntryBytes,
    pub hash: Hash,
    pub change: Change,
    /// Its place among the logs. The owner's is 0.
    pub log: usize,
    /// The place of its parent, unless that is the root.
    pub before: Option<usize>,
    /// Of a CLOSE or a SEAL: the log that it ends, and the place of its last entry.
    pub ends: Option<(usize, Option<usize>)>,
}

#[derive(Clone, Debug)]
pub struct Log {
    pub root: Hash,
    pub signer: PublicKey,
    opened: Option<usize>,
    /// The entry that came last.
    pub newest: Option<usize>,
    /// Whether any known entry closes or seals it.
    pub is_closed: bool,
    pub is_sealed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    pub key: PublicKey,
    pub stay: u32,
    pub class: u8,
    pub is_admin: bool,
}

/// Entries in the order in which they came, so each after all that it depends on.
#[derive(Clone, Debug)]
pub struct Roster {
    pub charter: Charter,
    pub hash: Hash,
    pub entries: Vec<Entry>,
    pub logs: Vec<Log>,
    places: SortedMap<ShortId, usize>,
    heads: SortedSet<ShortId>,
}

impl Roster {
    #[must_use]
    pub fn new(charter: Charter) -> Self {
        let hash = charter.hash();
        let logs = vec![Log::new(hash, charter.owner, None)];
        Self {
            charter,
            hash,
            entries: Vec::new(),
            logs,
            places: SortedMap::new(),
            heads: SortedSet::new(),
        }
    }

    /// The log of an entry or a root, and the entry's place.
    fn locate(&self, hash: &Hash) -> Option<(usize, Option<usize>)> {
        let place = self
            .places
            .get(&prefix(hash))
            .filter(|place| self.entries[**place].hash == *hash);
        place
            .map(|place| (self.entries[*place].log, Some(*place)))
            .or_else(|| Some((self.logs.iter().position(|log| log.root == *hash)?, None)))
    }

    fn dependencies(&self, entry: &Entry) -> impl Iterator<Item = usize> + use<> {
        let place = |(log, place): (usize, Option<usize>)| place.or(self.logs[log].opened);
        place((entry.log, entry.before))
            .into_iter()
            .chain(entry.ends.and_then(place))
    }

    /// Whether an entry would go into a log that is closed or sealed.
    pub(crate) fn is_for_closed_log(&self, bytes: &EntryBytes) -> bool {
        bytes
            .first_chunk()
            .and_then(|parent| self.locate(parent))
            .is_some_and(|(log, _)| self.logs[log].is_closed)
    }

    /// Returns whether it is new. `None`: it is refused. Spec GRP-1.
    pub fn insert(&mut self, bytes: &EntryBytes) -> Option<bool> {
        let (mut r, hash) = (Reader(bytes), hash(&[LABEL, &bytes[..SIGNED_LEN]]));
        if let Some(known) = self.places.get(&prefix(&hash)) {
            return (self.entries[*known].hash == hash).then_some(false);
        }
        let ((log, before), change) = (self.locate(&r.array()?)?, Change::parse(&mut r)?);
        let ends = match change {
            Change::Add { .. } | Change::Remove { .. } => None,
            _ if log != 0 => return None,
            Change::Open(_) => (self.logs.len() < MAX_LOGS).then_some(None)?,
            Change::Close { last, .. } | Change::Seal(last) => {
                Some(self.locate(&last).filter(|(log, _)| *log != 0)?)
            }
        };
        let entry = Entry {
            bytes: *bytes,
            hash,
            change,
            log,
            before,
            ends,
        };
        let (mut heads, (most_entries, most_heads)) =
            (self.heads.clone(), ROOM[usize::from(log == 0)]);
        self.dependencies(&entry)
            .for_each(|place| _ = heads.remove(&prefix(&self.entries[place].hash)));
        (self.entries.len() < most_entries && heads.len() < most_heads.max(self.heads.len()))
            .then_some(())?;
        self.logs[log]
            .signer
            .verify(&[LABEL, &hash].concat(), &Signature(r.array()?))
            .ok()?;
        heads.insert(prefix(&hash));
        (self.heads, self.logs[log].newest) = (heads, Some(self.entries.len()));
        if let Change::Open(admin) = change {
            self.logs.push(Log::new(
                super::hash(&[b"ToM1-log", &hash]),
                admin,
                Some(self.entries.len()),
            ));
        } else if let Some((ended, _)) = ends {
            self.logs[ended].is_closed = true;
            self.logs[ended].is_sealed |= matches!(change, Change::Seal(_));
        }
        self.places.insert(prefix(&hash), self.entries.len());
        self.entries.push(entry);
        Some(true)
    }

    #[must_use]
    pub fn view(&self) -> Vec<ShortId> {
        self.heads.iter().copied().collect()
    }

    #[must_use]
    pub fn knows(&self, view: &[ShortId]) -> bool {
        view.iter().all(|id| self.places.contains_key(id))
    }

    /// For each entry, whether it is one of these or they depend on it.
    #[must_use]
    pub fn closure(&self, ids: &[ShortId]) -> Vec<bool> {
        let mut included = vec![false; self.entries.len()];
        ids.iter()
            .filter_map(|id| self.places.get(id))
            .for_each(|place| included[*place] = true);
        for (place, entry) in self.entries.iter().enumerate().rev() {
            if included[place] {
                self.dependencies(entry)
                    .for_each(|earlier| included[earlier] = true);
            }
        }
        included
    }

    /// An entry, and those before it in its log.
    pub(crate) fn branch(&self, last: Option<usize>) -> impl Iterator<Item = usize> {
        core::iter::successors(last, |place| self.entries[*place].before)
    }

    /// The ADDs and REMOVEs that count at a view, and the logs that are open there. Spec GRP-2.
    fn evaluate(&self, view: &[ShortId]) -> (Vec<Change>, Vec<PublicKey>) {
        let included = self.closure(view);
        let entries = || {
            self.entries
                .iter()
                .enumerate()
                .filter(|(place, _)| included[*place])
        };
        // Each pair counts all ends, and the SEALs among them.
        let (mut ends, mut within) = (
            vec![[0_u32; 2]; self.logs.len()],
            vec![[0_u32; 2]; self.entries.len()],
        );
        for (_, entry) in entries() {
            let count = |[all, seals]: &mut [u32; 2]| {
                (*all, *seals) = (
                    *all + 1,
                    *seals + u32::from(matches!(entry.change, Change::Seal(_))),
                )
            };
            if let Some((log, last)) = entry.ends {
                count(&mut ends[log]);
                self.branch(last)
                    .for_each(|place| count(&mut within[place]));
            }
        }
        let counting = entries().filter(|(place, entry)| match entry.change {
            Change::Add { .. } => within[*place][0] == ends[entry.log][0],
            Change::Remove { key, .. } => {
                within[*place][1] == ends[entry.log][1]
                    && (entry.log == 0 || key != self.charter.owner)
            }
            Change::Open(_) | Change::Close { .. } | Change::Seal(_) => false,
        });
        let open =
            self.logs.iter().zip(&ends).filter(|(log, ends)| {
                log.opened.is_some_and(|place| included[place]) && ends[0] == 0
            });
        (
            counting.map(|(_, entry)| entry.change).collect(),
            open.map(|(log, _)| log.signer).collect(),
        )
    }

    /// The highest stay of a key that has ended, or 0. A void REMOVE must not keep anybody from being invited.
    pub(crate) fn removed_stay(&self, of: &PublicKey) -> u32 {
        let (counting, _) = self.evaluate(&self.view());
        let stays = counting.into_iter().filter_map(|change| match change {
            Change::Remove { key, stay } if key == *of => Some(stay),
            Change::Add { .. }
            | Change::Remove { .. }
            | Change::Open(_)
            | Change::Close { .. }
            | Change::Seal(_) => None,
        });
        stays.max().unwrap_or(0)
    }

    /// In the order of their numbers. `None`: a head is not known. Spec GRP-3.
    #[must_use]
    pub fn members(&self, view: &[ShortId]) -> Option<Vec<Member>> {
        self.knows(view).then_some(())?;
        let ((changes, admins), Charter { owner, class, .. }) =
            (self.evaluate(view), &self.charter);
        // Each key's highest stay with its class, and its highest removed stay.
        let mut stays = BTreeMap::from([(*owner, ((1, *class), 0))]);
        for change in changes.iter().copied() {
            if let Change::Add { key, stay, class } = change {
                let (added, _) = stays.entry(key).or_default();
                *added = (stay, class).max(*added);
            } else if let Change::Remove { key, stay } = change {
                let ((_, class), removed) = stays.entry(key).or_default();
                let same = Change::Add {
                    key,
                    stay,
                    class: *class,
                };
                if planted!(removes_one_addition)
                    && changes.iter().filter(|other| **other == same).count() > 1
                {
                    continue;
                }
                *removed = stay.max(*removed);
            }
        }
        let members = stays
            .into_iter()
            .filter(|(_, ((stay, _), removed))| stay > removed);
        Some(
            members
                .map(|(key, ((stay, class), _))| Member {
                    key,
                    stay,
                    class,
                    is_admin: key != *owner && admins.contains(&key),
                })
                .collect(),
        )
    }

    /// The numbers of members, in the order of their rank.
    #[must_use]
    pub fn ranking(&self, members: &[Member]) -> Vec<usize> {
        let mut numbers: Vec<_> = (0..members.len()).collect();
        sort_by_cached_key(&mut numbers, |at| {
            (
                SERVER - members[*at].class,
                hash(&[b"ToM1-rank", &self.hash, members[*at].key.as_bytes()]),
            )
        });
        numbers
    }
}

impl Log {
    const fn new(root: Hash, signer: PublicKey, opened: Option<usize>) -> Self {
        Self {
            root,
            signer,
            opened,
            newest: None,
            is_closed: false,
            is_sealed: false,
        }
    }
}
