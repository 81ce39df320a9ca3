//! What the store asks of the file system. The tests fill the disk, make it fail, and cut the power at each sync.

use std::fs;
use std::io;
use std::path::Path;

#[cfg(all(test, unix))]
mod faults;
#[cfg(all(test, unix))]
mod power_cuts;

pub(crate) fn open(path: &Path) -> io::Result<fs::File> {
    fs::OpenOptions::new().read(true).write(true).open(path)
}

pub(super) fn open_to_read(path: &Path) -> io::Result<fs::File> {
    fs::File::open(path)
}

/// Makes a file that only its owner can read.
pub(super) fn create(path: &Path) -> io::Result<fs::File> {
    tom_host::new_private(path)?;
    open(path)
}

pub(super) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    #[cfg(all(test, unix))]
    faults::at_change()?;
    fs::rename(from, to)
}

pub(super) fn remove(path: &Path) -> io::Result<()> {
    fs::remove_file(path)
}

pub(super) fn len(file: &fs::File) -> io::Result<u64> {
    Ok(file.metadata()?.len())
}

pub(super) fn set_len(file: &fs::File, len: u64) -> io::Result<()> {
    #[cfg(all(test, unix))]
    faults::at_change()?;
    file.set_len(len)
}

/// Fills the buffer, unless the file ends before. Returns the number of bytes.
pub(super) fn read_at(file: &fs::File, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
    #[cfg(all(test, unix))]
    faults::at_read()?;
    let mut len = 0;
    while len < buffer.len() {
        match read_some(file, at + len as u64, &mut buffer[len..]) {
            Ok(0) => break,
            Ok(read) => len += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(len)
}

#[cfg(unix)]
fn read_some(file: &fs::File, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
    std::os::unix::fs::FileExt::read_at(file, buffer, at)
}

#[cfg(not(unix))]
fn read_some(mut file: &fs::File, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
    use std::io::{Read, Seek, SeekFrom};
    file.seek(SeekFrom::Start(at))?;
    file.read(buffer)
}

#[cfg(unix)]
pub(super) fn write_at(file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
    #[cfg(test)]
    faults::at_write(file, at, bytes)?;
    std::os::unix::fs::FileExt::write_all_at(file, bytes, at)
}

#[cfg(not(unix))]
pub(super) fn write_at(mut file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
    use std::io::{Seek, SeekFrom, Write};
    file.seek(SeekFrom::Start(at))?;
    file.write_all(bytes)
}

/// Makes a file's contents and length durable.
pub(crate) fn sync(file: &fs::File) -> io::Result<()> {
    #[cfg(all(test, unix))]
    {
        faults::at_change()?;
        power_cuts::at_sync(Some(file));
    }
    tom_host::sync_data(file)
}

/// Makes the names in a file's directory durable.
pub(crate) fn sync_dir(path: &Path) -> io::Result<()> {
    #[cfg(all(test, unix))]
    {
        faults::at_change()?;
        power_cuts::at_sync(None);
    }
    tom_host::sync_dir(path)
}

/// The free bytes on a file's disk, if the system tells.
#[cfg(unix)]
pub(super) fn free(file: &fs::File) -> Option<u64> {
    #[cfg(test)]
    if let Some(free) = faults::free() {
        return free;
    }
    let disk = rustix::fs::fstatvfs(file)
        .ok()
        .filter(|disk| disk.f_blocks > 0)?;
    let is_root = rustix::process::geteuid().is_root();
    Some(
        disk.f_frsize
            .saturating_mul(if is_root { disk.f_bfree } else { disk.f_bavail }),
    )
}

#[cfg(not(unix))]
pub(super) fn free(_file: &fs::File) -> Option<u64> {
    None
}

/// Whether room is all that is lacking.
pub(super) fn is_full(error: &io::Error) -> bool {
    use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded | FileTooLarge)
}
