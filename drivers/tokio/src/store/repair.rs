//! Replaces a damaged store with one that has all that can still be read. Spec DRV-37.

use std::fs;
use std::io;
use std::path::Path;

use tom_core::identity::PublicKey;
use tom_host::{beside, is_private};

use super::damage::Damage;
use super::file::replace;
use super::keys::Keys;
use super::log::Salvage;
use super::log::head::{self, Condition, Head};
use super::record::{Kept, Key};

/// The key of a record that says that others are missing. It stays until the decisions are complete again.
pub(super) const INCOMPLETE: Key = [0xfb; 17];

/// `None`: the file is not this identity's store, or has another fault than damage. It is then left alone.
pub(super) fn repair(path: &Path, owner: &PublicKey) -> io::Result<Option<Damage>> {
    let is_own_file = fs::metadata(path).is_ok_and(|about| about.is_file() && is_private(&about));
    if !is_own_file || !beside(path, ".key").exists() {
        return Ok(None);
    }
    let Ok(mut keys) = Keys::open_unchecked(path) else {
        return Ok(None);
    };
    let file = fs::File::open(path)?;
    let found = match Head::examine(&file, owner)? {
        Condition::Whole(head) => behind_whole_head(file, head, &mut keys)?,
        Condition::Damaged => behind_damaged_head(file, &mut keys)?,
        Condition::Unknown => by_any_key(&file, &mut keys)?,
        Condition::Foreign => None,
    };
    let Some((mut salvage, damage)) = found else {
        return Ok(None);
    };
    let mark = damage
        .loses_records()
        .then(|| Ok((INCOMPLETE, Kept::lasting(Vec::new()))));
    let mut all = salvage.log.records().chain(mark);
    replace(path, owner, &mut keys, &mut all)?;
    Ok(Some(damage))
}

type Found = io::Result<Option<(Salvage, Damage)>>;

const fn damage_of(salvage: &Salvage) -> Damage {
    match salvage.lost_bytes {
        0 => Damage::Wrapping,
        bytes => Damage::Bytes(bytes),
    }
}

fn behind_whole_head(file: fs::File, head: Head, keys: &mut Keys) -> Found {
    let has_whole_key = keys.is_labelled && keys.find(&head.key).is_some();
    let Some(cipher) = keys.mend(&head.key) else {
        return Ok(None);
    };
    let salvage = Salvage::read(file, head, cipher)?;
    let damage = damage_of(&salvage);
    let is_damaged = damage.loses_records() || !has_whole_key;
    Ok(is_damaged.then_some((salvage, damage)))
}

fn behind_damaged_head(file: fs::File, keys: &mut Keys) -> Found {
    let damage = match file.metadata()?.len().cmp(&(head::LEN as u64)) {
        std::cmp::Ordering::Less => Damage::Everything,
        std::cmp::Ordering::Equal => Damage::Wrapping,
        std::cmp::Ordering::Greater => return by_any_key(&file, keys),
    };
    let Some(cipher) = keys.ciphers().next() else {
        return Ok(None);
    };
    let empty = Salvage::read(file, Head::default(), cipher)?;
    Ok(Some((empty, damage)))
}

/// Only the head names the key. Without it, a block that opens shows the key, and that the file is a store.
fn by_any_key(file: &fs::File, keys: &mut Keys) -> Found {
    let ciphers: Vec<_> = keys.ciphers().collect();
    for cipher in ciphers {
        let id = cipher.id;
        let salvage = Salvage::read(file.try_clone()?, Head::default(), cipher)?;
        if salvage.has_a_block() {
            // It has to stay in the key file until the new store has taken this one's place.
            keys.find(&id);
            let damage = damage_of(&salvage);
            return Ok(Some((salvage, damage)));
        }
    }
    Ok(None)
}
