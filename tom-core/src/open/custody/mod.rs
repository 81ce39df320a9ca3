//! Custody: nodes hold messages for recipients that are offline. Spec: custody.
//!
//! An undelivered envelope goes to a few holders. They do not need the sender after that: the
//! envelope names its recipient, its expiry and the commitment for its proof. The holders are
//! the member of the ring nearest to the recipient's handle, its leaf set, and the sender's homes. The recipient's
//! homes are among them. The sender is the first holder, so one mechanism serves both depositing and repair.
//!
//! Envelopes are grouped by *place*: one recipient and one day. All those of a place are checked, handed over and repaired
//! together.
//!
//! This concern never decrypts an envelope.

mod chain;
mod concern;
mod deposit;
mod done;
mod encode;
mod frames;
mod hand_over;
mod keep;
mod persist;
mod record;
mod replicate;
mod routed;
mod share;
#[cfg(test)]
mod tests;
mod timers;

pub(crate) use concern::{Borrowed, Host};
pub(crate) use deposit::{Deposit, Due, LATER};
pub(crate) use done::Done;
pub(crate) use frames::{PROOFS_PER_MINUTE, Proven, STORES_PER_MINUTE};
pub(crate) use keep::New;
pub(crate) use record::{Restored, custody_end, read as read_record};
pub(crate) use share::Source;

use chain::{Along, Ends, Knot};

use super::maker::Maker;
use crate::bounded::{Chain, Entry, HeapPool, HeapTable, HeapTimers, Idx, Pool, Table, Timers};
use crate::config::Settings;
use crate::egress::LinkRef;
use crate::error::TableName;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::{Commit, Handle, MessageId, Reference, Secret};

/// The most nodes asked about a place. Each has one bit in a mask. Spec CUS-4.
pub(crate) const ASKED: usize = 8;
/// Payload blocks per envelope of capacity. Most envelopes are short.
const BLOCKS_EACH: u32 = 2;

/// An envelope in custody.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) reference: Reference,
    pub(crate) place: Handle,
    pub(crate) dst: Handle,
    pub(crate) expiry: u32,
    pub(crate) commit: Commit,
    /// Its bytes, with `path` 0.
    pub(crate) envelope: Chain,
    /// Its payer's alias, or this node for its own messages.
    source: Handle,
    /// The message of this node that it carries.
    pub(crate) own: Option<MessageId>,
    /// Masks over the place's `asked`: the nodes that proved possession, and those we sent it to.
    pub(crate) held: u8,
    pub(crate) given: u8,
    /// The number of holders last reported to the application.
    pub(crate) told: u8,
    /// The last round of hand-over that included it.
    pub(crate) handed: u32,
    pub(crate) travel: Travel,
    /// Its links in the lists of its place and its source.
    in_place: Knot,
    in_source: Knot,
}

/// What encounters note about an envelope. Custody does not look inside. Spec: encounters, "Copies".
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Travel {
    /// It grows with the time of arrival. 0: encounters have not seen the envelope yet.
    pub(crate) serial: u32,
    pub(crate) budget: u8,
    pub(crate) mark: u8,
    /// The start of the handle of the node that got the last copy.
    pub(crate) taker: [u8; 4],
}

impl Entry for Item {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.reference.0
    }
}

/// The envelopes for one recipient and day.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    pub(crate) place: Handle,
    pub(crate) dst: Handle,
    all: Ends,
    count: u32,
    /// The bytes of short envelopes (which every relay carries) and of long ones. Separate quotas
    /// keep long messages from blocking short ones.
    short: u32,
    long: u32,
    /// How many of the envelopes are this node's own.
    own: u32,
    /// How many proofs the other holders do not know yet.
    untold: u32,
    /// Its newest proof.
    last_done: Idx,
    /// The nonce of the current CHECK, and the nodes it went to. `Handle::NONE` stands for the ring.
    pub(crate) nonce: u32,
    pub(crate) asked: heapless::Vec<Handle, ASKED>,
    /// How often the others were asked.
    pub(crate) turns: u32,
    /// Whether an envelope has come since they were last asked.
    grown: bool,
    /// How many more times the current CHECK may be sent along the ring.
    resends: u8,
    /// The link and the round of the current hand-over.
    pub(crate) over: Option<LinkRef>,
    pub(crate) round: u32,
    /// The number of consecutive hand-overs without a proof.
    pub(crate) tries: u32,
}

impl Entry for Place {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.place.0
    }
}

impl Item {
    /// The next item of the same place.
    pub(crate) const fn after(&self) -> Idx {
        self.next(Along::Place)
    }
}

impl Place {
    /// Whether the place has other nodes' envelopes, which this node must hand over.
    pub(crate) const fn is_holder(&self) -> bool {
        self.count > self.own
    }

    /// Whether there are proofs to announce to the other holders.
    pub(crate) const fn has_news(&self) -> bool {
        self.untold > 0
    }

    /// Whether the place has envelopes of this node.
    pub(crate) const fn is_sender(&self) -> bool {
        self.own > 0
    }

    const fn is_over(&self) -> bool {
        self.count == 0 && self.untold == 0
    }
}

/// One of this node's messages that is in custody.
#[derive(Clone, Debug)]
pub(crate) struct Mine {
    pub(crate) id: MessageId,
    reference: Reference,
    secret: Secret,
}

