//! Checks that an implementation in any language conforms to ToM. The implementation, a *port*,
//! answers requests on standard input and output. Spec: conformance.
//!
//! | module | subject |
//! |---|---|
//! | `process` | the port as a subprocess: time, length and order of its answers |
//! | `cases` | vector files: read, checked, written |
//! | `judge` | compares a reply with the expected one |
//! | `run` | runs all cases of a profile against a port |
//! | `report` | results as JSON, JUnit, Markdown and one page |
//! | `generate` | generates the vectors |
//! | `transcript` | reads, replays and shrinks transcripts |
//! | `record` | runs nodes in random networks and soak tests; lists the frozen transcripts |
//! | `behaviour` | judges what a node does among scripted peers, and among real nodes |
//! | `device` | tests a running node over its Noise link |
//! | `book` | the book's rules, which of them are tuning, and its terms |
//! | `output` | all that the program prints |
//! | `profile` | what a port can claim |
//!
//! `generate`, `record::all` and `record::record` need the default feature `generators`.
#![warn(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "they panic on a closed pipe; use `output`"
)]
#![cfg_attr(
    not(feature = "generators"),
    allow(
        dead_code,
        unused_imports,
        reason = "the generators use these, and the default build finds what nothing uses"
    )
)]

mod behaviour;
mod book;
pub mod cases;
pub mod cli;
mod craft;
mod device;
mod files;
#[cfg(feature = "generators")]
pub mod generate;
pub mod judge;
mod output;
pub mod process;
pub mod profile;
pub mod record;
pub mod report;
pub mod run;
pub mod transcript;
