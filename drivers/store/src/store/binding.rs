//! The store of a locked folder. Its files keep their formats, but each cipher also depends on a secret of the folder.
//!
//! So locking is a renewal: it is as safe against a power cut, and no key that was ever on the disk opens later
//! records.

use std::io;
use std::path::{Path, PathBuf};

use tom_core::crypto::{Key, Suite, Tom1};
use tom_core::identity::PublicKey;
use tom_engine::sorted::LargeMap;

use super::cipher::Cipher;
use super::decisions::SecondCopy;
use super::disk;
use super::files::{Files, Location, PUT_BACK};
use super::keys::Keys;
use super::log::aside;
use super::log::head::{Condition, Head};
use super::machine;
use super::record::Kept;
use super::refusal::failed;
use super::upgrade;
use crate::error::Error;
use crate::flavour::ROUTER;

/// Whether a file needs its folder's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Plain,
    Locked,
}

/// How the keys of one store become ciphers.
pub(super) struct Binding {
    /// `None`: the folder is not locked.
    secret: Option<Key>,
}

impl Binding {
    /// Fails if the store's folder is locked, and this process has not opened it.
    pub(super) fn of(store: &Path) -> io::Result<Self> {
        let secret = match machine::lent() {
            Some(machine) => machine.secret(),
            None => crate::folder::store_secret(store)?,
        };
        Ok(Self { secret })
    }

    /// The cipher of a file in this form. A folder that is not locked has only one.
    pub(super) fn cipher(&self, key: &[u8; 32], form: Form) -> Cipher {
        match &self.secret {
            Some(secret) if form == Form::Locked && !ROUTER => {
                let bound = Key::new(Tom1::hmac(secret.as_bytes(), &[key]));
                Cipher::new(bound.as_bytes())
            }
            Some(_) | None => Cipher::new(key),
        }
    }

    /// The forms that a file may have. Anybody can write a plain one into a locked folder. Spec DRV-42.
    pub(super) fn forms(&self) -> &'static [Form] {
        if self.secret.is_none() || ROUTER {
            &[Form::Plain]
        } else if crate::folder::is_converting() {
            &[Form::Locked, Form::Plain]
        } else {
            &[Form::Locked]
        }
    }

    /// The cipher of this key that has this id.
    pub(super) fn find(&self, key: &[u8; 32], id: &[u8]) -> Option<Cipher> {
        let mut ciphers = self.forms().iter().map(|form| self.cipher(key, *form));
        ciphers.find(|cipher| cipher.id == id)
    }
}

/// Whether both files are missing or have this form, and no renewal has left a file behind. A node may be running.
pub(crate) fn has_form(store: &Path, owner: &PublicKey, form: Form) -> bool {
    let Ok(binding) = Binding::of(store) else {
        return false;
    };
    let is_under = |path: &Path, keys: &[[u8; 32]]| {
        let condition = disk::open_to_read(path).and_then(|file| Head::examine(&file, owner));
        let fits = match condition {
            Ok(Condition::Whole(head)) => {
                let mut ciphers = keys.iter().map(|key| binding.cipher(key, form));
                ciphers.any(|cipher| cipher.id == head.key)
            }
            Ok(Condition::Damaged | Condition::Foreign | Condition::Unknown) => false,
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        };
        fits && !disk::exists(&aside(path))
    };
    let second = SecondCopy::beside(store, owner);
    is_under(store, &Keys::stored(store).unwrap_or_default())
        && is_under(second.path(), &[*owner.as_bytes()])
}

/// Those of the two files that are not bound to their folder's secret.
pub(crate) fn plain_files(store: &Path, owner: &PublicKey) -> Vec<PathBuf> {
    let mut keys = Keys::stored(store).unwrap_or_default();
    keys.push(*owner.as_bytes());
    let is_plain = |file: disk::File| {
        Head::read(&file).is_ok_and(|head| keys.iter().any(|key| Cipher::id_of(key) == head.key))
    };
    let mut paths = vec![
        store.to_owned(),
        SecondCopy::beside(store, owner).path().into(),
    ];
    paths.retain(|path| upgrade::is_database(path) || disk::open_to_read(path).is_ok_and(is_plain));
    paths
}

/// Writes the store of a locked folder anew in this form.
pub(crate) fn convert(store: &Path, owner: &PublicKey, form: Form) -> Result<(), Error> {
    if has_form(store, owner, form) {
        return Ok(());
    }
    let location = Location::as_found(store, *owner);
    let mut files = Files::open(&location)?;
    files.warn(store);
    let mut changes = LargeMap::new();
    if files.is_a_copy() {
        // Opening has made it the original, but the next node must still know.
        changes.insert(PUT_BACK, Some(Kept::lasting(Vec::new())));
    }
    files.set_form(form);
    let renewed = files.write(&mut changes).and_then(|()| files.renew());
    renewed.map_err(|error| failed(store, &error))?;
    for path in [store, SecondCopy::beside(store, owner).path()] {
        let _usually_absent = disk::remove(&aside(path));
    }
    files.close();
    Ok(())
}
