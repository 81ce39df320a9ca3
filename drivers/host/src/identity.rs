//! The identity file: one secret, readable by its owner alone.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use etcetera::BaseStrategy;
use tom_core::identity::{Keys, PublicKey, SharedSecret, Signature, SoftKeys, WeakKey, XPublic};
use zeroize::{Zeroize, Zeroizing};

use crate::error::Error;
use crate::files::{is_private, make, remedy};
use crate::random;

/// The first word of the file, which identifies its format and version.
const MAGIC: &str = "tom-identity-1";
/// How the file of a locked folder begins.
const LOCKED: &str = "tom-identity-locked-";
/// The length of the file, in bytes.
const LEN: u64 = 80;
/// Longer files are rejected.
const MAX_LEN: u64 = 1_024;
/// How often a file that is too short is read before it is rejected.
const PATIENCE: u32 = 25;
const LOOK_AGAIN: Duration = Duration::from_millis(20);

/// A node's keys, shared by the engine and the transport.
#[derive(Clone, Debug)]
pub struct Identity(Arc<SoftKeys>);

impl Identity {
    /// Derives an identity from a 32-byte secret, for tests and for keys kept elsewhere.
    #[must_use]
    pub fn from_seed(mut seed: [u8; 32]) -> Self {
        // Every real node on a computer has an identity, and no simulated one does.
        tom_core::crypto::forbid_memo();
        let keys = SoftKeys::from_seed(seed);
        seed.zeroize();
        Self(Arc::new(keys))
    }

    /// Generates a random identity.
    ///
    /// # Errors
    /// The system provides no random bytes.
    pub fn generate() -> Result<Self, Error> {
        Ok(Self::from_seed(random()?))
    }

    /// The identity's public key: the address that others send to.
    #[must_use]
    pub fn address(&self) -> PublicKey {
        *self.0.public()
    }

