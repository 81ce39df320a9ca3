//! Reads and writes for the engine's transfers.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::iter::Peekable;
#[cfg(unix)]
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf};

use tom_engine::{FileAnswer, FileError, FileKind, FileStep, Found};

use crate::syncs::{FileSystem, sync_each};

/// From this many syncs on, it is faster to sync their whole file system.
const MANY_SYNCS: usize = 128;

type Steps = Peekable<std::vec::IntoIter<FileStep>>;

/// Runs the steps of a [`FileJob`](tom_engine::FileJob). This blocks.
///
/// # Errors
/// The error of the first step that fails.
pub fn take_file_steps(steps: Vec<FileStep>) -> Result<FileAnswer, FileError> {
    let mut answer = FileAnswer::default();
    let mut file_system = file_system_to_sync(&steps);
    let mut steps = steps.into_iter().peekable();
    while let Some(step) = steps.next() {
        match step {
            FileStep::Scan(path) => scan(&path, &mut answer.found)?,
            FileStep::Read {
                file, offset, len, ..
            } => read(&file, offset, len, &mut answer.bytes).map_err(failed("read", &file.path))?,
            FileStep::Write {
                path,
                executable,
                offset,
                bytes,
                ..
            } => {
                let parts = join_writes(&path, offset, bytes, &mut steps);
                write(&path, executable, offset, &parts).map_err(failed("write", &path))?;
            }
            FileStep::MakeFolder(path) => make_folder(&path).map_err(refused("make", &path))?,
            FileStep::Sync(path) => sync(&join_syncs(path, &mut steps), file_system.take())?,
            FileStep::ExpectFree(path) => expect_free(&path).map_err(refused("write", &path))?,
            FileStep::Rename(from, to) => rename(&from, &to).map_err(refused("write", &to))?,
            FileStep::RemoveFolder(path) => _ = fs::remove_dir(path),
            _ => {
                return Err(FileError::Other(
                    "this program cannot do that to a file".into(),
                ));
            }
        }
    }
    Ok(answer)
}

/// The file system of a job that writes and then syncs many files, if one sync can stand for all.
fn file_system_to_sync(steps: &[FileStep]) -> Option<FileSystem> {
    let (FileStep::Write { path, .. } | FileStep::MakeFolder(path)) = steps.first()? else {
        return None;
    };
    let is_sync = |step: &&FileStep| matches!(step, FileStep::Sync(_));
    if steps.iter().filter(is_sync).count() < MANY_SYNCS {
        return None;
    }
    let (folder, _name) = path.rsplit_once('/')?;
    FileSystem::watch(folder)
}

/// The bytes of a write, and of the next steps that continue it. Their file is opened once.
fn join_writes(file: &str, start: u64, first: Vec<u8>, steps: &mut Steps) -> Vec<Vec<u8>> {
    let mut end = start + first.len() as u64;
    let mut parts = vec![first];
    while let Some(FileStep::Write { bytes, .. }) = steps.next_if(
        |step| matches!(step, FileStep::Write { path, offset, .. } if path == file && *offset == end),
    ) {
        end += bytes.len() as u64;
        parts.push(bytes);
    }
    parts
}

/// The path of a sync, and those of the syncs that follow it.
fn join_syncs(first: String, steps: &mut Steps) -> Vec<String> {
    let mut paths = vec![first];
    while let Some(FileStep::Sync(path)) = steps.next_if(|step| matches!(step, FileStep::Sync(_))) {
        paths.push(path);
    }
    paths
}

fn refused(verb: &str, path: &str) -> impl FnOnce(io::Error) -> FileError {
    move |error| {
        let path = path.escape_debug();
        FileError::Other(match error.kind() == ErrorKind::AlreadyExists {
            true => format!("{path} exists already; move it away, or choose another folder"),
            false => format!("cannot {verb} {path}: {error}; {}", crate::remedy(&error)),
        })
    }
}

/// For a file that was there before.
fn failed(verb: &str, path: &str) -> impl FnOnce(io::Error) -> FileError {
    move |error| match error.kind() == ErrorKind::NotFound {
        true => FileError::Changed,
        false => refused(verb, path)(error),
    }
}

fn changed() -> io::Error {
    ErrorKind::NotFound.into()
}

fn describe(path: String, about: &Metadata) -> Option<Found> {
    #[cfg(unix)]
    let executable = std::os::unix::fs::MetadataExt::mode(about) & 0o100 != 0;
    #[cfg(not(unix))]
    let executable = false;
    let (kind, size) = match (about.is_dir(), about.is_file(), executable) {
        (true, ..) => (FileKind::Folder, 0),
        (_, true, true) => (FileKind::Executable, about.len()),
        (_, true, false) => (FileKind::File, about.len()),
        _ => return None,
    };
    let modified = about
        .modified()
        .ok()
        .and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
    Some(Found::new(
        path,
        kind,
        size,
        modified.map_or(0, |since| since.as_nanos() as u64),
    ))
}

