//! Locks a folder, changes its passphrase, and undoes the lock. Spec DRV-41.
//!
//! The identity is locked first and unlocked last, and each file is readable in both of its forms. So a power cut
//! leaves a folder that is not locked at all, or a locked one whose remaining files [`import`] encrypts.

use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use tom_core::crypto::Key;
use tom_host::{Identity, beside, random};
use zeroize::Zeroizing;

use super::identity::{FILE as IDENTITY, LockedIdentity, PassphraseKey, Secrets};
use super::{SEALED_FILES, sealed, upgrade};
use crate::lock::{IdentityLock, Locked};
use crate::store::binding::{self, Form};
use crate::store::disk::real as disk;
use crate::{Address, Error};

const SETTINGS: &str = "config.toml";
const STORE: &str = "store";
const STORE_FILES: [&str; 3] = [STORE, "store.key", "store.decisions"];
const HISTORY_LOCK: &str = "history.lock";
/// The token of a node that was killed.
const API_TOKEN: &str = "api.json";
/// These hold no secret and no text, and name nobody.
const HARMLESS_FILES: [&str; 11] = [
    "airtime",
    "control",
    "dht",
    HISTORY_LOCK,
    "history.off",
    "identity.lock",
    "invited",
    "key",
    "other-port",
    "port",
    super::turn::LOCK_FILE,
];
/// The folders that locking cannot cover, and what is in them.
const UNCOVERED_FOLDERS: [(&str, &str); 2] = [
    ("piped", "copies of what was sent or received through pipes"),
    ("programs", "the identities of other programs"),
];
/// A temporary file has its target's name, a dot, and so many random hexadecimal digits.
const TEMPORARY_DIGITS: usize = 16;

pub(super) const IN_THE_CLEAR: &str = "was written without the passphrase of its locked folder. If that was you, or \
    if `tom lock` was interrupted, look at it and run `tom lock --import`";

thread_local! {
    /// Files and stores are opened by their paths alone, so this cannot be passed to them.
    static IS_CONVERTING: Cell<bool> = const { Cell::new(false) };
}

/// Only then does anything count that a locked folder holds in the clear. Spec DRV-42.
pub(crate) fn is_converting() -> bool {
    IS_CONVERTING.get()
}

/// Why a folder's lock cannot be changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LockError {
    /// Nothing has changed.
    #[error("the passphrase is wrong, or the folder's identity is damaged")]
    WrongPassphrase,
    /// Nothing has changed.
    #[error("a node or `tom ui` uses the files in {}; end it first, for example with `tom stop`", .0.display())]
    InUse(PathBuf),
    /// Nothing has changed.
    #[error("{} {why}", path.display())]
    Refused {
        /// What is in the way.
        path: PathBuf,
        /// Why, and what to do.
        why: String,
    },
    /// A file cannot be read or written.
    #[error("cannot use {}: {source}; {}", path.display(), tom_host::remedy(source))]
    File {
        /// The file.
        path: PathBuf,
        /// The system's reason.
        source: io::Error,
    },
    /// The identity or the store is unusable.
    #[error(transparent)]
    Node(#[from] Error),
}

fn failed(path: &Path) -> impl Fn(io::Error) -> LockError {
    move |source| LockError::File {
        path: path.into(),
        source,
    }
}

fn refused(path: &Path, why: impl Into<String>) -> LockError {
    LockError::Refused {
        path: path.into(),
        why: why.into(),
    }
}

/// No node and no window uses the folder until this is dropped.
struct Exclusive {
    _identity: IdentityLock,
    _history: Option<Locked>,
}

impl Exclusive {
    fn take(dir: &Path) -> Result<Self, LockError> {
        let in_use = || LockError::InUse(dir.into());
        let identity = IdentityLock::take(&dir.join(IDENTITY)).ok_or_else(in_use)?;
        let history = match disk::open(&dir.join(HISTORY_LOCK)) {
            Ok(file) => Some(Locked::new(file).ok_or_else(in_use)?),
            Err(_) => None,
        };
        Ok(Self {
            _identity: identity,
            _history: history,
        })
    }
}

