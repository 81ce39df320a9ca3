//! Finding a route: a node probes its neighbours, and tries them in turn if none has a route.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{ALL, Course, ENDS, Seats, met};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf, Relay};
use crate::record::village::Village;

const SEATS: Seats = &[
    (0, "sender"),
    (1, "first relay"),
    (2, "second relay"),
    (3, "third relay"),
    (4, "recipient"),
];

pub(super) const COURSES: &[Course] = &[
    ("one-of-three-knows", one_knows),
    ("nobody-knows", nobody_knows),
    ("round-in-a-circle", in_a_circle),
    ("too-long-for-a-relay", too_long),
    ("link-takes-nothing", takes_nothing),
    ("proven-way-first", proven_first),
];

/// A sender with three relays.
fn three_relays(village: &mut Village) -> Result<()> {
    village.add(&[Leaf])?;
    for relay in 1..4 {
        village.add(&[Relay])?;
        village.join(0, relay)?;
    }
    village.add(&[Leaf])?;
    village.run(500)
}

fn one_knows(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#asking", &["RTE-15", "RTE-16", "RTE-20"]);
    three_relays(village)?;
    village.join(4, 2)?;
    village.run(500)?;
    village.deliver(0, 4, b"who knows her?", 1_000)?;
    Ok(SEATS)
}

/// Nobody has a link to the recipient; each is tried in turn until one does.
fn nobody_knows(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#asking", &["RTE-1", "RTE-3", "RTE-15"]);
    three_relays(village)?;
    let message = village.send(0, 4, b"anybody?")?;
    village.run(30_000)?;
    village.join(4, 3)?;
    village.run(120_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(SEATS)
}

/// Three relays with links among themselves, and a recipient that is away for a while.
fn in_a_circle(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#forwarding", &["RTE-2", "RTE-4", "RTE-5"]);
    three_relays(village)?;
    village.join(1, 2)?;
    village.join(2, 3)?;
    village.join(3, 1)?;
    village.join(4, 3)?;
    village.run(500)?;
    village.deliver(0, 4, b"here", 3_000)?;
    village.part(4, 3)?;
    let message = village.send(0, 4, b"gone for a while")?;
    village.run(30_000)?;
    village.join(4, 1)?;
    village.run(120_000)?;
    village.ends_in(0, &message, "delivered")?;
    ensure!(village.delivered(4) == 2, "twice");
    Ok(SEATS)
}

/// Two full nodes have a session over a relay whose second link carries short frames only.
fn too_long(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#nacks", &["RTE-34", "RTE-36"]);
    village.add(&[Full, Relay, Full])?;
    village.join(0, 1)?;
    village.frames(1_300);
    village.join(2, 1)?;
    village.run(200)?;
    village.deliver(0, 2, b"short", 2_000)?;
    let long = village.send_for(0, 2, &[0x77; 4_000], 600_000)?;
    village.run(5_000)?;
    ensure!(!village.states(0, &long).contains(&"delivered"));
    village.frames(65_538);
    village.join(0, 2)?;
    village.run(60_000)?;
    village.ends_in(0, &long, "delivered")?;
    Ok(ALL)
}

/// Messages that wait for a link leave by class, and in order within a class.
fn takes_nothing(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#order", &["RTE-38"]);
    met(village)?;
    village.flow(0, 1, "blocked")?;
    for (number, class) in [3, 2, 1, 0, 3, 2].into_iter().enumerate() {
        let send = input::send(village.pk(1), &[number as u8; 5], None);
        village.input(0, with(send, json!({ "class": class })))?;
        village.run(10)?;
    }
    village.flow(0, 1, "writable")?;
    village.run(3_000)?;
    ensure!(village.delivered(1) == 7);
    Ok(ENDS)
}

/// The relay that brought a proof is used again. One that loses copies ranks last.
fn proven_first(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#learning", &["RTE-21", "RTE-22", "RTE-23"]);
    three_relays(village)?;
    for relay in 1..4 {
        village.join(4, relay)?;
    }
    village.run(500)?;
    for number in 0..3_u8 {
        village.deliver(0, 4, &[number; 7], 2_000)?;
    }
    let mut swallowed = 0;
    village.lose(move |from, to, _| {
        let hit = (from, to) == (1, 4) && swallowed < 40;
        swallowed += u32::from(hit);
        hit
    });
    for number in 3..9_u8 {
        village.deliver(0, 4, &[number; 7], 4_000)?;
    }
    Ok(SEATS)
}
