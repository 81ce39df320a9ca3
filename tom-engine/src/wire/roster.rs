//! The signed entries that say who is in a group. Spec: groups, "Charter", "Roster".
//!
//! This file takes entries in, and knows what depends on what. `membership.rs` says who is a member by them.

use alloc::{vec, vec::Vec};

use tom_core::identity::{PublicKey, Signature};

pub(crate) use super::entry::MAX_NAME_LEN;
pub use super::entry::{Change, Charter};
use super::{Hash, Reader, SIGNATURE_LEN, hash, prefix};
use crate::sorted::{SortedMap, SortedSet};

pub(super) const LABEL: &[u8] = b"ToM1-entry";
pub const ENTRY_LEN: usize = 134;
const SIGNED_LEN: usize = ENTRY_LEN - SIGNATURE_LEN;
/// The most heads in a view.
pub const MAX_HEADS: usize = 64;
const MAX_LOGS: usize = 64;
/// The place of the founder's log among the logs.
pub(crate) const FOUNDERS_LOG: usize = 0;

/// How far the entries of one signer may fill a roster.
struct Limits {
    entries: usize,
    heads: usize,
}

const ADMINS_LIMITS: Limits = Limits {
    entries: 8_192,
    heads: 32,
};
/// They are higher, so that the owner can still act when admins have used up theirs.
const OWNERS_LIMITS: Limits = Limits {
    entries: 12_288,
    heads: MAX_HEADS,
};

/// The classes of devices.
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
    /// Its place among the logs. The founder's is 0.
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
    /// The place of its OPEN. The founder's log has none.
    pub(super) opened: Option<usize>,
    /// Of an owner's log, how many handovers have led to it. An admin's log has none. Spec GRP-22.
    pub(crate) generation: Option<u8>,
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
    /// Where each entry is in `entries`.
    places: SortedMap<ShortId, usize>,
    /// The entries on which no other depends.
    heads: SortedSet<ShortId>,
}

/// What an entry can name by its hash: another entry, or the root of a log.
#[derive(Clone, Copy, Debug)]
struct Position {
    log: usize,
    /// The entry's place, or `None` for the root.
    place: Option<usize>,
}

impl Roster {
    #[must_use]
    pub fn new(charter: Charter) -> Self {
        let hash = charter.hash();
        let logs = vec![Log::new(hash, charter.owner, None, Some(0))];
        Self {
            charter,
            hash,
            entries: Vec::new(),
            logs,
            places: SortedMap::new(),
            heads: SortedSet::new(),
        }
    }

    fn locate(&self, hash: &Hash) -> Option<Position> {
        if let Some(&place) = self.places.get(&prefix(hash))
            && self.entries[place].hash == *hash
        {
            return Some(Position {
                log: self.entries[place].log,
                place: Some(place),
            });
        }
        let log = self.logs.iter().position(|log| log.root == *hash)?;
        Some(Position { log, place: None })
    }

    /// The places of the entries on which one depends directly: its parent, and the subject of a CLOSE or a SEAL.
    fn dependencies(&self, entry: &Entry) -> impl Iterator<Item = usize> + use<> {
        // The root of an admin's log stands for its OPEN.
        let parent = entry.before.or(self.logs[entry.log].opened);
        let subject = entry
            .ends
            .and_then(|(log, last)| last.or(self.logs[log].opened));
        [parent, subject].into_iter().flatten()
    }

    /// Whether an entry would go into a log that is closed or sealed.
    pub(crate) fn is_for_closed_log(&self, bytes: &EntryBytes) -> bool {
        let parent = bytes.first_chunk().and_then(|parent| self.locate(parent));
        parent.is_some_and(|parent| self.logs[parent.log].is_closed)
    }

    /// Returns whether it is new. `None`: it is refused. Spec GRP-1.
    pub fn insert(&mut self, bytes: &EntryBytes) -> Option<bool> {
        let hash = hash(&[LABEL, &bytes[..SIGNED_LEN]]);
        if let Some(&known) = self.places.get(&prefix(&hash)) {
            // Another entry with the same short id is refused.
            let is_same = self.entries[known].hash == hash;
            return is_same.then_some(false);
        }
        let entry = self.read_entry(bytes, hash)?;
        let heads = self.heads_with(&entry);
        // The signature is checked last, since that costs the most.
        if !self.has_room(&entry, heads.len()) || !self.is_signed(&entry) {
            return None;
        }
        self.heads = heads;
        self.append(entry);
        Some(true)
    }

