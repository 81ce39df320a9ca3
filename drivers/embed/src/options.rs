//! How an engine is set up.

use tom_core::Settings;
use tom_core::config::{CARRIED_BY_ALL, NetworkSettings, Profile, TraversalSettings};
use tom_core::storage::Capacities;
use tom_smol::endpoint;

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
}

impl Options {
    pub(crate) fn settings(self) -> Settings {
        let mut network = NetworkSettings::default();
        if self.small {
            network = network
                .most(8)
                .peers(128)
                .heard(512)
                .custody(512)
                .service(1);
        }
        if self.leaf {
            network = network.custody(0).service(0);
        }
        // A search for ports needs more than one socket.
        let traversal = TraversalSettings::default().search(false);
        Settings::default()
            .profile(if self.leaf {
                Profile::Leaf
            } else {
                Profile::Full
            })
            .max_envelope(CARRIED_BY_ALL)
            .durable(self.durable)
            .open(self.open.then_some(network))
            .traversal(self.punch.then_some(traversal))
    }

    pub(crate) const fn capacities(self) -> Capacities {
        let base = if self.small {
            Capacities::phone()
        } else {
            Capacities::desktop()
        };
        base.scratch(CARRIED_BY_ALL)
    }

    pub(crate) fn links(self) -> endpoint::Config {
        let peers = self.capacities().links as usize;
        endpoint::Config {
            peers,
            strangers: peers / 2,
            segments: 1,
            ..endpoint::Config::default()
        }
    }
}

const _: () =
    assert!(Capacities::desktop().scratch(CARRIED_BY_ALL).max_output() <= crate::MAX_OUTPUT);
