//! Where a node's tables live. Spec: memory.
//!
//! [`Fixed`] uses arrays sized at compile time, for firmware; `Heap` (feature `heap`) takes its
//! capacities from [`Capacities`]. Both lend the same type-erased views, so the protocol is compiled once.

/// The methods that both kinds of storage share. They differ only in who owns the slots, and in how
/// they lend the scratch buffer, the open network and the windows of live messages.
macro_rules! storage_methods {
    ($lend_scratch:path, $lend_open:path, $lend_live_windows:path) => {
        // Inlined, the views are built in place instead of copied, and unused ones cost nothing.
        #[cfg_attr(feature = "heap", inline(always))]
        fn parts(&mut self) -> Parts<'_> {
            Parts {
                session: session::Sessions {
                    contacts: Contacts(self.contacts.view()),
                    sessions: self.sessions.view(),
                    pending: self.pending.view(),
                    state: &mut self.states.session,
                },
                delivery: delivery::Messages {
                    outbox: self.outbox.view(),
                    timers: self.outbox_timers.view(),
                    proofs: self.proofs.view(),
                    #[cfg(feature = "heap")]
                    aliases: self.aliases.as_mut().map(|aliases| aliases.view()),
                    inbox: self.inbox.view(),
                    decrypted: self.decrypted.view(),
                    delivered: self.delivered.view(),
                    #[cfg(feature = "heap")]
                    live_windows: $lend_live_windows(&mut self.live_windows),
                },
                routing: routing::Router {
                    routes: self.routes.view(),
                    probes: self.asks.view(),
                    probe_timers: self.probe_timers.view(),
                    forwards: self.forwards.view(),
                    forward_timers: self.forward_timers.view(),
                    returns: self.returns.view(),
                    state: &mut self.states.routing,
                },
                out: Egress {
                    links: self.links.view(),
                    jobs: self.jobs.view(),
                    pool: self.pool.view(),
                    state: &mut self.states.egress,
                },
                scratch: $lend_scratch(&mut self.scratch),
                open: $lend_open(&mut self.open),
            }
        }

        fn seed(&mut self, seed: &Seed, opens_per_second: u32) {
            self.states = States::seeded(seed, opens_per_second);
            if !cfg!(feature = "heap") {
                // No table hashes.
                return;
            }
            let mut rng = Drbg::new(seed, "tables");
            let mut next = || table_seed(&mut rng);
            self.links.set_seed(next());
            self.contacts.set_seed(next());
            self.sessions.set_seed(next());
            self.pending.set_seed(next());
            self.outbox.set_seed(next());
            self.proofs.set_seed(next());
            self.inbox.set_seed(next());
            self.decrypted.set_seed(next());
            self.delivered.set_seed(next());
            self.forwards.set_seed(next());
            self.returns.set_seed(next());
            self.routes.set_seed(next());
            self.asks.set_seed(next());
            #[cfg(feature = "heap")]
            if let Some(aliases) = &mut self.aliases {
                aliases.set_seed(next());
            }
        }

        fn table_usage(&self) -> [TableUsage; 15] {
            let limits = self.capacities();
            let (jobs, pool) = (self.jobs.meta(), self.pool.meta());
            [
                TableUsage::of(TableName::Links, self.links.meta(), limits.links),
                TableUsage::of(TableName::Contacts, self.contacts.meta(), limits.contacts),
                TableUsage::of(TableName::Sessions, self.sessions.meta(), limits.sessions),
                TableUsage::of(TableName::Pending, self.pending.meta(), limits.pending),
                TableUsage::of(TableName::Outbox, self.outbox.meta(), limits.outbox),
                TableUsage::of(TableName::Proofs, self.proofs.meta(), limits.proofs),
                TableUsage::of(TableName::Inbox, self.inbox.meta(), limits.inbox),
                TableUsage::of(TableName::Opened, self.decrypted.meta(), limits.opened),
                TableUsage::of(
                    TableName::Delivered,
                    self.delivered.meta(),
                    limits.delivered,
                ),
                TableUsage::of(TableName::Forwards, self.forwards.meta(), limits.forwards),
                TableUsage::of(TableName::Returns, self.returns.meta(), limits.returns),
                TableUsage::of(TableName::Routes, self.routes.meta(), limits.routes),
                TableUsage::of(TableName::Asks, self.asks.meta(), limits.asks),
                TableUsage::counted(TableName::Jobs, jobs.used(), jobs.high_water(), limits.jobs),
                TableUsage::counted(
                    TableName::Blocks,
                    pool.used(),
                    pool.high_water(),
                    limits.blocks,
                ),
            ]
        }
    };
}
use storage_methods;

mod fixed;
#[cfg(feature = "heap")]
mod heap;
mod limits;

#[cfg(test)]
mod tests;

pub use crate::report::TableUsage;
pub use fixed::{Fixed, Leaf, RelayMcu, Sensor};
#[cfg(feature = "heap")]
pub use heap::Heap;
pub use limits::Capacities;

