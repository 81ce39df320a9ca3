//! What can go wrong, told to a person: what happened, why, and what to do about it.

use std::path::PathBuf;

/// Why a node's identity is unavailable.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The identity file cannot be used. It was not changed.
    #[error("cannot use the identity in {}: {what}; {remedy}", path.display())]
    Identity {
        /// The file.
        path: PathBuf,
        /// What is wrong with the file.
        what: String,
        /// How to fix the problem.
        remedy: String,
    },
    /// The directory for the node's files cannot be determined.
    #[error(
        "no place for the node's files is known: HOME is not set; set HOME or name a directory"
    )]
    NoDataDir,
    /// The system provides no random bytes.
    #[error("the system gives no random bytes ({0}); a node cannot run without them")]
    Random(getrandom::Error),
}
