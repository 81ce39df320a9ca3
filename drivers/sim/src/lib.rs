//! `tom-sim`: thousands of ToM nodes from one seed, faults included.
//!
//! The nodes run the real core. This crate is their driver, network, clocks and disks, and knows
//! the truth about every message. [`sim::Sim`] runs your own application on whole nodes, and
//! [`load::Loaded::run`] plays a scenario file. The same seed gives the same run on every machine. This one has bare cores:
//!
//! ```
//! use tom_sim::load::Loaded;
//! use tom_sim::run::{QueueKind, Verdict, run};
//!
//! let text = r#"
//!     [scenario]
//!     name = "small"
//!     duration = "2min"
//!     [topology]
//!     nodes = 12
//!     [[traffic]]
//!     kind = "uniform"
//!     per_hour = 60
//!     until = "1min"
//! "#;
//! let loaded = Loaded::of_text(text, "small.toml", None, None)?;
//! let outcome = run(&loaded.setup(1)?, QueueKind::Wheel);
//! assert_eq!(outcome.verdict, Verdict::Passed, "{:?}", outcome.wrong);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | module | what is in it |
//! |---|---|
//! | [`sim`] | whole nodes under your own code |
//! | [`scenario`], [`load`] | scenario files and their schedules |
//! | [`run`], [`world`] | one run: nodes, links, external events |
//! | [`engine`], [`draw`], [`time`] | the order of events; randomness; simulated time |
//! | [`net`], [`adversary`], [`suite`] | network models; misbehaving nodes; cryptography |
//! | [`check`] | invariants and metrics |
//! | [`repro`], [`travel`], [`shrink`], [`tape`] | saving, debugging and shrinking failures; replaying real nodes |
//! | [`trace`], [`report`] | traces and reports |
//! | [`oracle`] | validation against known results |
//! | [`paper`] | comparison with published results |
#![expect(
    clippy::float_arithmetic,
    reason = "scenarios and statistics are in real numbers; what decides the order of events is integers"
)]

pub mod adversary;
pub mod check;
pub mod cli;
pub mod draw;
pub mod engine;
mod hunt;
pub mod load;
pub mod net;
pub mod oracle;
pub mod paper;
mod parallel;
mod play;
pub mod report;
pub mod repro;
pub mod run;
pub mod scenario;
pub mod shrink;
pub mod sim;
pub mod suite;
pub mod tape;
pub mod time;
pub mod trace;
pub mod travel;
pub mod world;
