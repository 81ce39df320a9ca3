//! The commands that name, verify and block people.

pub(crate) mod anchor;
pub(crate) mod block;
pub(crate) mod names;
pub(crate) mod peers;
#[cfg(feature = "cli")]
pub(crate) mod verify;