/// Only the path itself may be a link. One inside could lead to what the user does not mean to send.
fn scan(root: &str, found: &mut Vec<Found>) -> Result<(), FileError> {
    let wrong = |path: &Path, what: &str| {
        FileError::Other(format!("{} {what}", path.to_string_lossy().escape_debug()))
    };
    let mut waiting = vec![String::new()];
    while let Some(inner) = waiting.pop() {
        let path = format!("{root}{inner}");
        let about = if inner.is_empty() {
            fs::metadata(&path)
        } else {
            fs::symlink_metadata(&path)
        };
        let entry = describe(inner, &about.map_err(refused("read", &path))?);
        let entry = entry.ok_or_else(|| {
            wrong(
                path.as_ref(),
                "is a link or a special file; move it away, or send an archive",
            )
        })?;
        if entry.kind == FileKind::Folder {
            for child in fs::read_dir(&path).map_err(refused("read", &path))? {
                let child = child.map_err(refused("read", &path))?;
                let name = child
                    .file_name()
                    .into_string()
                    .map_err(|_| wrong(&child.path(), "has a name that is not UTF-8; rename it"))?;
                waiting.push(format!("{}/{name}", entry.path));
                if found.len() + waiting.len() > Found::MAX {
                    return Err(wrong(
                        root.as_ref(),
                        "has too many files; send it in parts, or as an archive",
                    ));
                }
            }
        }
        found.push(entry);
    }
    Ok(())
}

fn read(expected: &Found, offset: u64, len: usize, into: &mut Vec<u8>) -> io::Result<()> {
    let mut file = File::open(&expected.path)?;
    if offset > 0 {
        file.seek(SeekFrom::Start(offset))?;
    }
    into.reserve(len);
    let read = (&file).take(len as u64).read_to_end(into)?;
    // Afterwards, so that a change during the read shows too.
    let found = describe(expected.path.clone(), &file.metadata()?);
    (read == len && found.as_ref() == Some(expected))
        .then_some(())
        .ok_or_else(changed)
}

/// Windows takes some names for streams of another file, for devices, or for other names.
fn plain(path: &str) -> io::Result<PathBuf> {
    let is_special = |name: &str| {
        let stem = name
            .split('.')
            .next()
            .unwrap_or_default()
            .trim_end()
            .to_uppercase();
        let is_numbered = stem.chars().count() == 4
            && (stem.starts_with("COM") || stem.starts_with("LPT"))
            && stem.ends_with(char::is_numeric);
        name.contains(':')
            || name.ends_with(['.', ' '])
            || is_numbered
            || ["CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"].contains(&stem.as_str())
    };
    let is_odd =
        |part| matches!(part, Component::Normal(name) if is_special(&name.to_string_lossy()));
    if cfg!(windows) && Path::new(path).components().any(is_odd) {
        return Err(ErrorKind::InvalidFilename.into());
    }
    Ok(path.into())
}

fn write(path: &str, executable: bool, offset: u64, parts: &[Vec<u8>]) -> io::Result<()> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    options
        .mode(if executable { 0o777 } else { 0o666 })
        .custom_flags(rustix::fs::OFlags::NOFOLLOW.bits().cast_signed());
    #[cfg(not(unix))]
    let _no_such_right = executable;
    let mut file = options.write(true).create(offset == 0).open(plain(path)?)?;
    if offset > 0 {
        if file.seek(SeekFrom::End(0))? < offset {
            return Err(changed());
        }
        file.seek(SeekFrom::Start(offset))?;
    }
    // One long write is not faster. Linux gives it large pages, which a virtual machine first has to get from its host.
    for part in parts {
        file.write_all(part)?;
    }
    Ok(())
}

fn make_folder(path: &str) -> io::Result<()> {
    fs::create_dir(plain(path)?).or_else(|error| {
        fs::symlink_metadata(path)
            .is_ok_and(|about| is_own_folder(&about))
            .then_some(())
            .ok_or(error)
    })
}

/// In a shared folder, somebody else may have made it first.
fn is_own_folder(about: &Metadata) -> bool {
    #[cfg(unix)]
    let is_own = std::os::unix::fs::MetadataExt::uid(about) == rustix::process::geteuid().as_raw();
    #[cfg(not(unix))]
    let is_own = true;
    about.is_dir() && is_own
}

fn sync(paths: &[String], file_system: Option<FileSystem>) -> Result<(), FileError> {
    let synced = match file_system {
        Some(file_system) => file_system.sync(),
        None => sync_each(paths),
    };
    synced.map_err(|failure| failed("write", &failure.path)(failure.error))
}

fn expect_free(path: &str) -> io::Result<()> {
    match fs::symlink_metadata(plain(path)?) {
        Ok(_) => Err(ErrorKind::AlreadyExists.into()),
        Err(error) => (error.kind() == ErrorKind::NotFound)
            .then_some(())
            .ok_or(error),
    }
}

fn rename(from: &str, to: &str) -> io::Result<()> {
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    match rustix::fs::renameat_with(
        rustix::fs::CWD,
        from,
        rustix::fs::CWD,
        to,
        rustix::fs::RenameFlags::NOREPLACE,
    ) {
        // Some file systems cannot check and rename at once.
        Err(rustix::io::Errno::INVAL | rustix::io::Errno::NOSYS | rustix::io::Errno::NOTSUP) => {}
        result => return Ok(result?),
    }
    expect_free(to)?;
    fs::rename(from, to)
}