impl Entry for Mine {
    type Key = [u8; 16];
    fn key(&self) -> [u8; 16] {
        self.id.0
    }
}

/// The concern's small state.
#[derive(Clone, Debug)]
pub(crate) struct State {
    /// When to scan the outbox for messages to deposit.
    pub(crate) deposit_at: Option<Instant>,
}

/// The memory of this concern.
#[derive(Clone, Debug)]
pub(crate) struct Store {
    items: HeapTable<Item>,
    ends: HeapTimers,
    places: HeapTable<Place>,
    turns: HeapTimers,
    resends: HeapTimers,
    done: HeapTable<Done>,
    done_ends: HeapTimers,
    mine: HeapTable<Mine>,
    sources: HeapTable<Source>,
    heaviest: HeapTimers,
    pool: HeapPool,
    state: State,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Tables<'a> {
    pub(crate) items: Table<'a, Item>,
    /// When each item expires.
    pub(crate) ends: Timers<'a>,
    pub(crate) places: Table<'a, Place>,
    /// When each place has its next turn.
    pub(crate) turns: Timers<'a>,
    /// When each place's answers from the ring are overdue.
    resends: Timers<'a>,
    pub(crate) done: Table<'a, Done>,
    /// When each proof expires.
    pub(crate) done_ends: Timers<'a>,
    mine: Table<'a, Mine>,
    sources: Table<'a, Source>,
    /// Sources, largest first. This reuses the timer heap with loads as keys.
    heaviest: Timers<'a>,
    pub(crate) pool: Pool<'a>,
    pub(crate) state: &'a mut State,
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, make: Maker, _: Instant) -> Option<Self> {
        let rules = settings.open?;
        (rules.custody > 0).then(|| Self::new(rules.custody, make))
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [TableUsage::of(
            TableName::Custody,
            self.items.meta(),
            self.items.capacity(),
        )]
    }

    fn new(capacity: u32, mut make: Maker) -> Self {
        let blocks = capacity.saturating_mul(BLOCKS_EACH);
        Self {
            items: make.table(capacity),
            ends: make.timers(capacity),
            places: make.table(capacity),
            turns: make.timers(capacity),
            resends: make.timers(capacity),
            done: make.table(capacity),
            done_ends: make.timers(capacity),
            mine: make.table(capacity),
            sources: make.table(capacity),
            heaviest: make.timers(capacity),
            pool: make.pool(blocks),
            state: State { deposit_at: None },
        }
    }

    pub(crate) fn view(&mut self) -> Tables<'_> {
        Tables {
            items: self.items.view(),
            ends: self.ends.view(),
            places: self.places.view(),
            turns: self.turns.view(),
            resends: self.resends.view(),
            done: self.done.view(),
            done_ends: self.done_ends.view(),
            mine: self.mine.view(),
            sources: self.sources.view(),
            heaviest: self.heaviest.view(),
            pool: self.pool.view(),
            state: &mut self.state,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.items.give_back();
        self.ends.give_back();
        self.places.give_back();
        self.turns.give_back();
        self.resends.give_back();
        self.done.give_back();
        self.done_ends.give_back();
        self.mine.give_back();
        self.sources.give_back();
        self.heaviest.give_back();
        self.pool.give_back();
    }
}

impl Tables<'_> {
    /// The next deadline.
    pub(crate) fn wake(&self) -> Option<Instant> {
        let timers = [
            self.ends.next(),
            self.done_ends.next(),
            self.turns.next(),
            self.resends.next(),
        ];
        let due = timers.into_iter().flatten().map(|(at, _)| at);
        due.chain(self.state.deposit_at).min()
    }

    /// The place with this name.
    pub(crate) fn place(&mut self, place: Handle) -> Option<&mut Place> {
        self.places.get_mut(self.places.find(&place.0)?)
    }

    /// Whether one of this node's messages is in custody.
    pub(crate) fn keeps(&self, id: MessageId) -> bool {
        self.mine.find(&id.0).is_some()
    }

    /// How many others have shown that they hold a message of this node.
    pub(crate) fn holders(&self, id: MessageId) -> u8 {
        let mine = self.mine.find(&id.0).and_then(|idx| self.mine.get(idx));
        let item = mine.and_then(|mine| self.items.find(&mine.reference.0));
        item.and_then(|idx| self.items.get(idx)).map_or(0, |item| {
            item.told
                .max(u8::try_from(item.held.count_ones()).unwrap_or(0))
        })
    }

    /// The number and total bytes of envelopes held for other nodes.
    pub(crate) fn for_others(&self) -> (u32, u64) {
        let items = self.items.iter().map(|(_, item)| item);
        let others = items.filter(|item| item.own.is_none());
        others.fold((0, 0), |(count, bytes), item| {
            (count + 1, bytes + u64::from(item.envelope.len()))
        })
    }

    /// A place's envelopes, oldest first.
    pub(crate) fn of(&self, place: Handle) -> impl Iterator<Item = &Item> {
        let mut next = self.first_of(place);
        core::iter::from_fn(move || {
            let item = self.items.get(next)?;
            next = item.after();
            Some(item)
        })
    }

    /// A place's oldest envelope.
    pub(crate) fn first_of(&self, place: Handle) -> Idx {
        self.place_at(place)
            .map_or(Idx::NONE, |place| place.all.first)
    }

    fn place_at(&self, place: Handle) -> Option<&Place> {
        self.places.get(self.places.find(&place.0)?)
    }
}
