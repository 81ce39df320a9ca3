//! The computer under the store: the real one, unless [another is lent](lend) to this thread.
//!
//! A store is opened by its path alone, at many depths. So a simulation lends its machine for as long as it calls the
//! store, as it does with the core's memo. Nothing else then reaches a disk, a clock or the system's randomness.

use std::cell::RefCell;
use std::io;
use std::path::Path;
use std::sync::Arc;

use tom_core::crypto::Key;
use tom_core::time::{Instant, UnixTime};

use super::disk::File;
use super::original::Mark;
use crate::flavour::ROUTER;

/// It has one directory, in which all files are private.
pub(super) trait Machine {
    fn open(&self, path: &Path, is_writable: bool) -> io::Result<File>;
    fn create(&self, path: &Path) -> io::Result<File>;
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    fn remove(&self, path: &Path) -> io::Result<()>;
    fn sync_dir(&self) -> io::Result<()>;
    fn mark_of(&self, path: &Path) -> io::Result<Mark>;
    /// That of its folder, if this is locked.
    fn secret(&self) -> Option<Key>;
    fn now(&self) -> Instant;
    fn unix(&self) -> UnixTime;
    fn boot(&self) -> u128;
    fn fill_random(&self, bytes: &mut [u8]);
}

thread_local!(static LENT: RefCell<Option<Arc<dyn Machine>>> = const { RefCell::new(None) });

/// Stores on this thread use another machine until this is dropped.
#[must_use]
pub struct Loan {
    earlier: Option<Arc<dyn Machine>>,
}

pub(super) fn lend(machine: Arc<dyn Machine>) -> Loan {
    Loan {
        earlier: LENT.replace(Some(machine)),
    }
}

impl Drop for Loan {
    fn drop(&mut self) {
        LENT.set(self.earlier.take());
    }
}

/// A router runs no simulation, so its binary has none of this.
pub(super) fn lent() -> Option<Arc<dyn Machine>> {
    if ROUTER {
        return None;
    }
    // A store may be closed while its thread ends.
    LENT.try_with(|lent| lent.borrow().clone()).ok()?
}

pub(super) fn random<const N: usize>() -> io::Result<[u8; N]> {
    let Some(machine) = lent() else {
        return tom_host::random().map_err(io::Error::other);
    };
    let mut bytes = [0; N];
    machine.fill_random(&mut bytes);
    Ok(bytes)
}

/// The machine's counterpart of [`tom_host::clock`].
pub(super) mod clock {
    use super::{Instant, UnixTime, lent};

    pub(in crate::store) fn now() -> Instant {
        lent().map_or_else(tom_host::clock::now, |machine| machine.now())
    }

    pub(in crate::store) fn unix() -> UnixTime {
        lent().map_or_else(tom_host::clock::unix, |machine| machine.unix())
    }
}
