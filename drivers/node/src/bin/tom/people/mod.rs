//! The commands that name, verify and block people, and take invites back.

pub(crate) mod anchor;
pub(crate) mod block;
#[cfg(feature = "cli")]
pub(crate) mod invites;
pub(crate) mod names;
pub(crate) mod peers;
#[cfg(feature = "cli")]
pub(crate) mod verify;
