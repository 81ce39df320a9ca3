//! Messages over relays.

use anyhow::{Result, ensure};

use super::{ALL, Course, SENDER, Seats, chain, two_ways};
use crate::profile::Profile::{Leaf, Relay};
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("over-a-relay", over_a_relay),
    ("relay-hands-back-late-ack", late_ack_over_a_relay),
    ("relay-knows-no-way", relay_knows_no_way),
    ("lost-taken", lost_taken),
    ("over-two-relays", over_two_relays),
    ("other-relay-after-silence", other_relay),
    ("relay-goes-away", relay_goes_away),
    ("taken-after-a-new-way", taken_after_a_new_way),
    ("beside-a-leaf", beside_a_leaf),
];

fn over_a_relay(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#forwarding", &["RTE-5", "RTE-10"]);
    chain(village)?;
    village.deliver(0, 2, b"pass it on", 3_000)?;
    village.deliver(0, 2, b"and this, in session", 3_000)?;
    Ok(ALL)
}

fn late_ack_over_a_relay(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#return-routes", &["RTE-10"]);
    chain(village)?;
    village.confirms(2, false);
    let message = village.send(0, 2, b"when you can")?;
    village.run(25_000)?;
    village.ends_in(0, &message, "passed")?;
    village.confirm_all(2)?;
    village.run(20_000)?;
    village.ends_in(0, &message, "delivered")?;
    ensure!(village.delivered(2) == 1, "twice");
    Ok(ALL)
}

fn relay_knows_no_way(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#nacks", &["RTE-6", "RTE-34"]);
    village.add(&[Leaf, Relay, Leaf])?;
    village.join(0, 1)?;
    village.run(200)?;
    let message = village.send(0, 2, b"who?")?;
    village.run(20_000)?;
    ensure!(!village.states(0, &message).contains(&"delivered"));
    village.join(2, 1)?;
    village.run(60_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ALL)
}

/// The relay has the copy, but its TAKEN is lost.
fn lost_taken(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-8"]);
    chain(village)?;
    village.confirms(2, false);
    let mut left = 1;
    village.lose(move |from, to, bytes| {
        let hit = left > 0 && (from, to) == (1, 0) && bytes.first() == Some(&3);
        left -= u32::from(hit);
        hit
    });
    let message = village.send(0, 2, b"have you got it?")?;
    village.run(10_000)?;
    village.confirm_all(2)?;
    village.run(10_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(ALL)
}

/// The first relay asks the second one.
fn over_two_relays(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#asking", &["RTE-15", "RTE-5"]);
    village.add(&[Leaf, Relay, Relay, Leaf])?;
    village.join(0, 1)?;
    village.join(1, 2)?;
    village.join(3, 2)?;
    village.run(500)?;
    for text in [&b"far away"[..], b"and again"] {
        village.deliver(0, 3, text, 5_000)?;
    }
    Ok(&[
        (0, "sender"),
        (1, "first relay"),
        (2, "second relay"),
        (3, "recipient"),
    ])
}

fn other_relay(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#failover", &["RTE-22"]);
    two_ways(village)?;
    village.lose(|from, to, _| (from, to) == (1, 2));
    village.deliver(0, 2, b"one of you will do", 30_000)?;
    Ok(&[
        (0, "sender"),
        (1, "silent relay"),
        (2, "recipient"),
        (3, "other relay"),
    ])
}

fn relay_goes_away(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#failover", &["RTE-32"]);
    two_ways(village)?;
    village.lose(|from, to, _| (from, to) == (1, 2));
    let message = village.send(0, 2, b"and then there was one")?;
    village.run(50)?;
    village.part(0, 1)?;
    village.part(2, 1)?;
    village.run(20_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(&[(0, "sender"), (2, "recipient"), (3, "other relay")])
}

/// A new direct link brings the next attempt forward. A late TAKEN does not postpone it again.
fn taken_after_a_new_way(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-12", "DLV-13"]);
    chain(village)?;
    village.confirms(2, false);
    village.weather(|from, to, _| Some(if (from, to) == (1, 0) { 140 } else { 20 }));
    let message = village.send(0, 2, b"which way?")?;
    village.run(5_420)?;
    village.join(0, 2)?;
    village.run(2_000)?;
    village.confirm_all(2)?;
    village.run(500)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(SENDER)
}

/// The only neighbour turns out to forward nothing; the next one is tried as soon as it is there.
fn beside_a_leaf(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#retry-schedule", &["DLV-28", "LNK-9"]);
    village.add(&[Leaf, Leaf, Relay, Leaf])?;
    village.join(2, 3)?;
    village.run(200)?;
    village.join(0, 1)?;
    let message = village.send(0, 3, b"can you pass it on?")?;
    village.run(2_500)?;
    village.join(0, 2)?;
    village.run(2_000)?;
    village.ends_in(0, &message, "delivered")?;
    Ok(SENDER)
}
