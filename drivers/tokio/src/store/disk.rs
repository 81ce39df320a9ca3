//! What the store asks of the file system. The tests cut the power at each sync.

use std::fs;
use std::io;
use std::path::Path;

#[cfg(all(test, unix))]
mod power_cuts;

pub(crate) fn open(path: &Path) -> io::Result<fs::File> {
    fs::OpenOptions::new().read(true).write(true).open(path)
}

#[cfg(unix)]
pub(super) fn write_at(file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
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
    power_cuts::at_sync(Some(file));
    tom_host::sync_data(file)
}

/// Makes the names in a file's directory durable.
pub(crate) fn sync_dir(path: &Path) -> io::Result<()> {
    #[cfg(all(test, unix))]
    power_cuts::at_sync(None);
    tom_host::sync_dir(path)
}

/// The free bytes on a file's disk, if the system tells.
#[cfg(unix)]
pub(super) fn free(file: &fs::File) -> Option<u64> {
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
