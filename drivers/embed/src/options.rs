//! How an engine is set up.

use tom_core::Settings;
use tom_core::api::Policy;
use tom_core::config::{CARRIED_BY_ALL, Name, NetworkSettings, Profile, TraversalSettings};
use tom_core::storage::Capacities;
use tom_engine::{Config, Contacts, noise};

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

    pub(crate) fn settings(self) -> Settings {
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
        // A search for ports needs more than one socket.
        let traversal = TraversalSettings::default().search(false);
        let settings = Settings::default()
            .profile(if self.leaf {
                Profile::Leaf
            } else {
                Profile::Full
            })
            .durable(self.durable)
            .hybrid(self.hybrid)
            .open(self.open.then_some(network))
            .traversal(self.punch.then_some(traversal));
        if self.long {
            settings
        } else {
            settings.max_envelope(CARRIED_BY_ALL)
        }
    }

    pub(crate) const fn capacities(self) -> Capacities {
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

    pub(crate) fn config(self) -> Config {
        let peers = self.capacities().links as usize;
        let mut config = Config::default();
        config.noise = Some(noise::Config {
            peers,
            strangers: peers / 2,
            segments: 1,
            ..noise::Config::default()
        });
        (config.fragments, config.files) = (self.long, self.files);
        config.join.contacts = self.remember.then(Contacts::default);
        config.loopback_when_local = self.remember;
        config.stores_confirmations = self.remember;
        config.stores_contacts = self.remember;
        config.stores_peers = self.remember;
        config.proof_waits_for_store = true;
        config
    }
}

const _: () =
    assert!(Capacities::desktop().scratch(CARRIED_BY_ALL).max_output() <= crate::MAX_OUTPUT);
