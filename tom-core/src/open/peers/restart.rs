//! Whether a node serves after a restart, when all who would dial it have just been sent packets. Spec OVL-43.

use super::Peers;
use super::dials::MAPPED;
use crate::time::Instant;
use crate::wire::Handle;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Restart {
    /// Until then a firewall may still admit the peers of the last run.
    until: Instant,
    /// Whether the node served at these addresses, if that is known.
    has_served: Option<bool>,
    is_dialled: bool,
    /// When the node last presumed that it serves.
    pub(super) presumed_at: Option<Instant>,
}

/// How the ring looks to a node that has no evidence.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Outlook {
    pub(crate) has_no_member: bool,
    /// Whether it sees the node behind a NAT.
    pub(crate) is_translated: bool,
    pub(crate) is_small: bool,
    pub(crate) has_few_strangers: bool,
}

impl Restart {
    /// Whether a dial is more likely due to the last run than to a forwarded port.
    pub(crate) fn doubts_dials(&self, now: Instant, is_translated: bool) -> bool {
        is_translated && now < self.until && self.has_served == Some(false)
    }

    /// Behind a NAT, only the record of having served justifies a presumption.
    fn may_presume(&self, is_translated: bool) -> bool {
        !is_translated || self.has_served == Some(true)
    }

    /// A neighbour has said where it sees this node, which may come after its dial.
    pub(crate) fn note_seen(&mut self, is_translated: bool) {
        if !self.may_presume(is_translated) {
            self.presumed_at = None;
        }
    }

    /// A peer that is no stranger has dialled.
    pub(crate) fn note_dial(&mut self, now: Instant, is_translated: bool) {
        if now >= self.until {
            return;
        }
        self.is_dialled = true;
        if self.has_served.is_none() && self.may_presume(is_translated) {
            self.presumed_at = Some(now);
        }
    }

    /// A presumption lasts while no stranger could replace it.
    pub(crate) fn review(&mut self, now: Instant, ring: Outlook) {
        let lasts = ring.is_small || ring.has_few_strangers && self.has_served == Some(true);
        let may_serve = self.is_dialled && self.may_presume(ring.is_translated);
        let is_needed = may_serve && ring.has_no_member && now < self.until;
        if is_needed || lasts && self.presumed_at.is_some() {
            self.presumed_at = Some(now);
        }
    }
}

impl Peers<'_> {
    pub(crate) fn resume(&mut self, now: Instant, has_served: Option<bool>, met: &[Handle]) {
        for peer in met {
            self.note_contact(*peer, now);
        }
        self.state.restart = Some(Restart {
            until: now.plus(MAPPED),
            has_served,
            is_dialled: false,
            presumed_at: (has_served == Some(true)).then_some(now),
        });
    }

    /// What held at the earlier addresses runs out like any evidence.
    pub(crate) fn note_new_addresses(&mut self) {
        self.state.was_reached_here = false;
        let presumed_at = self.state.restart.take().and_then(|it| it.presumed_at);
        self.state.reached_at = self.state.reached_at.max(presumed_at);
    }
}
