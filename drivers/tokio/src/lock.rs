//! Locks on mutexes and on files.

use std::fs::{File, TryLockError};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even if an earlier holder has panicked.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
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
