//! Tables on the heap, whose [`Capacities`] are set once at run time.

use alloc::boxed::Box;

use super::{Capacities, Parts, States, Storage, TableUsage, sealed, table_seed};
use crate::bounded::{Grown, HeapPool, HeapSlab, HeapTable, HeapTimers, Lent};
use crate::delivery::{Alias, Aliases, DecryptedEntry, DeliveredEntry, InboxEntry, Message, Proof};
use crate::egress::{Egress, Job, Link};
use crate::entropy::{Drbg, Seed};
use crate::error::TableName;
use crate::flow::LiveWindow;
use crate::open::Network;
use crate::routing::{Forward, Probe, Return, Route};
use crate::session::{Contact, Contacts, Offered, Session};
use crate::time::Instant;
use crate::{delivery, routing, session};

#[cfg(feature = "open")]
type Joined = Option<Box<crate::open::Stores>>;
#[cfg(not(feature = "open"))]
type Joined = ();

/// A node's tables on the heap.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub struct Heap {
    limits: Capacities,
    states: States,
    links: HeapTable<Link>,
    contacts: HeapTable<Contact>,
    /// One for each contact. They lie apart, since few contacts ever need theirs.
    live_windows: Grown<LiveWindow>,
    sessions: HeapTable<Session>,
    pending: HeapTable<Offered>,
    outbox: HeapTable<Message>,
    outbox_timers: HeapTimers,
    proofs: HeapTable<Proof>,
    aliases: Aliases,
    inbox: HeapTable<InboxEntry>,
    decrypted: HeapTable<DecryptedEntry>,
    delivered: HeapTable<DeliveredEntry>,
    forwards: HeapTable<Forward>,
    forward_timers: HeapTimers,
    returns: HeapTable<Return>,
    routes: HeapTable<Route>,
    asks: HeapTable<Probe>,
    probe_timers: HeapTimers,
    jobs: HeapSlab<Job>,
    pool: HeapPool,
    /// The buffer in which envelopes are sealed. All tables are lazy if this is.
    scratch: Grown<u8>,
    /// The tables of the open network, if the node takes part.
    open: Joined,
}

/// Nothing in the buffer is needed after the input that wrote it, so a lazy one is freed before the next.
#[inline]
fn lend_scratch(scratch: &mut Grown<u8>) -> Lent<'_, u8> {
    if scratch.is_lazy() {
        *scratch = Grown::lazy(scratch.limit());
    }
    scratch.lend()
}

impl Heap {
    /// Empty tables with these capacities, which the node validates. All memory is allocated here,
    /// and none later.
    #[must_use]
    pub fn with_capacities(limits: Capacities) -> Self {
        Self {
            limits,
            states: States::unseeded(),
            links: HeapTable::new(limits.links),
            contacts: HeapTable::new(limits.contacts),
            live_windows: Grown::whole(limits.contacts),
            sessions: HeapTable::new(limits.sessions),
            pending: HeapTable::new(limits.pending),
            outbox: HeapTable::new(limits.outbox),
            outbox_timers: HeapTimers::new(limits.outbox),
            proofs: HeapTable::new(limits.proofs),
            aliases: aliases(&limits, HeapTable::new),
            inbox: HeapTable::new(limits.inbox),
            decrypted: HeapTable::new(limits.opened),
            delivered: HeapTable::new(limits.delivered),
            forwards: HeapTable::new(limits.forwards),
            forward_timers: HeapTimers::new(limits.forwards),
            returns: HeapTable::new(limits.returns),
            routes: HeapTable::new(limits.routes),
            asks: HeapTable::new(limits.asks),
            probe_timers: HeapTimers::new(limits.asks),
            jobs: HeapSlab::new(limits.jobs),
            pool: HeapPool::new(limits.blocks),
            scratch: Grown::whole(limits.scratch),
            open: Joined::default(),
        }
    }

