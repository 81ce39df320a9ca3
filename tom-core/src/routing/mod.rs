//! Chooses the next hop of an envelope, and returns answers along its path. Spec: routing.
//!
//! The first choice is a direct link to the recipient. The second is a neighbour that has returned
//! a proof from it, and the third is one that only claims to reach it. With no route, the node
//! probes its neighbours. With no answer, the envelope walks for at most eight hops. Each forwarded
//! envelope leaves a return route, which carries its ACK, RESP and NACK back and detects
//! duplicates.
//!
//! This concern never decrypts an envelope, and knows messages only by reference.

mod concern;
mod duplicate_links;
mod forward;
mod policy;
mod probe;
mod relay;
mod returns;
mod routes;
#[cfg(feature = "open")]
mod slow;
mod standby;
mod waiting;

pub(crate) use forward::{Copy, Forward, Return};
pub(crate) use policy::{Choice, RouteHint, RouteQuery};
pub(crate) use probe::{Asker, Outcome, PROBES_PER_MINUTE, Probe};
pub(crate) use routes::{Route, Source};

use crate::bounded::{Table, Timers};
use crate::entropy::Drbg;

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct RoutingState {
    pub(crate) rng: Drbg,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Router<'a> {
    pub(crate) routes: Table<'a, Route>,
    pub(crate) probes: Table<'a, Probe>,
    pub(crate) probe_timers: Timers<'a>,
    pub(crate) forwards: Table<'a, Forward>,
    pub(crate) forward_timers: Timers<'a>,
    pub(crate) returns: Table<'a, Return>,
    pub(crate) state: &'a mut RoutingState,
}

#[cfg(test)]
mod testing;
