//! Draws a hunt's nodes and their lines.

use strum::VariantArray;

use super::NODES;
use super::dice::Dice;
use crate::scenario::model::{Dist, Nat, Profile, Shape, Size};
use crate::scenario::{Plan, Scenario};
use crate::sim::Release;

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
        durable: !dice.one_in(6),
        ..computer.clone()
    };
    scenario.profile = vec![computer, other];
}

/// Most runs keep the defaults.
pub(super) fn draw_settings(plan: &mut Plan, dice: &mut Dice) {
    let profiles = &plan.scenario.profile;
    let options = plan.engine.get_or_insert_default();
    options.hybrid &= !dice.one_in(12);
    if profiles.iter().all(|it| it.nat == Nat::None) && dice.one_in(3) {
        options.traversal = Some(false);
    }
    if profiles.iter().all(|it| it.durable) && options.hybrid && dice.one_in(8) {
        options.records_of = Some(dice.pick(Release::VARIANTS));
    }
}
