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
//! A closed node or a leaf holds only its own envelopes, and a closed node's holders are its peers. A guest's holder is
//! its gateway.
//!
//! This concern never decrypts an envelope.

mod burst;
mod chain;
mod concern;
mod confirm;
mod deposit;
mod encode;
mod frames;
mod gateway;
mod hand_over;
mod keep;
mod persist;
mod proofs;
mod reach;
mod recall;
mod record;
mod refusals;
mod replicas;
mod replicate;
mod routed;
mod share;
#[cfg(test)]
mod tests;
mod timers;

pub(crate) use concern::{Borrowed, Host};
pub(crate) use deposit::{Deposit, Due, LATER, SealedTo, is_urgent};
pub(crate) use frames::{Proven, STORES_PER_MINUTE};
pub(crate) use keep::NewItem;
pub(crate) use proofs::StoredProof;
pub(crate) use reach::{Reach, has_only_closed_peers};
pub(crate) use record::{Restored, custody_end, read as read_record};
pub(crate) use share::Source;

use super::maker::Maker;
use crate::api::LinkId;
use crate::bounded::{Chain, HeapPool, Idx};
use crate::config::{NetworkSettings, Settings};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::entropy::Drbg;
use crate::error::TableName;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::{Commit, Handle, MessageId, Proof, Reference};
use chain::{ItemList, ListEnds, ListNode};
use recall::Withdrawn;
use replicas::{ReplicaList, ReplicaSet};

/// The most nodes asked about a place. Each has one bit in a mask. Spec CUS-4.
pub(crate) const ASKED: usize = 8;
/// Up to this many blocks for each envelope are allocated at the start.
const EAGER_BLOCKS_EACH: u32 = 2;
/// The room of a compact node that holds only its own envelopes.
const COMPACT_ROOM: u32 = 64;

/// The payer of this node's letters. It holds them as it does the envelopes of others. Spec LET-1.
const LETTERS: Handle = Handle([0xFF; 8]);

/// An envelope in custody.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) reference: Reference,
    pub(crate) place: Handle,
    pub(crate) dst: Handle,
    pub(crate) expiry: u32,
    /// It is kept for at most a day from then, whatever the wall clock does.
    since: Instant,
    pub(crate) commit: Commit,
    /// Its bytes, with `path` 0.
    pub(crate) envelope: Chain,
    /// Its payer's alias, or this node for its own messages.
    source: Handle,
    /// The message of this node that it carries.
    pub(crate) own: Option<MessageId>,
    /// Masks over the place's `asked`: the nodes that were asked about it, that proved possession, and that we sent it to.
    pub(crate) checked: u8,
    pub(crate) held: u8,
    pub(crate) given: u8,
    /// The nodes that have it from us, in any round.
    replicas: ReplicaSet,
    /// The number of holders last reported to the application.
    pub(crate) told: u8,
    /// The last round of hand-over that included it.
    pub(crate) handed: u32,
    rest: burst::Rest,
    pub(crate) travel: Travel,
    /// Its links in the lists of its place and its source.
    in_place: ListNode,
    in_source: ListNode,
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
    /// How often it went to another node than the time before.
    pub(crate) given: u8,
}

keyed! { Item, |item| -> [u8; 8] { item.reference.0 } }

/// The envelopes for one recipient and day.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    pub(crate) place: Handle,
    pub(crate) dst: Handle,
    all: ListEnds,
    count: u32,
    /// The bytes of short envelopes (which every relay carries) and of long ones. Separate quotas
    /// keep long messages from blocking short ones.
    short: u32,
    long: u32,
    /// How many of the envelopes are this node's own.
    own: u32,
    /// How many proofs the other holders do not know yet.
    unannounced: u32,
    /// Its newest proof.
    newest_proof: Idx,
    /// The nonce of the current CHECK, and the nodes it went to. `Handle::NONE` stands for the ring.
    pub(crate) nonce: u32,
    pub(crate) asked: heapless::Vec<Handle, ASKED>,
    /// How often the others were asked.
    pub(crate) turns: u32,
    /// Whether an envelope has come since they were last asked.
    grown: bool,
    /// How many more times the current CHECK may be sent along the ring.
    resends: u8,
    /// Whether the nearest member is asked along the ring.
    along_ring: bool,
    /// Whether its timer in `resends` is for the next step of a large round.
    stepping: bool,
    pace: burst::Pace,
    /// The link and the round of the current hand-over.
    pub(crate) over: Option<LinkRef>,
    pub(crate) round: u32,
    /// The number of consecutive hand-overs without a proof.
    pub(crate) tries: u32,
}

