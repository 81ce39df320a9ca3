//! The store's file: a log with the encrypted records of one identity, and its keys beside it.
//!
//! Removed data stays in the log. So the live records are periodically copied to a new file under a new
//! key. That file replaces the old one, and then the old key is overwritten. Each file names its key. After a
//! crash at any point, one file is whole and its key exists.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;
use tom_host::beside;

use super::binding::Form;
use super::cipher::Cipher;
use super::clock::{self, Confirmed};
use super::disk;
use super::keys::Keys;
use super::log::head::{self, Head, VERSION};
use super::log::{self, Log, Salvage};
use super::machine;
use super::original::{is_same_file, mark_of};
use super::record::{Change, Kept, Key};
use super::refusal::{no_key, of_other_identity, open_to_others, refused, unreadable};
use crate::error::Error;

/// How long to wait for another process to release the file.
const PATIENCE: Duration = Duration::from_secs(5);
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// An open store file.
pub(super) struct File {
    path: PathBuf,
    owner: PublicKey,
    keys: Keys,
    pub(super) log: Log,
    /// What the clock's record says.
    confirmed: Confirmed,
    /// The directory entry is durable, and all other keys are erased.
    settled: bool,
    /// It was a copy when it was opened.
    pub(super) copied: bool,
}

impl File {
    /// Opens or creates the store of `owner`.
    pub(super) fn open_or_make(path: &Path, owner: &PublicKey) -> Result<Self, Error> {
        let path = &resolve(path);
        let is_there = || !disk::is_missing(path);
        if is_there() {
            return Self::open(path, owner);
        }
        let failed = |error: io::Error| {
            refused(
                path,
                format!("it cannot be written ({error})"),
                tom_host::remedy(&error),
            )
        };
        disk::make_dir_of(path).map_err(failed)?;
        let mut keys = patiently(|| Keys::open(path))?;
        // If two processes start at once, one creates the store and the other opens it.
        if is_there() {
            drop(keys);
            return Self::open(path, owner);
        }
        let log = replace(path, owner, &mut keys, &mut std::iter::empty()).map_err(failed)?;
        Self::new(path, owner, keys, log, false).map_err(failed)
    }

    /// Opens the store of `owner`.
    pub(super) fn open(path: &Path, owner: &PublicKey) -> Result<Self, Error> {
        patiently(|| Self::try_open(path, owner))
    }

    fn try_open(path: &Path, owner: &PublicKey) -> Result<Self, Error> {
        // Create nothing beside a file that is not a store.
        if !disk::exists(&beside(path, ".key")) {
            open_log(path, owner)?;
            return Err(no_key(path));
        }
        let mut keys = Keys::open(path)?;
        let failed = |error: io::Error| unreadable(path, &error);
        repeat_lost_rename(path, &mut keys).map_err(failed)?;
        let (file, head) = open_log(path, owner)?;
        let copied = !is_same_file(head.file, mark_of(path).map_err(failed)?);
        let cipher = keys.find(&head.key).ok_or_else(|| no_key(path))?;
        Log::open(file, head, cipher)
            .and_then(|log| Self::new(path, owner, keys, log, copied))
            .map_err(failed)
    }

    /// Makes a log that has just been opened or put in place durable, and the original.
    pub(super) fn new(
        path: &Path,
        owner: &PublicKey,
        keys: Keys,
        mut log: Log,
        copied: bool,
    ) -> io::Result<Self> {
        let mut confirmed = Confirmed::default();
        for key in [clock::KEY, clock::UNCONFIRMED] {
            confirmed.note(key, log.get(&key)?.as_ref());
        }
        let mut file = Self {
            path: path.into(),
            owner: *owner,
            keys,
            confirmed,
            log,
            settled: false,
            copied,
        };
        file.settle()?;
        Ok(file)
    }

    /// Rewrites the records that have not expired by `now` under a new key. This erases removed data and compacts the
    /// file. After an error the file is unchanged.
    pub(super) fn renew(&mut self, now: UnixTime) -> io::Result<()> {
        self.settle()?;
        self.check_place()?;
        let cipher = add_key(&self.path, &mut self.keys)?;
        let left = |key, kept: Kept| kept.left_at(key, now);
        self.log.renew(&self.path, &self.owner, cipher, left)?;
        self.settled = false;
        self.settle()
    }

