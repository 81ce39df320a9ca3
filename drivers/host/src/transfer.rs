//! Reads and writes for the engine's transfers.

use std::fs::{self, File, Metadata, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::iter::Peekable;
#[cfg(unix)]
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf};

use tom_engine::{FileAnswer, FileError, FileKind, FileStep, Found};

use crate::attributes;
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
            FileStep::Scan(path) => scan(&path, &mut answer)?,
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
            FileStep::MarkReceived(path) => mark_received(&path),
            FileStep::SetAttributes {
                path,
                mode,
                modified_ns,
                ..
            } => attributes::set(&path, mode, modified_ns),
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

/// The path with an escape for each character that controls a terminal, or the direction of text.
fn escaped(path: &str) -> String {
    let mut shown = String::new();
    for character in path.chars() {
        let turns_text = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if character.is_control() || turns_text {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    shown
}

fn refused(verb: &str, path: &str) -> impl FnOnce(io::Error) -> FileError {
    move |error| {
        let path = escaped(path);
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
    let modified_ns = attributes::modified_ns(about);
    let version = modified_ns.unwrap_or_default().max(0).cast_unsigned();
    let mut found = Found::new(path, kind, size, version);
    found.modified_ns = modified_ns;
    #[cfg(unix)]
    {
        found.mode &= std::os::unix::fs::MetadataExt::mode(about) as u16;
    }
    Some(found)
}

/// Only the path itself may be a link. One inside could lead to what the user does not mean to send.
fn scan(root: &str, answer: &mut FileAnswer) -> Result<(), FileError> {
    let mut waiting = vec![String::new()];
    while let Some(inner) = waiting.pop() {
        let path = format!("{root}{inner}");
        let is_root = inner.is_empty();
        let about = if is_root {
            fs::metadata(&path)
        } else {
            fs::symlink_metadata(&path)
        };
        let about = about.map_err(refused("read", &path))?;
        let entry = match describe(inner, &about) {
            Some(entry) if is_root || may_read(&path) => entry,
            Some(_) => {
                answer
                    .skipped
                    .push(format!("{} may not be read", escaped(&path)));
                continue;
            }
            None if is_root => {
                let why = "is neither a file nor a folder; send a copy of its contents";
                return Err(FileError::Other(format!("{} {why}", escaped(&path))));
            }
            None => {
                answer
                    .skipped
                    .push(format!("{} is a link or a special file", escaped(&path)));
                continue;
            }
        };
        if entry.kind == FileKind::Folder {
            for child in fs::read_dir(&path).map_err(refused("read", &path))? {
                let child = child.map_err(refused("read", &path))?;
                if let Some(name) = child.file_name().to_str() {
                    waiting.push(format!("{}/{name}", entry.path));
                } else {
                    let shown = escaped(&child.path().to_string_lossy());
                    answer
                        .skipped
                        .push(format!("{shown} has a name that is not UTF-8"));
                }
                if answer.found.len() + answer.skipped.len() + waiting.len() > Found::MAX {
                    let why = "has too many files; send it in parts, or as an archive";
                    return Err(FileError::Other(format!("{} {why}", escaped(root))));
                }
            }
        }
        answer.found.push(entry);
    }
    Ok(())
}

#[cfg(unix)]
fn may_read(path: &str) -> bool {
    use rustix::fs::{Access, AtFlags, CWD, accessat};
    accessat(CWD, path, Access::READ_OK, AtFlags::empty()) != Err(rustix::io::Errno::ACCESS)
}

/// Only reading tells.
#[cfg(not(unix))]
const fn may_read(_path: &str) -> bool {
    true
}

/// Marks all that it can. A disk without such marks is no reason to refuse a file.
fn mark_received(root: &str) {
    let mut answer = FileAnswer::default();
    if attributes::HAS_MARK && scan(root, &mut answer).is_ok() {
        for entry in answer.found {
            let _unsupported = attributes::mark_received(&format!("{root}{}", entry.path));
        }
    }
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
    let is_same = found.is_some_and(|found| {
        found.kind == expected.kind
            && found.size == expected.size
            && found.version == expected.version
    });
    (read == len && is_same).then_some(()).ok_or_else(changed)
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
    match fs::create_dir(plain(path)?) {
        Err(_) if is_own_folder(path) => Ok(()),
        made => made,
    }
}

/// In a shared folder, somebody else may have made it first.
fn is_own_folder(path: &str) -> bool {
    let Ok(about) = fs::symlink_metadata(path) else {
        return false;
    };
    #[cfg(unix)]
    let is_own = |about: &Metadata| {
        let owner = std::os::unix::fs::MetadataExt::uid(about);
        owner == rustix::process::geteuid().as_raw() || owner_of_new_file(path) == Some(owner)
    };
    #[cfg(not(unix))]
    let is_own = |_: &Metadata| true;
    about.is_dir() && is_own(&about)
}

/// FAT and network shares show the owner that they were mounted with, whoever makes a file.
#[cfg(unix)]
fn owner_of_new_file(beside: &str) -> Option<u32> {
    let number = u64::from_le_bytes(crate::random().ok()?);
    let path = Path::new(beside).with_file_name(format!(".tom-{number:016x}"));
    let about = File::create_new(&path).ok()?.metadata();
    let _stays_empty = fs::remove_file(&path);
    Some(std::os::unix::fs::MetadataExt::uid(&about.ok()?))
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