/// Fails if [`lock`] would refuse the folder, so that nobody types a passphrase in vain.
///
/// # Errors
/// The folder is in use, or holds something that would stay readable.
pub fn check(dir: &Path) -> Result<(), LockError> {
    Exclusive::take(dir)?;
    for (name, contents) in UNCOVERED_FOLDERS {
        let path = dir.join(name);
        if holds_a_file(&path) {
            let why = format!("holds {contents}, which cannot be locked; move or remove it first");
            return Err(refused(&path, why));
        }
    }
    for path in covered_files().map(|name| dir.join(name)) {
        if path.is_symlink() {
            let why =
                "is a link, whose target would stay readable; put the file in its place first";
            return Err(refused(&path, why));
        }
    }
    Ok(())
}

fn holds_a_file(dir: &Path) -> bool {
    let entries = fs::read_dir(dir).into_iter().flatten();
    entries.flatten().any(|entry| {
        let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
        !is_folder || holds_a_file(&entry.path())
    })
}

fn covered_files() -> impl Iterator<Item = &'static str> {
    SEALED_FILES
        .into_iter()
        .chain(STORE_FILES)
        .chain([IDENTITY])
}

/// Locks a folder. If it has no identity, it gets one that has never been on the disk in the clear.
///
/// # Errors
/// As for [`check`], or a file is unusable. If the identity is locked by then, [`import`] does the rest.
pub fn lock(dir: &Path, passphrase: &PassphraseKey) -> Result<(), LockError> {
    lock_restored(
        dir,
        passphrase,
        Identity::generate_text().map_err(Error::Host)?,
    )
}

/// The same, with the text of the identity for a folder that has none.
///
/// # Errors
/// As for [`lock`].
pub fn lock_restored(
    dir: &Path,
    passphrase: &PassphraseKey,
    identity: Zeroizing<String>,
) -> Result<(), LockError> {
    check(dir)?;
    let _exclusive = Exclusive::take(dir)?;
    let path = dir.join(IDENTITY);
    let is_new = Identity::load(&path).map_err(Error::Host)?.is_none();
    let text = if is_new {
        tom_host::private_dir(dir).map_err(failed(dir))?;
        identity
    } else {
        Zeroizing::new(fs::read_to_string(&path).map_err(failed(&path))?)
    };
    let folder_key = Key::new(random().map_err(Error::Host)?);
    let secrets = Secrets::new(folder_key, &text).ok_or_else(|| refused(&path, "has changed"))?;
    let locked = LockedIdentity::seal(&secrets, passphrase).map_err(failed(&path))?;
    if is_new && path.exists() {
        return Err(LockError::InUse(dir.into()));
    }
    write_durably(&path, locked.as_bytes())?;
    secrets.keys().keep();
    convert(dir, &secrets.identity.address(), Form::Locked)
}

/// Refuses a locked folder that was changed without its passphrase. Spec DRV-42.
///
/// # Errors
/// It holds something in the clear, or its settings are missing.
pub fn verify(dir: &Path) -> Result<(), LockError> {
    let locked = locked_identity(dir)?;
    // The history may be long, and is checked when it is read.
    let mut names = SEALED_FILES.to_vec();
    names.retain(|name| *name != "history");
    if let [first, others @ ..] = &in_the_clear(dir, &names, &locked.address())[..] {
        let mut why = IN_THE_CLEAR.to_owned();
        if !others.is_empty() {
            why += &format!(". That also accepts {}", others.join(", "));
        }
        return Err(refused(&dir.join(first), why));
    }
    if !has_settings(dir) && !upgrade::may_lack_settings(&locked) {
        let why = "is missing from its locked folder, and may have protected your privacy. Put it back, or run \
                   `tom lock --import` and then check `tom config`";
        return Err(refused(&dir.join(SETTINGS), why));
    }
    Ok(())
}

