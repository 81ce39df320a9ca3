//! The commands that talk with people, groups and topics.

pub(crate) mod chat;
#[cfg(feature = "cli")]
pub(crate) mod groups;
#[cfg(feature = "cli")]
pub(crate) mod ui;
#[cfg(feature = "cli")]
pub(crate) mod web;

pub(crate) use tom::conversation;
