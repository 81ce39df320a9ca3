//! Whom this node meets, and how often. Spec ENC-4, ENC-11.

use super::{Encounters, head};
use crate::bounded::Entry;
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// A count is halved this often.
const HALF_LIFE: Span = Span::from_secs(24 * 3_600);

/// A pause between two encounters counts as no longer than this, so that one night does not outweigh a busy day.
const LONGEST_PAUSE: Span = Span::from_secs(600);
/// A node whose mean pause is this long seldom meets anybody.
const SELDOM: Span = Span::from_secs(300);

/// How quickly this node's encounters follow each other.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pace {
    latest: Instant,
    /// The moving mean of the pauses.
    pause: Span,
}

/// A node with which this one has had an encounter.
#[derive(Clone, Debug)]
pub(super) struct Acquaintance {
    handle: Handle,
    count: u8,
    /// When the count is next halved.
    fades: Instant,
    /// The serial number up to which it was offered the envelopes in custody.
    pub(super) offered: u32,
    /// When `offered` last started from nothing.
    pub(super) since: Instant,
}

keyed! { Acquaintance, |acquaintance| -> u32 { u32::from_be_bytes(head(acquaintance.handle)) } }

impl Encounters<'_> {
    /// The level of the node whose handle starts with these bytes.
    pub(super) fn level(&self, head: [u8; 4]) -> u8 {
        let known = self.known.by_key(&u32::from_be_bytes(head));
        known.map_or(0, |known| (u8::BITS - known.count.leading_zeros()) as u8)
    }

    pub(super) fn acquaintance(&mut self, handle: Handle) -> Option<&mut Acquaintance> {
        let idx = self.known.find(&u32::from_be_bytes(head(handle)))?;
        self.known
            .get_mut(idx)
            .filter(|known| known.handle == handle)
    }

    /// Notes that an encounter begins.
    pub(super) fn note_pace(&mut self, now: Instant) {
        let pause = self.state.pace.map_or(LONGEST_PAUSE, |pace| {
            let sample = now.since(pace.latest).min(LONGEST_PAUSE);
            Span::from_millis((7 * pace.pause.as_millis() + sample.as_millis()) / 8)
        });
        self.state.pace = Some(Pace { latest: now, pause });
    }

    pub(super) fn seldom_meets(&self) -> bool {
        self.state.pace.is_none_or(|pace| pace.pause >= SELDOM)
    }

    /// Counts an encounter.
    pub(super) fn count(&mut self, handle: Handle, now: Instant) {
        let mut entry = self.acquaintance(handle).cloned().unwrap_or(Acquaintance {
            handle,
            count: 0,
            fades: now.plus(HALF_LIFE),
            offered: 0,
            since: now,
        });
        entry.count = entry.count.saturating_add(1);
        let oldest = self.known.oldest().filter(|_| self.known.is_full());
        if let Some(idx) = self.known.find(&entry.key()).or(oldest) {
            self.known.discard(idx);
        }
        let _room_was_made = self.known.insert(entry);
    }

    /// Halves the counts that are due, and forgets those that are gone.
    pub(super) fn fade(&mut self, now: Instant) {
        self.known.retain(|known| {
            while known.count > 0 && known.fades <= now {
                known.count /= 2;
                known.fades = known.fades.plus(HALF_LIFE);
            }
            known.count > 0
        });
    }
}
