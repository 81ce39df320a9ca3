//! What is known about whether a neighbour forwards. Spec: ring, "Relays that drop".

use crate::api::LinkId;
use crate::time::Instant;
use crate::wire::Proof;

/// After so many lost probes in a row a neighbour is suspect. Spec RNG-28.
pub(crate) const SUSPECT: u8 = 2;
/// What a lost copy costs its sender, in ms.
const RETRY: u64 = 1_200;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Trust {
    /// The proof that the latest probe is to bring.
    pub(crate) proof: Option<Proof>,
    pub(crate) awaited: bool,
    /// The low bits of the time at which it left.
    pub(crate) sent_ms: u16,
    /// When that probe is lost, or the next one is due.
    pub(crate) due: Instant,
    /// The probes lost in a row.
    pub(crate) lost: u8,
    pub(crate) passed: bool,
    /// Whether it has failed the audits that this node ordered. Spec AUD-5.
    pub(crate) failed_audits: bool,
    /// The copies that could have been proven over this link, and those that were.
    pub(crate) expected: u8,
    pub(crate) proven: u8,
    /// The in-link of the last lost copy that counted.
    pub(crate) accuser: Option<LinkId>,
}

impl Trust {
    pub(crate) const fn is_suspect(&self) -> bool {
        self.lost >= SUSPECT || self.failed_audits
    }

    /// Brings the next routine probe forward.
    pub(crate) fn hasten_relay_probe(&mut self, now: Instant) {
        if self.passed && !self.awaited && self.lost == 0 {
            self.due = now;
        }
    }

    /// What its lost copies add to the cost of a way, in ms.
    pub(crate) fn penalty(&self) -> u64 {
        RETRY * u64::from(self.expected - self.proven) / (u64::from(self.expected) + 2)
    }

    pub(crate) const fn has_passed(&self) -> bool {
        self.passed
    }

    pub(crate) const fn awaits_first_relay_probe(&self) -> bool {
        !self.passed && self.awaited
    }
}
