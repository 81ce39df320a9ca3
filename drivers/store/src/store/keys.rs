//! The key file beside the store. It is overwritten in place. Once a key is erased, its data is unreadable, even if
//! the file system has left copies of the store's blocks.

use std::fs;
use std::io;
use std::path::Path;

use tom_host::{beside, is_private};
use zeroize::Zeroizing;

use super::binding::{Binding, Form};
use super::cipher::Cipher;
use super::disk::{self, real::RealFile};
use super::machine;
use super::refusal::{self, refused};
use crate::error::Error;
use crate::lock::Locked;

/// The first bytes of the file.
const MAGIC: &[u8; 16] = b"tom-store-keys-1";
const KEY: usize = 32;
/// Room for two keys: the one in use, and the next one while the records are written again.
const LEN: usize = MAGIC.len() + 2 * KEY;

/// The open key file. Its lock protects the whole store.
pub(super) struct Keys {
    file: disk::File,
    bytes: Zeroizing<[u8; LEN]>,
    binding: Binding,
    /// The form of the file that the next key is for.
    pub(super) form: Form,
    /// Which of the two keys is in use.
    used: usize,
    /// The file began as a key file does, as far as it went.
    pub(super) is_labelled: bool,
}

/// Returns false, and leaves the key as it is, if no change to one byte gives it this id.
fn correct_one_byte(key: &mut [u8; KEY], id: &[u8], binding: &Binding) -> bool {
    for change in 1..=u8::MAX {
        for at in 0..KEY {
            key[at] ^= change;
            if binding.find(key, id).is_some() {
                return true;
            }
            key[at] ^= change;
        }
    }
    false
}

/// Opens or makes the key file in `path`, and takes its lock.
fn open_locked(store: &Path, path: &Path) -> Result<disk::File, Error> {
    let failed = |error: io::Error| refusal::failed(path, &error);
    let mut options = fs::OpenOptions::new();
    options.read(true).write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let is_new = fs::symlink_metadata(path).is_err();
    let file = options.create_new(is_new).open(path);
    let file = match file {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            return Err(Error::StoreInUse(store.into()));
        }
        file => file.map_err(failed)?,
    };
    if is_new {
        tom_host::leave_to_owner(&file, path);
    }
    let lock = Locked::new(file).ok_or_else(|| Error::StoreInUse(store.into()))?;
    if !is_private(&lock.file.metadata().map_err(failed)?) {
        return Err(refusal::open_to_others(path));
    }
    Ok(Box::new(RealFile::Locked(lock)))
}

impl Keys {
    /// Opens the key file of a store, or makes an empty one.
    pub(super) fn open(store: &Path) -> Result<Self, Error> {
        let keys = Self::open_unchecked(store)?;
        if !keys.is_labelled {
            let what = "it does not hold the keys of a store";
            let remedy = "put the right one back, or name another store";
            return Err(refused(&beside(store, ".key"), what, remedy));
        }
        Ok(keys)
    }

    /// The same, whatever the file holds.
    pub(super) fn open_unchecked(store: &Path) -> Result<Self, Error> {
        let path = beside(store, ".key");
        let failed = |error: io::Error| refusal::failed(&path, &error);
        let binding = Binding::of(store).map_err(|error| refusal::failed(store, &error))?;
        let file = match machine::lent() {
            // Only one program runs there.
            Some(_) if disk::exists(&path) => disk::open(&path).map_err(failed)?,
            Some(_) => disk::create(&path).map_err(failed)?,
            None => open_locked(store, &path)?,
        };
        let mut bytes = Zeroizing::new([0; LEN]);
        let len = file.read_at(0, &mut *bytes).map_err(failed)?;
        // A power cut while it was made may leave zeros.
        let label = &bytes[..len.min(MAGIC.len())];
        let is_labelled = MAGIC.starts_with(label) || bytes.iter().all(|byte| *byte == 0);
        bytes[..MAGIC.len()].copy_from_slice(MAGIC);
        Ok(Self {
            file,
            bytes,
            binding,
            form: Form::Locked,
            used: 0,
            is_labelled,
        })
    }

    /// Reads the keys without taking the lock.
    pub(super) fn stored(store: &Path) -> io::Result<Zeroizing<Vec<[u8; KEY]>>> {
        let file = disk::open_to_read(&beside(store, ".key"))?;
        let mut bytes = Zeroizing::new([0; LEN]);
        let len = file.read_at(0, &mut *bytes)?;
        let (keys, _) = bytes.get(MAGIC.len()..len).unwrap_or_default().as_chunks();
        Ok(Zeroizing::new(keys.to_vec()))
    }

    /// The same for the key with this id.
    pub(super) fn peek(store: &Path, id: &[u8]) -> io::Result<Option<Cipher>> {
        let binding = Binding::of(store)?;
        let keys = Self::stored(store)?;
        Ok(keys.iter().find_map(|key| binding.find(key, id)))
    }

    fn both(&self) -> &[[u8; KEY]] {
        self.bytes[MAGIC.len()..].as_chunks().0
    }

    fn key(&mut self, at: usize) -> &mut [u8; KEY] {
        &mut self.bytes[MAGIC.len()..].as_chunks_mut().0[at]
    }

    /// Every cipher that the store may have been written with.
    pub(super) fn ciphers(&self) -> impl Iterator<Item = Cipher> {
        self.both().iter().flat_map(|key| {
            let forms = self.binding.forms().iter();
            forms.map(|form| self.binding.cipher(key, *form))
        })
    }

    /// The key with this id, which is in use from now on.
    pub(super) fn find(&mut self, id: &[u8]) -> Option<Cipher> {
        let mut keys = self.both().iter().enumerate();
        let (at, cipher) = keys.find_map(|(at, key)| Some((at, self.binding.find(key, id)?)))?;
        self.used = at;
        Some(cipher)
    }

    /// Like [`find`](Self::find), also if one byte of the key is wrong. The next write corrects the file.
    pub(super) fn mend(&mut self, id: &[u8]) -> Option<Cipher> {
        if let Some(cipher) = self.find(id) {
            return Some(cipher);
        }
        for at in [0, 1] {
            let key = &mut self.bytes[MAGIC.len()..].as_chunks_mut().0[at];
            if *key != [0; KEY] && correct_one_byte(key, id, &self.binding) {
                return self.find(id);
            }
        }
        None
    }

    /// Adds a key beside the one in use.
    pub(super) fn add(&mut self) -> io::Result<Cipher> {
        let new = Zeroizing::new(machine::random::<KEY>()?);
        let free = 1 - self.used;
        self.key(free).copy_from_slice(&*new);
        self.write()?;
        Ok(self.binding.cipher(&new, self.form))
    }

    /// Whether there is a key besides the one in use.
    pub(super) fn has_other(&mut self) -> bool {
        self.key(1 - self.used).iter().any(|byte| *byte != 0)
    }

    /// Forgets the key that is not in use.
    pub(super) fn forget_other(&mut self) -> io::Result<()> {
        self.key(1 - self.used).fill(0);
        self.write()
    }

    /// All of it lies in one sector, which a disk writes whole or not at all.
    fn write(&mut self) -> io::Result<()> {
        self.file.write_at(0, &*self.bytes)?;
        self.file.sync()
    }
}