    /// `None`: it is malformed, depends on something unknown, or is of a kind that its log may not have.
    fn read_entry(&self, bytes: &EntryBytes, hash: Hash) -> Option<Entry> {
        let mut reader = Reader(bytes);
        let parent = self.locate(&reader.array()?)?;
        let change = Change::parse(&mut reader)?;
        let ends = match change {
            Change::Add { .. } | Change::Remove { .. } => None,
            // Only an owner begins and ends logs.
            _ if self.logs[parent.log].generation.is_none() => return None,
            Change::Open(_) => None,
            Change::Close { last, .. } | Change::Seal(last) => {
                let last = self.locate(&last)?;
                if last.log == FOUNDERS_LOG {
                    // That one never ends.
                    return None;
                }
                Some((last.log, last.place))
            }
        };
        Some(Entry {
            bytes: *bytes,
            hash,
            change,
            log: parent.log,
            before: parent.place,
            ends,
        })
    }

    /// What the heads will be once a new entry is taken.
    fn heads_with(&self, entry: &Entry) -> SortedSet<ShortId> {
        let mut heads = self.heads.clone();
        for place in self.dependencies(entry) {
            heads.remove(&prefix(&self.entries[place].hash));
        }
        heads.insert(prefix(&entry.hash));
        heads
    }

    /// Whether there is room for an entry, after which there would be this many heads.
    fn has_room(&self, entry: &Entry, heads_after: usize) -> bool {
        if matches!(entry.change, Change::Open(_)) && self.logs.len() >= MAX_LOGS {
            return false;
        }
        let limits = if self.logs[entry.log].generation.is_some() {
            OWNERS_LIMITS
        } else {
            ADMINS_LIMITS
        };
        let adds_head = heads_after > self.heads.len();
        let has_too_many_heads = adds_head && heads_after > limits.heads;
        self.entries.len() < limits.entries && !has_too_many_heads
    }

    fn is_signed(&self, entry: &Entry) -> bool {
        let signature = Signature(core::array::from_fn(|at| entry.bytes[SIGNED_LEN + at]));
        let signer = &self.logs[entry.log].signer;
        signer
            .verify(&[LABEL, &entry.hash].concat(), &signature)
            .is_ok()
    }

    /// An OPEN that repeats its parent is a handover, and begins an owner's log. Spec GRP-22.
    fn generation_opened_by(&self, open: &Entry) -> Option<u8> {
        let parent = &self.entries[open.before?];
        if parent.change != open.change {
            return None;
        }
        Some(self.logs[open.log].generation? + 1)
    }

    /// Keeps an entry that has passed all checks, and begins or ends the log that it names.
    fn append(&mut self, entry: Entry) {
        let place = self.entries.len();
        self.logs[entry.log].newest = Some(place);
        if let Change::Open(admin) = entry.change {
            let root = hash(&[b"ToM1-log", &entry.hash]);
            let generation = self.generation_opened_by(&entry);
            self.logs
                .push(Log::new(root, admin, Some(place), generation));
        }
        if let Some((ended, _)) = entry.ends {
            self.logs[ended].is_closed = true;
            self.logs[ended].is_sealed |= matches!(entry.change, Change::Seal(_));
        }
        self.places.insert(prefix(&entry.hash), place);
        self.entries.push(entry);
    }

    /// Its heads, in ascending order.
    #[must_use]
    pub fn view(&self) -> Vec<ShortId> {
        self.heads.iter().copied().collect()
    }

    /// Whether it has every head of a view, and so all that they depend on.
    #[must_use]
    pub fn knows(&self, view: &[ShortId]) -> bool {
        view.iter().all(|id| self.places.contains_key(id))
    }

    /// For each entry, whether it is one of these or they depend on it.
    #[must_use]
    pub fn closure(&self, ids: &[ShortId]) -> Vec<bool> {
        let mut included = vec![false; self.entries.len()];
        for id in ids {
            if let Some(&place) = self.places.get(id) {
                included[place] = true;
            }
        }
        // One pass from the end is enough, since an entry only depends on earlier ones.
        for (place, entry) in self.entries.iter().enumerate().rev() {
            if included[place] {
                for earlier in self.dependencies(entry) {
                    included[earlier] = true;
                }
            }
        }
        included
    }

    /// An entry, and those before it in its log.
    pub(crate) fn branch(&self, last: Option<usize>) -> impl Iterator<Item = usize> {
        core::iter::successors(last, |place| self.entries[*place].before)
    }
}

impl Log {
    const fn new(
        root: Hash,
        signer: PublicKey,
        opened: Option<usize>,
        generation: Option<u8>,
    ) -> Self {
        Self {
            root,
            signer,
            opened,
            generation,
            newest: None,
            is_closed: false,
            is_sealed: false,
        }
    }
}
