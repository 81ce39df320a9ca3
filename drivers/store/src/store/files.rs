//! The store's file and the second copy of its decisions, as one. A commit goes to the first and then to the second,
//! and is answered after both.

use std::io;
use std::path::{Path, PathBuf};

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_engine::sorted::LargeMap;

use super::binding::Form;
use super::damage::Damage;
use super::decisions::{
    Decisions, GENERATION, Records, SecondCopy, doubt_grants, generation_record, is_decision,
};
use super::disk;
use super::file::{self, File, patiently, resolve};
use super::keys::Keys;
use super::log::Log;
use super::machine::clock;
use super::record::{Change, Kept, Key};
use super::refusal::{failed, unreadable};
use super::repair::{INCOMPLETE, repair, replace_if_gone};
use super::upgrade::upgrade;
use crate::error::Error;

/// The key of a record that says that sessions may be older than they were, until a node that uses them has been told.
pub(super) const PUT_BACK: Key = [0xfd; 17];

/// Which store to open.
#[derive(Clone, Debug)]
pub(super) struct Location {
    pub(super) path: PathBuf,
    pub(super) owner: PublicKey,
    /// Without the store's own file there is only the second copy, which is enough for decisions.
    pub(super) has_file: bool,
}

impl Location {
    pub(super) fn with_file(path: &Path, owner: PublicKey) -> Self {
        Self {
            path: path.into(),
            owner,
            has_file: true,
        }
    }

    /// With the store's own file only if that exists.
    pub(super) fn as_found(path: &Path, owner: PublicKey) -> Self {
        Self {
            has_file: disk::exists(path),
            ..Self::with_file(path, owner)
        }
    }
}

enum First {
    File(Box<File>),
    /// Only the store's lock.
    Missing {
        _lock: Keys,
    },
}

pub(super) struct Files {
    first: First,
    second: SecondCopy,
    generation: u64,
    /// What either file lacks. It goes with the next commit, so that a node also starts on a full disk.
    lacking: LargeMap<Key, Change>,
    /// What was found when they were opened.
    pub(super) damage: Vec<Damage>,
    /// The latest decisions were in a copy, which may be older than a revocation. Spec DRV-36.
    has_shut_grants: bool,
}

impl Files {
    /// Opens them at a node's start: makes what is missing, converts what is old, and repairs what is damaged.
    pub(super) fn open(location: &Location) -> Result<Self, Error> {
        let Location { path, owner, .. } = location;
        if !location.has_file {
            disk::make_dir_of(path).map_err(|error| failed(path, &error))?;
            return Self::reopen(location);
        }
        let missing = replace_if_gone(path, owner)?;
        Self::open_or_repair(location, File::open_or_make, missing)
    }

    fn open_or_repair(
        location: &Location,
        open_file: fn(&Path, &PublicKey) -> Result<File, Error>,
        known: Option<Damage>,
    ) -> Result<Self, Error> {
        let Location { path, owner, .. } = location;
        let open = || Ok((upgrade(location)?, open_file(&resolve(path), owner)?));
        let ((was_a_copy, file), damage) = match open() {
            Err(refusal @ Error::Store { .. }) => {
                let repaired = repair(&resolve(path), owner);
                let repaired = repaired.map_err(|error| unreadable(path, &error))?;
                let repaired = repaired.ok_or(refusal)?;
                let in_place = repaired.in_place.map(|file| Ok((false, file)));
                (in_place.unwrap_or_else(open)?, Some(repaired.damage))
            }
            opened => (opened?, known),
        };
        let mut files = Self::join(location, First::File(Box::new(file)), damage)?;
        if let Some(file) = files.file_mut() {
            // Only now, since the upgrade has settled what becomes of its grants.
            file.copied |= was_a_copy;
        }
        Ok(files)
    }

    /// What [`read`](Self::read) would give, without a change to any file. `None`: they have to be opened for that.
    pub(super) fn peek(location: &Location) -> Option<Records> {
        let Location { path, owner, .. } = location;
        let in_second = SecondCopy::beside(path, owner).peek().ok()?;
        if !location.has_file {
            return (!in_second.is_damaged).then_some(in_second.records);
        }
        let mut log = file::peek(path, owner)?;
        let in_store = Decisions::read(&mut log).ok()?;
        if in_store.is_damaged || in_second.is_damaged {
            return None;
        }
        let mut all = file::heads(&mut log).ok()?;
        all.retain(|key, _| !is_decision(key));
        all.extend(Decisions::choose(&in_store, &in_second).records);
        Some(all)
    }

