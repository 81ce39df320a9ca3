//! Replaces a damaged store with one that has all that can still be read. Spec DRV-37, DRV-51.

use std::io;
use std::path::Path;

use tom_core::identity::PublicKey;
use tom_host::beside;

use super::damage::Damage;
use super::disk;
use super::file::{File, patiently, replace};
use super::keys::Keys;
use super::log::head::{self, Condition, Head};
use super::log::{Salvage, aside};
use super::original::{is_same_file, mark_of};
use super::record::{Kept, Key};
use super::refusal::failed;
use crate::error::Error;

/// The key of a record that says that others are missing. It stays until the decisions are complete again.
pub(super) const INCOMPLETE: Key = [0xfb; 17];

/// What a repair has come to.
pub(super) struct Repaired {
    pub(super) damage: Damage,
    /// The damaged file, open, if the disk has no room for a new one.
    pub(super) in_place: Option<File>,
}

fn incomplete() -> io::Result<(Key, Kept)> {
    Ok((INCOMPLETE, Kept::lasting(Vec::new())))
}

/// Whether there has been a store: its key is left. A first start that was interrupted leaves a new file too.
pub(super) fn is_gone(path: &Path) -> bool {
    let has_key = || Keys::stored(path).is_ok_and(|keys| keys.iter().any(|key| *key != [0; 32]));
    disk::is_missing(path) && disk::is_missing(&aside(path)) && has_key()
}

/// Puts an empty store in the place of one that [is gone](is_gone).
pub(super) fn replace_if_gone(path: &Path, owner: &PublicKey) -> Result<Option<Damage>, Error> {
    if !is_gone(path) {
        return Ok(None);
    }
    let mut keys = patiently(|| Keys::open(path))?;
    // Another process may have been making it.
    if !is_gone(path) {
        return Ok(None);
    }
    let replaced = replace(path, owner, &mut keys, &mut std::iter::once(incomplete()));
    let made = replaced.and_then(|log| File::new(path, owner, keys, log, false));
    made.map_err(|error| failed(path, &error))?;
    Ok(Some(Damage::Missing))
}

/// `None`: the file is not this identity's store, or has another fault than damage. It is then left alone.
pub(super) fn repair(path: &Path, owner: &PublicKey) -> io::Result<Option<Repaired>> {
    let is_own_file = disk::about(path).is_ok_and(|about| about.is_file && about.is_private);
    if !is_own_file || !disk::exists(&beside(path, ".key")) {
        return Ok(None);
    }
    let Ok(mut keys) = Keys::open_unchecked(path) else {
        return Ok(None);
    };
    let file = disk::open(path)?;
    let found = match Head::examine(&file, owner)? {
        Condition::Whole(head) => behind_whole_head(file, head, &mut keys)?,
        Condition::Damaged => behind_damaged_head(path, file, &mut keys)?,
        Condition::Unknown => by_any_key(path, &mut keys)?,
        Condition::Foreign => None,
    };
    let Some((mut salvage, damage)) = found else {
        return Ok(None);
    };
    let mark = damage.loses_records().then(incomplete);
    let replaced = replace(
        path,
        owner,
        &mut keys,
        &mut salvage.log.records().chain(mark),
    );
    let is_key_known = salvage.has_a_block() || salvage.log.head.owner == *owner.as_bytes();
    let in_place = match replaced {
        Ok(_) => None,
        Err(error) if disk::is_full(&error) && is_key_known => {
            Some(resume(path, owner, keys, salvage)?)
        }
        Err(error) => return Err(error),
    };
    Ok(Some(Repaired { damage, in_place }))
}

/// Opens the damaged file itself, so that what is intact can be read and removed.
fn resume(path: &Path, owner: &PublicKey, keys: Keys, mut salvage: Salvage) -> io::Result<File> {
    let mark = mark_of(path)?;
    if salvage.log.head.owner != *owner.as_bytes() {
        salvage.restore_head(owner, mark)?;
    }
    let copied = !is_same_file(salvage.log.head.file, mark);
    File::new(path, owner, keys, salvage.resume()?, copied)
}

type Found = io::Result<Option<(Salvage, Damage)>>;

const fn damage_of(salvage: &Salvage) -> Damage {
    match salvage.lost_bytes {
        0 => Damage::Wrapping,
        bytes => Damage::Bytes(bytes),
    }
}

fn behind_whole_head(file: disk::File, head: Head, keys: &mut Keys) -> Found {
    let has_whole_key = keys.is_labelled && keys.find(&head.key).is_some();
    let Some(cipher) = keys.mend(&head.key) else {
        return Ok(None);
    };
    let salvage = Salvage::read(file, head, cipher)?;
    let damage = damage_of(&salvage);
    let is_damaged = damage.loses_records() || !has_whole_key;
    Ok(is_damaged.then_some((salvage, damage)))
}

fn behind_damaged_head(path: &Path, file: disk::File, keys: &mut Keys) -> Found {
    let damage = match file.len()?.cmp(&(head::LEN as u64)) {
        std::cmp::Ordering::Less => Damage::Everything,
        std::cmp::Ordering::Equal => Damage::Wrapping,
        std::cmp::Ordering::Greater => return by_any_key(path, keys),
    };
    let Some(cipher) = keys.ciphers().next() else {
        return Ok(None);
    };
    let empty = Salvage::read(file, Head::default(), cipher)?;
    Ok(Some((empty, damage)))
}

/// Only the head names the key. Without it, a block that opens shows the key, and that the file is a store.
fn by_any_key(path: &Path, keys: &mut Keys) -> Found {
    let ciphers: Vec<_> = keys.ciphers().collect();
    for cipher in ciphers {
        let id = cipher.id;
        let salvage = Salvage::read(disk::open(path)?, Head::default(), cipher)?;
        if salvage.has_a_block() {
            // It has to stay in the key file until the new store has taken this one's place.
            keys.find(&id);
            let damage = damage_of(&salvage);
            return Ok(Some((salvage, damage)));
        }
    }
    Ok(None)
}
