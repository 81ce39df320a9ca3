//! Draws the kinds of node: for a whole life, and for one run.

use super::Story;
use super::dice::Dice;
use crate::scenario::{Action, NodeEntry, Plan, Settings};
use crate::time::Span;

/// What a node may be for its whole life.
pub(super) const LIVES: [Settings; 8] = [
    Settings::Phone,
    Settings::NoStore,
    Settings::Closed,
    Settings::Member,
    Settings::Leaf,
    Settings::SmallMember,
    Settings::NoMember,
    Settings::LeafNoMember,
];
/// A program that is no member takes only what fits in a packet.
const SHORT: u32 = 500;
/// A brief run lasts as long as a command that sends one message.
pub(super) const BRIEF: Span = Span::from_secs(30);

/// Gives one node in `rarity` one of a few of these lives. Seed nodes stay as they are.
pub(super) fn draw_lives(plan: &mut Plan, lives: &[Settings], rarity: u32, dice: &mut Dice) {
    // Those releases had other recipes.
    let has_records = plan.engine.is_some_and(|it| it.records_of.is_some());
    if has_records || !plan.nodes.is_empty() {
        return;
    }
    let lives = dice.few(lives);
    for node in plan.scenario.seeds()..plan.scenario.topology.nodes {
        if dice.one_in(rarity) {
            plan.nodes.push(NodeEntry::new(node, dice.pick(&lives)));
        }
    }
}

/// The settings that the user of such a node may give one run.
pub(super) const fn odd_runs(life: Settings) -> &'static [Settings] {
    match life {
        Settings::Usual
        | Settings::Closed
        | Settings::NoStore
        | Settings::Phone
        | Settings::Small => &[
            Settings::Closed,
            Settings::NoStore,
            Settings::Phone,
            Settings::Small,
        ],
        Settings::Member | Settings::Leaf | Settings::SmallMember => &[
            Settings::Closed,
            Settings::NoMember,
            Settings::Leaf,
            Settings::SmallMember,
        ],
        // After one run as a member, those who have pinned it would send it nothing. Spec HYB-12.
        Settings::NoMember | Settings::LeafNoMember => {
            &[Settings::NoMember, Settings::LeafNoMember]
        }
    }
}

/// People write nothing that one of them could not take.
pub(super) fn fit_sizes(plan: &mut Plan) {
    let takes_little =
        |it: &NodeEntry| matches!(it.settings, Settings::NoMember | Settings::LeafNoMember);
    if plan.nodes.iter().any(takes_little) {
        limit_sizes(plan, SHORT);
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the others have no size")]
pub(super) fn limit_sizes(plan: &mut Plan, most: u32) {
    for event in &mut plan.events {
        match &mut event.action {
            Action::Send { size, .. }
            | Action::Post { size, .. }
            | Action::Publish { size, .. }
            | Action::SendFile { size, .. }
            | Action::PostFile { size, .. } => *size = most.min(*size),
            _ => {}
        }
    }
}

impl Story {
    pub(super) fn odd_settings(&mut self, node: u32) -> Settings {
        self.dice.pick(odd_runs(self.lives[node as usize]))
    }
}
