//! Draws a hunt's nodes and their lines.

use strum::VariantArray;

use super::dice::Dice;
use crate::draw::Chance;
use crate::scenario::model::{Dist, Loss, Nat, Profile, Shape, Size};
use crate::scenario::{HUNT_NODES, Plan, Scenario, assign};
use crate::sim::{BoardOptions, Release, RestoreOrder};

/// Draws all of the network that the hunt's file does not give.
pub(super) fn draw(plan: &mut Plan, is_town: bool, dice: &mut Dice) {
    let file = plan.clone();
    if is_town {
        draw_town(&mut plan.scenario, dice);
    } else {
        draw_village(&mut plan.scenario, dice);
    }
    plan.keep_given(&file);
    draw_settings(plan, dice);
    plan.keep_given(&file);
    plan.hunt.iter_mut().for_each(|hunt| hunt.given = None);
    // The file may name nodes that a small network would lack.
    let named = plan.nodes.iter().map(|entry| entry.node + 1).max();
    let nodes = &mut plan.scenario.topology.nodes;
    *nodes = named.unwrap_or(0).max(*nodes);
}

fn draw_village(scenario: &mut Scenario, dice: &mut Dice) {
    let topology = &mut scenario.topology;
    // Most faults need few nodes, and a run's cost grows with its links.
    let least = *HUNT_NODES.start();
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

/// Most of its nodes are behind NATs, some are phones, and packets are lost all the time.
fn draw_town(scenario: &mut Scenario, dice: &mut Dice) {
    let topology = &mut scenario.topology;
    topology.nodes = 20 + dice.pick(&[0, 0, 0, 0, 0, 1, 2, 2, 3, 4, 6, 10, 20, 40]);
    topology.shape = Shape::Open { seeds: 2 };
    topology.loss = Loss::Bernoulli(Chance::from_unit(dice.pick(&[0.002, 0.01])));
    topology.duplicate = Chance::from_unit(dice.pick(&[0.0, 0.01]));
    let phones = dice.pick(&[0.1, 0.3, 0.5]);
    let kinds = [
        ("public", 0.3, Size::Desktop, Nat::None),
        ("home", 0.6 - phones, Size::Desktop, Nat::PortRestricted),
        (
            "other",
            0.1,
            Size::Desktop,
            dice.pick(&[Nat::Restricted, Nat::Symmetric]),
        ),
        (
            "phone",
            phones,
            Size::Phone,
            dice.pick(&[Nat::PortRestricted, Nat::Cgnat]),
        ),
    ];
    let profile = |(class, share, size, nat): (&str, f64, Size, Nat)| Profile {
        class: class.into(),
        share,
        size,
        nat,
        ..Profile::default()
    };
    scenario.profile = kinds.map(profile).into();
}

pub(super) fn phones(scenario: &Scenario, seed: u64) -> Vec<u32> {
    let profiles = scenario.profiles();
    let assigned = (0..).zip(assign(scenario, &profiles, seed));
    let phones = assigned.filter(|(_, at)| profiles[usize::from(*at)].size == Size::Phone);
    phones.map(|(node, _)| node).collect()
}

/// A third of the runs have a board, unless the hunt's file gives one to all.
pub(super) fn draw_board(plan: &mut Plan, dice: &mut Dice) {
    if !dice.one_in(3) {
        return;
    }
    let options = plan.engine.get_or_insert_default();
    options
        .board
        .get_or_insert(board(dice, &[0.0, 0.0, 0.1, 0.5]));
}

/// Each kind of fault has one of these chances.
pub(super) fn board(dice: &mut Dice, faults: &[f64]) -> BoardOptions {
    let mut chance = |all: &[f64]| Chance::from_unit(dice.pick(all));
    BoardOptions {
        share: chance(&[0.5, 1.0, 1.0]),
        lost: chance(faults),
        stale: chance(faults),
        forged: chance(faults),
    }
}

/// Most runs keep the defaults.
fn draw_settings(plan: &mut Plan, dice: &mut Dice) {
    let profiles = &plan.scenario.profile;
    let options = plan.engine.get_or_insert_default();
    options.hybrid &= !dice.one_in(12);
    if profiles.iter().all(|it| it.nat == Nat::None) && dice.one_in(3) {
        options.traversal = Some(false);
    }
    if profiles.iter().all(|it| it.durable) && options.hybrid && dice.one_in(8) {
        options.records_of = Some(dice.pick(Release::VARIANTS));
    }
    let order = if dice.one_in(4) {
        RestoreOrder::ByKey
    } else {
        RestoreOrder::AsWritten
    };
    options.restores.get_or_insert(order);
}
