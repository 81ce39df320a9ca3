//! What commands print, and how.

#[cfg_attr(not(unix), path = "plain_reader.rs")]
pub(crate) mod reader;
pub(crate) mod say;
pub(crate) mod text;
pub(crate) mod warnings;
