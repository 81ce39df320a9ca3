//! Locks on mutexes and on files.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even if an earlier holder has panicked.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A file that is locked, unless its file system has no locks.
#[derive(Debug)]
pub(crate) struct Locked {
    pub(crate) file: File,
    process: u32,
}

impl Locked {
    /// An exclusive lock. On NFS the file has to be open for writing. `None`: somebody else has a lock.
    pub(crate) fn new(file: File) -> Option<Self> {
        Self::with(file, File::try_lock)
    }

    /// A shared lock. `None`: somebody else has an exclusive one.
    pub(crate) fn shared(file: File) -> Option<Self> {
        Self::with(file, File::try_lock_shared)
    }

    fn with(file: File, lock: fn(&File) -> Result<(), TryLockError>) -> Option<Self> {
        let process = std::process::id();
        let is_taken = matches!(lock(&file), Err(TryLockError::WouldBlock));
        (!is_taken).then(|| Self { file, process })
    }
}

impl Drop for Locked {
    /// Closing the file would leave the lock to a forked child. Such a child must not release it either.
    fn drop(&mut self) {
        if self.process == std::process::id() {
            let _no_locks = self.file.unlock();
        }
    }
}

/// An identity is in use until this is dropped.
#[derive(Debug, Default)]
pub struct IdentityLock {
    _locks: Vec<Locked>,
}

/// An exclusive lock needs a file that is open for writing on NFS, and keeps others from reading on SMB and Windows. So it
/// has a file of its own.
fn open_lock_file(identity: &Path) -> io::Result<File> {
    let path = tom_host::beside(identity, ".lock");
    tom_host::new_private(&path).or_else(|_| File::options().write(true).open(&path))
}

impl IdentityLock {
    /// `None`: it is in use. An identity that cannot be opened is not locked.
    #[must_use]
    pub fn take(path: &Path) -> Option<Self> {
        let Ok(identity) = File::open(path) else {
            return Some(Self::default());
        };
        // A node whose directory is read-only locks the identity itself, as may one that still runs from before an upgrade.
        let attempts = match open_lock_file(path) {
            Ok(file) => vec![Locked::new(file), Locked::shared(identity)],
            Err(_) if cfg!(windows) => vec![Locked::shared(identity)],
            Err(_) => vec![Locked::new(identity)],
        };
        let locks = attempts.into_iter().collect::<Option<_>>()?;
        Some(Self { _locks: locks })
    }
}
