//! The state machines of a key exchange. Spec: hybrid, "The exchange".
//!
//! The asker sends a question, the answerer offers an encapsulation key, and the asker sends a ciphertext for it.
//! Each of the three has its own machine, because they overlap: two nodes may ask each other at once, and a node may
//! ask again while its last ciphertext is unproven. An exchange that stands still for a minute is dropped with its
//! offer and its ciphertext. `letter.rs` has the exchange through custody.

use zeroize::Zeroizing;

use super::pad::{Half, Halves};
use crate::crypto::kem::CIPHERTEXT_LEN;
use crate::time::{Instant, Span};
use crate::wire::MessageId;

/// The messages that carry the two halves of a key or a ciphertext. `None`: it is proven, or found no room.
pub(super) type SentHalves = [Option<MessageId>; 2];

/// This node's last question to a peer.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Question {
    Unasked,
    /// The message `id` carries it, and has had no answer.
    Asked {
        id: MessageId,
        at: Instant,
    },
    /// It was answered or given up. When it was asked still paces the next one.
    Closed {
        at: Instant,
    },
}

impl Question {
    /// A question was due. Without an `id`, the outbox had no room for it. Returns the one that it replaces.
    pub(super) const fn ask(&mut self, id: Option<MessageId>, at: Instant) -> Option<MessageId> {
        let replaced = self.id();
        *self = match id {
            Some(id) => Self::Asked { id, at },
            None => Self::Closed { at },
        };
        replaced
    }

    /// A whole key or an ACK has come, or the exchange has lost its room. Returns the message to stop repeating.
    pub(super) const fn close(&mut self) -> Option<MessageId> {
        let Self::Asked { id, at } = *self else {
            return None;
        };
        *self = Self::Closed { at };
        Some(id)
    }

    pub(crate) const fn id(self) -> Option<MessageId> {
        match self {
            Self::Asked { id, .. } => Some(id),
            Self::Unasked | Self::Closed { .. } => None,
        }
    }

    pub(super) fn age(self, now: Instant) -> Option<Span> {
        match self {
            Self::Unasked => None,
            Self::Asked { at, .. } | Self::Closed { at } => Some(now.since(at)),
        }
    }

    /// Whether an encapsulation key may still come in answer.
    pub(super) fn awaits_key(self, now: Instant, life: Span) -> bool {
        matches!(self, Self::Asked { at, .. } if now.since(at) < life)
    }
}

/// The encapsulation key with which this node has answered a peer's question.
#[derive(Clone, Debug)]
#[expect(
    clippy::large_enum_variant,
    reason = "a table's entry has a fixed size"
)]
pub(super) enum Offer {
    /// There is no secret, so a ciphertext is ignored.
    Wiped,
    Offered(OfferedKey),
}

#[derive(Clone)]
pub(super) struct OfferedKey {
    pub(super) seed: Zeroizing<[u8; 64]>,
    pub(super) hash: [u8; 32],
    made: Instant,
    /// What has come of the peer's ciphertext for this key.
    pub(super) ciphertext: Halves<CIPHERTEXT_LEN>,
}

impl core::fmt::Debug for OfferedKey {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("OfferedKey(..)")
    }
}

impl Offer {
    /// A question has come. Each gets a fresh key, which replaces any earlier one. Spec HYB-5.
    pub(super) fn make(&mut self, seed: Zeroizing<[u8; 64]>, hash: [u8; 32], now: Instant) {
        *self = Self::Offered(OfferedKey {
            seed,
            hash,
            made: now,
            ciphertext: Halves::new(),
        });
    }

    /// The whole ciphertext has come, or none in time. The secret would reveal the pair key to a thief. Spec HYB-5.
    pub(super) fn wipe(&mut self) {
        *self = Self::Wiped;
    }

    /// The key that expects this half of a ciphertext, if any.
    pub(super) fn key_for(
        &mut self,
        half: Half<'_>,
        now: Instant,
        life: Span,
    ) -> Option<&mut OfferedKey> {
        let Self::Offered(key) = self else {
            return None;
        };
        let is_current = half.answers(&key.hash) && now.since(key.made) < life;
        // A replay must not make this node prove the halves of two ciphertexts. Spec HYB-6.
        let is_of_another = key.ciphertext.would_replace(half);
        (is_current && !is_of_another).then_some(key)
    }

    pub(super) fn age(&self, now: Instant) -> Option<Span> {
        match self {
            Self::Wiped => None,
            Self::Offered(key) => Some(now.since(key.made)),
        }
    }
}

/// The ciphertext that this node has made for a peer's encapsulation key.
#[derive(Clone, Copy, Debug)]
pub(super) enum Ciphertext {
    Idle,
    /// It holds the pair key with this serial number, which the peer may not have yet.
    Unproven {
        serial: u8,
        halves: SentHalves,
    },
    /// A half found no room in the outbox, so its key can never be confirmed.
    Incomplete {
        halves: SentHalves,
    },
}

impl Ciphertext {
    /// Its halves were given to the outbox.
    pub(super) const fn send(&mut self, serial: u8, halves: SentHalves) {
        *self = match halves {
            [Some(_), Some(_)] => Self::Unproven { serial, halves },
            _ => Self::Incomplete { halves },
        };
    }

    /// A message was proven. With the second half the peer has the key, whose serial number is returned. Spec HYB-10.
    pub(super) fn prove(&mut self, id: MessageId) -> Option<u8> {
        let Self::Unproven { serial, halves } = self else {
            return None;
        };
        for half in halves.iter_mut() {
            half.take_if(|half| *half == id);
        }
        if *halves != [None; 2] {
            return None;
        }
        let confirmed = *serial;
        *self = Self::Idle;
        Some(confirmed)
    }

    /// A newer one follows, or the exchange has lost its room. Returns the messages to stop repeating.
    pub(super) const fn give_up(&mut self) -> SentHalves {
        match core::mem::replace(self, Self::Idle) {
            Self::Idle => [None; 2],
            Self::Unproven { halves, .. } | Self::Incomplete { halves } => halves,
        }
    }
}
