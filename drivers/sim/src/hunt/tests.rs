use std::collections::BTreeSet;

use tom_engine::kinds::Kind;

use crate::load::Loaded;
use crate::play::kinds_at_start;
use crate::scenario::{Action, Plan};

const HUNT: &str = include_str!("../../scenarios/hunt.toml");

#[test]
fn every_kind_of_node_is_drawn_into_groups_topics_and_towns() {
    let loaded = Loaded::of_text(HUNT, "hunt.toml", None, None).unwrap();
    let [mut in_groups, mut in_topics, mut in_towns] = [(); 3].map(|()| BTreeSet::new());
    for seed in (1..=200).chain((30..=3_000).step_by(30)) {
        let run = loaded.prepare(seed).unwrap();
        let kinds = kinds_at_start(&run);
        if seed % 30 == 0 {
            in_towns.extend(kinds.iter().flatten().copied());
        }
        let below = |people| kinds.iter().take(people as usize).flatten().copied();
        for event in &run.plan.events {
            if let Action::Group { people, .. } = event.action {
                in_groups.extend(below(people));
            } else if let Action::Subscribe { people, .. } = event.action {
                in_topics.extend(below(people));
            }
        }
    }
    for drawn in [in_groups, in_topics, in_towns] {
        assert_eq!(drawn, BTreeSet::from(Kind::ALL));
    }
}

#[test]
fn drawn_twins_are_scenarios_that_can_be_read_again() {
    let mut loaded = Loaded::of_text(HUNT, "hunt.toml", None, None).unwrap();
    loaded.hunt.iter_mut().for_each(|hunt| hunt.twins = true);
    for seed in 1..=100 {
        let plan = loaded.plan_for(seed);
        let read = Plan::parse(&plan.to_toml(), "drawn.toml").unwrap();
        assert_eq!(read.events, plan.events, "seed {seed}");
        assert_eq!(read.nodes, plan.nodes, "seed {seed}");
        assert_eq!(read.hunt, plan.hunt, "seed {seed}");
    }
}
