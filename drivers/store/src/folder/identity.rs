//! The identity file of a locked folder: `tom-identity-locked-2 ADDRESS KEY-ID SALT SEALED`, in one line.
//!
//! `SEALED` holds the folder's key and the text of the plain file. So one rename locks or unlocks a folder, or changes
//! its passphrase.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use tom_core::crypto::Key;
use tom_engine::api::Hex;
use tom_host::Identity;
use zeroize::Zeroizing;

use super::keys::{KeyId, Keys};
use crate::Address;
use crate::flavour::ROUTER;
use crate::store::cipher::Cipher;

pub(super) const FILE: &str = "identity";
const MAGIC: &str = "tom-identity-locked-";
const VERSION: u8 = 2;
/// No more than this is read from the file.
const MAX_LEN: usize = 4 << 10;

/// What makes a passphrase give another key for each folder.
pub type Salt = [u8; 16];

/// The key that a passphrase gives with a salt.
#[derive(Debug)]
#[non_exhaustive]
pub struct PassphraseKey {
    salt: Salt,
    key: Key,
}

impl PassphraseKey {
    /// The caller has derived `key` with `salt`.
    #[must_use]
    pub fn new(salt: Salt, key: &[u8; 32]) -> Self {
        Self {
            salt,
            key: Key::new(*key),
        }
    }
}

/// What the passphrase opens.
pub(super) struct Secrets {
    pub(super) folder_key: Key,
    /// The identity's file as it is without a lock.
    pub(super) text: Zeroizing<String>,
    pub(super) identity: Identity,
}

impl Secrets {
    /// `None`: the text is no identity.
    pub(super) fn new(folder_key: Key, text: &str) -> Option<Self> {
        Some(Self {
            folder_key,
            identity: Identity::parse(text)?,
            text: Zeroizing::new(text.into()),
        })
    }

    pub(super) fn keys(&self) -> Keys {
        Keys::derive(&self.folder_key, self.identity.clone())
    }
}

/// The identity file of a locked folder.
#[derive(Debug)]
#[non_exhaustive]
pub struct LockedIdentity {
    pub(super) version: u8,
    address: Address,
    key_id: KeyId,
    salt: Salt,
    sealed: Vec<u8>,
}

fn unhex(word: &str) -> Option<Vec<u8>> {
    word.parse().ok().map(|Hex(bytes)| bytes)
}

fn lacks_key() -> io::Error {
    io::Error::other("its folder is locked, and this program has not been given the passphrase")
}

impl LockedIdentity {
    /// That of a data folder; `None` if the folder is not locked.
    ///
    /// # Errors
    /// The file cannot be read, or is locked and damaged.
    pub fn of(dir: &Path) -> io::Result<Option<Self>> {
        Self::read(&dir.join(FILE))
    }

    pub(super) fn read(path: &Path) -> io::Result<Option<Self>> {
        if ROUTER || !path.is_file() {
            return Ok(None);
        }
        // It may be a plain identity, of which a buffer that grows would leave copies.
        let mut bytes = Zeroizing::new(Vec::with_capacity(2 * MAX_LEN));
        let file = File::open(path)?;
        file.take(MAX_LEN as u64).read_to_end(&mut bytes)?;
        let Some(rest) = bytes.strip_prefix(MAGIC.as_bytes()) else {
            return Ok(None);
        };
        let locked = str::from_utf8(rest).ok().and_then(Self::parse);
        let what = "the folder's locked identity is damaged";
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, what);
        locked.map(Some).ok_or_else(damaged)
    }

    fn parse(text: &str) -> Option<Self> {
        let mut words = text.split_whitespace();
        let locked = Self {
            version: words.next()?.parse().ok().filter(|it| *it <= VERSION)?,
            address: words.next()?.parse().ok()?,
            key_id: unhex(words.next()?)?.try_into().ok()?,
            salt: unhex(words.next()?)?.try_into().ok()?,
            sealed: unhex(words.next()?)?,
        };
        words.next().is_none().then_some(locked)
    }

    /// The part that is not encrypted. It is the associated data of the rest.
    fn head(&self) -> String {
        let key_id = Hex(self.key_id.into());
        let salt = Hex(self.salt.into());
        format!("{MAGIC}{} {} {key_id} {salt}", self.version, self.address)
    }

    /// The text of the file that holds these secrets.
    pub(super) fn seal(secrets: &Secrets, passphrase: &PassphraseKey) -> io::Result<String> {
        Self::seal_as(VERSION, secrets, passphrase)
    }

    pub(super) fn seal_as(
        version: u8,
        secrets: &Secrets,
        passphrase: &PassphraseKey,
    ) -> io::Result<String> {
        let mut locked = Self {
            version,
            address: secrets.identity.address(),
            key_id: secrets.keys().id(),
            salt: passphrase.salt,
            sealed: Vec::new(),
        };
        let head = locked.head();
        let parts = [secrets.folder_key.as_bytes(), secrets.text.as_bytes()];
        let plain = Zeroizing::new(parts.concat());
        let cipher = Cipher::new(passphrase.key.as_bytes());
        cipher.seal(head.as_bytes(), &plain, &mut locked.sealed)?;
        Ok(format!("{head} {}\n", Hex(locked.sealed)))
    }

    pub(super) fn unseal(&self, passphrase: &PassphraseKey) -> Option<Secrets> {
        let cipher = Cipher::new(passphrase.key.as_bytes());
        let plain = Zeroizing::new(cipher.open(self.head().as_bytes(), &self.sealed)?);
        let (folder_key, text) = plain.split_first_chunk()?;
        Secrets::new(Key::new(*folder_key), str::from_utf8(text).ok()?)
    }

    /// The address, which needs no passphrase.
    #[must_use]
    pub const fn address(&self) -> Address {
        self.address
    }

    /// The salt for the passphrase's key.
    #[must_use]
    pub const fn salt(&self) -> Salt {
        self.salt
    }

    /// Lets this process use the whole folder from now on. Returns the text of the plain identity file, or `None` if
    /// the passphrase is wrong.
    #[must_use]
    pub fn open(&self, passphrase: &PassphraseKey) -> Option<Zeroizing<String>> {
        let secrets = self.unseal(passphrase)?;
        secrets.keys().keep();
        Some(secrets.text)
    }

    /// Lets this process use all but identity and store from now on. Returns false if it is the wrong key.
    #[must_use]
    pub fn open_files(&self, files_key: &[u8; 32]) -> bool {
        let keys = Keys {
            files: Key::new(*files_key),
            node: None,
        };
        let fits = keys.id() == self.key_id;
        if fits {
            keys.keep();
        }
        fits
    }

    /// The key for [`open_files`](Self::open_files).
    ///
    /// # Errors
    /// This process has not opened the folder.
    pub fn files_key(&self) -> io::Result<Key> {
        Ok(Keys::find(&self.key_id).ok_or_else(lacks_key)?.files)
    }

    /// The identity, if this process has [opened](Self::open) the folder.
    #[must_use]
    pub fn identity(&self) -> Option<Identity> {
        Some(Keys::find(&self.key_id)?.node?.identity)
    }

    pub(super) fn store_secret(&self) -> io::Result<Key> {
        let node = Keys::find(&self.key_id).and_then(|keys| keys.node);
        Ok(node.ok_or_else(lacks_key)?.store)
    }
}
