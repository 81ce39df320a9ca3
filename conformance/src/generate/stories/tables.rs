//! Nodes whose tables are full. Default capacities are up to the port, so the stories set small ones.

use anyhow::{Context, Result};
use serde_json::json;

use super::{PAD, SOON};
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

/// Application bytes. They ask for an ACK, so they wait until the application confirms them.
const BYTES: &[u8] = &[0x81, 5, 6];
/// This many 0-RTT messages at once fit any budget.
const BATCH: usize = 16;
/// The time in which any budget recovers, in milliseconds.
const RECOVERY: u64 = 10_000;

pub(in crate::generate) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.node("full tables", Leaf);
    for room in [4, 5, 8] {
        inbox(sheet, room)?;
    }
    for room in [64, 65, 80] {
        opened(sheet, room)?;
    }
    opened_again(sheet)?;
    contacts(sheet)?;
    super::budgets::cases(sheet)?;
    super::relays::shortage(sheet)
}

fn full_inbox(sheet: &mut Sheet, room: u32) -> Result<()> {
    sheet.begin_small(Leaf, json!({ "inbox": room }))?;
    (0..room).try_for_each(|_| sheet.message(BYTES, SOON).map(drop))
}

fn inbox(sheet: &mut Sheet, room: u32) -> Result<()> {
    sheet.at("session.md#opening", &["SES-6", "MEM-1"]);
    full_inbox(sheet, room)?;
    sheet.message(BYTES, SOON)?;
    let comment = format!("a one-shot while {room} messages of at most {room} wait");
    sheet.ends_dropped(&comment, "Full", INBOX_FULL)?;

    sheet.at("session.md#receiving-window", &["SES-26", "MEM-1"]);
    sheet.begin_small(Leaf, json!({ "inbox": room }))?;
    // The message that starts the session waits too.
    let session = sheet.session()?;
    for n in 1..=room {
        sheet.data(&session, n, BYTES)?;
    }
    let comment = format!("a DATA while {room} messages of at most {room} wait");
    sheet.ends_dropped(&comment, "Full", INBOX_FULL)?;

    sheet.at("session.md#opening", &["SES-6", "DLV-15"]);
    full_inbox(sheet, room)?;
    let out = sheet.story.outputs()?;
    let last = out.event("deliver").context("nothing was delivered")?;
    sheet.then(input::confirm(&sheet.story.peer.pk, &last["message"]));
    sheet.message(BYTES, SOON)?;
    let comment = format!("a one-shot after one of {room} messages was taken");
    sheet.ends_used(&comment, "RoomAgain", &[])
}

/// At least `count` 0-RTT messages arrive in batches, each from the peer that `sender` returns.
pub(super) fn batches(
    sheet: &mut Sheet,
    count: usize,
    expiry: u32,
    sender: impl Fn(&mut Sheet) -> Result<Peer>,
) -> Result<()> {
    for _ in 0..count.div_ceil(BATCH) {
        let batch = (0..BATCH).map(|_| sender(sheet).and_then(|it| sheet.pad_from(&it, expiry)));
        let batch = batch.collect::<Result<Vec<_>>>()?;
        sheet.together(&batch);
        sheet.story.now += RECOVERY;
    }
    Ok(())
}

/// Fills the table `opened` with one message from each of `room` senders. Returns the last one.
fn full_opened(sheet: &mut Sheet, room: usize, expiry: u32) -> Result<Vec<u8>> {
    sheet.begin_small(Leaf, json!({ "opened": room }))?;
    let mut seals = Vec::new();
    for seed in sheet.hex_list(room, 32) {
        seals.push(sheet.pad_from(&Peer::from_seed(seed)?, expiry)?);
    }
    for batch in seals.chunks(BATCH) {
        sheet.together(batch);
        sheet.story.now += RECOVERY;
    }
    seals.pop().context("no room")
}

fn opened(sheet: &mut Sheet, room: usize) -> Result<()> {
    sheet.at("session.md#opening", &["SES-6", "SES-7", "SES-8", "MEM-7"]);
    full_opened(sheet, room, SOON)?;
    sheet.stranger_writes()?;
    let comment = format!("a one-shot after those of {room} senders, with room for {room}");
    sheet.ends_dropped(&comment, "Full", OPENED_FULL)?;

    // One sender's share is at most the whole table.
    sheet.at("session.md#opening", &["SES-7", "SES-8"]);
    sheet.begin_small(Leaf, json!({ "opened": room }))?;
    let sender = sheet.peer()?;
    batches(sheet, room, SOON, |_| Ok(sender.clone()))?;
    let seal = sheet.pad_from(&sender, SOON)?;
    sheet.arrives(&seal);
    let comment = format!("a one-shot of one sender alone after {room}, with room for {room}");
    sheet.ends_dropped(&comment, "Full", OPENED_FULL)
}

/// A full table still recognises replays. It has room again when its entries expire.
fn opened_again(sheet: &mut Sheet) -> Result<()> {
    sheet.at("session.md#opening", &["SES-6", "SES-7"]);
    let last = full_opened(sheet, 64, SOON)?;
    sheet.arrives(&last);
    let comment = "a one-shot once more while the table of opened ones is full";
    sheet.ends_dropped(comment, "Order", ALREADY_OPENED)?;

    sheet.at("session.md#opening", &["SES-7", "MEM-7"]);
    let write_at = |sheet: &mut Sheet, second: u64| {
        full_opened(sheet, 64, UNIX + 60)?;
        sheet.story.now = START + 1_000 * second;
        sheet.then(input::tick());
        sheet.stranger_writes()
    };
    write_at(sheet, 60 + 300 - 1)?;
    let comment = "a one-shot a second before those that fill the table end";
    sheet.ends_dropped(comment, "Full", OPENED_FULL)?;
    write_at(sheet, 60 + 300 + 1)?;
    let comment = "a one-shot a second after those that fill the table end";
    sheet.ends_used(comment, "RoomAgain", &[])
}

/// Starts a story of a node that has a message under way to as many contacts as it has room for.
pub(super) fn full_contacts(sheet: &mut Sheet, room: u32, lifetime: Option<u64>) -> Result<()> {
    sheet.begin_small(Leaf, json!({ "contacts": room }))?;
    (0..room).try_for_each(|_| sheet.send_to_stranger(&[1], lifetime))
}

fn contacts(sheet: &mut Sheet) -> Result<()> {
    sheet.at("memory.md#tables", &["SES-6", "MEM-1"]);
    for (room, sid) in [(16, None), (17, Some("01020304")), (20, None)] {
        full_contacts(sheet, room, None)?;
        sheet.offer(PAD, SOON, sid)?;
        let comment = format!("a stranger's one-shot while {room} contacts have open messages");
        sheet.ends_dropped(&comment, "Full", CONTACTS_FULL)?;
    }
    sheet.at("memory.md#tables", &["DLV-3", "MEM-1"]);
    full_contacts(sheet, 16, Some(60_000))?;
    sheet.tick_after(1_000 * (60 + 300 + 2));
    sheet.send_to_stranger(&[2], None)?;
    let comment = "a message to somebody else after those to all contacts ended";
    sheet.ends_used(comment, "RoomAgain", &[])
}
