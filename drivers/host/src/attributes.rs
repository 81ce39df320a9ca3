//! The times, modes and marks of files that are sent and received.

use std::fs::{File, FileTimes, Metadata, OpenOptions};
use std::io;
use std::time::{Duration, UNIX_EPOCH};

/// Whether this system warns before it runs a file that is marked as coming from elsewhere.
pub(crate) const HAS_MARK: bool = cfg!(any(target_os = "macos", windows));

pub(crate) fn modified_ns(about: &Metadata) -> Option<i64> {
    match about.modified().ok()?.duration_since(UNIX_EPOCH) {
        Ok(after) => after.as_nanos().try_into().ok(),
        Err(before) => i64::try_from(before.duration().as_nanos())
            .ok()?
            .checked_neg(),
    }
}

/// Sets what it can. FAT, for one, has no modes, and no time before 1980.
pub(crate) fn set(path: &str, mode: u16, modified_ns: Option<i64>) {
    let Ok(file) = open(path) else {
        return;
    };
    let _no_modes = restrict(&file, mode);
    let Some(modified_ns) = modified_ns else {
        return;
    };
    let distance = Duration::from_nanos(modified_ns.unsigned_abs());
    let time = if modified_ns < 0 {
        UNIX_EPOCH.checked_sub(distance)
    } else {
        UNIX_EPOCH.checked_add(distance)
    };
    if let Some(time) = time {
        // Some FUSE drivers, such as exFAT's, ignore one time without the other.
        let times = FileTimes::new().set_accessed(time).set_modified(time);
        let _no_such_time = file.set_times(times);
    }
}

/// Opens a file or a folder so that its attributes can be set.
fn open(path: &str) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.read(true);
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt;
        options.custom_flags(rustix::fs::OFlags::NOFOLLOW.bits().cast_signed());
    }
    #[cfg(windows)]
    {
        use std::os::windows::fs::OpenOptionsExt;
        const FILE_WRITE_ATTRIBUTES: u32 = 0x100;
        // Without it, no folder can be opened.
        const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;
        options.access_mode(FILE_WRITE_ATTRIBUTES);
        options.custom_flags(FILE_FLAG_BACKUP_SEMANTICS);
    }
    options.open(path)
}

/// Takes from the group and from others the rights that `mode` lacks.
#[cfg(unix)]
fn restrict(file: &File, mode: u16) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    const GROUP_AND_OTHERS: u32 = 0o077;

    let present = file.metadata()?.permissions().mode();
    let excess = present & GROUP_AND_OTHERS & !u32::from(mode);
    if excess == 0 {
        return Ok(());
    }
    file.set_permissions(PermissionsExt::from_mode(present & !excess))
}

/// Here a file has the rights of its folder.
#[cfg(not(unix))]
fn restrict(_file: &File, _mode: u16) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Sets the attribute that Gatekeeper looks for: flags, the time of arrival, and the program.
#[cfg(target_os = "macos")]
pub(crate) fn mark_received(path: &str) -> io::Result<()> {
    let written = std::os::unix::fs::MetadataExt::mtime(&std::fs::symlink_metadata(path)?);
    let value = format!("0001;{written:08x};tom;");
    let flags = rustix::fs::XattrFlags::empty();
    Ok(rustix::fs::lsetxattr(
        path,
        "com.apple.quarantine",
        value.as_bytes(),
        flags,
    )?)
}

/// Writes the stream that SmartScreen and Office look for. Zone 3 is the internet.
#[cfg(windows)]
pub(crate) fn mark_received(path: &str) -> io::Result<()> {
    std::fs::write(
        format!("{path}:Zone.Identifier"),
        "[ZoneTransfer]\r\nZoneId=3\r\n",
    )
}

#[cfg(not(any(target_os = "macos", windows)))]
pub(crate) fn mark_received(_path: &str) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