/// The names of all files that [`import`] would accept.
///
/// # Errors
/// The folder is not locked.
#[doc(hidden)]
pub fn to_import(dir: &Path) -> Result<Vec<String>, LockError> {
    let owner = locked_identity(dir)?.address();
    Ok(in_the_clear(dir, &SEALED_FILES, &owner))
}

/// Those of these files, and of the store's, that are not encrypted with the folder's key.
fn in_the_clear(dir: &Path, names: &[&str], owner: &Address) -> Vec<String> {
    let is_plain = |path: &PathBuf| fs::read(path).is_ok_and(|it| !sealed::is_sealed(&it));
    let texts = names.iter().map(|name| dir.join(name)).filter(is_plain);
    let all = texts.chain(binding::plain_files(&dir.join(STORE), owner));
    let name_of = |path: PathBuf| Some(path.file_name()?.to_string_lossy().into_owned());
    all.filter_map(name_of).collect()
}

fn has_settings(dir: &Path) -> bool {
    fs::metadata(dir.join(SETTINGS)).is_ok_and(|about| about.len() > 0)
}

/// A locked folder always has that file, so that its removal shows.
fn make_settings(dir: &Path) -> Result<(), LockError> {
    if has_settings(dir) {
        return Ok(());
    }
    let path = dir.join(SETTINGS);
    let empty = super::encode(&path, "").map_err(failed(&path))?;
    write_durably(&path, empty.as_bytes())
}

/// Accepts and encrypts what a locked folder holds in the clear, after a power cut or because the user has put it
/// there. This process must have [opened](LockedIdentity::open) the folder.
///
/// # Errors
/// The folder is in use, or a file is unusable.
pub fn import(dir: &Path) -> Result<(), LockError> {
    let _exclusive = Exclusive::take(dir)?;
    convert(dir, &locked_identity(dir)?.address(), Form::Locked)
}

/// Puts a locked folder's key under another passphrase.
///
/// # Errors
/// The folder is not locked or in use, the old passphrase is wrong, or the identity cannot be written.
pub fn change_passphrase(
    dir: &Path,
    old: &PassphraseKey,
    new: &PassphraseKey,
) -> Result<(), LockError> {
    let _exclusive = Exclusive::take(dir)?;
    let path = dir.join(IDENTITY);
    let locked = LockedIdentity::seal(&open(dir, old)?, new).map_err(failed(&path))?;
    verify(dir)?;
    make_settings(dir)?;
    write_durably(&path, locked.as_bytes())
}

/// Decrypts a locked folder for good.
///
/// # Errors
/// The folder is not locked or in use, the passphrase is wrong, or a file is unusable. It stays locked then.
pub fn undo(dir: &Path, passphrase: &PassphraseKey) -> Result<(), LockError> {
    let _exclusive = Exclusive::take(dir)?;
    let secrets = open(dir, passphrase)?;
    verify(dir)?;
    // A damaged file has to show before any other is decrypted.
    for path in SEALED_FILES.map(|name| dir.join(name)) {
        if path.exists() {
            super::read(&path).map_err(failed(&path))?;
        }
    }
    convert(dir, &secrets.identity.address(), Form::Plain)?;
    write_durably(&dir.join(IDENTITY), secrets.text.as_bytes())
}

/// What else is in the folder. Locking leaves it as it is.
///
/// # Errors
/// The folder cannot be listed.
pub fn foreign_files(dir: &Path) -> Result<Vec<String>, LockError> {
    let is_own = |name: &str| {
        let is_emptied = UNCOVERED_FOLDERS.iter().any(|(folder, _)| *folder == name)
            && !holds_a_file(&dir.join(name));
        is_emptied || covered_files().chain(HARMLESS_FILES).any(|own| own == name)
    };
    let mut names = names_in(dir)?;
    names.retain(|name| !is_own(name));
    Ok(names)
}

