//! Draws a hunt's nodes and their lines.

use super::NODES;
use super::dice::Dice;
use crate::scenario::Scenario;
use crate::scenario::model::{Dist, Nat, Profile, Shape, Size};

pub(super) fn draw(scenario: &mut Scenario, dice: &mut Dice) {
    let topology = &mut scenario.topology;
    // Most faults need few nodes, and a run's cost grows with its links.
    let least = *NODES.start();
    let range = topology.nodes - least;
    topology.nodes =
        least + range * dice.pick(&[0, 0, 0, 0, 0, 0, 0, 0, 2, 2, 2, 3, 4, 4, 10, 12]) / 12;
    let seeds = if topology.nodes > 6 {
        1 + dice.below(2)
    } else {
        1
    };
    topology.shape = Shape::Open { seeds };
    topology.bandwidth.up = dice.pick(&[0, 1_000_000]);
    if dice.one_in(4) {
        topology.clock.offset_ms = Dist::Uniform(-30_000.0, 30_000.0);
        topology.clock.drift_ppm = Dist::Uniform(-20.0, 20.0);
    }
    if dice.one_in(2) {
        return;
    }
    let computer = Profile {
        class: "public".into(),
        share: 0.5,
        size: Size::Desktop,
        ..Profile::default()
    };
    let other = Profile {
        class: "other".into(),
        size: dice.pick(&[Size::Desktop, Size::Desktop, Size::Phone]),
        nat: dice.pick(&[Nat::None, Nat::Restricted, Nat::PortRestricted, Nat::Cgnat]),
        takes_after_ms: Dist::Constant(dice.pick(&[0.0, 0.0, 2_000.0])),
        ..computer.clone()
    };
    scenario.profile = vec![computer, other];
}
