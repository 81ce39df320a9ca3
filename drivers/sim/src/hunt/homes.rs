//! Draws homes behind NATs that no reachable node links. They have only invites and the board. Spec: rendezvous.

use super::dice::Dice;
use super::faults::Trouble;
use super::features::Feature;
use super::{Story, network};
use crate::draw::Chance;
use crate::play::SETTLING;
use crate::scenario::model::{Loss, Nat, Profile, Shape, Size};
use crate::scenario::{Action, Plan};
use crate::time::Span;

const RARITY: u32 = 16;
const HOMES: u32 = 4;
const FEATURES: [Feature; 4] = [
    Feature::Messages,
    Feature::Files,
    Feature::Calls,
    Feature::Group,
];
const TROUBLES: [Trouble; 5] = [
    Trouble::ShortAbsence,
    Trouble::LongAbsence,
    Trouble::Move,
    Trouble::Suspend,
    Trouble::Weather,
];

/// A hunt's file that says anything about its network keeps that network.
pub(super) fn is_drawn(plan: &Plan, seed: u64) -> bool {
    let mut given = plan.hunt.iter().flat_map(|hunt| &hunt.given).flatten();
    let is_open = given.next().is_none() && plan.nodes.is_empty() && plan.carriers.is_empty();
    is_open && Dice::for_homes(seed).one_in(RARITY)
}

pub(super) fn draw(mut plan: Plan, seed: u64) -> Plan {
    let mut dice = Dice::new(seed);
    let topology = &mut plan.scenario.topology;
    topology.nodes = HOMES;
    topology.shape = Shape::None;
    topology.loss = Loss::Bernoulli(Chance::from_unit(dice.pick(&[0.0, 0.02])));
    plan.scenario.profile = vec![Profile {
        class: "home".into(),
        size: dice.pick(&[Size::Desktop, Size::Desktop, Size::Phone]),
        nat: dice.pick(&[Nat::Restricted, Nat::PortRestricted, Nat::PortRestricted]),
        ..Profile::default()
    }];
    plan.hunt.iter_mut().for_each(|hunt| hunt.given = None);
    let mut board = network::board(&mut dice, &[0.0, 0.0, 0.1]);
    board.share = Chance::ALWAYS;
    plan.engine.get_or_insert_default().board = Some(board);

    let mut story = Story::new(&plan, seed, dice);
    story.features = story.dice.few(&FEATURES);
    story.troubles = story.dice.few(&TROUBLES);
    story.tell_of_homes();
    story.finish(&mut plan);
    plan
}

fn all_pairs() -> impl Iterator<Item = (u32, u32)> {
    (0..HOMES).flat_map(|later| (0..later).map(move |earlier| (earlier, later)))
}

impl Story {
    fn tell_of_homes(&mut self) {
        // Several use one invite together.
        for (inviter, node) in all_pairs() {
            self.add(Action::Join { node, inviter });
            self.wait_a_moment();
        }
        self.expect_links();
        self.introduce_cast();
        for _ in 0..=self.dice.below(3) {
            self.focus = self.pair();
            self.use_some(2);
            self.trouble(false);
            for node in 0..HOMES {
                if self.dice.one_in(2) {
                    self.add(Action::Renumber { node });
                }
            }
            self.use_some(2);
            self.expect_links();
        }
        self.end_in_calm();
    }

    fn expect_links(&mut self) {
        self.wait(Span(2 * SETTLING.0));
        for (node, peer) in all_pairs() {
            self.add(Action::ExpectLink { node, peer });
        }
    }
}
