//! The nodes of programs that use a binding's `Engine`, and of those that strip `tom-engine` down themselves.
//!
//! `tom-embed` sets the former up, and is not published. So its recipe is repeated here, and a test compares the two.

use tom_core::config::{CARRIED_BY_ALL, NetworkSettings, Profile};
use tom_core::storage::Capacities;
use tom_engine::Setup;

use crate::scenario::Settings;

/// The options in which programs differ. All are durable, and take files.
#[derive(Clone, Copy)]
struct Options {
    member: bool,
    leaf: bool,
    small: bool,
}

impl Options {
    const fn of(settings: Settings) -> Self {
        Self {
            member: !matches!(settings, Settings::NoMember | Settings::LeafNoMember),
            leaf: matches!(settings, Settings::Leaf | Settings::LeafNoMember),
            small: matches!(settings, Settings::SmallMember),
        }
    }

    fn network(self) -> NetworkSettings {
        let usual = NetworkSettings::default();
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

pub(super) fn setup(settings: Settings) -> Setup {
    let options = Options::of(settings);
    let mut setup = Setup::durable();
    setup.settings.open = Some(options.network());
    setup.config.files = true;
    if options.leaf {
        setup.settings.profile = Profile::Leaf;
    }
    if options.small {
        setup.capacities = Capacities::phone();
    }
    if !options.member {
        end_membership(&mut setup);
    }
    if let Some(noise) = &mut setup.config.noise {
        noise.peers = setup.capacities.links as usize;
        noise.strangers = noise.peers / 2;
    }
    setup
}

fn end_membership(setup: &mut Setup) {
    setup.capacities = setup.capacities.scratch(CARRIED_BY_ALL);
    let settings = &mut setup.settings;
    settings.open = None;
    settings.hybrid = None;
    settings.traversal = None;
    settings.max_envelope = CARRIED_BY_ALL;
    let config = &mut setup.config;
    config.fragments = false;
    config.join.contacts = None;
    config.loopback_when_local = false;
    config.stores_confirmations = false;
    config.stores_peers = false;
}

#[test]
fn programs_are_set_up_as_the_bindings_do_it() {
    for settings in [Settings::Member, Settings::Leaf, Settings::SmallMember] {
        let own = Options::of(settings);
        let mut options = tom_embed::Options::default();
        options.durable = true;
        options.files = true;
        options.leaf = own.leaf;
        options.small = own.small;
        let expected = format!("{:#?}", options.setup());
        assert_eq!(format!("{:#?}", setup(settings)), expected, "{settings:?}");
    }
}
