//! What a driver does to files, for a transfer.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

pub use crate::wire::manifest::FileKind;

/// The least that an entry inside a folder takes in a manifest: 11 bytes, and a path such as `a/b`.
const SHORTEST_ENTRY: usize = 14;

/// Steps to take in order, until one fails. Answer with [`Engine::file_job_done`](crate::Engine::file_job_done).
/// Jobs may run side by side.
#[non_exhaustive]
pub struct FileJob {
    /// What the answer names.
    pub ticket: u64,
    /// The steps.
    pub steps: Vec<FileStep>,
}

impl fmt::Debug for FileJob {
    /// Leaves out names and contents.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileJob")
            .field("ticket", &self.ticket)
            .finish_non_exhaustive()
    }
}

/// One step of a [`FileJob`]. A path is one that the application has named, with components added after `/`. A driver
/// has to fail a step that it does not know.
#[derive(Debug)]
#[non_exhaustive]
pub enum FileStep {
    /// List a file, or a folder with all that is in it. Anything but files and folders inside it is an error.
    Scan(String),
    /// Append this many bytes of a file to the answer. Fails with [`FileError::Changed`] unless the file is as found.
    #[non_exhaustive]
    Read {
        /// The file, with its whole path.
        file: Found,
        /// Where to begin.
        offset: u64,
        /// How many bytes.
        len: usize,
    },
    /// Write into a file, which is made if `offset` is 0. Fails with [`FileError::Changed`] if that would leave a hole.
    #[non_exhaustive]
    Write {
        /// The file.
        path: String,
        /// Whether its owner may run it.
        executable: bool,
        /// Where to begin.
        offset: u64,
        /// The bytes.
        bytes: Vec<u8>,
    },
    /// Make a folder, unless it exists.
    MakeFolder(String),
    /// Make a file's contents, or a folder's names, durable.
    Sync(String),
    /// Fail if anything has this name.
    ExpectFree(String),
    /// Give the first path the second name, which must be free.
    Rename(String, String),
    /// Remove a folder, if it is empty.
    RemoveFolder(String),
}

/// A file or a folder that a scan has found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Found {
    /// What follows the path that was scanned: nothing, or each component after a `/`.
    pub path: String,
    /// What it is.
    pub kind: FileKind,
    /// Its length, or 0 for a folder.
    pub size: u64,
    /// Anything that changes when a file does, such as its time.
    pub version: u64,
}

impl Found {
    /// The most that a scan may find: a manifest has room for no more.
    pub const MAX: usize = crate::wire::manifest::MAX_LEN / SHORTEST_ENTRY;

    /// Its fields, in their order.
    #[must_use]
    pub const fn new(path: String, kind: FileKind, size: u64, version: u64) -> Self {
        Self {
            path,
            kind,
            size,
            version,
        }
    }
}

/// What the steps of a job have given.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct FileAnswer {
    /// Of all reads.
    pub bytes: Vec<u8>,
    /// Of all scans, in any order.
    pub found: Vec<Found>,
}

/// Why a step has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileError {
    /// A file is gone, or is not as it was.
    Changed,
    /// Anything else, for people: what has happened to which file, and what to do.
    Other(String),
}