keyed! { Place, |place| -> [u8; 8] { place.place.0 } }

/// The copies that others have of a message of this node.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Copies {
    /// How many have shown that they hold it.
    pub(crate) holders: u8,
    /// How many were given it to carry.
    pub(crate) carriers: u8,
    /// Whether a holder says that the recipient could not read it.
    pub(crate) is_refused: bool,
}

impl Item {
    /// It is then kept only because the time is not confirmed, and goes to nobody. Spec CON-26.
    pub(crate) fn has_expired(&self, cx: &Context<'_>) -> bool {
        cx.unix().is_some_and(|unix| unix >= self.expiry.into())
    }

    /// The next item of the same place.
    pub(crate) const fn after(&self) -> Idx {
        self.next(ItemList::Place)
    }
}

impl Place {
    /// Whether the place has other nodes' envelopes, which this node must hand over.
    pub(crate) const fn is_holder(&self) -> bool {
        self.count > self.own
    }

    /// Whether there are proofs to announce to the other holders.
    pub(crate) const fn has_news(&self) -> bool {
        self.unannounced > 0
    }

    /// Whether the place has envelopes of this node.
    pub(crate) const fn is_sender(&self) -> bool {
        self.own > 0
    }

    const fn is_over(&self) -> bool {
        self.count == 0 && self.unannounced == 0
    }
}

/// One of this node's messages that is in custody.
#[derive(Clone, Debug)]
pub(crate) struct OwnDeposit {
    pub(crate) id: MessageId,
    proof: Proof,
    pub(crate) prekey: SealedTo,
    pub(crate) is_refused: bool,
    lacks_room_at_gateway: bool,
}

keyed! { OwnDeposit, |mine| -> [u8; 16] { mine.id.0 } }

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    /// If not, the node holds only its own envelopes.
    holds_for_others: bool,
    /// The link over which a guest deposits its mail.
    pub(crate) gateway: Option<LinkId>,
    pub(crate) met: crate::open::uplink::Met,
    /// Only a closed node draws from it.
    rng: Drbg,
    /// Until then an own envelope may exist that no table knows, so no recall counts as complete.
    doubts_until: Option<Instant>,
    /// Since then the node has lost track of no envelope that it had passed on. Spec CUS-26.
    complete_since: Instant,
    /// Until then the store may have envelopes that have found no room in this run. Spec CUS-17.
    unread_until: Instant,
    /// When to scan the outbox for messages to deposit.
    pub(crate) deposit_at: Option<Instant>,
    /// The messages that were accepted until then are due at once.
    hurried_at: Option<Instant>,
    /// The messages that were accepted until then come from an earlier run.
    pub(crate) restored_at: Option<Instant>,
    /// No round of a recall runs earlier.
    recalls_from: Instant,
    proof_shares: proofs::Shares,
    refusals: refusals::Refusals,
}

