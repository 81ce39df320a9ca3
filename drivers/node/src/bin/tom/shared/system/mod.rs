//! Signals, child processes and sockets.

pub(crate) mod ending;
#[cfg(feature = "cli")]
pub(crate) mod listener;
pub(crate) mod open_files;
pub(crate) mod process;
