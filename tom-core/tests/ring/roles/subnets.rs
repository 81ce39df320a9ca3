//! Subnets form, split and dissolve. Spec: accounts, "Subnets".

use super::*;
use crate::ring::records::answer_find;

/// The host talks to `dst` until it has a link to its home, `dst + 1`. Returns the next session counter.
fn approach(stage: &mut Stage, dst: Who) -> usize {
    let sent = (0..4).flat_map(|_| stage.talk(dst));
    let counter = sent.filter(|it| wire::kind(&it.1) == Kind::Data).count();
    answer_find(stage, dst, &[dst + 1, dst + 2]);
    stage.peer(dst + 1).keep = false;
    stage.visit(dst + 1, true);
    counter
}

/// Returns whether a long conversation makes the host ask the home of `dst`.
fn asks(stage: &mut Stage, dst: Who) -> bool {
    approach(stage, dst);
    for _ in 0..8 {
        stage.talk(dst);
    }
    stage.run(1_000);
    stage.heard(Ask).contains(&(dst + 1))
}

fn joins(stage: &mut Stage, dst: Who) -> bool {
    let asked = asks(stage, dst);
    if asked {
        stage.say(dst + 1, Yes);
        stage.list(dst + 1, &[0, 1, dst]);
    }
    asked
}

/// The host has dialled all its neighbours, so it does not serve.
fn behind_nat(service: u8) -> Stage {
    let mut stage = alone(with(|it| it.service(service)));
    for who in LEAVES {
        stage.connect(who, true);
        stage.say(who, Need);
        stage.list(who, &[who - 2, who - 1, who + 1, who + 2]);
    }
    stage.run(10_000);
    stage
}

/// ACC-20.
// Covers: ACC-20
#[test]
fn a_subnet_forms_at_session_counter_eight() {
    let mut stage = behind_nat(3);
    for _ in approach(&mut stage, 70)..=8 {
        assert_eq!(stage.heard(Ask), [0; 0]);
        assert_eq!(stage.talk(70).len(), 1);
        stage.run(500);
    }
    assert_eq!(stage.heard(Ask), [71]);
    assert_eq!(stage.node.network_status().subnets, 0);
    stage.say(71, Yes);
    assert_eq!(stage.node.network_status().subnets, 1);
}

/// ACC-20.
// Covers: ACC-20
#[test]
fn a_node_that_serves_joins_no_subnet() {
    let mut stage = ring();
    stage.peer(71).member = false;
    assert!(!asks(&mut stage, 70));
}

/// ACC-20.
// Covers: ACC-20
#[test]
fn a_computer_joins_two_subnets_and_a_phone_one_until_one_is_idle() {
    for (service, second) in [(3, true), (2, false)] {
        let mut stage = behind_nat(service);
        assert_eq!(
            [70, 80, 90].map(|dst| joins(&mut stage, dst)),
            [true, second, false]
        );
        stage.hours(1);
        assert!(joins(&mut stage, 100));
        assert_eq!(stage.heard(Bye), [71]);
    }
}

/// ACC-21.
// Covers: ACC-21
#[test]
fn a_full_subnet_splits_unless_the_other_home_is_full_too() {
    let mut stage = behind_nat(3);
    assert!(asks(&mut stage, 70));
    stage.say(71, No);
    stage.run(1_000);
    stage.clear();
    stage.talk(70);
    assert_eq!(stage.dialled(), [72]);
    stage.visit(72, true);
    assert_eq!(stage.talk(70)[0].0, 72);
    stage.run(1_000);
    assert_eq!(stage.heard(Ask), [72]);
    stage.say(72, No);
    stage.clear();
    for _ in 0..3 {
        stage.run(1_000);
        assert_eq!(stage.talk(70)[0].0, 72);
    }
    assert!(stage.heard(Ask).is_empty() && stage.dials.is_empty());
}

/// ACC-22.
// Covers: ACC-22
#[test]
fn a_subnet_dissolves_a_day_after_its_last_proof() {
    let mut stage = behind_nat(3);
    assert!(joins(&mut stage, 70));
    stage.skip(5 * MINUTE);
    stage.talk(70);
    stage.skip(DAY - MINUTE);
    assert_eq!(stage.node.network_status().subnets, 1);
    stage.run(2 * MINUTE);
    assert_eq!(
        (stage.node.network_status().subnets, stage.heard(Bye)),
        (0, vec![71])
    );
}

/// ACC-22.
// Covers: ACC-22
#[test]
fn the_link_to_a_subnet_is_not_dialled_again() {
    let mut stage = behind_nat(3);
    assert!(joins(&mut stage, 70));
    stage.clear();
    stage.cut(71);
    stage.run(2 * MINUTE);
    assert_eq!(
        (stage.node.network_status().subnets, stage.dialled()),
        (0, vec![])
    );
}

#[test]
fn a_peer_record_does_not_name_a_subnet() {
    let mut stage = behind_nat(3);
    assert!(joins(&mut stage, 70));
    for who in [-2, -1, 1, 2, 71] {
        stage.keep(who, who);
    }
    stage.clear();
    stage.run(AN_EPOCH);
    let record = stage.requests(KEEP).pop().unwrap().inner;
    assert!(LEAVES.iter().any(|it| privacy::names(&record, &key(*it))));
    assert!(!privacy::names(&record, &key(70)) && !privacy::names(&record, &key(71)));
}

/// OVL-34.
#[test]
fn a_phone_asks_to_be_dialled_every_epoch_only_in_a_small_ring() {
    let few = [-60, -40, -20, 20, 40, 60];
    for (service, members, often) in [(3, &few[..], true), (2, &few, false), (2, &few[2..4], true)]
    {
        let mut stage = alone(with(|it| it.service(service)));
        for who in members {
            stage.connect(*who, true);
            stage.say(*who, Need);
            stage.list(*who, members);
        }
        stage.run(2 * AN_EPOCH);
        assert_eq!(stage.all(MEET).count() > 4, often, "{service} {members:?}");
    }
}
