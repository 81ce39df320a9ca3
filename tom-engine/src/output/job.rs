//! What a driver does to files, for a transfer.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

pub use crate::wire::manifest::FileKind;

/// The least that an entry inside a folder takes in a manifest: 11 bytes, and a path such as `a/b`.
const SHORTEST_ENTRY: usize = 14;
/// The mode that takes no right away.
const ALL_RIGHTS: u16 = 0o777;

/// File operations for the driver to run in order, until one fails. Answer with
/// [`Engine::file_job_done`](crate::Engine::file_job_done). Jobs may run concurrently.
///
/// [Syncs](FileStep::Sync) that follow each other may run at once. Those at the end of a job that writes are only for
/// what that job has changed, all on one file system.
#[non_exhaustive]
pub struct FileJob {
    /// Identifies the job in its answer.
    pub ticket: u64,
    /// The steps, in order.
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

/// One step of a [`FileJob`]. Each path is one that the application gave, with any further components appended after
/// `/`. A driver must fail a step that it does not know. A transfer goes on if that is
/// [`MarkReceived`](Self::MarkReceived) or [`SetAttributes`](Self::SetAttributes).
#[derive(Debug)]
#[non_exhaustive]
pub enum FileStep {
    /// List a file, or a folder with everything in it. An entry that cannot be sent, such as a link, goes into
    /// [`FileAnswer::skipped`] or is an error.
    Scan(String),
    /// Append `len` bytes of a file to the answer. Fails with [`FileError::Changed`] if the file has changed since the
    /// scan.
    #[non_exhaustive]
    Read {
        /// The file as the scan found it, but with its full path.
        file: Found,
        /// The offset of the first byte to read.
        offset: u64,
        /// The number of bytes to read.
        len: usize,
    },
    /// Write to a file, which is created if `offset` is 0. Fails with [`FileError::Changed`] if that would leave a
    /// hole.
    #[non_exhaustive]
    Write {
        /// The file.
        path: String,
        /// Whether the file's owner may execute it.
        executable: bool,
        /// The offset of the first byte to write.
        offset: u64,
        /// The bytes to write.
        bytes: Vec<u8>,
    },
    /// Create a folder, unless it exists.
    MakeFolder(String),
    /// Make a file's contents, or a folder's entries, durable.
    Sync(String),
    /// Fail if anything exists at this path.
    ExpectFree(String),
    /// Rename the first path to the second, which must not exist.
    Rename(String, String),
    /// Remove a folder, if it is empty.
    RemoveFolder(String),
    /// Mark a file, or a folder with everything in it, as coming from another computer, if the system has such a mark.
    MarkReceived(String),
    /// Set what the file system can keep of these attributes. It is no error if that is nothing.
    #[non_exhaustive]
    SetAttributes {
        /// The file or folder.
        path: String,
        /// Unix permission bits. The group and others lose the rights that are missing here, and nobody gains any.
        mode: u16,
        /// The modification time, in nanoseconds since 1970.
        modified_ns: Option<i64>,
    },
}

/// A file or a folder that a scan has found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Found {
    /// The part after the scanned path: empty, or one or more components that each begin with `/`.
    pub path: String,
    /// Whether this is a plain file, an executable or a folder.
    pub kind: FileKind,
    /// The file's length in bytes, or 0 for a folder.
    pub size: u64,
    /// Any value that changes when the file does, such as its modification time.
    pub version: u64,
    /// Its Unix permission bits. The default is `0o777`.
    pub mode: u16,
    /// Its modification time, in nanoseconds since 1970. The default is none.
    pub modified_ns: Option<i64>,
}

impl Found {
    /// The maximum number of entries in a scan. A manifest has no room for more.
    pub const MAX: usize = crate::wire::manifest::MAX_LEN / SHORTEST_ENTRY;

    /// Creates an entry from its fields.
    #[must_use]
    pub const fn new(path: String, kind: FileKind, size: u64, version: u64) -> Self {
        Self {
            path,
            kind,
            size,
            version,
            mode: ALL_RIGHTS,
            modified_ns: None,
        }
    }
}

/// The results of the steps of a [`FileJob`].
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct FileAnswer {
    /// The bytes of all reads, concatenated.
    pub bytes: Vec<u8>,
    /// The entries that all scans found, in any order.
    pub found: Vec<Found>,
    /// What the scans have left out, each as a text for people such as `/a/b is a link or a special file`.
    pub skipped: Vec<String>,
}

/// Why a step has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileError {
    /// A file is missing or has changed.
    Changed,
    /// Any other failure, as a human-readable text: what happened to which file, and what to do.
    Other(String),
}
