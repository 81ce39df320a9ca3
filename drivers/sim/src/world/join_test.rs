//! A network forms and recovers from seed addresses alone.

use std::sync::Arc;

use crate::net::latency::Table;
use crate::scenario::model::{Churn, Pick, Shape};
use crate::scenario::{Files, Scenario, expand};
use crate::time::{Span, Time};
use crate::world::{ChosenWorld, Setup, Stop};

type Open = ChosenWorld;

/// This many nodes and two seeds; those of `gone` crash after a minute, and `back` of them come back
/// after another one.
fn world(nodes: u32, gone: &[u32], back: bool) -> Open {
    let scenario = Scenario::builder("open")
        .nodes(nodes)
        .duration(Span::from_secs(300))
        .shape(Shape::Open { seeds: 2 })
        .churn(Churn::Mass {
            at: Span::from_secs(60),
            fraction: crate::draw::Chance::NEVER,
            pick: Pick::Nodes(gone.to_vec()),
            back_after: back.then_some(Span::from_secs(60)),
            forget: false,
        })
        .build()
        .expect("a scenario");
    let schedule = expand(&scenario, 1, &Files::of("open")).expect("a schedule");
    Setup::new(
        Arc::new(scenario),
        Arc::new(schedule),
        1,
        Arc::new(Table::None),
    )
    .build()
    .expect("a world")
}

fn until(world: &mut Open, seconds: u64) {
    let stop = world.run(Time::ZERO.plus(Span::from_secs(seconds)));
    assert_eq!(stop, Stop::Reached, "{:?}", world.checks().broken());
}

#[test]
fn who_knows_a_seed_finds_everybody() {
    let mut world = world(30, &[], false);
    until(&mut world, 60);
    let figures = world.figures();
    assert!((figures.connected - 1.0).abs() < 1e-9, "{figures:?}");
    assert!(figures.neighbours >= 5.0, "{figures:?}");
    assert!(figures.upkeep.bytes > 0 && figures.upkeep.dials > 0);
}

#[test]
fn who_comes_back_without_seeds_dials_whom_it_knew() {
    let mut world = world(20, &[0, 1, 2], false);
    until(&mut world, 61);
    world.crash(10);
    until(&mut world, 62);
    world.start(10, false);
    until(&mut world, 120);
    assert!(world.members()[10].links() > 0, "it has its list");
}

#[test]
fn who_is_left_alone_joins_when_others_are_back() {
    let all_but_one: Vec<u32> = (0..9).collect();
    let mut world = world(10, &all_but_one, true);
    until(&mut world, 115);
    assert_eq!(world.members()[9].links(), 0);
    until(&mut world, 200);
    assert!(world.members().iter().all(|member| member.links() > 0));
}

#[test]
fn a_link_to_a_seed_stays_only_between_neighbours() {
    let mut world = world(40, &[], false);
    until(&mut world, 200);
    let book = Arc::clone(&world.phone_book);
    let mut left = 0;
    for member in &mut world.members[2..] {
        let Some(first) = member.end(1).map(|end| end.peer) else {
            left += 1;
            continue;
        };
        let peers = member.core.as_mut().unwrap().known_peers();
        assert!(
            peers
                .iter()
                .any(|peer| peer.near && book.by_key(&peer.key) == Some(first))
        );
    }
    assert!(left > 0);
}
