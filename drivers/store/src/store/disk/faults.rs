//! A disk for one thread that fills up and fails. It lies over a real directory, whose files a test may also harm.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

mod bench;
mod hunt;
mod tests;

use std::cell::RefCell;
use std::fs;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use rustix::io::Errno;

#[derive(Default)]
struct Faults {
    dir: PathBuf,
    /// The most bytes that the directory's files have together. Overwriting takes no room.
    capacity: u64,
    /// As on Windows.
    hides_free: bool,
    /// So many more writes, syncs and renames succeed, and then none.
    changes_left: Option<usize>,
    reads_fail: bool,
}

thread_local!(static FAULTS: RefCell<Option<Faults>> = const { RefCell::new(None) });

impl Faults {
    fn with<T>(act: impl FnOnce(&mut Self) -> T) -> Option<T> {
        FAULTS.with_borrow_mut(|faults| faults.as_mut().map(act))
    }

    fn used(&self) -> u64 {
        let files = fs::read_dir(&self.dir).unwrap().map(Result::unwrap);
        files.map(|file| file.metadata().unwrap().len()).sum()
    }

    fn free(&self) -> u64 {
        self.capacity.saturating_sub(self.used())
    }
}

pub(super) fn free() -> Option<Option<u64>> {
    Faults::with(|faults| (!faults.hides_free).then(|| faults.free()))
}

pub(super) fn at_read() -> io::Result<()> {
    match Faults::with(|faults| faults.reads_fail) {
        Some(true) => Err(Errno::IO.into()),
        Some(false) | None => Ok(()),
    }
}

pub(super) fn at_change() -> io::Result<()> {
    let count = |faults: &mut Faults| {
        if let Some(left) = &mut faults.changes_left {
            *left = left.checked_sub(1).ok_or(Errno::IO)?;
        }
        Ok(())
    };
    Faults::with(count).unwrap_or(Ok(()))
}

/// A write that fails leaves its whole sectors.
pub(super) fn at_write(file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
    let Some(free) = Faults::with(|faults| faults.free()) else {
        return Ok(());
    };
    let room = (file.metadata()?.len() + free).saturating_sub(at);
    let fitting = bytes.len().min(room as usize);
    let (error, written) = match at_change() {
        Err(error) => (error, fitting / 2),
        Ok(()) if fitting < bytes.len() => (Errno::NOSPC.into(), fitting),
        Ok(()) => return Ok(()),
    };
    file.write_all_at(&bytes[..written / 512 * 512], at)?;
    Err(error)
}
