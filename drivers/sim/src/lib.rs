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
//! | [`run`], [`tables`] | one run and its outcome; results as tables |
//! | [`draw`], [`time`], [`suite`] | randomness; simulated time; cryptography |
//!
//! The crate's README has a map of the other modules.
//!
//! Without the default feature `tools`, only [`sim`] remains, with the models and checks that it uses. That leaves out
//! the command, and all that reads, plays, shrinks or reports scenario files.
#![expect(
    clippy::float_arithmetic,
    reason = "scenarios and statistics are in real numbers; what decides the order of events is integers"
)]
#![cfg_attr(
    not(feature = "tools"),
    allow(
        dead_code,
        unreachable_pub,
        unused_imports,
        reason = "the tools use and export these, and the default build finds what nothing uses"
    )
)]

mod adversary;
mod cache;
mod check;
#[cfg(feature = "tools")]
#[doc(hidden)]
pub mod cli;
pub mod draw;
#[doc(hidden)]
pub mod engine;
#[cfg(feature = "tools")]
mod hunt;
#[cfg(feature = "tools")]
pub mod load;
#[doc(hidden)]
pub mod net;
#[cfg(feature = "tools")]
mod oracle;
#[cfg(feature = "tools")]
mod paper;
#[cfg(feature = "tools")]
mod parallel;
#[cfg(feature = "tools")]
mod play;
#[cfg(feature = "tools")]
mod report;
#[cfg(feature = "tools")]
mod repro;
#[cfg(feature = "tools")]
pub mod run;
pub mod scenario;
#[cfg(feature = "tools")]
mod shrink;
pub mod sim;
mod stats;
#[cfg(feature = "tools")]
mod steps;
#[cfg(feature = "tools")]
mod study;
#[cfg(feature = "tools")]
pub mod suite;
#[cfg(feature = "tools")]
pub mod tables;
#[cfg(feature = "tools")]
#[doc(hidden)]
pub mod tape;
pub mod time;
mod trace;
#[cfg(feature = "tools")]
mod travel;
#[cfg(feature = "tools")]
mod world;
