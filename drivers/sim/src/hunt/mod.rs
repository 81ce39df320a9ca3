//! Draws a scenario from a seed: a network, some of the features, and some kinds of fault.
//!
//! Each seed leaves most features and faults out, so that the others meet often (Groce et al., "Swarm Testing", 2012).
//! A run is a few episodes. In each, three people use the features before, during and after a fault.

mod carriers;
mod dice;
mod faults;
mod features;
mod guests;
mod homes;
mod inboxes;
mod kinds;
mod network;
mod town;
mod turns;
mod twins;

use strum::VariantArray;

use crate::play::{SETTLING, TURN};
use crate::scenario::{Action, Event, Plan, Settings};
use crate::time::Span;
use dice::Dice;
use faults::{TROUBLES, Trouble};
use features::Feature;

const CROWD: u32 = 10;
/// What is live is judged only between settled nodes, so a story ends with so many routines of requests.
const CALM_ROUTINES: u32 = 4;
/// One seed in so many of those without other carriers has a guest in its cast.
const GUEST_RARITY: u32 = 3;
const JOINING: Span = Span::from_secs(20);

/// A scenario that is being drawn.
struct Story {
    dice: Dice,
    nodes: u32,
    seeds: u32,
    is_town: bool,
    phones: Vec<u32>,
    /// How each node differs from its profile.
    lives: Vec<Settings>,
    /// So many of the last nodes start late.
    newcomers: u32,
    features: Vec<Feature>,
    troubles: Vec<Trouble>,
    /// The people of this episode.
    cast: [u32; 3],
    /// A fault strikes the second of these, and half of all that is done goes from the first to the second.
    focus: (u32, u32),
    now: Span,
    events: Vec<Event>,
}

pub(crate) fn draw(mut plan: Plan, seed: u64) -> Plan {
    if plan.has_twins() {
        return twins::draw(plan, seed);
    }
    let mut dice = Dice::new(seed);
    let town_every = plan.hunt.as_ref().map_or(0, |hunt| hunt.town_every);
    let is_town = town_every > 0 && seed.is_multiple_of(town_every.into());
    if !is_town && homes::is_drawn(&plan, seed) {
        return homes::draw(plan, seed);
    }
    network::draw(&mut plan, is_town, &mut dice);
    network::draw_board(&mut plan, &mut Dice::for_board(seed));
    let mut kinds_dice = Dice::for_kinds(seed);
    if is_town {
        kinds::draw_lives(&mut plan, &kinds::LIVES, 6, &mut kinds_dice);
    } else if kinds_dice.one_in(2) {
        kinds::draw_lives(&mut plan, &kinds::LIVES, 2, &mut kinds_dice);
    }
    let mut story = Story::new(&plan, seed, dice);
    story.is_town = is_town;
    if story.nodes >= CROWD {
        story.involve_everybody();
    } else {
        story.add_features_at_risk();
    }
    // The records of an earlier release need their room.
    let has_records = plan.engine.is_some_and(|it| it.records_of.is_some());
    let starts_small = !has_records && story.dice.one_in(if is_town { 5 } else { 10 });
    story.tell(starts_small);
    let has_inbox_episode = story.strain_an_inbox(&plan, Dice::for_inboxes(seed));
    story.end_in_calm();
    let cast = story.cast;
    story.finish(&mut plan);
    // The deadlines over a slow carrier allow for no backlog.
    if !is_town && !has_inbox_episode && plan.carriers.is_empty() {
        carriers::draw(&mut plan, cast, seed);
    }
    if plan.carriers.is_empty() && kinds_dice.one_in(GUEST_RARITY) {
        guests::draw(&mut plan, cast, &mut kinds_dice);
    }
    kinds::fit_sizes(&mut plan);
    plan
}

impl Story {
    fn new(plan: &Plan, seed: u64, mut dice: Dice) -> Self {
        let nodes = plan.scenario.topology.nodes;
        Self {
            nodes,
            seeds: plan.scenario.seeds(),
            is_town: false,
            phones: network::phones(&plan.scenario, seed),
            lives: (0..nodes).map(|node| plan.settings_of(node)).collect(),
            newcomers: 0,
            features: dice.few(Feature::VARIANTS),
            troubles: dice.few(&TROUBLES),
            cast: [0; 3],
            focus: (0, 0),
            now: JOINING,
            events: Vec::new(),
            dice,
        }
    }

    fn finish(mut self, plan: &mut Plan) {
        self.events.sort_by_key(|event| event.at);
        plan.scenario.scenario.duration = self.now;
        plan.events = self.events;
    }

    /// A large network is only worth its cost with a feature and a fault that concern all its nodes.
    fn involve_everybody(&mut self) {
        self.features[0] = self.dice.pick(&[Feature::Group, Feature::Topic]);
        self.troubles[0] = self.dice.pick(&[Trouble::Partition, Trouble::Weather]);
    }

