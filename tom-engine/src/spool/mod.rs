//! Messages for which the core has no room wait in the driver's store. Spec: flow, "Waiting in the store".
//!
//! Each party has a queue, of which only the ids are in memory. The first few of it are read back ahead of their turn.

mod incoming;
mod index;
mod outgoing;
mod queues;
mod record;
mod turns;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span, UnixTime};

use crate::StoreKey;
use crate::api::RequestError;
use crate::api::reply::{Queue, Queues};
use crate::base::Base;
pub(crate) use incoming::{Loaded, on_port};
use index::Index;
use queues::Side;
use turns::Turns;

/// The senders whose messages may wait. Each of their queues is read ahead. Those of others stay in the core's inbox.
const MAX_SENDERS: usize = 1_024;

/// How many messages may wait in the driver's store, in each direction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SpoolLimits {
    /// The maximum number of messages. Default: 20,000.
    pub messages: u32,
    /// The maximum total size of the payloads, in bytes. Default: 256 MB.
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
    /// [`Engine::restore`](crate::Engine::restore) needs only this many bytes from the start of a record that
    /// [is spooled](Self::is_spooled).
    pub const SPOOLED_HEAD: usize = record::MAX_HEAD_LEN;

    /// Whether this is the key of a message that waits in the store, and that is read with
    /// [`Output::Load`](crate::Output::Load).
    #[must_use]
    pub const fn is_spooled(self) -> bool {
        !cfg!(tom_router) && matches!(self.0[0], record::OUTGOING | record::INCOMING)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Direction {
    Outgoing,
    Incoming,
}

impl Direction {
    pub(crate) const fn of(key: StoreKey) -> Option<Self> {
        match key.0[0] {
            record::OUTGOING => Some(Self::Outgoing),
            record::INCOMING => Some(Self::Incoming),
            _ => None,
        }
    }
}

/// The times from which the spool works out when a message expires.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    pub(crate) now: Instant,
    pub(crate) time: UnixTime,
    /// Wall time without its recent jumps ahead.
    pub(crate) steady_time: UnixTime,
    /// The seconds that only the clock says have passed since the last run.
    pub(crate) unconfirmed: u64,
    /// Whether the time is before that of the last run.
    pub(crate) is_behind_last_run: bool,
    /// The longest lifetime of a message.
    pub(crate) longest: Span,
}

impl Clock {
    pub(crate) fn of<K: Keys>(base: &Base<K>) -> Self {
        let longest = base.node.settings().max_lifetime();
        Self {
            now: base.now,
            time: base.time(),
            steady_time: base.time_without_jumps(longest),
            unconfirmed: base.unconfirmed_while_off(),
            is_behind_last_run: base.is_behind_last_run(),
            longest,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Spool {
    outgoing: Side,
    incoming: Side,
    /// The queue and the version of each outgoing message, by the first half of its id.
    by_name: Index,
    turns: Turns,
    /// The outgoing queue that was the heaviest at the last sweep, unless another has outgrown it.
    heaviest: usize,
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
            outgoing: Side::new(record::OUTGOING, limits, usize::MAX),
            incoming: Side::new(record::INCOMING, limits, MAX_SENDERS),
            by_name: Index::default(),
            turns: Turns::default(),
            heaviest: 0,
            may_move: false,
            sweep_at: None,
        }))
    }

    #[inline]
    pub(crate) fn get(&self) -> Option<&Spool> {
        self.0.as_ref().filter(|_| !cfg!(tom_router))
    }

    #[inline]
    pub(crate) fn get_mut(&mut self) -> Option<&mut Spool> {
        self.0.as_mut().filter(|_| !cfg!(tom_router))
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.get()?.sweep_at
    }

    /// One of the core's messages has a new state, so there may be room for the next.
    pub(crate) fn note_settled(&mut self, recipient: impl FnOnce() -> Option<PublicKey>) {
        if let Some(spool) = self.get_mut() {
            spool.give_turns(turns::AFTER_ROOM);
            if spool.outgoing.by_party.len() > turns::AFTER_ROOM
                && let Some(to) = recipient()
            {
                spool.give_turn_to(to);
            }
        }
    }

    /// Names what is full, unless this recipient's messages are leaving, so that room will come.
    pub(crate) fn stalled_queue(&self, now: Instant, to: &PublicKey) -> Option<RequestError> {
        self.get()?.stalled_queue(now, to)
    }
}

impl Spool {
    pub(crate) const fn take_may_move(&mut self) -> bool {
        core::mem::replace(&mut self.may_move, false)
    }

    pub(crate) fn describe(&self) -> Queues {
        let describe = |side: &Side| Queue {
            messages: side.usage.messages,
            bytes: side.usage.bytes,
            max_messages: side.limits.messages,
            max_bytes: side.limits.bytes,
            full_percent: side.percent(side.usage),
            heaviest: side.heaviest().map(|queue| queue.party.into()),
        };
        Queues {
            outgoing: describe(&self.outgoing),
            incoming: describe(&self.incoming),
        }
    }
}
