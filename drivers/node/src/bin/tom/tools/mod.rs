//! The commands for diagnosis and set-up.

pub(crate) mod decode;
#[cfg(feature = "radio")]
pub(crate) mod provision;
#[cfg(feature = "cli")]
pub(crate) mod stress;
pub(crate) mod trace;