    /// A renewal must replace no other file. It does bring back one that was deleted beside its key.
    fn check_place(&self) -> io::Result<()> {
        match mark_of(&self.path) {
            Ok(mark) if is_same_file(self.log.head.file, mark) => Ok(()),
            Ok(_) => Err(io::Error::other("another file has taken its place")),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Keys::peek(&self.path, &self.log.head.key)?.ok_or(error)?;
                let path = self.path.display();
                tracing::warn!("the store {path} was deleted while in use, and is written anew");
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    /// The form that the next renewal gives it.
    pub(super) const fn set_form(&mut self, form: Form) {
        self.keys.form = form;
    }

    /// Completes [`replace`]. Nothing is written before that is done: the directory may still name the old file after
    /// a power cut.
    fn settle(&mut self) -> io::Result<()> {
        if self.settled {
            return Ok(());
        }
        disk::sync_dir(&self.path)?;
        self.keys.find(&self.log.head.key);
        if self.keys.has_other() {
            self.log.sync()?;
            self.keys.forget_other()?;
        }
        // Some file systems give a renamed file another inode, or the time of the one it replaced.
        self.log.update_head(mark_of(&self.path)?)?;
        self.settled = true;
        Ok(())
    }

    /// From now on, damage to the last commit does not pass for a power cut.
    pub(super) fn close(mut self) {
        let _as_after_a_kill = self.log.update_head(self.log.head.file);
    }

    /// What time it certainly is for the records, by their own clock.
    pub(super) fn time(&self) -> UnixTime {
        self.confirmed.now()
    }

    /// All records, as [`heads`] gives them.
    pub(super) fn read(&mut self) -> Result<LargeMap<Key, Kept>, Error> {
        heads(&mut self.log).map_err(|error| unreadable(&self.path, &error))
    }

    /// Commits the changes atomically.
    pub(super) fn write(&mut self, changes: &LargeMap<Key, Change>) -> io::Result<()> {
        self.settle()?;
        self.log.commit(changes)?;
        for key in [clock::KEY, clock::UNCONFIRMED] {
            self.confirmed
                .note(key, changes.get(&key).and_then(Option::as_ref));
        }
        Ok(())
    }
}

/// All records by key. Of those that may be too many to fit in memory, only the head.
pub(super) fn heads(log: &mut Log) -> io::Result<LargeMap<Key, Kept>> {
    let shorten = |(key, mut kept): (Key, Kept)| {
        if StoreKey(key).is_spooled() {
            kept.bytes = Vec::from_iter(kept.bytes.iter().take(StoreKey::SPOOLED_HEAD).copied());
        }
        (key, kept)
    };
    log.records().map(|record| record.map(shorten)).collect()
}

/// The log of a whole store, for reading only.
pub(super) fn peek(path: &Path, owner: &PublicKey) -> Option<Log> {
    let path = &resolve(path);
    let (file, head) = open_log(path, owner).ok()?;
    let cipher = Keys::peek(path, &head.key).ok()??;
    let salvage = Salvage::read(file, head, cipher).ok()?;
    (salvage.lost_bytes == 0).then_some(salvage.log)
}

/// What is replaced is a symlink's target, not the symlink.
pub(super) fn resolve(path: &Path) -> PathBuf {
    let is_symlink = machine::lent().is_none() && path.is_symlink();
    let target = is_symlink.then(|| fs::canonicalize(path).ok());
    target.flatten().unwrap_or_else(|| path.into())
}

/// Replaces the store with a new file that holds these records under a new key.
pub(super) fn replace(
    path: &Path,
    owner: &PublicKey,
    keys: &mut Keys,
    all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
) -> io::Result<Log> {
    Log::replace(path, owner, add_key(path, keys)?, all)
}

fn add_key(path: &Path, keys: &mut Keys) -> io::Result<Cipher> {
    let cipher = keys.add()?;
    // The key file may be new, and has to be there before a store that needs it.
    disk::sync_dir(path)?;
    Ok(cipher)
}

/// Where a directory cannot be synced, a power cut may undo a rename although the old key is erased.
pub(super) fn repeat_lost_rename(path: &Path, keys: &mut Keys) -> io::Result<()> {
    let mut has_key = |path: &Path| {
        let head = Head::read(&disk::open_to_read(path).ok()?).ok()?;
        (head.version <= VERSION).then(|| keys.find(&head.key).is_some())
    };
    let new = log::aside(path);
    if has_key(&new) == Some(true) && has_key(path) == Some(false) {
        disk::rename(&new, path)?;
    }
    Ok(())
}

/// Waits briefly for another process to release the lock.
pub(super) fn patiently<T>(mut attempt: impl FnMut() -> Result<T, Error>) -> Result<T, Error> {
    let mut waited = Duration::ZERO;
    loop {
        match attempt() {
            Err(Error::StoreInUse(_)) if waited < PATIENCE => {
                std::thread::sleep(LOOK_AGAIN);
                waited += LOOK_AGAIN;
            }
            done => return done,
        }
    }
}

/// Refuses a file that others may read.
pub(super) fn check_privacy(path: &Path) -> Result<(), Error> {
    let failed = |error: io::Error| unreadable(path, &error);
    if !disk::about(path).map_err(failed)?.is_private {
        return Err(open_to_others(path));
    }
    Ok(())
}

/// Refuses a file that is not this identity's store.
pub(super) fn open_log(path: &Path, owner: &PublicKey) -> Result<(disk::File, Head), Error> {
    let failed = |error: io::Error| unreadable(path, &error);
    check_privacy(path)?;
    let file = disk::open(path).map_err(failed)?;
    let mut magic = [0; head::MAGIC.len()];
    if disk::is_file(path) {
        file.read_at(0, &mut magic).map_err(failed)?;
    }
    if magic != *head::MAGIC {
        return Err(refused(
            path,
            "it is no store of a node",
            "name another file",
        ));
    }
    let head = Head::read(&file).map_err(failed)?;
    check_head(path, &head, owner)?;
    Ok((file, head))
}

/// Refuses a later layout, and the store of another identity.
pub(super) fn check_head(path: &Path, head: &Head, owner: &PublicKey) -> Result<(), Error> {
    if head.version > VERSION {
        let what = format!(
            "a newer version of this program wrote it (layout {})",
            head.version
        );
        return Err(refused(
            path,
            what,
            "update this program, or name another file",
        ));
    }
    if head.owner != *owner.as_bytes() {
        return Err(of_other_identity(path));
    }
    Ok(())
}

#[cfg(test)]
mod tests;
