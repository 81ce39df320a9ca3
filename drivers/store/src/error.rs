//! Errors. Each text says what happened and what to do about it.

use std::path::PathBuf;

use tom_engine::api::Code;

/// Why a store cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The identity cannot be used, or the system lacks something that every node needs.
    #[error(transparent)]
    Host(#[from] tom_host::Error),
    /// The store is unusable. Its contents are unchanged.
    #[error("cannot use the store {}: {what}; {remedy}", path.display())]
    Store {
        /// The file.
        path: PathBuf,
        /// The cause, for programs.
        code: Code,
        /// What is wrong with the store.
        what: String,
        /// What the user can do about it.
        remedy: String,
    },
    /// Another node uses the store.
    #[error("another program uses the store {}; end it, or name another file", .0.display())]
    StoreInUse(PathBuf),
}
