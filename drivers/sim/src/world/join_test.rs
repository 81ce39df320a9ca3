//! A network forms and recovers from seed addresses alone.

use std::sync::Arc;

use crate::net::latency::Table;
use crate::run::{QueueKind, Verdict, run};
use crate::scenario::model::{Churn, Pick, Shape};
use crate::scenario::{Files, Scenario, expand, parse};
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

/// Two servers have 224 slots. All that they can serve get a home, and the others wait quietly and say so.
#[test]
fn phones_that_find_no_room_rest_and_are_still_reached() {
    let text = r#"
        scenario = { name = "no-room", duration = "7min", warmup = "5min" }
        topology = { nodes = 250, shape = { kind = "open", seeds = 2 }, latency = "80ms" }
        profile = [
          { class = "server", share = "0.8%", size = "server", service = 4 },
          { class = "phone", share = "99.2%", size = "phone", service = 2, nat = "cgnat" },
        ]
        traffic = [{ kind = "uniform", per_hour = 20, from = "3min", until = "4min", lifetime = "1min" }]
        assert = [
          { metric = "bytes_per_s.phone", op = "<=", value = 60 },
          { metric = "first_try_rate", window = "3min..4min", op = ">=", value = "100%" },
          { metric = "no_home_rate", op = "<=", value = "12%" },
          { metric = "no_room_rate", op = ">=", value = "10%" },
        ]
    "#;
    let scenario = parse(text, "no-room").expect("a scenario");
    let schedule = expand(&scenario, 1, &Files::of("no-room")).expect("a schedule");
    let setup = Setup::new(
        Arc::new(scenario),
        Arc::new(schedule),
        1,
        Arc::new(Table::None),
    );
    let outcome = run(&setup, QueueKind::Wheel);
    assert_eq!(outcome.verdict, Verdict::Passed, "{outcome:?}");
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
