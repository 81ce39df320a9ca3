//! One writer at a time for the files that several processes change.
//!
//! The lock is a file of its own, since scripts lock the folder, as in `flock FOLDER tom send`.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::Path;
use std::time::Duration;

pub(super) const LOCK_FILE: &str = "writing.lock";
/// Ten seconds in all. A writer needs milliseconds, and one that has been suspended must not stop the node.
const LOOKS: u32 = 2_000;
/// An older writer locks the folder itself. Whoever has that for longer than this many looks is a script.
const LOOKS_AT_FOLDER: u32 = 100;
const LOOK_AGAIN: Duration = Duration::from_millis(5);

/// Nobody else changes the folder's text files until this is dropped.
#[derive(Debug)]
pub struct Turn(#[expect(dead_code, reason = "closing them releases the locks")] [Option<File>; 2]);

/// Waits for the turn to read, change and replace this file. Where nothing can be locked, it is had at once.
///
/// # Errors
/// Another process has had its turn for too long.
pub fn take_turn(file: &Path) -> io::Result<Turn> {
    let lock = open_lock(&file.with_file_name(LOCK_FILE)).ok();
    if lock.as_ref().is_some_and(|lock| !wait_for(lock, LOOKS)) {
        let why = "another process is changing it, and does not finish";
        return Err(io::Error::new(io::ErrorKind::TimedOut, why));
    }
    let folder = File::open(file.with_file_name(".")).ok();
    let folder = folder.filter(|folder| wait_for(folder, LOOKS_AT_FOLDER));
    Ok(Turn([folder, lock]))
}

/// Returns false if somebody else keeps the lock.
fn wait_for(lock: &File, looks: u32) -> bool {
    for _ in 0..looks {
        if !matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            return true;
        }
        std::thread::sleep(LOOK_AGAIN);
    }
    false
}

fn open_lock(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.open(path)
}

#[cfg(all(test, unix))]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

    use super::*;
    use crate::store::testing::Place;

    fn folder_of(place: &Place) -> File {
        File::open(place.path().with_file_name(".")).unwrap()
    }

    #[test]
    fn a_turn_keeps_out_the_writers_of_this_release_and_of_the_last() {
        let place = Place::new("turn-others");
        let _turn = take_turn(place.path()).unwrap();
        let lock = open_lock(&place.path().with_file_name(LOCK_FILE)).unwrap();
        assert!(!wait_for(&lock, 1) && !wait_for(&folder_of(&place), 1));
    }
}
