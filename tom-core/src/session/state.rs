//! The state machines of a session: its handshake, and its life. Spec: session.

use super::{Contact, SESSION_LIFE, Session};
use crate::time::Instant;

/// Which end of its handshake this node was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Initiator,
    Responder,
}

/// How far a session's handshake has come.
///
/// An initiator has no session's keys before the RESP. So the book's first state is an entry of another table,
/// [`Offered`](super::Offered), which the RESP replaces with a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Handshake {
    /// This node has sent its RESP, which may have been lost. It can send that again, but not after a restart.
    Answered { has_resp: bool },
    /// Both ends have shown that they have the keys.
    Open(Side),
}

impl Handshake {
    /// This node has accepted a SEAL's offer, and written its RESP.
    pub(super) const AFTER_SEAL: Self = Self::Answered { has_resp: true };
    /// The RESP to this node's offer has authenticated.
    pub(super) const AFTER_RESP: Self = Self::Open(Side::Initiator);

    /// A DATA has authenticated, which only a peer with the keys can make. Spec SES-14.
    pub(super) const fn after_data(self) -> Self {
        match self {
            Self::Answered { .. } => Self::Open(Side::Responder),
            Self::Open(_) => self,
        }
    }

    /// The session was read from its record, which does not hold the RESP.
    pub(super) const fn after_restart(is_initiator: bool, is_open: bool) -> Self {
        match (is_initiator, is_open) {
            (true, _) => Self::Open(Side::Initiator),
            (false, true) => Self::Open(Side::Responder),
            (false, false) => Self::Answered { has_resp: false },
        }
    }

    pub(crate) const fn is_initiator(self) -> bool {
        matches!(self, Self::Open(Side::Initiator))
    }

    pub(super) const fn is_open(self) -> bool {
        matches!(self, Self::Open(_))
    }

    pub(super) const fn has_resp(self) -> bool {
        matches!(self, Self::Answered { has_resp: true })
    }
}

/// Where a session is in its life. It receives in all of these states, until it is wiped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Life {
    /// New messages to its contact are sealed in it.
    InUse,
    /// It sends no more, and has no successor yet. The next message offers a new handshake.
    Worn,
    /// Another session has taken its place.
    Old,
}

impl Session {
    /// The state is derived, not stored: time changes it too, and two sessions can then never both be in use.
    #[inline(always)]
    pub(super) fn life(&self, contact: &Contact, now: Instant) -> Life {
        // A newer session, or the winner of two that crossed, is the one to send in. Spec SES-28, SES-30.
        if contact.send != Some(self.sid) {
            return Life::Old;
        }
        // The peer has answered NO_KEY, or a restart has left no counters that it could follow. NO_KEY may be
        // forged, so the session is in use again if the peer shows that it still has it. Spec SES-32, FLW-33.
        if contact.renew {
            return Life::Worn;
        }
        // A stolen key then reveals only so much. Spec SES-27.
        if self.age(now) >= SESSION_LIFE || self.tx.is_worn() {
            return Life::Worn;
        }
        // Once there is a pair key, nothing is sent with less protection. Spec HYB-11.
        let has_pair_key = contact.pairing.get().is_some_and(|pairing| pairing.has_key);
        if has_pair_key && !self.is_hybrid.is_set() {
            return Life::Worn;
        }
        Life::InUse
    }
}