    /// Opens them after a failed write or a repair. A missing store is not made anew, since that would hide the loss of durable
    /// data.
    pub(super) fn reopen(location: &Location) -> Result<Self, Error> {
        if location.has_file {
            return Self::open_or_repair(location, File::open, None);
        }
        upgrade(location)?;
        let _lock = patiently(|| Keys::open(&location.path))?;
        Self::join(location, First::Missing { _lock }, None)
    }

    fn join(
        location: &Location,
        mut first: First,
        repaired: Option<Damage>,
    ) -> Result<Self, Error> {
        let Location { path, owner, .. } = location;
        let in_store = match &mut first {
            First::File(file) => Decisions::read(&mut file.log),
            First::Missing { .. } => Ok(Decisions::default()),
        };
        let in_store = in_store.map_err(|error| unreadable(path, &error))?;
        let mut second = SecondCopy::beside(path, owner);
        let in_second = second.open()?;
        let mut chosen = Decisions::choose(&in_store, &in_second);
        let is_store_a_copy = matches!(&first, First::File(file) if file.copied);
        let is_latest_a_copy = is_store_a_copy && in_store.generation == chosen.generation
            || second.is_a_copy() && in_second.generation == chosen.generation;
        if is_latest_a_copy {
            doubt_grants(&mut chosen.records);
        }

        let mut damage = Vec::from_iter(repaired);
        let is_outdated =
            in_store.generation.is_some() && in_store.generation < in_second.generation;
        let was_told = repaired.is_some_and(Damage::loses_records);
        if (is_outdated || in_store.is_damaged) && !was_told {
            damage.push(Damage::Outdated);
        }
        if chosen.is_damaged {
            damage.push(Damage::Decisions);
        } else if in_second.is_damaged {
            damage.push(Damage::SecondCopy);
        }

        let mut lacking = LargeMap::new();
        note_lacking(&in_second, &chosen, &mut lacking);
        if location.has_file {
            note_lacking(&in_store, &chosen, &mut lacking);
        }
        if is_outdated || in_store.is_damaged || in_second.is_damaged {
            lacking.insert(INCOMPLETE, None);
        }
        if is_outdated || in_store.is_damaged {
            lacking.insert(PUT_BACK, Some(Kept::lasting(Vec::new())));
        }
        if is_latest_a_copy {
            // The next commit marks both files as originals.
            lacking.insert(GENERATION, None);
        }
        if !second.is_open() {
            let all = chosen.records.into_iter();
            lacking.extend(all.map(|(key, kept)| (key, Some(kept))));
        }
        Ok(Self {
            first,
            second,
            generation: chosen.generation.unwrap_or(0),
            lacking,
            damage,
            has_shut_grants: is_latest_a_copy,
        })
    }

    /// Tells the user what was found when they were opened.
    pub(super) fn warn(&self, path: &Path) {
        let path = path.display();
        for damage in &self.damage {
            tracing::warn!("the store {path} {damage}");
        }
        if self.has_shut_grants {
            tracing::warn!(
                "the store {path} is a copy, and may lack a revocation, so its grants are shut"
            );
        }
    }

    fn file(&self) -> Option<&File> {
        match &self.first {
            First::File(file) => Some(file),
            First::Missing { .. } => None,
        }
    }

    fn file_mut(&mut self) -> Option<&mut File> {
        match &mut self.first {
            First::File(file) => Some(file),
            First::Missing { .. } => None,
        }
    }

    fn logs(&self) -> impl Iterator<Item = &Log> {
        let first = self.file().map(|file| &file.log);
        first.into_iter().chain(self.second.log())
    }

    /// Whether the store's file was a copy when it was opened.
    pub(super) fn is_a_copy(&self) -> bool {
        self.file().is_some_and(|file| file.copied)
    }

