//! The node's timers. The earliest one is its deadline.

use crate::output::{Deadline, Wake};
use crate::time::Instant;

/// What a deadline is for. If two fall together, the driver is told the one listed first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// A message is retried or expires.
    Delivery,
    /// A reachability probe times out.
    Probe,
    /// A copy has waited too long for its next hop.
    Forward,
    /// Tables are purged.
    Housekeeping,
    /// A chore of the overlay is due, or a lookup moves on.
    Overlay,
    /// A broadcast is announced or asked for.
    Gossip,
    /// Two links of one peer are checked for two nodes with one key.
    Twins,
    /// A held envelope is deposited, handed over, checked or expires.
    Custody,
}

impl Timer {
    const fn reason(self) -> Wake {
        match self {
            Self::Delivery => Wake::Delivery,
            Self::Probe => Wake::Ask,
            Self::Forward => Wake::Forward,
            Self::Housekeeping | Self::Twins => Wake::Housekeeping,
            Self::Overlay | Self::Gossip => Wake::Overlay,
            Self::Custody => Wake::Custody,
        }
    }
}

/// Collects the timers of all concerns after an input.
#[derive(Default)]
pub(crate) struct Deadlines(Option<(Instant, Timer)>);

impl Deadlines {
    /// Adds a timer; `None` means that it does not run.
    #[inline]
    pub(crate) fn add(&mut self, timer: Timer, at: Option<Instant>) {
        if let Some(at) = at
            && self.0.is_none_or(|next| (at, timer) < next)
        {
            self.0 = Some((at, timer));
        }
    }

    #[inline]
    pub(crate) fn earliest(&self) -> Option<Deadline> {
        self.0.map(|(at, timer)| Deadline {
            at,
            why: timer.reason(),
        })
    }
}