    /// Like [`Self::with_capacities`], but allocates each entry on first use. Housekeeping frees
    /// unused entries, and the scratch buffer is freed at the next input. The capacities and the
    /// node's outputs are the same.
    ///
    /// This is for simulators with many idle nodes. Never use it for real messages: growing a table
    /// leaves keys and payloads in freed memory, and the allocation can fail.
    #[must_use]
    pub fn on_demand(limits: Capacities) -> Self {
        Self {
            limits,
            states: States::unseeded(),
            links: HeapTable::lazy(limits.links),
            contacts: HeapTable::lazy(limits.contacts),
            live_windows: Grown::lazy(limits.contacts),
            sessions: HeapTable::lazy(limits.sessions),
            pending: HeapTable::lazy(limits.pending),
            outbox: HeapTable::lazy(limits.outbox),
            outbox_timers: HeapTimers::lazy(limits.outbox),
            proofs: HeapTable::lazy(limits.proofs),
            aliases: aliases(&limits, HeapTable::lazy),
            inbox: HeapTable::lazy(limits.inbox),
            decrypted: HeapTable::lazy(limits.opened),
            delivered: HeapTable::lazy(limits.delivered),
            forwards: HeapTable::lazy(limits.forwards),
            forward_timers: HeapTimers::lazy(limits.forwards),
            returns: HeapTable::lazy(limits.returns),
            routes: HeapTable::lazy(limits.routes),
            asks: HeapTable::lazy(limits.asks),
            probe_timers: HeapTimers::lazy(limits.asks),
            jobs: HeapSlab::lazy(limits.jobs),
            pool: HeapPool::lazy(limits.blocks),
            scratch: Grown::lazy(limits.scratch),
            open: Joined::default(),
        }
    }
}

#[cfg(feature = "open")]
fn lend_open(open: &mut Joined) -> Network<'_> {
    Network(open.as_deref_mut())
}
#[cfg(not(feature = "open"))]
use super::no_network as lend_open;

/// Up to so many messages and proof entries are searched instead, which keeps a small node small.
const MAX_WITHOUT_ALIASES: u32 = 32;

fn aliases(limits: &Capacities, make: fn(u32) -> HeapTable<Alias>) -> Aliases {
    let capacity = limits.outbox.saturating_add(limits.proofs);
    (capacity > MAX_WITHOUT_ALIASES).then(|| Box::new(make(capacity)))
}

impl sealed::Sealed for Heap {}

impl Storage for Heap {
    fn capacities(&self) -> Capacities {
        self.limits
    }

    #[cfg(feature = "open")]
    fn join(&mut self, settings: &crate::config::Settings, seed: &Seed, now: Instant) -> bool {
        self.open = Some(Box::new(crate::open::Stores::new(
            settings,
            seed,
            now,
            self.scratch.is_lazy(),
        )));
        true
    }

    #[cfg(feature = "open")]
    fn open_usage(&self) -> alloc::vec::Vec<TableUsage> {
        self.open.iter().flat_map(|stores| stores.usage()).collect()
    }

    fn give_back(&mut self) {
        if !self.scratch.is_lazy() {
            return;
        }
        self.links.give_back();
        self.contacts.give_back();
        self.sessions.give_back();
        self.pending.give_back();
        self.outbox.give_back();
        self.outbox_timers.give_back();
        self.proofs.give_back();
        if let Some(aliases) = &mut self.aliases {
            aliases.give_back();
        }
        self.inbox.give_back();
        self.decrypted.give_back();
        self.delivered.give_back();
        self.forwards.give_back();
        self.forward_timers.give_back();
        self.returns.give_back();
        self.routes.give_back();
        self.asks.give_back();
        self.probe_timers.give_back();
        self.jobs.give_back();
        self.pool.give_back();
        #[cfg(feature = "open")]
        if let Some(open) = &mut self.open {
            open.give_back();
        }
    }

    super::storage_methods!(lend_scratch, lend_open, Grown::lend);
}
