//! How a message is to be protected, and how it has been. `open::hybrid` decides, and this concern obeys.
//! Spec: hybrid.

use core::fmt;

use crate::api::{MessageState, Policy, Protection};
use crate::crypto::noise::{NoiseError, Read1, Responder};
use crate::crypto::{self, Suite};
use crate::flow::IfHeap;
use crate::identity::{PublicKey, SharedSecret, WeakKey};

/// What a message's current envelope is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(not(feature = "hybrid"), allow(dead_code, reason = "pair keys use it"))]
pub(crate) enum Sealing {
    #[default]
    Unsealed,
    AwaitsKey,
    Classical,
    /// A SEAL under the pair key with this serial number.
    UnderKey(u8),
    InHybridSession,
    /// A PAD of the exchange itself: a classical SEAL that offers no session. Spec HYB-3.
    Exchange,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cover {
    /// `None` at a node without hybrid encryption.
    pub(crate) policy: Option<Policy>,
    pub(crate) sealing: Sealing,
    /// Some envelope of the message was classical.
    pub(crate) was_classical: bool,
    /// Its hybrid envelopes say so. Spec HYB-26.
    pub(crate) is_marked: bool,
    /// There is no key under which holders could keep it. Spec HYB-16.
    #[cfg_attr(not(feature = "open"), allow(dead_code, reason = "custody uses it"))]
    pub(crate) mail_awaits_key: bool,
}

/// The bit of a content's first byte that says that its message had a classical copy. Spec HYB-26.
const MARK: u8 = 0x20;

/// Takes the mark off a decrypted content. Returns whether all copies of its message were hybrid.
#[inline(always)]
pub(crate) fn take_mark(is_hybrid: IfHeap<bool>, first_byte: Option<&mut u8>) -> IfHeap<bool> {
    match first_byte {
        Some(byte) if is_hybrid.is_set() && *byte & MARK != 0 => {
            *byte &= !MARK;
            IfHeap::new(false)
        }
        Some(_) | None => is_hybrid,
    }
}

impl IfHeap<Cover> {
    /// Marks a content that is about to be sealed, if that is due.
    #[inline(always)]
    pub(super) fn put_mark(&self, is_hybrid: bool, first_byte: Option<&mut u8>) {
        let is_due = is_hybrid && self.get().is_some_and(|cover| cover.is_marked);
        if let Some(byte) = first_byte.filter(|_| is_due) {
            *byte |= MARK;
        }
    }

    /// `None` at a node without hybrid encryption.
    #[inline(always)]
    pub(crate) fn with_policy(&self) -> Option<Cover> {
        self.get().copied().filter(|cover| cover.policy.is_some())
    }

    #[inline(always)]
    pub(crate) fn is(&self, sealing: Sealing) -> bool {
        self.get().is_some_and(|cover| cover.sealing == sealing)
    }

    /// That of the message's weakest envelope. `None`: it has none. Spec HYB-21.
    #[inline(always)]
    pub(crate) fn protection(&self, state: MessageState) -> Option<Protection> {
        if self.with_policy().is_none_or(|cover| cover.was_classical) {
            return Some(Protection::Classical);
        }
        let is_delivered = matches!(state, MessageState::Delivered | MessageState::Read);
        let is_sealed = !self.is(Sealing::Unsealed) && !self.is(Sealing::AwaitsKey);
        (is_sealed || is_delivered).then_some(Protection::Hybrid)
    }

    /// The cover of the message once it has such an envelope.
    #[inline(always)]
    pub(crate) fn with(mut self, sealing: Sealing) -> Self {
        if let Some(cover) = self.get_mut()
            && cover.sealing != Sealing::Exchange
        {
            cover.sealing = sealing;
            cover.was_classical |= sealing == Sealing::Classical;
        }
        self
    }
}

impl IfHeap<bool> {
    #[inline(always)]
    pub(crate) const fn is_set(&self) -> bool {
        matches!(self.get(), Some(true))
    }

    /// That of an envelope of which this says whether it was hybrid.
    #[inline(always)]
    pub(crate) const fn protection(&self) -> Protection {
        if self.is_set() {
            Protection::Hybrid
        } else {
            Protection::Classical
        }
    }
}

/// A pair key, lent for one envelope. `crypto::scrub` wipes its copies on the stack.
#[derive(Clone, Copy)]
pub(crate) struct LentKey {
    pub(crate) serial: u8,
    pub(crate) secret: [u8; 32],
}

impl LentKey {
    /// What a hybrid SEAL has in place of the static-static agreement. Spec HYB-1.
    pub(crate) fn mix<C: Suite>(&self, ss: &SharedSecret) -> Result<SharedSecret, WeakKey> {
        SharedSecret::new(crypto::hybrid_agreement::<C>(&self.secret, ss.as_bytes()))
    }
}

impl fmt::Debug for LentKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("LentKey(..)")
    }
}

/// What a contact's entry knows of its pair, so that a message in a session needs no lookup.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pairing {
    /// There is a pair key, so classical sessions only receive. Spec HYB-11.
    pub(crate) has_key: bool,
    /// The pair's entry knows that this node has chosen the contact.
    #[cfg_attr(not(feature = "hybrid"), allow(dead_code, reason = "pair keys use it"))]
    pub(crate) is_chosen: bool,
}

/// The pair keys that a SEAL may be under.
pub(crate) trait PairKeys {
    /// Reads the payload of message 1. Also returns whether it was hybrid. `sender` has either sign.
    #[inline(always)]
    fn finish<C: Suite>(
        &mut self,
        first: Read1,
        _sender: Option<PublicKey>,
        ss: &SharedSecret,
        buf: &mut [u8],
    ) -> Result<(Responder, IfHeap<bool>), NoiseError> {
        Ok((first.finish::<C>(ss, buf)?, IfHeap::default()))
    }
}

impl PairKeys for () {}
