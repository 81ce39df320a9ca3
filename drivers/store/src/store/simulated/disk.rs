//! The simulated machine as the store sees it.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};

use tom_core::crypto::Key;
use tom_core::time::{Instant, UnixTime};

use super::contents::{Contents, SECTOR};
use super::{Inode, Simulated, State};
use crate::lock::lock;
use crate::store::disk::{File, OpenFile};
use crate::store::machine::Machine;
use crate::store::original::Mark;

/// `EIO` on Unix. The store tells the system's errors from its own by such a number.
const IO_ERROR: i32 = 5;

impl State {
    fn free(&self) -> u64 {
        let capacity = self.faults.capacity.unwrap_or(u64::MAX);
        capacity.saturating_sub(self.used())
    }

    fn count_change(&mut self) -> io::Result<()> {
        match &mut self.faults.changes_left {
            Some(0) => return Err(io::Error::from_raw_os_error(IO_ERROR)),
            Some(left) => *left -= 1,
            None => {}
        }
        Ok(())
    }

    pub(super) fn find(&self, path: &Path) -> io::Result<Inode> {
        Ok(self.names.get(path).ok_or(io::ErrorKind::NotFound)?.clone())
    }
}

impl Machine for Simulated {
    fn open(&self, path: &Path, is_writable: bool) -> io::Result<File> {
        Ok(Box::new(Handle {
            inode: self.state().find(path)?,
            machine: self.clone(),
            is_writable,
        }))
    }

    fn create(&self, path: &Path) -> io::Result<File> {
        let mut state = self.state();
        if state.names.contains_key(path) {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        let contents = Contents::new(state.new_mark(), Vec::new());
        state
            .names
            .insert(path.into(), Arc::new(Mutex::new(contents)));
        drop(state);
        self.open(path, true)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.state();
        state.count_change()?;
        let inode = state.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        state.names.insert(to.into(), inode);
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.state()
            .names
            .remove(path)
            .ok_or(io::ErrorKind::NotFound)?;
        Ok(())
    }

    fn sync_dir(&self) -> io::Result<()> {
        let mut state = self.state();
        state.count_change()?;
        state.synced_names = state.names.clone();
        Ok(())
    }

    fn mark_of(&self, path: &Path) -> io::Result<Mark> {
        let inode = self.state().find(path)?;
        Ok(lock(&inode).mark)
    }

    fn secret(&self) -> Option<Key> {
        self.state().secret.map(Key::new)
    }

    fn now(&self) -> Instant {
        self.state().now
    }

    fn unix(&self) -> UnixTime {
        self.state().unix
    }

    fn boot(&self) -> u128 {
        self.state().boot
    }

    fn fill_random(&self, bytes: &mut [u8]) {
        self.state().random.fill(bytes);
    }
}

struct Handle {
    machine: Simulated,
    inode: Inode,
    is_writable: bool,
}

impl Handle {
    fn count_change(&self) -> io::Result<()> {
        if !self.is_writable {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        self.machine.state().count_change()
    }
}

impl OpenFile for Handle {
    fn len(&self) -> io::Result<u64> {
        Ok(lock(&self.inode).bytes.len() as u64)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.count_change()?;
        lock(&self.inode).set_len(len as usize);
        Ok(())
    }

    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
        if self.machine.state().faults.reads_fail {
            return Err(io::Error::from_raw_os_error(IO_ERROR));
        }
        let contents = lock(&self.inode);
        let rest = contents.bytes.get(at as usize..).unwrap_or_default();
        let len = rest.len().min(buffer.len());
        buffer[..len].copy_from_slice(&rest[..len]);
        Ok(len)
    }

    /// A write that fails leaves some whole sectors.
    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let free = self.machine.state().free();
        let room = self.len()?.saturating_add(free).saturating_sub(at);
        let fitting = room.min(bytes.len() as u64) as usize;
        let (result, written) = match self.count_change() {
            Err(error) if !self.is_writable => (Err(error), 0),
            Err(error) => (Err(error), fitting / 2 / SECTOR * SECTOR),
            Ok(()) if fitting < bytes.len() => (
                Err(io::ErrorKind::StorageFull.into()),
                fitting / SECTOR * SECTOR,
            ),
            Ok(()) => (Ok(()), fitting),
        };
        lock(&self.inode).write(at as usize, &bytes[..written]);
        result
    }

    fn sync(&self) -> io::Result<()> {
        self.count_change()?;
        lock(&self.inode).sync();
        Ok(())
    }

    fn free(&self) -> Option<u64> {
        let state = self.machine.state();
        (!state.faults.hides_free).then(|| state.free())
    }
}
