//! Events in runs of cores.

use tom_sim::load::Loaded;
use tom_sim::run::{Outcome, QueueKind, run_with_restores};
use tom_sim::scenario::Plan;

fn run_text(text: &str) -> Outcome {
    let loaded = Loaded::of_text(text, "a.toml", None, None).expect("a valid scenario");
    let plan = loaded.plan();
    assert_eq!(Plan::parse(&plan.to_toml(), "a.toml"), Ok(plan));
    loaded.run(1, QueueKind::Wheel).expect("a schedule")
}

/// Nodes 0 and 2 write to each other over node 1.
const LINE: &str = "scenario = { name = 'line', duration = '4min' }
    topology = { nodes = 3, shape = 'line' }
    traffic = [{ kind = 'list', messages = [['20s', 0, 2], ['80s', 2, 0]] }]
";

#[test]
fn an_event_restores_as_the_flag_does() {
    let event = "{ at = '1min', kind = 'restore', age = '50s', fraction = '100%', every = '2min' }";
    let outcome = run_text(&format!("{LINE}event = [{event}]"));
    assert_eq!(outcome.situations["restored"], 6);
    let loaded = Loaded::of_text(LINE, "a.toml", None, None).unwrap();
    let flag = "1min,50s,100%,2min".parse().unwrap();
    let by_flag = run_with_restores(&loaded.setup(1).unwrap(), QueueKind::Wheel, &[flag]);
    assert_eq!(outcome.hash, by_flag.hash);
}

#[test]
fn events_turn_a_relay_into_an_adversary_and_back() {
    let turn = "{ at = '10s', kind = 'turn', node = 1, into = 'selective' }";
    let back = "{ at = '70s', kind = 'turn', node = 1 }";
    let slow = "{ at = '70s', kind = 'turn', node = 1, into = { kind = 'delay', by = '1s' } }";
    for (then, rate) in [("", 0.0), (back, 1.0), (slow, 1.0)] {
        let outcome = run_text(&format!("{LINE}event = [{turn}, {then}]"));
        assert_eq!(outcome.metrics["delivery_rate"], rate, "{then}");
    }
}
