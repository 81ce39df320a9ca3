//! What the store asks of its [machine](super::machine)'s file system.

use std::fs;
use std::io;
use std::path::Path;

use super::machine::lent;
use real::RealFile;

#[cfg(test)]
mod faults;
#[cfg(all(test, unix))]
mod power_cuts;
pub(crate) mod real;

pub(super) type File = Box<dyn OpenFile>;

pub(super) trait OpenFile: Send {
    fn len(&self) -> io::Result<u64>;
    fn set_len(&self, len: u64) -> io::Result<()>;
    /// Fills the buffer, unless the file ends before. Returns the number of bytes.
    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize>;
    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()>;
    /// Makes its contents and length durable.
    fn sync(&self) -> io::Result<()>;
    /// The free bytes on its disk, if the system tells.
    fn free(&self) -> Option<u64>;
}

/// What a path leads to.
pub(super) struct About {
    pub(super) is_file: bool,
    pub(super) is_private: bool,
}

pub(super) fn about(path: &Path) -> io::Result<About> {
    match lent() {
        Some(machine) => machine.mark_of(path).map(|_| About {
            is_file: true,
            is_private: true,
        }),
        None => fs::metadata(path).map(|about| About {
            is_file: about.is_file(),
            is_private: tom_host::is_private(&about),
        }),
    }
}

pub(super) fn exists(path: &Path) -> bool {
    about(path).is_ok()
}

pub(super) fn is_file(path: &Path) -> bool {
    about(path).is_ok_and(|about| about.is_file)
}

/// Whether there is certainly nothing, not even a symlink.
pub(super) fn is_missing(path: &Path) -> bool {
    match lent() {
        Some(_) => !exists(path),
        None => fs::symlink_metadata(path).is_err_and(|it| it.kind() == io::ErrorKind::NotFound),
    }
}

pub(super) fn open(path: &Path) -> io::Result<File> {
    match lent() {
        Some(machine) => machine.open(path, true),
        None => real::open(path).map(RealFile::plain),
    }
}

pub(super) fn open_to_read(path: &Path) -> io::Result<File> {
    match lent() {
        Some(machine) => machine.open(path, false),
        None => fs::File::open(path).map(RealFile::plain),
    }
}

/// Makes a file that only its owner can read.
pub(super) fn create(path: &Path) -> io::Result<File> {
    match lent() {
        Some(machine) => machine.create(path),
        None => {
            tom_host::new_private(path)?;
            open(path)
        }
    }
}

pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    match lent() {
        Some(machine) => machine.rename(from, to),
        None => fs::rename(from, to),
    }
}

pub(super) fn remove(path: &Path) -> io::Result<()> {
    match lent() {
        Some(machine) => machine.remove(path),
        None => fs::remove_file(path),
    }
}

/// Makes the names in a file's directory durable.
pub(super) fn sync_dir(path: &Path) -> io::Result<()> {
    match lent() {
        Some(machine) => machine.sync_dir(),
        None => real::sync_dir(path),
    }
}

/// Makes the directory of a file, if that is missing.
pub(super) fn make_dir_of(path: &Path) -> io::Result<()> {
    let dir = path
        .parent()
        .filter(|dir| !dir.as_os_str().is_empty() && lent().is_none());
    dir.map_or(Ok(()), tom_host::private_dir)
}

/// Whether room is all that is lacking.
pub(super) fn is_full(error: &io::Error) -> bool {
    use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded | FileTooLarge)
}
