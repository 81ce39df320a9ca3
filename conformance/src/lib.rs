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
//! | `record` | records the transcripts |
//! | `behaviour` | judges what a node does among scripted peers, and among real nodes |
//! | `device` | tests a running node over its Noise link |
//! | `mutants` | broken variants of the reference, and what noticed each |
//! | `musts` | how each rule of the book is tested |
//! | `profile` | what a port can claim |

mod behaviour;
pub mod cases;
pub mod cli;
mod craft;
mod device;
mod files;
pub mod generate;
pub mod judge;
pub mod musts;
pub mod mutants;
pub mod process;
pub mod profile;
pub mod record;
pub mod report;
pub mod run;
pub mod transcript;
