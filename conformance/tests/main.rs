//! All integration tests, in one binary.
#![expect(clippy::unwrap_used, reason = "a failing helper fails its test")]

mod bad_ports;
mod claims;
mod closed_output;
mod common;
mod process_groups;
mod reference;
mod soak;
mod vectors;
mod verdicts;
mod watch;
