//! The files of a data folder, which may be locked. Spec: driver, "A locked folder".
//!
//! Whoever reads or writes one of [`SEALED_FILES`] does so through this module, and need not know whether the folder
//! is locked. Without the folder's key that fails, so nothing is written in the clear by mistake.
//!
//! It is public only for the command, and may change in any release.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | reading and writing a file |
//! | `sealed.rs` | the form of an encrypted file |
//! | `identity.rs` | the identity file of a locked folder, which holds its key |
//! | `keys.rs` | the keys that this process has been given |
//! | `locking.rs` | locking a folder, changing its passphrase, and undoing the lock |
//! | `turn.rs` | one writer at a time |
//! | `upgrade.rs` | converts the lock of an earlier release |

mod identity;
mod keys;
mod locking;
mod sealed;
mod turn;
mod upgrade;

use std::borrow::Cow;
use std::path::Path;
use std::{fs, io};

use tom_core::crypto::Key;
use tom_host::Identity;

use crate::flavour::ROUTER;
pub use identity::{LockedIdentity, PassphraseKey, Salt};
pub(crate) use locking::is_converting;
pub use locking::{
    LockError, change_passphrase, check, foreign_files, import, lock, lock_restored, to_import,
    undo, verify,
};
pub use turn::{Turn, take_turn};
pub use upgrade::upgrade_lock;

/// The files besides identity and store that hold the user's text, or say whom the user knows.
pub const SEALED_FILES: [&str; 9] = [
    "config.toml",
    "guests",
    "history",
    "names",
    "options.json",
    "peers",
    "radio-guests",
    "seeds",
    "shown",
];

/// Reads one of [`SEALED_FILES`], and decrypts it if its folder is locked.
///
/// # Errors
/// Any I/O error. The file is damaged or has lines that were added in the clear, or this process lacks its key.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    let bytes = fs::read(path)?;
    if ROUTER {
        return Ok(bytes);
    }
    let is_plain = sealed::is_plain(&bytes);
    let locked = match lock_of(path) {
        Ok(Some(locked)) => locked,
        // Whatever needs an unreadable identity says so itself.
        Err(error) if !is_plain || error.kind() == io::ErrorKind::InvalidData => return Err(error),
        Ok(None) | Err(_) if is_plain => return Ok(bytes),
        Ok(None) | Err(_) => {
            let what =
                "it is encrypted, and the identity beside it is not the one that has its key";
            return Err(io::Error::other(what));
        }
    };
    if !sealed::is_sealed(&bytes) && !is_converting() {
        return Err(io::Error::other(format!("it {}", locking::IN_THE_CLEAR)));
    }
    sealed::open(&locked.files_key()?, path, &bytes)
}

/// The same for text, as editors save it.
///
/// # Errors
/// As for [`read`], and if it is neither UTF-8 nor UTF-16.
pub fn read_to_string(path: &Path) -> io::Result<String> {
    Ok(tom_host::text::decode(&read(path)?)?)
}

/// Replaces a file's contents atomically.
///
/// # Errors
/// Any I/O error, or as for [`encode`]. The file then keeps its old contents.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    if ROUTER {
        return tom_host::replace(path, text);
    }
    tom_host::replace(path, &encode(path, text)?)
}

/// What to write or append to a file, so that [`read`] gives this text.
///
/// # Errors
/// The folder is locked, and this process lacks its key.
pub fn encode<'a>(path: &Path, text: &'a str) -> io::Result<Cow<'a, str>> {
    match lock_of(path)? {
        Some(locked) => sealed::seal(&locked.files_key()?, path, text.as_bytes()).map(Cow::Owned),
        None => Ok(Cow::Borrowed(text)),
    }
}

/// The identity in this file, if it is locked and this process has opened it.
#[must_use]
pub fn opened_identity(path: &Path) -> Option<Identity> {
    if ROUTER {
        return None;
    }
    LockedIdentity::read(path).ok()??.identity()
}

/// The secret to which the keys of this store are bound, if its folder is locked.
pub(crate) fn store_secret(store: &Path) -> io::Result<Option<Key>> {
    let locked = lock_of(store)?;
    locked.map(|locked| locked.store_secret()).transpose()
}

/// The identity beside a file, if that is locked.
fn lock_of(file: &Path) -> io::Result<Option<LockedIdentity>> {
    LockedIdentity::read(&file.with_file_name(identity::FILE))
}
