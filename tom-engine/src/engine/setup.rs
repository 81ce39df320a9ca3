//! Starts a whole node in one step, with the settings that most programs want.

use tom_core::api::Policy;
use tom_core::config::{NetworkSettings, TraversalSettings};
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::ConfigError;
use tom_core::identity::Keys;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Instant;
use tom_core::{Node, Settings};

use super::{Config, Engine};
use crate::{Contacts, noise};

/// All that decides how a node behaves.
///
/// Unless you change its fields, the node is a full member of the open network, so others hold its messages for an absent
/// recipient. It finds its friends again, punches holes through NATs, and sends each packet in a batch of its own. Whatever
/// would add to a driver's [duties](crate#a-drivers-duties) is off: files, host names, a spool and a transport of its own.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Setup {
    /// The core's settings.
    pub settings: Settings,
    /// The sizes of the core's tables. Default: a computer's.
    pub capacities: Capacities,
    /// The engine's settings.
    pub config: Config,
}

impl Setup {
    /// A node whose messages, sessions, friends and decisions survive a restart. Its driver needs a store.
    #[must_use]
    pub fn durable() -> Self {
        let mut setup = Self::volatile();
        setup.settings.durable = true;
        setup
    }

    /// A node that stores nothing.
    #[must_use]
    pub fn volatile() -> Self {
        // A search for ports needs more than one socket.
        let traversal = TraversalSettings::default().search(false);
        let settings = Settings::default()
            .open(Some(NetworkSettings::default().ample_custody()))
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
        }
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
        let mut seeds = Drbg::new(seed, "setup");
        let tables = Heap::on_demand(self.capacities);
        let node = Node::with_settings(tables, keys.clone(), self.settings, seeds.seed(), now)?;
        let mut engine = Engine::new(node, keys, self.config, &seeds.seed(), now);
        engine.clock(now, unix_ms);
        Ok(engine)
    }
}
