//! The commands that look after the user's own node.

pub(crate) mod attach;
pub(crate) mod backup;
pub(crate) mod id;
pub(crate) mod lock;
#[cfg(feature = "cli")]
pub(crate) mod retire;
pub(crate) mod service;
pub(crate) mod status;
pub(crate) mod stop;
