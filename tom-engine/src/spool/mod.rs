//! Messages for which the core has no room wait in the driver's store. Spec: flow, "Waiting in the store".
//!
//! Each party has a queue, of which only the ids are in memory. The first few of it are read back ahead of their turn.

mod incoming;
mod outgoing;
mod queues;
mod record;

use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use crate::api::reply::{Queue, Queues};
use crate::{Engine, StoreKey};
use queues::Side;

/// How many messages may wait in the driver's store, in each direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SpoolLimits {
    /// Default: 20,000.
    pub messages: u32,
    /// Their payloads together. Default: 256 MB.
    pub bytes: u64,
}

impl Default for SpoolLimits {
    fn default() -> Self {
        Self {
            messages: 20_000,
            bytes: 256_000_000,
        }
    }
}

impl StoreKey {
    /// [`Engine::restore`] needs only so many bytes of a record that [is spooled](Self::is_spooled).
    pub const SPOOLED_HEAD: usize = record::MAX_HEAD_LEN;

    /// Whether this is the key of a message that waits in the store, and that is read with
    /// [`Output::Load`](crate::Output::Load).
    #[must_use]
    pub const fn is_spooled(self) -> bool {
        !cfg!(tom_router) && matches!(self.0[0], record::OUTGOING | record::INCOMING)
    }
}

#[derive(Debug)]
pub(crate) struct Spool {
    outgoing: Side,
    incoming: Side,
    /// Whether the core may have room, or a message has been read back.
    may_move: bool,
    sweep_at: Option<Instant>,
}

/// The spool of an engine that has one. In a router's build none has, and its code is left out.
#[derive(Debug)]
pub(crate) struct MaybeSpool(Option<Spool>);

impl MaybeSpool {
    pub(crate) fn new(limits: Option<SpoolLimits>) -> Self {
        Self(limits.map(|limits| Spool {
            outgoing: Side::new(record::OUTGOING, limits),
            incoming: Side::new(record::INCOMING, limits),
            may_move: false,
            sweep_at: None,
        }))
    }

    #[inline]
    fn get(&self) -> Option<&Spool> {
        self.0.as_ref().filter(|_| !cfg!(tom_router))
    }

    #[inline]
    fn get_mut(&mut self) -> Option<&mut Spool> {
        self.0.as_mut().filter(|_| !cfg!(tom_router))
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.get()?.sweep_at
    }

    pub(crate) fn note_settled(&mut self) {
        if let Some(spool) = self.get_mut() {
            spool.may_move = true;
        }
    }
}

impl<K: Keys> Engine<K> {
    /// Answers an [`Output::Load`](crate::Output::Load). `None`: the store has no such record.
    pub fn loaded(&mut self, now: Instant, key: StoreKey, bytes: Option<&[u8]>) {
        self.advance(now);
        match key.0 {
            [record::OUTGOING, id @ ..] => self.loaded_outgoing(id, bytes),
            [record::INCOMING, id @ ..] => self.loaded_incoming(id, bytes),
            _ => None,
        };
    }

    /// What waits in the store because the core has no room for it. `None` without [`Config::spool`](crate::Config::spool).
    #[must_use]
    pub fn queues(&self) -> Option<Queues> {
        let spool = self.spool.get()?;
        let report = |side: &Side| {
            let heaviest = side
                .queues
                .iter()
                .max_by_key(|queue| side.percent(queue.usage()));
            Queue {
                messages: side.usage.messages,
                bytes: side.usage.bytes,
                max_messages: side.limits.messages,
                max_bytes: side.limits.bytes,
                full_percent: side.percent(side.usage),
                heaviest: heaviest.map(|queue| queue.party.into()),
            }
        };
        Some(Queues {
            outgoing: report(&spool.outgoing),
            incoming: report(&spool.incoming),
        })
    }

    pub(crate) fn restore_spooled(
        &mut self,
        key: StoreKey,
        head: &[u8],
        age: Span,
    ) -> Result<(), Refusal> {
        let restored = match key.0 {
            [record::OUTGOING, id @ ..] => self.restore_outgoing(id, head, age),
            [_, id @ ..] => self.restore_incoming(id, head),
        };
        restored.ok_or(Refusal::Misuse(Misuse::BadRecord))
    }

    /// Lets the first messages of each queue move on. Returns false if there was nothing to do.
    pub(crate) fn move_spooled(&mut self) -> bool {
        let restoring = self.records.is_restoring();
        let Some(spool) = self
            .spool
            .get_mut()
            .filter(|spool| spool.may_move && !restoring)
        else {
            return false;
        };
        spool.may_move = false;
        self.move_outgoing();
        self.move_incoming();
        true
    }
}
