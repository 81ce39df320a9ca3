//! Makes files durable: on any file system, and many with few waits for the disk.

use std::fs::{File, OpenOptions};
use std::io;
use std::path::Path;
use std::thread;

/// Syncs that run at once share the commits of a journal, and the flushes of a disk.
const MAX_THREADS: usize = 32;

/// A path that may not be durable.
#[derive(Debug)]
pub(crate) struct SyncFailure {
    pub(crate) path: String,
    pub(crate) error: io::Error,
}

fn failure_of(path: &str) -> impl FnOnce(io::Error) -> SyncFailure {
    move |error| SyncFailure {
        path: path.into(),
        error,
    }
}

/// [`File::sync_all`], also where the file system knows only `fsync`.
///
/// # Errors
/// Any I/O error.
#[doc(hidden)]
pub fn sync_all(file: &File) -> io::Result<()> {
    file.sync_all().or_else(|error| fall_back(file, error))
}

/// The same for [`File::sync_data`].
///
/// # Errors
/// Any I/O error.
#[doc(hidden)]
pub fn sync_data(file: &File) -> io::Result<()> {
    file.sync_data().or_else(|error| fall_back(file, error))
}

/// On macOS the standard library asks only for `F_FULLFSYNC`, which network shares and some exFAT disks lack.
#[cfg(unix)]
fn fall_back(file: &File, error: io::Error) -> io::Result<()> {
    use rustix::io::Errno;
    let errno = Errno::from_io_error(&error);
    if errno != Some(Errno::NOTSUP) && errno != Some(Errno::NOTTY) {
        return Err(error);
    }
    Ok(rustix::fs::fsync(file)?)
}

#[cfg(not(unix))]
fn fall_back(_file: &File, error: io::Error) -> io::Result<()> {
    Err(error)
}

/// Some file systems cannot sync a folder, and say so with `EINVAL`.
pub(crate) fn sync_folder(folder: &File) -> io::Result<()> {
    match sync_all(folder) {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        synced => synced,
    }
}

/// Syncs each file and folder. This works on every system.
pub(crate) fn sync_each(paths: &[String]) -> Result<(), SyncFailure> {
    let mut shares = paths.chunks(paths.len().div_ceil(MAX_THREADS).max(1));
    let own_share = shares.next().unwrap_or_default();
    thread::scope(|scope| {
        let mut helpers = Vec::new();
        for share in shares {
            match thread::Builder::new().spawn_scoped(scope, || sync_in_turn(share)) {
                Ok(helper) => helpers.push(helper),
                Err(_no_more_threads) => sync_in_turn(share)?,
            }
        }
        sync_in_turn(own_share)?;
        for helper in helpers {
            match helper.join() {
                Ok(synced) => synced?,
                Err(panic) => std::panic::resume_unwind(panic),
            }
        }
        Ok(())
    })
}

fn sync_in_turn(paths: &[String]) -> Result<(), SyncFailure> {
    for path in paths {
        sync_one(path).map_err(failure_of(path))?;
    }
    Ok(())
}

fn sync_one(path: &str) -> io::Result<()> {
    if cfg!(windows) && Path::new(path).is_dir() {
        return Ok(());
    }
    let file = OpenOptions::new()
        .read(true)
        .write(cfg!(windows))
        .open(path)?;
    if file.metadata()?.is_dir() {
        sync_folder(&file)
    } else {
        sync_all(&file)
    }
}

/// A file system that is synced as a whole.
#[derive(Debug)]
pub(crate) struct FileSystem {
    path: String,
    /// A sync through it reports every write that has failed since it was opened, even if another program has been
    /// told of that first.
    folder: File,
}

impl FileSystem {
    /// Call it before the writes. There is none where such a sync could hide that one of them has failed.
    pub(crate) fn watch(folder_path: &str) -> Option<Self> {
        let folder = File::open(folder_path).ok()?;
        let path = folder_path.into();
        system::has_sound_syncfs(&folder).then_some(Self { path, folder })
    }

    pub(crate) fn sync(self) -> Result<(), SyncFailure> {
        system::syncfs(&self.folder).map_err(failure_of(&self.path))?;
        // Before Linux 5.17, only this reports a journal that has failed.
        self.folder.sync_all().map_err(failure_of(&self.path))
    }
}

#[cfg(target_os = "linux")]
mod system {
    use std::fs::{self, File};
    use std::io;

    /// Earlier kernels report no failed write.
    const FIRST_SOUND_KERNEL: [u32; 2] = [5, 8];

    // Their numbers in `statfs`. Others may not pass a sync on to the disk, as FUSE, or its errors back, as overlayfs.
    const BTRFS: u32 = 0x9123_683e;
    const EXT4: u32 = 0xef53;
    const F2FS: u32 = 0xf2f5_2010;
    const XFS: u32 = 0x5846_5342;

    pub(super) fn has_sound_syncfs(folder: &File) -> bool {
        let Ok(about) = rustix::fs::fstatfs(folder) else {
            return false;
        };
        let Ok(release) = fs::read_to_string("/proc/sys/kernel/osrelease") else {
            return false;
        };
        // The type of this field differs between processors, in size and in sign.
        let kind = i128::from(about.f_type) as u32;
        [BTRFS, EXT4, F2FS, XFS].contains(&kind) && is_sound_kernel(&release)
    }

    fn is_sound_kernel(release: &str) -> bool {
        let mut numbers = release.split(['.', '-']).map(str::parse::<u32>);
        match (numbers.next(), numbers.next()) {
            (Some(Ok(major)), Some(Ok(minor))) => [major, minor] >= FIRST_SOUND_KERNEL,
            _ => false,
        }
    }

    pub(super) fn syncfs(folder: &File) -> io::Result<()> {
        Ok(rustix::fs::syncfs(folder)?)
    }

    #[test]
    fn a_kernel_that_hides_failed_writes_is_not_trusted() {
        for release in ["5.8.0", "5.15.0-91-generic\n", "6.1-rc2", "10.0.1"] {
            assert!(is_sound_kernel(release), "{release}");
        }
        for release in ["5.7.19", "4.19.0", "6", ""] {
            assert!(!is_sound_kernel(release), "{release}");
        }
    }
}

#[cfg(not(target_os = "linux"))]
mod system {
    use std::fs::File;
    use std::io;

    pub(super) const fn has_sound_syncfs(_folder: &File) -> bool {
        false
    }

    pub(super) fn syncfs(_folder: &File) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

#[cfg(all(test, target_os = "linux"))]
#[allow(clippy::unwrap_used, reason = "a test may fail loudly")]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn only_a_sync_that_the_file_system_does_not_know_is_repeated() {
        let file = tempfile::tempfile().unwrap();
        fall_back(&file, Errno::NOTSUP.into()).unwrap();
        fall_back(&file, Errno::NOTTY.into()).unwrap();
        fall_back(&file, Errno::IO.into()).unwrap_err();
    }

    /// Everything in `/proc` answers a sync with `EINVAL`.
    #[test]
    fn a_folder_that_cannot_be_synced_is_no_failure_but_such_a_file_is() {
        sync_one("/proc/self").unwrap();
        sync_one("/proc/self/status").unwrap_err();
    }
}
