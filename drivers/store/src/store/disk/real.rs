//! The files of the real machine. The tests cut the power at each sync.

use std::fs;
use std::io;
use std::path::Path;

use super::{File, OpenFile};
use crate::lock::Locked;

pub(in crate::store) enum RealFile {
    Plain(fs::File),
    Locked(Locked),
}

impl RealFile {
    pub(in crate::store) fn plain(file: fs::File) -> File {
        Box::new(Self::Plain(file))
    }

    const fn file(&self) -> &fs::File {
        match self {
            Self::Plain(file) | Self::Locked(Locked { file, .. }) => file,
        }
    }
}

impl OpenFile for RealFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.file().metadata()?.len())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file().set_len(len)
    }

    fn read_at(&self, at: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut len = 0;
        while len < buffer.len() {
            match read_some(self.file(), at + len as u64, &mut buffer[len..]) {
                Ok(0) => break,
                Ok(read) => len += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(len)
    }

    fn write_at(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        write_at(self.file(), at, bytes)
    }

    fn sync(&self) -> io::Result<()> {
        sync(self.file())
    }

    fn free(&self) -> Option<u64> {
        free(self.file())
    }
}

pub(crate) fn open(path: &Path) -> io::Result<fs::File> {
    fs::OpenOptions::new().read(true).write(true).open(path)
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
fn write_at(file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
    std::os::unix::fs::FileExt::write_all_at(file, bytes, at)
}

#[cfg(not(unix))]
fn write_at(mut file: &fs::File, at: u64, bytes: &[u8]) -> io::Result<()> {
    use std::io::{Seek, SeekFrom, Write};
    file.seek(SeekFrom::Start(at))?;
    file.write_all(bytes)
}

/// Makes a file's contents and length durable.
pub(crate) fn sync(file: &fs::File) -> io::Result<()> {
    #[cfg(all(test, unix))]
    super::power_cuts::at_sync(Some(file));
    tom_host::sync_data(file)
}

/// Makes the names in a file's directory durable.
pub(crate) fn sync_dir(path: &Path) -> io::Result<()> {
    #[cfg(all(test, unix))]
    super::power_cuts::at_sync(None);
    tom_host::sync_dir(path)
}

#[cfg(unix)]
fn free(file: &fs::File) -> Option<u64> {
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
fn free(_file: &fs::File) -> Option<u64> {
    None
}
