//! The one recipe for a node. Every driver and binding starts from it, and says why it differs.

use tom_core::api::Policy;
use tom_core::config::{NetworkSettings, TraversalSettings};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::ConfigError;
use tom_core::identity::Keys;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Instant;
use tom_core::{Node, Settings};

use super::{Config, Engine};
use crate::{Contacts, SpoolLimits, noise};

/// The neighbours that a phone looks for, the most that it accepts, and its service level.
const PHONE_WANTED: u8 = 3;
const PHONE_MOST: u8 = 4;
const PHONE_SERVICE: u8 = 2;
const SERVER_MOST: u8 = 112;
const SERVER_SERVICE: u8 = 4;
/// A node closes idle links once three quarters of its table are used, so a server keeps 1,536.
const SERVER_LINKS: u32 = 2_048;
const NATIVE_CAPACITIES: Capacities = Capacities::desktop()
    .outbox(1_536)
    .proofs(3_072)
    .inbox(1_536)
    .opened(8_192)
    .jobs(10_240)
    .blocks(65_536);

/// All that decides how a node behaves.
///
/// Unless you change its fields, the node is a full member of the open network, so others hold its messages for an absent
/// recipient. It finds its friends again, punches holes through NATs, and sends each packet in a batch of its own. Whatever
/// would add to a driver's [duties](crate#a-drivers-duties) is off, except in [`native`](Self::native).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Setup {
    /// The core's settings. Whatever they say, the node sends in no session that it has read from its store, and gives
    /// its mail to holders.
    pub settings: Settings,
    /// The sizes of the core's tables. Default: a computer's.
    pub capacities: Capacities,
    /// The engine's settings.
    pub config: Config,
    /// Whether the tables grow as they fill. That saves memory, but leaves keys and payloads in memory that was freed.
    /// Default: no.
    pub allocates_on_demand: bool,
}

impl Setup {
    /// A node whose messages, sessions, friends and decisions survive a restart. Its driver needs a store.
    #[must_use]
    pub fn durable() -> Self {
        Self::volatile().with_store(true)
    }

    /// The node that `tom node` runs: a durable one with files, host names, a spool and larger tables. It slows
    /// strangers, and searches for the ports of symmetric NATs, so its driver opens [further sockets](crate::Output::Check).
    #[must_use]
    pub fn native() -> Self {
        let mut setup = Self::durable();
        setup.settings.traversal = Some(TraversalSettings::default());
        setup.capacities = NATIVE_CAPACITIES;
        setup.config.files = true;
        setup.config.slows_strangers = true;
        setup.config.resolver = true;
        setup.config.spool = Some(SpoolLimits::default());
        setup
    }

    /// A node that stores nothing.
    #[must_use]
    pub fn volatile() -> Self {
        // A search for ports needs more than one socket.
        let traversal = TraversalSettings::default().search(false);
        let settings = Settings::default()
            .open(Some(NetworkSettings::default().ample_custody()))
            .takes_commands(false)
            .guests(true)
            .traversal(Some(traversal))
            .hybrid(Some(Policy::Prefer));
        let mut config = Config {
            noise: Some(noise::Config {
                segments: 1,
                ..noise::Config::default()
            }),
            stores_peers: true,
            ..Config::default()
        };
        config.join.contacts = Some(Contacts::default());
        Self {
            settings,
            capacities: Capacities::desktop(),
            config,
            allocates_on_demand: false,
        }
    }

    /// Makes the node durable or volatile, together with the guards that rest on a store.
    #[must_use]
    pub const fn with_store(mut self, has_store: bool) -> Self {
        self.settings.durable = has_store;
        self.config.stores_decisions = has_store;
        self.config.proof_waits_for_store = has_store;
        if !has_store {
            self.config.spool = None;
        }
        self
    }

    /// Saves battery and data: in a large network the node stays out of the ring, and it holds less mail for others.
    #[must_use]
    pub fn phone(mut self) -> Self {
        if let Some(open) = &mut self.settings.open {
            if *open == open.ample_custody() {
                let modest = NetworkSettings::default();
                open.custody = modest.custody;
                open.custody_blocks = modest.custody_blocks;
            }
            open.wanted = open.wanted.min(PHONE_WANTED);
            open.most = open.most.min(PHONE_MOST);
            open.service = open.service.min(PHONE_SERVICE);
        }
        self.config.join.phone = true;
        self
    }

    /// For a machine that is always on and that strangers can dial: it keeps up to 112 neighbours. The tables of a
    /// [native](Self::native) node grow to 2,048 links, and any others stay as they are.
    #[must_use]
    pub fn server(mut self) -> Self {
        if let Some(open) = &mut self.settings.open {
            open.most = SERVER_MOST;
            open.service = SERVER_SERVICE;
        }
        if self.capacities == NATIVE_CAPACITIES {
            self.capacities = NATIVE_CAPACITIES
                .links(SERVER_LINKS)
                .routes(4 * SERVER_LINKS)
                .jobs(24_576);
        }
        self
    }

    /// Builds the engine. `seed` must be fresh at every start, and `unix_ms` is wall time in milliseconds since 1970.
    /// [Restore](Engine::restore) the records next.
    ///
    /// # Errors
    /// The settings are out of range, or do not fit the capacities.
    pub fn start<K: Keys + Clone>(
        self,
        keys: K,
        seed: &Seed,
        now: Instant,
        unix_ms: u64,
    ) -> Result<Engine<K>, ConfigError> {
        let mut engine = self.build(keys, seed, now)?;
        engine.clock(now, unix_ms);
        Ok(engine)
    }

    /// Like [`start`](Self::start), for a driver that sets the [clock](Engine::clock) itself.
    ///
    /// # Errors
    /// As for [`start`](Self::start).
    pub fn build<K: Keys + Clone>(
        self,
        keys: K,
        seed: &Seed,
        now: Instant,
    ) -> Result<Engine<K>, ConfigError> {
        let mut seeds = Drbg::new(seed, "setup");
        let tables = if self.allocates_on_demand {
            Heap::on_demand(self.capacities)
        } else {
            Heap::with_capacities(self.capacities)
        };
        // No driver can tell whether an image of its disk was put back. Spec HRD-14.
        let mut settings = self.settings.resumes_sessions(false).deposits(true);
        settings.unlisted |= self.config.transport.is_some_and(|it| it.proxied);
        let node = Node::with_settings(tables, keys.clone(), settings, seeds.seed(), now)?;
        Ok(Engine::new(node, keys, self.config, &seeds.seed(), now))
    }
}
