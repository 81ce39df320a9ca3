//! A test kit for drivers of the engine. It injects faults, and names each [duty](crate#a-drivers-duties) that the driver
//! breaks.
//!
//! The kit is for tests only and needs the feature `driver-check`. The driver needs no changes: implement [`Subject`],
//! which starts, stops and uses two of its nodes, and call [`run`].
//!
//! ```no_run
//! use tom_engine::driver_check::{Plan, Subject, run};
//!
//! fn keeps_its_duties(two_nodes: &mut impl Subject) {
//!     run(two_nodes, Plan::full(1)).assert_clean();
//! }
//! ```
//!
//! A run has all phases of [the core's kit](tom_core::driver_check), and then one for what only an engine does. In that,
//! both nodes restart and exchange long messages. Each driver also gets a record, a deadline, and one output of every kind
//! that its [`Config`](crate::Config) has switched on, and must answer them.

mod run;
#[cfg(test)]
mod tests;
mod watch;

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

pub use tom_core::driver_check::{End, Part, Plan, Provoked, Subject};
use tom_core::identity::PublicKey;

pub use run::run;
pub(crate) use watch::Watch;

/// One of [a driver's duties](crate#a-drivers-duties).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Duty {
    /// Start with a fresh seed, and restore every record first.
    Start = 1,
    /// Poll until nothing is left, and repeat what was refused.
    Poll,
    /// Send each packet whole and alone.
    Send,
    /// Tick at the deadline, and tell the wall time.
    Time,
    /// Store and remove records in order, and answer each write.
    Store,
    /// Hand each message over, and confirm it.
    Confirm,
    /// Answer file jobs, loads and host names.
    Answer,
    /// Run the links of the driver's own transport.
    Links,
}

impl Duty {
    /// The duty that includes a rule of the book's chapter on drivers.
    fn of(breach: &tom_core::driver_check::Breach) -> Self {
        match breach.clause.0 {
            16 => Self::Start,
            20 | 22 => Self::Poll,
            25 => Self::Send,
            // DRV-11 is about both the numbers of links and the clock.
            11 if breach.what.contains("link") => Self::Links,
            11 | 21 | 26 => Self::Time,
            14 | 18 | 28 => Self::Store,
            12 | 27 => Self::Confirm,
            _ => Self::Links,
        }
    }
}

impl fmt::Display for Duty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "duty {} ({self:?})", *self as u8)
    }
}

/// A duty that the driver broke.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Breach {
    /// The duty.
    pub duty: Duty,
    /// What the driver did, or did not do.
    pub what: &'static str,
    /// The node whose driver broke it.
    pub node: PublicKey,
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}: {}", self.duty, self.node, self.what)
    }
}

/// The findings of a [`run`].
#[derive(Clone, Debug)]
#[must_use = "a run fails nothing by itself"]
#[non_exhaustive]
pub struct Report {
    /// Every breach. What the engine has seen comes first, since the core sees only its effects.
    pub breaches: Vec<Breach>,
    /// How many faults were injected. Use this to make sure that a test exercised the driver.
    pub provoked: Provoked,
}

impl Report {
    /// Asserts that the driver has broken no duty.
    ///
    /// # Panics
    /// If a duty was broken. The message lists all breaches.
    #[track_caller]
    pub fn assert_clean(&self) {
        let lines: Vec<String> = self.breaches.iter().map(ToString::to_string).collect();
        assert!(lines.is_empty(), "the driver broke:\n{}", lines.join("\n"));
    }
}