    /// All records, as [`File::read`] gives them. Call it before the first write.
    pub(super) fn read(&mut self) -> Result<Records, Error> {
        let mut all = match &mut self.first {
            First::File(file) => file.read()?,
            First::Missing { .. } => self.second.open()?.records,
        };
        for (key, change) in &self.lacking {
            match change {
                Some(kept) => all.insert(*key, kept.clone()),
                None => all.remove(key),
            };
        }
        Ok(all)
    }

    /// Commits the changes, after adding what the files lack. After an error they have to be opened again,
    /// unless the disk is full. The changes then still have all that the files lack.
    pub(super) fn write(&mut self, changes: &mut LargeMap<Key, Change>) -> io::Result<()> {
        for (key, change) in std::mem::take(&mut self.lacking) {
            changes.entry(key).or_insert(change);
        }
        let is_for_both = |key: &Key| is_decision(key) || [GENERATION, INCOMPLETE].contains(key);
        if changes.keys().any(is_for_both) {
            self.generation = self.generation.saturating_add(1);
            changes.insert(GENERATION, Some(generation_record(self.generation)));
        }
        if let Some(file) = self.file_mut() {
            file.write(changes)?;
        }
        if !changes.contains_key(&GENERATION) {
            return Ok(());
        }
        let decisions = changes.iter().filter(|(key, _)| is_for_both(key));
        let decisions = decisions.map(|(key, change)| (*key, change.clone()));
        self.second.write(decisions.collect())?;
        if self.file().is_none() {
            // No other file would show that this commit is missing.
            self.second.mark_whole()?;
        }
        Ok(())
    }

    /// Commits removals of messages alone. The store's file has room for these.
    pub(super) fn remove_messages(&mut self, removals: &LargeMap<Key, Change>) -> io::Result<()> {
        self.file_mut().map_or(Ok(()), |file| file.write(removals))
    }

    /// The log of the store's own file.
    pub(super) fn log_mut(&mut self) -> Option<&mut Log> {
        self.file_mut().map(|file| &mut file.log)
    }

    /// The same, for reading only. The lock is released.
    pub(super) fn into_log(self) -> Option<Log> {
        match self.first {
            First::File(file) => Some(file.log),
            First::Missing { .. } => None,
        }
    }

    pub(super) fn has(&self, key: &Key) -> bool {
        self.logs().any(|log| log.has(key)) || self.lacking.contains_key(key)
    }

    fn time(&self) -> UnixTime {
        self.file().map_or_else(clock::unix, File::time)
    }

    /// Seconds until a file holds data that was removed, was replaced or has expired.
    pub(super) fn until_stale(&self) -> u64 {
        let now = self.time();
        let each = self.logs().map(|log| log.until_stale(now));
        each.min().unwrap_or(u64::MAX)
    }

    pub(super) fn is_renewal_urgent(&self) -> bool {
        self.logs().any(Log::is_renewal_urgent)
    }

    /// Whether a renewal has left damage out. They then have to be opened again.
    pub(super) fn was_repaired(&self) -> bool {
        self.logs().any(|log| log.was_repaired)
    }

    /// The form that the next renewal gives them.
    pub(super) fn set_form(&mut self, form: Form) {
        if let Some(file) = self.file_mut() {
            file.set_form(form);
        }
        self.second.form = form;
    }

    /// Erases that data.
    pub(super) fn renew(&mut self) -> io::Result<()> {
        let now = self.time();
        if let Some(file) = self.file_mut() {
            file.renew(now)?;
        }
        self.second.renew()
    }

    pub(super) fn close(mut self) {
        let _as_after_a_kill = self.second.mark_whole();
        if let First::File(file) = self.first {
            file.close();
        }
    }
}

/// Adds the changes that make `has` equal to `wanted`.
fn note_lacking(has: &Decisions, wanted: &Decisions, changes: &mut LargeMap<Key, Change>) {
    for key in has.records.keys() {
        if !wanted.records.contains_key(key) {
            changes.insert(*key, None);
        }
    }
    for (key, kept) in &wanted.records {
        let is_same = |old: &Kept| old.bytes == kept.bytes && old.end == kept.end;
        if !has.records.get(key).is_some_and(is_same) {
            changes.insert(*key, Some(kept.clone()));
        }
    }
    if has.generation.is_none() || has.generation != wanted.generation || has.is_damaged {
        // The commit gives it its value.
        changes.insert(GENERATION, None);
    }
}

#[cfg(test)]
mod tests;