fn locked_identity(dir: &Path) -> Result<LockedIdentity, LockError> {
    let locked = LockedIdentity::of(dir).map_err(failed(&dir.join(IDENTITY)))?;
    locked.ok_or_else(|| refused(dir, "is not locked"))
}

fn open(dir: &Path, passphrase: &PassphraseKey) -> Result<Secrets, LockError> {
    let secrets = locked_identity(dir)?.unseal(passphrase);
    let secrets = secrets.ok_or(LockError::WrongPassphrase)?;
    secrets.keys().keep();
    Ok(secrets)
}

/// Brings all files but the identity, which is locked, into one form.
fn convert(dir: &Path, owner: &Address, form: Form) -> Result<(), LockError> {
    IS_CONVERTING.set(true);
    let result = convert_files(dir, owner, form);
    IS_CONVERTING.set(false);
    result
}

fn convert_files(dir: &Path, owner: &Address, form: Form) -> Result<(), LockError> {
    for path in leftovers(dir)? {
        fs::remove_file(&path).map_err(failed(&path))?;
    }
    let _usually_absent = fs::remove_file(dir.join(API_TOKEN));
    for path in SEALED_FILES.map(|name| dir.join(name)) {
        if let Some(bytes) = converted(&path, form).map_err(failed(&path))? {
            write_durably(&path, &bytes)?;
        }
    }
    let store = dir.join(STORE);
    binding::convert(&store, owner, form)?;
    if form == Form::Locked {
        make_settings(dir)?;
    }
    disk::sync_dir(&store).map_err(failed(dir))
}

/// A file's bytes in another form; `None` if it is missing, or has that form already.
fn converted(path: &Path, form: Form) -> io::Result<Option<Vec<u8>>> {
    let bytes = match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        bytes => bytes?,
    };
    match form {
        Form::Plain if sealed::is_plain(&bytes) => Ok(None),
        Form::Plain => super::read(path).map(Some),
        Form::Locked if sealed::is_sealed(&bytes) => Ok(None),
        Form::Locked => {
            let locked = super::lock_of(path)?.ok_or(io::ErrorKind::NotFound)?;
            let line = sealed::seal(&locked.files_key()?, path, &super::read(path)?)?;
            Ok(Some(line.into_bytes()))
        }
    }
}

fn names_in(dir: &Path) -> Result<Vec<String>, LockError> {
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).map_err(failed(dir))? {
        let name = entry.map_err(failed(dir))?.file_name();
        names.push(name.to_string_lossy().into_owned());
    }
    names.sort();
    Ok(names)
}

/// The temporary files of processes that were killed while they replaced a file.
fn leftovers(dir: &Path) -> Result<Vec<PathBuf>, LockError> {
    let is_leftover = |name: &&String| {
        let (target, number) = name.rsplit_once('.').unwrap_or_default();
        let mut own = covered_files().chain(HARMLESS_FILES).chain([API_TOKEN]);
        number.len() == TEMPORARY_DIGITS
            && number.bytes().all(|digit| digit.is_ascii_hexdigit())
            && own.any(|name| name == target)
    };
    let names = names_in(dir)?;
    let leftovers = names.iter().filter(is_leftover);
    Ok(leftovers.map(|name| dir.join(name)).collect())
}

/// Replaces a file atomically. Once this returns, no power cut brings the old one back.
fn write_durably(path: &Path, bytes: &[u8]) -> Result<(), LockError> {
    let number = u64::from_le_bytes(random().map_err(Error::Host)?);
    let aside = beside(path, &format!(".{number:0TEMPORARY_DIGITS$x}"));
    let write = |mut file: File| {
        file.write_all(bytes)?;
        disk::sync(&file)?;
        fs::rename(&aside, path)?;
        disk::sync_dir(path)?;
        // This makes the name durable on systems that cannot sync a directory.
        disk::sync(&file)
    };
    let written = tom_host::new_private(&aside).and_then(write);
    if written.is_err() {
        let _or_a_leftover = fs::remove_file(&aside);
    }
    written.map_err(failed(path))
}
