//! Handshakes and sessions.

use anyhow::{Result, ensure};

use super::{Course, ENDS, Seats, all_delivered, greeted, has_kind, lose_first, met, pair, series};
use crate::craft::*;
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("session-both-ways", session_both_ways),
    ("many-in-one-session", many_in_one_session),
    ("crossed-handshakes", crossed_handshakes),
    ("long-message-waits", long_message_waits),
    ("long-message-in-session", long_in_session),
    ("lost-answer", lost_answer),
    ("recipient-forgets-its-session", forgets_its_session),
    ("out-of-order", out_of_order),
    ("late-by-an-epoch", late_by_an_epoch),
    ("recipient-forgets-twice", forgets_twice),
    ("sealed-again", sealed_again),
    ("answered-twice", answered_twice),
];

fn session_both_ways(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#transport", &["SES-5", "SES-18", "SES-35"]);
    met(village)?;
    let there = village.send(0, 1, b"in session")?;
    village.run(500)?;
    village.send(1, 0, b"and back")?;
    village.run(2_000)?;
    village.ends_in(0, &there, "delivered")?;
    ensure!(village.delivered(0) == 1 && village.delivered(1) == 2);
    Ok(ENDS)
}

/// More than an epoch of 64.
fn many_in_one_session(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#sending-window", &["SES-21", "SES-17"]);
    met(village)?;
    for number in 0..70_u8 {
        village.deliver(0, 1, &[number; 9], 150)?;
    }
    Ok(ENDS)
}

fn crossed_handshakes(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#crossed-handshakes", &["SES-30"]);
    pair(village)?;
    let there = village.send(0, 1, b"you first")?;
    village.send(1, 0, b"no, you")?;
    village.run(2_000)?;
    village.ends_in(0, &there, "delivered")?;
    let more = village.send(0, 1, b"which session?")?;
    village.send(1, 0, b"that of the lower key")?;
    village.run(2_000)?;
    village.ends_in(0, &more, "delivered")?;
    ensure!(village.delivered(0) == 2 && village.delivered(1) == 2);
    Ok(ENDS)
}

fn long_message_waits(village: &mut Village) -> Result<Seats> {
    village.cites("delivery.md#held-and-doubled", &["DLV-24"]);
    greeted(village)?;
    village.deliver(0, 1, &[0x5A; 3_000], 5_000)?;
    Ok(ENDS)
}

fn long_in_session(village: &mut Village) -> Result<Seats> {
    village.cites("envelope.md#header", &["ENV-8"]);
    met(village)?;
    village.deliver(0, 1, &[0xA7; 9_000], 2_000)?;
    Ok(ENDS)
}

fn lost_answer(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#answer", &["SES-14"]);
    greeted(village)?;
    lose_first(village, RESP, 1);
    village.deliver(0, 1, b"no session yet", 5_000)?;
    village.deliver(0, 1, b"and now?", 5_000)?;
    Ok(ENDS)
}

fn forgets_its_session(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#no_key", &["SES-31", "SES-32"]);
    met(village)?;
    village.deliver(0, 1, b"in session", 1_000)?;
    village.run(90_000)?;
    village.restart(1)?;
    village.run(1_000)?;
    village.join(0, 1)?;
    village.run(200)?;
    village.deliver(0, 1, b"do you know me?", 10_000)?;
    Ok(ENDS)
}

/// Every third datagram takes a quarter of a second.
fn out_of_order(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#receiving-window", &["SES-22", "SES-24"]);
    met(village)?;
    let mut number = 0_u64;
    village.weather(move |_, _, _| {
        number += 1;
        Some(if number.is_multiple_of(3) { 250 } else { 20 })
    });
    let sent = series(village, 1, 12, 9, 30)?;
    village.run(10_000)?;
    all_delivered(village, &sent)?;
    ensure!(village.delivered(1) == 13);
    Ok(ENDS)
}

/// One message of an epoch comes when the next epoch is half over.
fn late_by_an_epoch(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#receiving-window", &["SES-23", "SES-25"]);
    met(village)?;
    let mut held = Some(6_000);
    village.weather(move |from, _, bytes| {
        let long = from == 0 && bytes.len() > 300;
        Some(held.take_if(|_| long).unwrap_or(20))
    });
    let late = village.send(0, 1, &[0xEE; 400])?;
    series(village, 1, 90, 3, 25)?;
    village.run(10_000)?;
    village.ends_in(0, &late, "delivered")?;
    ensure!(village.delivered(1) == 92);
    Ok(ENDS)
}

/// The recipient loses its state twice in a minute. Renewals are rate-limited, but every message arrives.
fn forgets_twice(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#no_key", &["SES-31", "SES-32"]);
    met(village)?;
    village.deliver(0, 1, b"in session", 70_000)?;
    let mut sent = Vec::new();
    for _ in 0..2 {
        village.restart(1)?;
        village.run(500)?;
        village.join(0, 1)?;
        village.run(200)?;
        sent.push(village.send(0, 1, b"do you know me?")?);
        village.run(5_000)?;
    }
    ensure!(village.dropped(0, NACK_LIMITED) > 0, "a handshake for each");
    village.run(120_000)?;
    all_delivered(village, &sent)?;
    Ok(ENDS)
}

/// Sixteen attempts without a proof: the message is sealed again, and arrives under its first id.
fn sealed_again(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#sealing-again", &["SES-33", "SES-34", "DLV-10"]);
    met(village)?;
    village.lose(|from, to, _| (from, to) == (0, 1));
    let message = village.send(0, 1, b"again and again")?;
    village.run(40_000_000)?;
    ensure!(village.delivered(1) == 1, "one came through");
    village.lose_nothing();
    village.run(7_200_000)?;
    village.ends_in(0, &message, "delivered")?;
    ensure!(village.delivered(1) == 2);
    Ok(ENDS)
}

/// The recipient restarts and answers the same SEAL again. The sender ignores this RESP, so one
/// session id has two sets of keys until a NO_KEY resolves it.
fn answered_twice(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#no_key", &["SES-31", "SES-32"]);
    greeted(village)?;
    // The first message stays unproven, so that it comes again after the restart.
    village.lose(|from, _, bytes| from == 1 && has_kind(bytes, ACK));
    let first = village.send(0, 1, b"hello")?;
    village.run(500)?;
    village.send(1, 0, b"in the first session")?;
    village.run(500)?;
    ensure!(village.delivered(0) == 1);
    village.restart(1)?;
    village.lose_nothing();
    village.join(0, 1)?;
    village.run(3_000)?;
    village.ends_in(0, &first, "delivered")?;
    ensure!(village.dropped(0, RESP_UNKNOWN) > 0, "answered once");
    village.send(1, 0, b"in the second session")?;
    village.run(5_000)?;
    ensure!(village.delivered(0) == 2, "lost between two sessions");
    Ok(ENDS)
}