use crate::bounded::{Lent, Seed2};
use crate::entropy::{Drbg, Seed};
use crate::policy::Bucket;
use crate::routing::RoutingState;
use crate::session::SessionState;
use crate::{delivery, egress, routing, session};

/// Draws the hash seed of one table.
#[inline(never)]
fn table_seed(rng: &mut Drbg) -> Seed2 {
    Seed2([rng.next_u64(), rng.next_u64()])
}

/// Lends the open network of a storage that has none.
fn no_network(_: &mut ()) -> crate::open::Network<'_> {
    crate::open::Network::default()
}

/// Lends the windows of a storage that has none. Its live messages are not queued.
#[cfg(feature = "heap")]
fn no_live_windows(_: &mut ()) -> crate::bounded::Lent<'_, crate::flow::LiveWindow> {
    crate::bounded::Lent::whole(&mut [])
}

/// The views of one node's tables, lent for one input.
pub struct Parts<'a> {
    pub(crate) session: session::Sessions<'a>,
    pub(crate) delivery: delivery::Messages<'a>,
    pub(crate) routing: routing::Router<'a>,
    pub(crate) out: egress::Egress<'a>,
    pub(crate) scratch: Lent<'a, u8>,
    pub(crate) open: crate::open::Network<'a>,
}

mod sealed {
    pub trait Sealed {}
}

/// A node's memory. Implemented by [`Fixed`] and `Heap` only, and by exclusive references to them.
pub trait Storage: sealed::Sealed {
    /// Lends all tables.
    #[doc(hidden)]
    fn parts(&mut self) -> Parts<'_>;
    /// Seeds the random streams and the tables' hashes. Done once, by the node.
    #[doc(hidden)]
    fn seed(&mut self, seed: &Seed, opens_per_second: u32);
    /// Creates the open network's tables, or returns `false` if this storage cannot. The node calls
    /// this once.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    fn join(
        &mut self,
        _settings: &crate::config::Settings,
        _seed: &Seed,
        _now: crate::time::Instant,
    ) -> bool {
        false
    }
    /// How full the tables of the open network are.
    #[cfg(feature = "open")]
    #[doc(hidden)]
    fn open_usage(&self) -> alloc::vec::Vec<TableUsage> {
        alloc::vec::Vec::new()
    }

    /// Frees unused memory, if this storage allocates on demand. Called during housekeeping.
    #[cfg(feature = "heap")]
    #[doc(hidden)]
    fn give_back(&mut self) {}
    /// How many entries each table can hold.
    fn capacities(&self) -> Capacities;
    /// The current and peak use of each table.
    #[doc(hidden)]
    fn table_usage(&self) -> [TableUsage; 15];
}

impl<S: Storage> sealed::Sealed for &mut S {}

/// Lets the tables live elsewhere, such as in a static, so that they never pass through the stack.
impl<S: Storage> Storage for &mut S {
    fn parts(&mut self) -> Parts<'_> {
        (**self).parts()
    }

    fn seed(&mut self, seed: &Seed, opens_per_second: u32) {
        (**self).seed(seed, opens_per_second);
    }

    #[cfg(feature = "open")]
    fn open_usage(&self) -> alloc::vec::Vec<TableUsage> {
        (**self).open_usage()
    }

    #[cfg(feature = "open")]
    fn join(
        &mut self,
        settings: &crate::config::Settings,
        seed: &Seed,
        now: crate::time::Instant,
    ) -> bool {
        (**self).join(settings, seed, now)
    }

    #[cfg(feature = "heap")]
    fn give_back(&mut self) {
        (**self).give_back();
    }

    fn capacities(&self) -> Capacities {
        (**self).capacities()
    }

    fn table_usage(&self) -> [TableUsage; 15] {
        (**self).table_usage()
    }
}

/// The states beside the tables, one per concern, each with its own random stream.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct States {
    pub(crate) session: SessionState,
    pub(crate) routing: RoutingState,
    pub(crate) egress: egress::EgressState,
}

impl States {
    /// States without entropy: `seed` replaces them before anything is drawn.
    pub(crate) const fn unseeded() -> Self {
        Self {
            session: SessionState {
                rng: Drbg::unseeded(),
                opens: Bucket::full(0),
                dropped: heapless::Vec::new(),
                last_command: crate::session::LastCommand::NONE,
            },
            routing: RoutingState {
                rng: Drbg::unseeded(),
            },
            egress: egress::EgressState::new(),
        }
    }

    pub(crate) fn seeded(seed: &Seed, opens_per_second: u32) -> Self {
        let opens = Bucket::full(opens_per_second);
        Self {
            session: SessionState {
                rng: Drbg::new(seed, "session"),
                opens,
                dropped: heapless::Vec::new(),
                last_command: crate::session::LastCommand::NONE,
            },
            routing: RoutingState {
                rng: Drbg::new(seed, "routing"),
            },
            egress: egress::EgressState::new(),
        }
    }
}
