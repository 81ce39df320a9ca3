//! How an engine is set up.

use tom_core::api::Policy;
use tom_core::config::{Name, NetworkSettings, Profile};
use tom_core::storage::Capacities;
use tom_engine::Setup;

/// How an engine is set up. By default it is a full member of the open network, like `tom node`, but stores nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// Keep records, so that messages, sessions and contacts survive a restart.
    pub durable: bool,
    /// Stay out of the open network.
    pub closed: bool,
    /// Never forward for others.
    pub leaf: bool,
    /// Punch no holes through NATs, which would reveal the outside address to contacts.
    pub no_punch: bool,
    /// Allow 16 links and 128 unsettled messages instead of 256 and 1,024.
    pub small: bool,
    /// Send and receive files. [`Engine::tick`](crate::Engine::tick) then reads and writes them, a megabyte at a time.
    pub files: bool,
    /// Send and take only messages with hybrid encryption. Otherwise the node prefers it.
    pub hybrid_only: bool,
    /// The name to claim in the open network and in invites.
    pub name: Option<Name>,
}

impl Options {
    /// The engine's form of these options.
    #[must_use]
    pub fn setup(self) -> Setup {
        let mut setup = Setup::volatile().with_store(self.durable);
        if self.small {
            setup.capacities = Capacities::phone();
        }

        let settings = &mut setup.settings;
        settings.open = (!self.closed).then(|| self.network());
        if self.no_punch {
            settings.traversal = None;
        }
        if self.leaf {
            settings.profile = Profile::Leaf;
        }
        if self.hybrid_only {
            settings.hybrid = Some(Policy::Require);
        }

        // Whoever has no place in the core takes none here.
        if let Some(noise) = &mut setup.config.noise {
            noise.peers = setup.capacities.links as usize;
            noise.strangers = noise.peers / 2;
        }
        setup.config.files = self.files;
        setup
    }

    fn network(self) -> NetworkSettings {
        let usual = NetworkSettings::default().name(self.name);
        let network = if self.small {
            usual.most(8).peers(128).heard(512).custody(512).service(1)
        } else {
            usual.ample_custody()
        };
        if self.leaf {
            network.custody(0).service(0)
        } else {
            network
        }
    }
}
