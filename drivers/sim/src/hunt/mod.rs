//! Draws a scenario from a seed: a network, some of the features, and some kinds of fault.
//!
//! Each seed leaves most features and faults out, so that the others meet often (Groce et al., "Swarm Testing", 2012).
//! A run is a few episodes. In each, three people use the features before, during and after a fault.

mod dice;
mod faults;
mod features;
mod network;

use std::ops::RangeInclusive;

use strum::VariantArray;

use crate::play::{SETTLING, TURN, TURNS};
use crate::scenario::{Action, Event, Plan};
use crate::time::Span;
use dice::Dice;
pub(crate) use faults::FAULTS;
use faults::{TROUBLES, Trouble};
use features::Feature;

/// What a hunt's file may give as the most nodes.
pub(crate) const NODES: RangeInclusive<u32> = 4..=200;
const CROWD: u32 = 10;
const JOINING: Span = Span::from_secs(20);

/// A scenario that is being drawn.
struct Story {
    dice: Dice,
    nodes: u32,
    seeds: u32,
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
    let mut dice = Dice::new(seed);
    network::draw(&mut plan.scenario, &mut dice);
    network::draw_settings(&mut plan, &mut dice);
    let mut story = Story {
        nodes: plan.scenario.topology.nodes,
        seeds: plan.scenario.seeds(),
        features: dice.few(Feature::VARIANTS),
        troubles: dice.few(&TROUBLES),
        cast: [0; 3],
        focus: (0, 0),
        now: JOINING,
        events: Vec::new(),
        dice,
    };
    if story.nodes >= CROWD {
        story.involve_everybody();
    } else {
        story.add_features_at_risk();
    }
    story.tell();
    story.events.sort_by_key(|event| event.at);
    plan.scenario.scenario.duration = story.now;
    plan.events = story.events;
    plan
}

impl Story {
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
                Trouble::FullDisk => &[Feature::Files, Feature::Group],
                _ => continue,
            };
            let feature = self.dice.pick(at_risk);
            if !self.features.contains(&feature) {
                self.features.push(feature);
            }
        }
    }

    fn tell(&mut self) {
        for episode in 0..=self.dice.below(3) {
            if episode == 0 || self.dice.one_in(4) {
                self.introduce_cast();
            }
            self.focus = self.pair();
            self.use_some(2);
            if self.dice.one_in(6) {
                self.take_turns();
            } else {
                self.trouble(true);
            }
            self.use_some(2);
        }
        // Everything has to work again, and then all that was begun has to end.
        self.renew_subscriptions();
        self.wait(SETTLING);
        self.wait(Span::from_secs(10));
        self.try_everything();
        self.wait(Span(TURN.0 * u64::from(TURNS) - SETTLING.0));
        self.focus = self.pair();
        self.try_everything();
        self.wait(Span(TURN.0 + SETTLING.0));
    }

    /// The seed nodes stay out of it, since nothing is promised while they are down.
    fn introduce_cast(&mut self) {
        let mut people: Vec<_> = (self.seeds..self.nodes).collect();
        self.cast = [(); 3].map(|()| self.dice.take(&mut people));
        if !self.dice.one_in(4) {
            for (from, to) in self.pairs() {
                self.send(from, to);
                self.wait(Span::from_secs(1));
            }
        }
        for feature in self.features.clone() {
            self.prepare(feature);
        }
        self.wait(Span::from_secs(10));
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
