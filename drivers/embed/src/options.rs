//! How an engine is set up.

use tom_core::api::Policy;
use tom_core::config::{CARRIED_BY_ALL, Name, NetworkSettings, Profile};
use tom_core::storage::Capacities;
use tom_engine::Setup;

/// How an engine is set up. By default it stores nothing, and relays among the peers that it is linked with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// Keep records, so that messages and sessions survive a restart.
    pub durable: bool,
    /// Join the open network through the peers.
    pub open: bool,
    /// Never forward for others.
    pub leaf: bool,
    /// Punch holes through NATs. This reveals the outside address to contacts.
    pub punch: bool,
    /// Allow 16 links and 128 unsettled messages instead of 256 and 1,024.
    pub small: bool,
    /// Carry messages of up to 65 kB. Payloads and records are then longer than [`MAX_OUTPUT`](crate::MAX_OUTPUT).
    pub long: bool,
    /// Remember contacts, and find them again. A durable node stores them, and the ids of confirmed messages, as
    /// records that only [`Engine::poll_all`](crate::Engine::poll_all) returns.
    pub remember: bool,
    /// Send and receive files. [`Engine::tick`](crate::Engine::tick) then reads and writes them, a megabyte at a time.
    pub files: bool,
    /// The policy of hybrid encryption. With `None` the node is classical.
    pub hybrid: Option<Policy>,
    /// The name to claim in the open network and in invites.
    pub name: Option<Name>,
}

impl Options {
    /// A full member of the open network, like `tom node`: `open`, `punch`, `long`, `remember`, and
    /// hybrid encryption where it can.
    #[must_use]
    pub fn member() -> Self {
        Self {
            open: true,
            punch: true,
            long: true,
            remember: true,
            hybrid: Some(Policy::Prefer),
            ..Self::default()
        }
    }

    /// Each option that is off takes a feature out of the recipe, because programs of earlier releases do not expect it.
    #[doc(hidden)]
    #[must_use]
    pub fn setup(self) -> Setup {
        let mut setup = Setup::durable().with_store(self.durable);
        setup.capacities = self.capacities();

        let settings = &mut setup.settings;
        settings.hybrid = self.hybrid;
        settings.open = self.open.then(|| self.network());
        settings.traversal.take_if(|_| !self.punch);
        if self.leaf {
            settings.profile = Profile::Leaf;
        }
        if !self.long {
            settings.max_envelope = CARRIED_BY_ALL;
        }

        let config = &mut setup.config;
        // Whoever has no place in the core takes none here.
        if let Some(noise) = &mut config.noise {
            noise.peers = setup.capacities.links as usize;
            noise.strangers = noise.peers / 2;
        }
        config.fragments = self.long;
        config.files = self.files;
        config.join.contacts.take_if(|_| !self.remember);
        config.loopback_when_local = self.remember;
        config.stores_confirmations = self.remember;
        config.stores_peers = self.remember;
        setup
    }

    fn network(self) -> NetworkSettings {
        let mut network = NetworkSettings::default().name(self.name);
        if self.small {
            network = network
                .most(8)
                .peers(128)
                .heard(512)
                .custody(512)
                .service(1);
        } else if self.long {
            network = network.ample_custody();
        }
        if self.leaf {
            network = network.custody(0).service(0);
        }
        network
    }

    const fn capacities(self) -> Capacities {
        let base = if self.small {
            Capacities::phone()
        } else {
            Capacities::desktop()
        };
        if self.long {
            base.scratch(Capacities::desktop().scratch)
        } else {
            base.scratch(CARRIED_BY_ALL)
        }
    }
}

const _: () =
    assert!(Capacities::desktop().scratch(CARRIED_BY_ALL).max_output() <= crate::MAX_OUTPUT);
