//! The integration tests, in one binary. A new file in this folder needs its line here.

mod common;

#[cfg(feature = "cli")]
mod command;
mod driver_check;
mod flood;
mod messages;
#[path = "../../quinn/tests/common/timed.rs"]
mod timed;
