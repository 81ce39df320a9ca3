//! One writer at a time for the files that several processes change.

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;
use std::time::Duration;

/// Ten seconds in all. A writer needs milliseconds, and one that has been suspended must not stop the node.
const LOOKS: u32 = 2_000;
const LOOK_AGAIN: Duration = Duration::from_millis(5);

/// Nobody else changes the folder's text files until this is dropped.
#[derive(Debug)]
pub struct Turn(#[expect(dead_code, reason = "closing it releases the lock")] Option<File>);

/// Waits for the turn to read, change and replace this file. Where the folder cannot be locked, it is had at once.
///
/// # Errors
/// Another process has had its turn for too long.
pub fn take_turn(file: &Path) -> io::Result<Turn> {
    let Ok(lock) = open_lock(file) else {
        return Ok(Turn(None));
    };
    for _ in 0..LOOKS {
        if !matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
            return Ok(Turn(Some(lock)));
        }
        std::thread::sleep(LOOK_AGAIN);
    }
    let why = "another process is changing it, and does not finish";
    Err(io::Error::new(io::ErrorKind::TimedOut, why))
}

/// The file itself will not do, since it is replaced.
fn open_lock(file: &Path) -> io::Result<File> {
    if cfg!(windows) {
        return File::create(file.with_file_name("writing.lock"));
    }
    File::open(file.with_file_name("."))
}
