//! The commands that talk with people, groups and topics.

pub(crate) mod chat;
pub(crate) mod conversation;
#[cfg(feature = "cli")]
pub(crate) mod groups;
#[cfg(feature = "cli")]
pub(crate) mod ui;
#[cfg(feature = "cli")]
pub(crate) mod web;
