//! Checks that an implementation in any language conforms to ToM. The implementation, a *port*,
//! answers requests on standard input and output. Spec: conformance.
//!
//! | module | subject |
//! |---|---|
//! | `cli` | the commands |
//! | `profile` | what a port can claim |
//! | `process` | the port as a subprocess: time, length and order of its answers |
//! | `cases` | vector files: read, checked, written |
//! | `judge` | compares a reply with the expected one |
//! | `run` | runs the vectors of a profile, and keeps all outcomes |
//! | `behaviour` | judges what a node does among scripted peers, and among real nodes |
//! | `soak` | long runs of a port with the reference, judged by their outcome |
//! | `device` | tests a running node over its Noise link |
//! | `report` | results as JSON, JUnit, Markdown and one page |
//! | `generate` | generates the vectors; needs the default feature `generators` |
//! | `craft` | the frames, inputs and peers that cases are made of |
//! | `book` | the book's rules, which of them are tuning, and its terms |
//! | `output` | all that the program prints |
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
mod cases;
mod cli;
mod craft;
mod device;
mod files;
#[cfg(feature = "generators")]
mod generate;
mod judge;
mod output;
mod process;
mod profile;
mod report;
mod run;
mod soak;

fn main() -> std::process::ExitCode {
    cli::main()
}
