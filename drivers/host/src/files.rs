//! Files that only their owner can read.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::random;
use crate::syncs::sync_all;
#[cfg(unix)]
use crate::syncs::sync_folder;

/// Opens a new file that only its owner can read.
///
/// # Errors
/// Any I/O error, including that the file exists.
pub fn new_private(path: &Path) -> io::Result<fs::File> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
        .open(path)
        .inspect(|file| leave_to_owner(file, path))
}

/// Gives a new file to the owner of its directory, so that a run as root does not lock that user out.
#[doc(hidden)]
pub fn leave_to_owner(file: &fs::File, path: &Path) {
    #[cfg(unix)]
    if let Some((user, group)) = rightful_owner(path) {
        let _not_root = std::os::unix::fs::fchown(file, Some(user), Some(group));
    }
    #[cfg(not(unix))]
    let _no_owners = (file, path);
}

/// The same for a directory or a socket.
#[doc(hidden)]
pub fn leave_entry_to_owner(path: &Path) {
    #[cfg(unix)]
    if let Some((user, group)) = rightful_owner(path) {
        let _not_root = std::os::unix::fs::lchown(path, Some(user), Some(group));
    }
    #[cfg(not(unix))]
    let _no_owners = path;
}

/// The owner of a directory in which root has made something.
#[cfg(unix)]
fn rightful_owner(path: &Path) -> Option<(u32, u32)> {
    use std::os::unix::fs::MetadataExt;
    let (entry, dir) = (
        fs::symlink_metadata(path).ok()?,
        fs::metadata(path.parent()?).ok()?,
    );
    // Anybody may write to a directory such as /tmp, so its owner has no claim.
    let is_shared = dir.mode() & 0o002 != 0;
    (entry.uid() == 0 && dir.uid() != 0 && !is_shared).then(|| (dir.uid(), dir.gid()))
}

/// What to do about an error with a file or a directory.
#[doc(hidden)]
#[must_use]
#[expect(clippy::wildcard_enum_match_arm, reason = "the others are rare")]
pub fn remedy(error: &io::Error) -> &'static str {
    use io::ErrorKind as Kind;
    match error.kind() {
        Kind::PermissionDenied => "check the owner and rights of it and of its directory",
        Kind::StorageFull | Kind::QuotaExceeded => "make room on its disk",
        Kind::FileTooLarge => {
            "its disk takes no file that large, as FAT32 ends at 4 GiB; choose another place, or raise `ulimit -f`"
        }
        Kind::ReadOnlyFilesystem => "mount its disk writable, or choose another place",
        Kind::NotADirectory | Kind::AlreadyExists => {
            "a file stands where a directory should; choose another path"
        }
        Kind::IsADirectory => "a directory stands where a file should; move it away",
        Kind::NotFound => "check the path, and that its disk is mounted",
        Kind::InvalidFilename => "choose a shorter or plainer path",
        Kind::InvalidData => "save it as UTF-8 text, or restore it from a backup",
        _ => "check its disk, or choose another place",
    }
}

/// Whether a file can be read only by its owner.
#[must_use]
#[cfg(unix)]
pub fn is_private(about: &fs::Metadata) -> bool {
    std::os::unix::fs::MetadataExt::mode(about) & 0o077 == 0
}

/// Whether a file can be read only by its owner. On this platform, its directory ensures that.
#[must_use]
#[cfg(not(unix))]
pub fn is_private(_about: &fs::Metadata) -> bool {
    true
}

/// Returns `path` with `end` appended to its file name.
#[must_use]
pub fn beside(path: &Path, end: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(end);
    path.into()
}

/// Writes text to a new sibling file. No other process uses that file, even from another container.
fn write_aside(path: &Path, text: &str) -> io::Result<PathBuf> {
    path.parent().map_or(Ok(()), private_dir)?;
    let number = u64::from_le_bytes(random().map_err(io::Error::other)?);
    let aside = beside(path, &format!(".{number:016x}"));
    match new_private(&aside).and_then(|file| fill(file, text)) {
        Ok(()) => Ok(aside),
        Err(error) => {
            let _ = fs::remove_file(&aside);
            Err(error)
        }
    }
}

fn fill(mut file: fs::File, text: &str) -> io::Result<()> {
    file.write_all(text.as_bytes())?;
    sync_all(&file)
}

/// Replaces a file's contents atomically. Creates the directory if necessary.
///
/// # Errors
/// Any I/O error. The file then keeps its old contents.
pub fn replace(path: &Path, text: &str) -> io::Result<()> {
    let aside = write_aside(path, text)?;
    fs::rename(&aside, path).inspect_err(|_| {
        let _ = fs::remove_file(&aside);
    })
}

/// Creates a file and its directory. This is atomic even across a power cut. If several programs try at once,
/// one succeeds.
///
/// On file systems without hard links, such as Android's and some network drives, readers may briefly see a
/// partial file.
///
/// # Errors
/// Any I/O error, including that the file exists.
pub(crate) fn make(path: &Path, text: &str) -> io::Result<()> {
    let aside = write_aside(path, text)?;
    let linked = fs::hard_link(&aside, path);
    let _ = fs::remove_file(&aside);
    match linked {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => make_in_place(path, text)?,
        linked => linked?,
    }
    sync_dir(path)
}

/// Without hard links.
pub(crate) fn make_in_place(path: &Path, text: &str) -> io::Result<()> {
    fill(new_private(path)?, text).inspect_err(|_| {
        let _ = fs::remove_file(path);
    })
}

/// Makes a file's directory entry durable.
///
/// # Errors
/// Any I/O error, unless the file system cannot sync directories.
pub fn sync_dir(path: &Path) -> io::Result<()> {
    #[cfg(unix)]
    {
        let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty());
        sync_folder(&fs::File::open(dir.unwrap_or(Path::new(".")))?)?;
    }
    #[cfg(not(unix))]
    let _ = path;
    Ok(())
}

/// Creates a directory that only its owner can enter, unless it exists.
///
/// # Errors
/// Any I/O error.
pub fn private_dir(dir: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    let missing: Vec<_> = dir.ancestors().take_while(|dir| !dir.exists()).collect();
    builder.create(dir)?;
    missing.into_iter().rev().for_each(leave_entry_to_owner);
    Ok(())
}