store! {
    struct Custody {
        pub(crate) items: Table<Item>,
        /// When each item expires.
        pub(crate) ends: Timers,
        pub(crate) places: Table<Place>,
        /// When each place has its next turn.
        pub(crate) turns: Timers,
        /// When each place's answers from the ring are overdue.
        resends: Timers,
        /// When each place's hand-over goes on.
        paces: Timers,
        pub(crate) proofs: Table<StoredProof>,
        /// When each proof expires.
        pub(crate) proof_ends: Timers,
        mine: Table<OwnDeposit>,
        sources: Table<Source>,
        /// Sources, largest first. This reuses the timer heap with loads as keys.
        heaviest: Timers,
        pub(crate) pool: Pool,
        withdrawn: Table<Withdrawn>,
        /// When each withdrawn envelope has its next round, or ends.
        recall_turns: Timers,
        lists: Table<ReplicaList>,
        /// When each list is offered to storage again, or ends.
        list_turns: Timers,
    }
    pub(crate) state: State;
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, mut make: Maker, now: Instant) -> Option<Self> {
        if let Some(rules) = settings.open.filter(|rules| rules.custody > 0) {
            let mut store = Self::new(rules.custody, rules.custody_blocks.into(), make);
            store.state.complete_since = now;
            return Some(store);
        }
        if !settings.has_own_custody() {
            return None;
        }
        // The outbox bounds what it uses of that room.
        let ample = NetworkSettings::default().ample_custody();
        let is_compact = settings.open.is_some_and(|rules| rules.compact);
        let capacity = if is_compact {
            COMPACT_ROOM
        } else {
            ample.custody
        };
        make.lazily();
        let mut store = Self::new(capacity, ample.custody_blocks.into(), make);
        store.state.holds_for_others = false;
        Some(store)
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [self.items.usage(TableName::Custody)]
    }

    fn new(capacity: u32, blocks_each: u32, mut make: Maker) -> Self {
        let blocks = capacity.saturating_mul(blocks_each);
        let few = if make.is_compact() {
            capacity / 4
        } else {
            capacity
        };
        Self {
            items: make.table(capacity),
            ends: make.timers(capacity),
            places: make.table(capacity),
            turns: make.timers(capacity),
            resends: make.timers(capacity),
            paces: make.timers(capacity),
            proofs: make.table(capacity),
            proof_ends: make.timers(capacity),
            mine: make.table(capacity),
            sources: make.table(capacity),
            heaviest: make.timers(capacity),
            pool: if blocks_each > EAGER_BLOCKS_EACH {
                HeapPool::lazy(blocks)
            } else {
                make.pool(blocks)
            },
            withdrawn: make.seldom_used().table(few),
            recall_turns: make.timers(few),
            lists: make.table(few),
            list_turns: make.timers(few),
            state: State {
                holds_for_others: true,
                gateway: None,
                met: crate::open::uplink::Met::Nobody,
                rng: make.rng,
                doubts_until: None,
                complete_since: Instant::ZERO,
                unread_until: Instant::ZERO,
                deposit_at: None,
                hurried_at: None,
                restored_at: None,
                recalls_from: Instant::ZERO,
                refusals: refusals::Refusals::default(),
                proof_shares: proofs::Shares::EMPTY,
            },
        }
    }
}

impl Custody<'_> {
    /// The next deadline.
    pub(crate) fn wake(&self) -> Option<Instant> {
        let timers = [
            self.ends.next(),
            self.proof_ends.next(),
            self.turns.next(),
            self.resends.next(),
            self.paces.next(),
            self.next_recall_turn(),
            self.list_turns.next(),
        ];
        let due = timers.into_iter().flatten().map(|(at, _)| at);
        due.chain(self.state.deposit_at).min()
    }

    pub(crate) const fn holds_for_others(&self) -> bool {
        self.state.holds_for_others
    }

    /// The place with this name.
    pub(crate) fn place(&mut self, place: Handle) -> Option<&mut Place> {
        self.places.by_key_mut(&place.0)
    }

    /// Whether one of this node's messages is in custody.
    pub(crate) fn keeps(&self, id: MessageId) -> bool {
        self.mine.find(&id.0).is_some()
    }

    /// Who else has a message of this node.
    pub(crate) fn copies(&self, id: MessageId) -> Copies {
        let mine = self.mine.by_key(&id.0);
        if mine.is_some_and(|mine| mine.is_refused) {
            return Copies {
                is_refused: true,
                ..Copies::default()
            };
        }
        let item = mine.and_then(|mine| self.items.find(&mine.proof.reference.0));
        item.and_then(|idx| self.items.get(idx))
            .map_or_else(Copies::default, |item| {
                let shown = u8::try_from(item.held.count_ones()).unwrap_or(0);
                Copies {
                    holders: item.told.max(shown),
                    carriers: item.travel.given,
                    is_refused: false,
                }
            })
    }

    /// The number and total bytes of envelopes held for other nodes.
    pub(crate) fn for_others(&self) -> (u32, u64) {
        let items = self.items.values();
        let others = items.filter(|item| item.own.is_none() && item.source != LETTERS);
        others.fold((0, 0), |(count, bytes), item| {
            (count + 1, bytes + u64::from(item.envelope.len()))
        })
    }

    /// A place's envelopes, oldest first.
    pub(crate) fn items_of(&self, place: Handle) -> impl Iterator<Item = &Item> {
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
        self.places.by_key(&place.0)
    }
}
