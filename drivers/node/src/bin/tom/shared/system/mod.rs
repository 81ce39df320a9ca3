//! Signals, child processes, sockets and input.

pub(crate) mod ending;
pub(crate) mod input;
#[cfg(feature = "cli")]
pub(crate) mod listener;
pub(crate) mod open_files;
pub(crate) mod process;
