//! The tables of copies being forwarded and of return routes. Spec: routing, "Forwarding" and
//! "Return routes".

use super::Router;
use crate::api::LinkId;
use crate::bounded::{Chain, Entry};
use crate::context::Arrival;
use crate::egress::LinkRef;
use crate::flow::Waiter;
use crate::time::{Instant, Span};
use crate::wire::{Commit, Flags, Handle, Reference};

/// A copy waiting to be forwarded. Its payload is freed as soon as the frame is sent.
#[derive(Clone, Debug)]
pub(crate) struct Forward {
    pub(crate) serial: u32,
    pub(crate) reference: Reference,
    pub(crate) dst: Handle,
    pub(crate) from: LinkRef,
    pub(crate) attempt: u8,
    pub(crate) expiry: u32,
    pub(crate) flags: Flags,
    /// The envelope, then the trace to go with it.
    pub(crate) bytes: Chain,
    pub(crate) envelope_len: u32,
    /// When it came.
    pub(crate) at: Instant,
    pub(crate) to: Option<LinkRef>,
    /// `to` is the recipient itself.
    pub(crate) direct: bool,
    /// Whether to send PASSED, which is done for envelopes that can be acknowledged.
    pub(crate) tell: bool,
    /// The virtual time for which its payer has waited on this link. Spec ACC-12.
    #[cfg(feature = "open")]
    pub(crate) waited: u32,
    /// The same for all blocks together.
    #[cfg(feature = "open")]
    pub(crate) blocks_waited: u32,
}

impl Entry for Forward {
    type Key = u32;
    fn key(&self) -> u32 {
        self.serial
    }

    fn has_local_keys() -> bool {
        true
    }
}

/// The return route of a forwarded envelope.
#[derive(Clone, Debug)]
pub(crate) struct Return {
    pub(crate) reference: Reference,
    pub(crate) commit: Option<Commit>,
    pub(crate) dst: Handle,
    pub(crate) expiry: u32,
    /// Where its first copy came from, and where its latest did.
    pub(crate) first: LinkRef,
    pub(crate) from: LinkRef,
    pub(crate) to: Option<LinkRef>,
    pub(crate) at: Instant,
    /// One bit per forwarded attempt.
    pub(crate) attempts: u16,
    /// Proofs passed back: at most one per copy.
    pub(crate) proofs: u8,
    /// NACKs passed back: at most one per copy.
    pub(crate) nacks: u8,
    /// Answers to its handshake passed back: at most one per copy.
    pub(crate) answers: u8,
    /// SLOW frames passed back: at most one per copy.
    #[cfg(feature = "open")]
    pub(crate) slows: u8,
    pub(crate) passed: bool,
}

keyed! { Return, |route| -> [u8; 8] { route.reference.0 } }

/// An answer that has not come after so long is no longer expected. Spec FLW-29.
const AWAITED: Span = Span::from_secs(30);

/// The attempts of an envelope count as seen for so long after its last copy has left.
const ATTEMPTS_REMEMBERED: Span = Span::from_secs(120);

impl Return {
    pub(super) fn waiter(&self, now: Instant) -> Waiter {
        if self.proofs == 0 && self.attempts != 0 && now.since(self.at) < AWAITED {
            Waiter::Link(self.from)
        } else {
            Waiter::Nobody
        }
    }
}

/// Whether a copy is a duplicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Copy {
    /// The first copy of its attempt. Holds the previous attempt's out-link, if any.
    Fresh(Option<LinkRef>),
    /// This attempt was already forwarded.
    Seen,
}

impl Router<'_> {
    /// Records a copy in its return route. Evicts the oldest entry if necessary.
    #[inline]
    pub(crate) fn note_copy(&mut self, new: Return, attempt: u8) -> Copy {
        let bit = 1u16 << (attempt & 15);
        let hash = self.returns.hash(&new.reference.0);
        if let Some(idx) = self.returns.find_hashed(hash, &new.reference.0)
            && let Some(entry) = self.returns.get_mut(idx)
        {
            if entry.attempts & bit != 0 {
                return Copy::Seen;
            }
            entry.attempts |= bit;
            if !planted!(FirstWayBack) {
                entry.from = new.from;
            }
            return Copy::Fresh(entry.to);
        }
        if self.returns.is_full()
            && let Some(oldest) = self.returns.oldest()
        {
            self.returns.discard(oldest);
        }
        let _full = self.returns.insert_hashed(
            hash,
            Return {
                attempts: bit,
                ..new
            },
        );
        Copy::Fresh(None)
    }

    /// A holder has only 16 attempt numbers for a day, so it may use them again after a pause. Spec RTE-4.
    #[cold]
    pub(super) fn note_late_copy(&mut self, now: Instant, arrival: Arrival) -> Copy {
        let entry = self.returning_mut(arrival.reference);
        let Some(entry) = entry.filter(|entry| now.since(entry.at) >= ATTEMPTS_REMEMBERED) else {
            return Copy::Seen;
        };
        (entry.at, entry.from) = (now, arrival.link);
        entry.attempts = 1 << (arrival.head.attempt & 15);
        (entry.proofs, entry.nacks, entry.answers) = (0, 0, 0);
        #[cfg(feature = "open")]
        {
            entry.slows = 0;
        }
        Copy::Fresh(entry.to)
    }

    /// Forgets an attempt that could not be forwarded, so that another copy of it may be.
    pub(crate) fn unnote_copy(&mut self, reference: Reference, attempt: u8) {
        if let Some(entry) = self.returning_mut(reference) {
            entry.attempts &= !(1u16 << (attempt & 15));
        }
    }

    /// The return route for a reference. Spec RTE-12.
    pub(crate) fn returning_mut(&mut self, reference: Reference) -> Option<&mut Return> {
        if cfg!(not(feature = "relay")) {
            return None;
        }
        let idx = self.returns.find_recent(&reference.0)?;
        self.returns.get_mut(idx)
    }

    /// Drops return entries older than `age`. At most `work` entries are looked at.
    pub(crate) fn purge_returns(&mut self, now: Instant, age: Span, work: u32) {
        for _ in 0..work {
            let Some(idx) = self.returns.oldest() else {
                return;
            };
            if self
                .returns
                .get(idx)
                .is_some_and(|entry| now.since(entry.at) <= age)
            {
                return;
            }
            self.returns.discard(idx);
        }
    }

    /// How many copies wait for this link, counted up to `most`.
    pub(crate) fn forwards_to(&self, link: LinkId, most: u32) -> u32 {
        let waiting = self
            .forwards
            .iter()
            .filter(|(_, f)| f.to.is_some_and(|to| to.id == link));
        waiting.take(most as usize).count() as u32
    }
}

#[cfg(test)]
mod tests;
