//! The node's timers. The earliest one is its deadline.

use crate::time::Instant;

/// When to feed `Input::Tick`, and why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deadline {
    /// The moment at which the tick is due.
    pub at: Instant,
    /// Why the tick is needed. If there are several reasons, this is the first.
    pub why: WakeReason,
}

impl Deadline {
    /// The earlier of two optional deadlines. `None` means none, never "now".
    #[must_use]
    pub fn sooner(a: Option<Self>, b: Option<Self>) -> Option<Self> {
        match (a, b) {
            (Some(x), Some(y)) => Some(if y.at < x.at { y } else { x }),
            (Some(x), None) => Some(x),
            (None, y) => y,
        }
    }
}

numbered! {
    /// Why the node wants to be woken.
    pub enum WakeReason {
        /// A message is due for another attempt, or expires.
        Delivery = 0,
        /// A reachability probe times out.
        Ask = 1,
        /// An envelope has waited too long for its next hop.
        Forward = 2,
        /// Expired entries are due to be removed from the tables.
        Housekeeping = 3,
        /// A task of the open network is due.
        Overlay = 4,
        /// An envelope in custody expires or needs a check.
        Custody = 5,
        /// A hole punch sends checks or times out.
        Punch = 6,
    }
}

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
    /// A task of the overlay is due, or a lookup moves on.
    Overlay,
    /// A broadcast is announced or asked for.
    Gossip,
    /// Accounts decay, or a role ends.
    Accounts,
    /// A claim or an entry is sent, or a reading moves on.
    Presence,
    /// Two links of one peer are checked for two nodes with one key.
    Twins,
    /// A held envelope is deposited, handed over, checked or expires.
    Custody,
    /// Encounters that last are counted again.
    Encounters,
    /// A hole punch sends checks or times out.
    Punch,
}

impl Timer {
    const fn reason(self) -> WakeReason {
        match self {
            Self::Delivery => WakeReason::Delivery,
            Self::Probe => WakeReason::Ask,
            Self::Forward => WakeReason::Forward,
            Self::Housekeeping | Self::Twins => WakeReason::Housekeeping,
            Self::Overlay | Self::Gossip | Self::Accounts | Self::Presence => WakeReason::Overlay,
            Self::Custody | Self::Encounters => WakeReason::Custody,
            Self::Punch => WakeReason::Punch,
        }
    }
}

/// Collects the timers of all concerns after an input.
#[derive(Default)]
pub(crate) struct Deadlines(Option<(Instant, Timer)>);

impl Deadlines {
    /// Adds a timer; `None` means that it does not run.
    #[cfg_attr(feature = "heap", inline)]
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