    /// Reads the identity in `path`. If the file is missing, creates it and its directory, readable only by
    /// the owner.
    ///
    /// # Errors
    /// The file cannot be read or written, others can read it, or it holds something else.
    pub fn load_or_create(path: &Path) -> Result<Self, Error> {
        let mut looks = 0;
        loop {
            // Before reading, because its writer may finish right after a read has failed.
            let was_unfinished = match fs::metadata(path) {
                Ok(about) => about.len() < LEN,
                Err(error) => error.kind() == io::ErrorKind::NotFound,
            };
            match Self::load(path) {
                Ok(Some(identity)) => return Ok(identity),
                Ok(None) => match Self::create(path)? {
                    Some(identity) => return Ok(identity),
                    // Another program was faster.
                    None => continue,
                },
                // It may just be writing.
                Err(_) if looks < PATIENCE && was_unfinished => {
                    looks += 1;
                    std::thread::sleep(LOOK_AGAIN);
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Reads the identity in `path`; `None` when there is no such file.
    ///
    /// # Errors
    /// As for [`Identity::load_or_create`].
    pub fn load(path: &Path) -> Result<Option<Self>, Error> {
        let file = match fs::File::open(path) {
            Ok(file) => file,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(unreadable(path, &error)),
        };
        let about = file.metadata().map_err(|error| unreadable(path, &error))?;
        if about.is_dir() {
            return Err(unreadable(path, &io::ErrorKind::IsADirectory.into()));
        }
        private(path, &about)?;
        let mut text = Zeroizing::new(String::with_capacity(MAX_LEN as usize));
        file.take(MAX_LEN)
            .read_to_string(&mut text)
            .map_err(|error| unreadable(path, &error))?;
        if text.starts_with(LOCKED) {
            return Err(Error::Identity {
                path: path.into(),
                what: "its folder is locked with a passphrase".into(),
                remedy: "use the local API of a `tom node` that runs there, name another folder, or run `tom lock --undo`".into(),
            });
        }
        let malformed = || Error::Identity {
            path: path.into(),
            what: format!("it is not of the form `{MAGIC} <64 hex digits>`"),
            remedy: "restore it from a backup, or name another file".into(),
        };
        Self::parse(&text).ok_or_else(malformed).map(Some)
    }

    /// Reads the text of an identity's file.
    #[doc(hidden)]
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut words = text.split_whitespace();
        match (words.next(), words.next().and_then(seed_of), words.next()) {
            (Some(MAGIC), Some(seed), None) => Some(Self::from_seed(*Zeroizing::new(seed))),
            _ => None,
        }
    }

    /// The text of a new identity's file.
    ///
    /// # Errors
    /// The system provides no random bytes.
    #[doc(hidden)]
    pub fn generate_text() -> Result<Zeroizing<String>, Error> {
        let seed: Zeroizing<[u8; 32]> = Zeroizing::new(random()?);
        // Room for all of it: a string that grows leaves copies behind.
        let mut text = Zeroizing::new(String::with_capacity(128));
        text.push_str(MAGIC);
        text.push(' ');
        text.push_str(&Zeroizing::new(base16ct::lower::encode_string(&*seed)));
        text.push('\n');
        Ok(text)
    }

    /// Returns `None` if the file already exists.
    fn create(path: &Path) -> Result<Option<Self>, Error> {
        let text = Self::generate_text()?;
        match make(path, &text) {
            Ok(()) => keep_if_private(path).map(|()| Self::parse(&text)),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.exists() => Ok(None),
            Err(error) => Err(Error::Identity {
                path: path.into(),
                what: format!("it cannot be written ({error})"),
                remedy: remedy(&error).into(),
            }),
        }
    }
}

/// A new file that others can read lies on a file system without modes. Its secret has not been used yet.
fn keep_if_private(path: &Path) -> Result<(), Error> {
    let about = fs::metadata(path).map_err(|error| unreadable(path, &error))?;
    if is_private(&about) {
        return Ok(());
    }
    let _refused_next_time_too = fs::remove_file(path);
    Err(Error::Identity {
        path: path.into(),
        what: "its file system, like FAT and exFAT, cannot keep others from reading it".into(),
        remedy: "choose a folder on another disk, such as one with ext4".into(),
    })
}

fn unreadable(path: &Path, error: &io::Error) -> Error {
    Error::Identity {
        path: path.into(),
        what: format!("it cannot be read ({error})"),
        remedy: remedy(error).into(),
    }
}

fn seed_of(hex: &str) -> Option<[u8; 32]> {
    let mut seed = [0; 32];
    let is_whole = base16ct::mixed::decode(hex, &mut seed).ok()?.len() == seed.len();
    is_whole.then_some(seed)
}

fn private(path: &Path, about: &fs::Metadata) -> Result<(), Error> {
    if is_private(about) {
        return Ok(());
    }
    Err(Error::Identity {
        path: path.into(),
        what: "others on this machine can read it, so the secret may be known".into(),
        remedy: format!(
            "run `chmod 600 {}`, or remove it to get a new identity; on FAT or exFAT, move the folder to another disk first",
            path.display()
        ),
    })
}

/// Where a node of this user keeps its files: `tom` in the platform's data directory.
///
/// # Errors
/// The user has no home directory.
pub fn data_dir() -> Result<PathBuf, Error> {
    let base = etcetera::base_strategy::choose_native_strategy().or(Err(Error::NoDataDir))?;
    let dir = base.data_dir().join("tom");
    // On Windows that is the roaming folder, which a domain copies to other computers. A new node gets the local one.
    if cfg!(windows) && !dir.exists() {
        return Ok(base.cache_dir().join("tom"));
    }
    Ok(dir)
}

impl Keys for Identity {
    fn public(&self) -> &PublicKey {
        self.0.public()
    }

    fn sign(&self, message: &[u8]) -> Signature {
        self.0.sign(message)
    }

    fn agree(&self, their: &XPublic) -> Result<SharedSecret, WeakKey> {
        self.0.agree(their)
    }
}