    /// Most features ride out most faults. Those with a deadline, a long life or much on the disk are less likely to.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others strike all alike"
    )]
    fn add_features_at_risk(&mut self) {
        for trouble in &self.troubles {
            let at_risk: &[Feature] = match trouble {
                Trouble::Cut | Trouble::Move => &[Feature::Calls],
                Trouble::LongAbsence | Trouble::WrongClock => &[Feature::Grants, Feature::Group],
                Trouble::Restore(_) => &[Feature::Grants, Feature::Topic],
                Trouble::FullDisk => &[Feature::Files, Feature::Group],
                _ => continue,
            };
            let feature = self.dice.pick(at_risk);
            if !self.features.contains(&feature) {
                self.features.push(feature);
            }
        }
    }

    fn tell(&mut self, starts_small: bool) {
        if starts_small {
            self.now = Span::ZERO;
            self.start_all_with(Settings::Small);
            self.now = JOINING;
        }
        if self.is_town {
            self.hold_newcomers_back();
        }
        self.introduce_cast();
        if self.is_town {
            self.grow_old();
        } else if !self.dice.one_in(3) {
            self.wait(SETTLING);
        }
        for episode in 0..=self.dice.below(3) {
            if episode > 0 && self.dice.one_in(4) {
                self.introduce_cast();
            }
            self.focus = self.pair();
            self.use_some(2);
            match self.dice.below(8) {
                0 | 1 if !self.is_town => self.take_turns(),
                2 if !self.is_town => self.leave_mail(),
                _ => self.trouble(true),
            }
            self.use_some(2);
        }
        if starts_small {
            self.fill_small_tables();
            self.start_all_with(Settings::Usual);
        }
    }

    /// Everything has to work again between any two of the cast, and then all that was begun has to end.
    fn end_in_calm(&mut self) {
        if !self.dice.one_in(5) {
            self.end_blocks();
        }
        self.renew_subscriptions();
        self.wait(SETTLING);
        self.wait(Span::from_secs(10));
        self.try_requests();
        let mut pairs = Vec::from(self.pairs());
        for round in 0..pairs.len() {
            self.focus = self.dice.take(&mut pairs);
            self.try_everything(round < 2);
            self.wait(TURN);
        }
        for _ in 0..CALM_ROUTINES {
            self.try_requests();
        }
        self.wait(SETTLING);
    }

    fn end_blocks(&mut self) {
        for (node, peer) in self.pairs() {
            self.add(Action::Unblock { node, peer });
        }
    }

    fn start_all_with(&mut self, settings: Settings) {
        for node in 0..self.nodes {
            self.add(Action::StartWith { node, settings });
        }
    }

    /// The seed nodes stay out of it, since nothing is promised while they are down.
    fn introduce_cast(&mut self) {
        let mut people: Vec<_> = (self.seeds..self.nodes - self.newcomers).collect();
        self.cast = [(); 3].map(|()| self.dice.take(&mut people));
        if !self.dice.one_in(4) {
            self.make_acquainted();
        }
        for feature in self.features.clone() {
            self.prepare(feature);
        }
        self.wait(Span::from_secs(10));
    }

    /// All write to each other, or some only read.
    fn make_acquainted(&mut self) {
        let has_readers = self.dice.one_in(3);
        for (from, to) in self.pairs() {
            if from < to || !has_readers {
                self.send(from, to);
            } else {
                let request = self.dice.pick(&["set_name", "set_verified", "status"]);
                self.add(features::ask(from, request, Some(to)));
            }
            self.wait(Span::from_secs(1));
        }
    }

    fn pairs(&self) -> [(u32, u32); 6] {
        let [a, b, c] = self.cast;
        [(a, b), (b, a), (a, c), (c, a), (b, c), (c, b)]
    }

    /// The one of the cast who is not in focus.
    fn bystander(&self) -> u32 {
        let (peer, node) = self.focus;
        self.cast.iter().sum::<u32>() - peer - node
    }

    fn pair(&mut self) -> (u32, u32) {
        let pairs = self.pairs();
        self.dice.pick(&pairs)
    }

    fn use_some(&mut self, most: u32) {
        for _ in 0..self.dice.below(most + 1) {
            self.wait_a_moment();
            let feature = self.dice.pick(&self.features);
            let pair = if self.dice.one_in(2) {
                self.focus
            } else {
                self.pair()
            };
            self.use_once(feature, pair);
        }
        self.wait_a_moment();
    }

    fn add(&mut self, action: Action) {
        self.repeat(action, 1, Span::ZERO);
    }

    fn repeat(&mut self, action: Action, times: u32, apart: Span) {
        self.events.push(Event {
            at: self.now,
            action,
            times: (times > 1).then_some(times),
            apart: (times > 1).then_some(apart),
        });
        self.wait(Span(apart.0 * u64::from(times - 1)));
    }

    const fn wait(&mut self, span: Span) {
        self.now.0 += span.0;
    }

    /// From within a write to after a retry.
    fn wait_a_moment(&mut self) {
        let millis = self.dice.pick(&[1, 30, 200, 1_000, 1_000, 3_000, 10_000]);
        self.wait(Span::from_millis(millis));
    }
}

#[cfg(test)]
mod tests;
