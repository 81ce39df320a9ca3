//! Nodes continue from restored disks.

use std::sync::Arc;

use tom_core::api::{RecordKey, RecordKind};

use super::Disk;
use crate::check::{Invariant, Told};
use crate::net::latency::Table;
use crate::scenario::model::Priority;
use crate::scenario::{Deed, External, Schedule, parse};
use crate::time::{Span, Time};
use crate::world::{ChosenWorld, Setup, Stop};

const fn at(seconds: u64) -> Time {
    Time(seconds * 1_000_000_000)
}

fn key(id: u8) -> RecordKey {
    let kind = RecordKind::Inbox;
    RecordKey { kind, id: [id; 16] }
}

#[test]
fn a_disk_becomes_what_it_was_at_any_moment_within_reach() {
    let mut disk = Disk {
        reach: Span::from_secs(10),
        ..Disk::default()
    };
    let content = |version| Some((version, vec![]));
    disk.put(at(1), key(1), content(1));
    disk.put(at(2), key(2), content(1));
    disk.put(at(3), key(1), content(2));
    disk.put(at(4), key(1), None);
    let then = |disk: &Disk| -> Vec<(RecordKey, u32)> {
        let records = disk.records().into_iter();
        records.map(|(key, version, _)| (key, version)).collect()
    };
    disk.back_to(at(3), at(5));
    assert_eq!(then(&disk), [(key(1), 2), (key(2), 1)]);
    disk.back_to(at(1), at(6));
    assert_eq!(then(&disk), [(key(1), 1)]);
    // What it was between the two.
    disk.back_to(at(5), at(7));
    assert_eq!(then(&disk), [(key(1), 2), (key(2), 1)]);
    // What is older than any copy is not remembered.
    disk.put(at(100), key(3), content(1));
    assert_eq!(disk.replaced.len(), 1);
}

#[test]
fn going_back_to_just_before_the_last_restore_makes_two_clones_take_turns() {
    let mut disk = Disk {
        reach: Span::from_secs(11),
        ..Disk::default()
    };
    let mut seen = Vec::new();
    for turn in 1..=4 {
        let begun = at(10 * u64::from(turn));
        disk.put(begun.plus(Span::from_secs(1)), key(turn), Some((1, vec![])));
        disk.back_to(Time(begun.0 - 1), begun.plus(Span::from_secs(10)));
        seen.push(Vec::from_iter(disk.records.keys().map(|key| key.id[0])));
    }
    assert_eq!(seen, [vec![], vec![1], vec![2], vec![1, 3]]);
}

const TEXT: &str = r#"
[scenario]
name = "restored"
duration = "10min"
[topology]
nodes = 2
shape = "line"
[[profile]]
share = 1.0
durable = true
takes_after = "20s"
"#;

type Small = ChosenWorld;

/// Node 0 writes to node 1 after a minute; then one of them is restored from a backup.
fn world(restored: u32, restored_at: u64, age: Span) -> Small {
    let send = Deed::Send {
        number: 1,
        from: 0,
        to: 1,
        len: 100,
        lifetime: None,
        priority: Priority::Normal,
        traffic: 0,
    };
    let external = |(seconds, deed)| External {
        at: at(seconds),
        deed,
    };
    let schedule = Schedule {
        externals: [(60, send)].map(external).into(),
        links: vec![(0, 1)],
        profiles: vec![0; 2],
        phases: Vec::new(),
    };
    let scenario = Arc::new(parse(TEXT, "restored.toml").expect("a scenario"));
    let table = Arc::new(Table::default());
    let setup = Setup::new(scenario, Arc::new(schedule), 1, table);
    let mut world: Small = setup.build().expect("a world");
    world.plan_restore(at(restored_at), restored, age);
    world
}

/// Plays it to the end: what became of the message, and the share of messages confirmed.
fn play(mut world: Small) -> (Told, Option<f64>) {
    assert_eq!(world.run(at(600)), Stop::Reached);
    assert_eq!(world.restored(), 1);
    let window = (Time::ZERO, Time::NEVER);
    let checks = world.checks();
    let taken = checks.taken_rate(window);
    let told = checks.told().next().expect("a message");
    assert!(told.proven.is_some());
    (told.clone(), taken)
}

#[test]
fn what_waited_unread_is_gone_with_the_disk_and_does_not_count() {
    let (told, taken) = play(world(1, 70, Span::from_secs(30)));
    assert_eq!((told.taken, taken), (false, None));
}

#[test]
fn what_the_copy_has_unread_is_still_taken() {
    let (told, taken) = play(world(1, 75, Span::from_secs(10)));
    assert_eq!((told.deliveries, taken), (2, Some(1.0)));
}

#[test]
fn what_was_taken_since_the_copy_may_be_given_again() {
    let (told, taken) = play(world(1, 90, Span::from_secs(20)));
    assert_eq!((told.deliveries, taken), (2, Some(1.0)));
}

/// A copy of the sender's disk from between the message and its proof.
const UNPROVEN: Span = Span::from_millis(9_990);

#[test]
fn a_sender_that_does_not_know_of_the_proof_any_more_is_told_again() {
    let mut world = world(0, 70, UNPROVEN);
    assert_eq!(world.run(at(69)), Stop::Reached);
    assert!(world.checks().truth.open_of(0).is_empty());
    assert_eq!(world.run(at(70)), Stop::Reached);
    assert_eq!(world.checks().truth.open_of(0).len(), 1);
    let (told, taken) = play(world.clone());
    assert_eq!((told.deliveries, taken), (1, Some(1.0)));

    // The same, if the recipient did not have it any more.
    world.checks.truth.replaced(1);
    let Stop::Violated(violation) = world.run(at(600)) else {
        panic!("a false proof was not seen");
    };
    assert_eq!(violation.invariant, Invariant::NoFalseDelivered);
}
