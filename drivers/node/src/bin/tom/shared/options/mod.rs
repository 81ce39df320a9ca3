//! The options that several commands take.

pub(crate) mod addresses;
#[cfg(feature = "cli")]
pub(crate) mod data_note;
pub(crate) mod headings;
pub(crate) mod join;
pub(crate) mod node_args;
pub(crate) mod proxy;
pub(crate) mod restrictions;
pub(crate) mod tcp;
