//! Full tables delay or refuse messages, but no accepted message is lost.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{
    ALL, Course, ENDS, RECIPIENT, SENDER, Seats, all_delivered, chain_over, has_kind, series,
};
use crate::craft::*;
use crate::profile::Profile::{Full, Leaf, Relay};
use crate::record::village::Village;

pub(super) const COURSES: &[Course] = &[
    ("inbox-full", inbox_full),
    ("outbox-full", outbox_full),
    ("forwards-full", forwards_full),
    ("returns-full", returns_full),
    ("opened-full", opened_full),
    ("no-room-for-a-third-link", third_link),
    ("window-full", window_full),
];

/// The application confirms nothing. A message that found no room is retried until there is room.
fn inbox_full(village: &mut Village) -> Result<Seats> {
    village.cites("memory.md#tables", &["MEM-1", "MEM-2", "SES-26"]);
    village.add(&[Full])?;
    village.add_with(Full, "/config/limits", json!({ "inbox": 4 }))?;
    village.join(0, 1)?;
    village.deliver(0, 1, b"hello", 2_000)?;
    village.confirms(1, false);
    let sent = series(village, 1, 5, 12, 100)?;
    ensure!(village.dropped(1, INBOX_FULL) > 0, "there was room");
    ensure!(village.delivered(1) == 5);
    village.confirm_all(1)?;
    village.run(60_000)?;
    all_delivered(village, &sent)?;
    ensure!(village.delivered(1) == 6);
    Ok(ENDS)
}

fn outbox_full(village: &mut Village) -> Result<Seats> {
    village.cites("memory.md#tables", &["MEM-1"]);
    village.add_with(Full, "/config/limits", json!({ "outbox": 8 }))?;
    village.add(&[Full])?;
    let sent = series(village, 1, 8, 12, 100)?;
    ensure!(
        village.try_send(0, 1, b"one too many", None)?.is_none(),
        "there was room"
    );
    village.join(0, 1)?;
    village.run(5_000)?;
    all_delivered(village, &sent)?;
    village.deliver(0, 1, b"room again", 2_000)?;
    Ok(SENDER)
}

/// The relay holds as many copies for a blocked link as it has room for.
fn forwards_full(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#forwarding", &["MEM-3", "RTE-6", "RTE-36"]);
    chain_over(village, json!({ "forwards": 2 }))?;
    village.flow(1, 2, "blocked")?;
    let sent = series(village, 2, 3, 12, 100)?;
    ensure!(village.dropped(1, FORWARD_FULL) > 0, "there was room");
    village.run(500)?;
    village.flow(1, 2, "writable")?;
    village.run(60_000)?;
    all_delivered(village, &sent)?;
    ensure!(village.delivered(2) == 3);
    Ok(ALL)
}

/// The relay evicts a return route before the proof arrives. The next attempt makes a new one.
fn returns_full(village: &mut Village) -> Result<Seats> {
    village.cites("routing.md#return-routes", &["RTE-9", "RTE-12", "MEM-8"]);
    chain_over(village, json!({ "forwards": 16, "returns": 16 }))?;
    village.confirms(2, false);
    let sent = series(village, 2, 18, 12, 20)?;
    village.confirm_all(2)?;
    village.run(60_000)?;
    ensure!(village.dropped(1, ACK_UNKNOWN) > 0, "there was room");
    all_delivered(village, &sent)?;
    ensure!(village.delivered(2) == 18);
    Ok(ALL)
}

/// One sender's 0-RTT messages fill its share of the table. Messages in a session still arrive.
fn opened_full(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#opening", &["SES-7", "SES-8", "MEM-7"]);
    village.add(&[Full])?;
    village.add_with(Full, "/config/limits", json!({ "opened": 64 }))?;
    village.join(0, 1)?;
    village.run(100)?;
    // Every RESP is lost, so no session starts.
    village.lose(|_, _, bytes| has_kind(bytes, RESP));
    for number in 0..36_u8 {
        village.send_for(0, 1, &[number; 12], 20_000)?;
        village.run(300)?;
    }
    ensure!(village.dropped(1, OPENED_FULL) > 0, "there was room");
    village.lose_nothing();
    village.run(120_000)?;
    village.deliver(0, 1, b"in session there is room", 2_000)?;
    Ok(RECIPIENT)
}

fn third_link(village: &mut Village) -> Result<Seats> {
    village.cites("memory.md#tables", &["MEM-1"]);
    village.add_with(Relay, "/config/limits", json!({ "links": 2 }))?;
    village.add(&[Leaf; 3])?;
    for other in 1..3 {
        village.join(0, other)?;
    }
    let reply = village.input(0, input::up(9, village.pk(3), MAX_FRAME, false))?;
    ensure!(reply["verdict"] == "refused", "{reply}");
    village.deliver(1, 2, b"the two there are work", 5_000)?;
    Ok(&[(0, "relay")])
}

/// The sender stays within a leaf's window. Further messages wait or go as 0-RTT messages.
fn window_full(village: &mut Village) -> Result<Seats> {
    village.cites("session.md#sending-window", &["SES-21", "SES-5"]);
    village.add(&[Full, Leaf])?;
    village.join(0, 1)?;
    village.deliver(0, 1, b"hello", 2_000)?;
    village.confirms(1, false);
    let sent = series(village, 1, 131, 2, 40)?;
    village.confirm_all(1)?;
    village.run(60_000)?;
    all_delivered(village, &sent)?;
    ensure!(village.delivered(1) == 132);
    Ok(SENDER)
}
