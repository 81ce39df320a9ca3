//! Named capacities, and the settings that go with them.

use tom_core::config::{CARRIED_BY_ALL, MAX_ENVELOPE, NetworkSettings, Profile};
use tom_core::entropy::Seed;
use tom_core::identity::SoftKeys;
use tom_core::storage::{Capacities, Heap, RelayMcu};
use tom_core::time::{Instant, Span};
use tom_core::{Node, Settings};

use crate::scenario::model::{self, Size};

/// The most neighbours that any node may take.
const MOST_NEIGHBOURS: u8 = 112;

/// The tables of a named size. Spec MEM-9.
#[must_use]
pub(crate) const fn limits(size: Size) -> Capacities {
    match size {
        Size::Server => Capacities::server(),
        Size::Desktop => Capacities::desktop(),
        Size::Phone => Capacities::phone(),
        Size::Mcu => RelayMcu::CAPACITIES,
        Size::SimFull => Capacities::sim_full(),
        Size::SimLight => Capacities::sim_light(),
        Size::Starved => Capacities::minimum(),
    }
}

/// Whether it carries only the envelopes that every node must.
pub(super) const fn is_small(size: Size) -> bool {
    limits(size).scratch == CARRIED_BY_ALL
}

/// The settings of a node of this profile, in an open network or not.
pub(crate) fn settings(profile: &model::Profile, open: Option<model::Open>) -> Settings {
    let small = is_small(profile.size);
    Settings::default()
        .profile(match (profile.relays, profile.size) {
            (false, _) => Profile::Leaf,
            (true, Size::Mcu | Size::SimLight | Size::Starved) => Profile::Relay,
            (true, Size::Server | Size::Desktop | Size::Phone | Size::SimFull) => Profile::Full,
        })
        .max_envelope(if small { CARRIED_BY_ALL } else { MAX_ENVELOPE })
        .durable(profile.durable)
        .seal_opens_per_second(match profile.size {
            Size::Mcu => 2,
            Size::Server | Size::Desktop | Size::Phone => 500,
            Size::SimFull | Size::SimLight | Size::Starved => 100,
        })
        .open(open.map(|open| {
            NetworkSettings::default()
                .wanted(small_number(open.wanted))
                .most(match profile.size {
                    // Large nodes have room for many neighbours.
                    Size::Server => MOST_NEIGHBOURS,
                    Size::Desktop
                    | Size::Phone
                    | Size::Mcu
                    | Size::SimFull
                    | Size::SimLight
                    | Size::Starved => small_number(open.most),
                })
                .peers(open.peers)
                .epoch(Span::from_millis(open.epoch.as_millis()))
                .service(small_number(profile.service))
        }))
}

/// The longest payload that a node of this profile accepts, in bytes.
pub(crate) fn max_payload(profile: &model::Profile) -> usize {
    let heap = Heap::on_demand(limits(profile.size));
    let keys = SoftKeys::from_seed([1; 32]);
    let seed = Seed::new([1; 32]);
    let node: Result<Node<Heap, SoftKeys>, _> =
        Node::with_settings(heap, keys, settings(profile, None), seed, Instant::ZERO);
    node.map_or(usize::MAX, |mut node| node.max_payload())
}

/// Scenarios are checked: what is here fits.
fn small_number(n: u32) -> u8 {
    u8::try_from(n).unwrap_or(u8::MAX)
}
