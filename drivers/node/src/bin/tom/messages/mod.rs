//! The commands for messages and files under way.

#[cfg(feature = "cli")]
pub(crate) mod bot;
pub(crate) mod outbox;
pub(crate) mod outcomes;
pub(crate) mod port;
#[cfg(feature = "cli")]
pub(crate) mod transfer;
