//! Rate limits and windows: too many 0-RTT messages, renewals too close together, expired epochs.

use anyhow::{Context, Result};

use super::{PAD, SOON};
use crate::craft::*;
use crate::generate::sheet::Sheet;
use crate::profile::Profile::Leaf;

/// This many 0-RTT messages at once exhaust any budget. Spec: conformance, "step".
const MANY: usize = 512;

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    over_budget(sheet)?;
    outside_the_budget(sheet)?;
    sheet.at("link.md#ping", &["LNK-29"]);
    sheet.begin(Leaf)?;
    sheet.datagram(&Vec::from_iter((1..=8).flat_map(ping)));
    sheet.datagram(&ping(9));
    let comment = "a PING right after eight in one datagram";
    sheet.ends_dropped(comment, "Budget", RATE_LIMITED)?;
    epochs(sheet)?;
    renewals(sheet)
}

/// Exhausts the budget with SEALs that do not decrypt. The next input comes at the same moment.
fn exhaust(sheet: &mut Sheet, kid: u8, ephemeral: [u8; 32]) {
    let head = header(SEAL, 0x20, 8, SOON, &sheet.story.me.handle);
    // The shortest SEAL there is. It can be repeated, since the node remembers nothing of it.
    sheet.together(&vec![cat![head, [kid], ephemeral, [0x5A; 66]]; MANY]);
    sheet.story.now -= 10;
}

fn over_budget(sheet: &mut Sheet) -> Result<()> {
    sheet.at("session.md#opening", &["SES-6", "SES-9"]);
    let ephemeral = sheet.array();
    for (what, kid, ephemeral) in [
        ("that do not open", 0, ephemeral),
        ("to a kid that is not there", 9, ephemeral),
        ("of a weak key", 0, [0; 32]),
    ] {
        sheet.begin(Leaf)?;
        exhaust(sheet, kid, ephemeral);
        sheet.message(PAD, SOON)?;
        let comment = format!("a good one-shot after {MANY} {what}, at the same moment");
        sheet.ends_dropped(&comment, "Budget", SEAL_BUDGET)?;
    }
    Ok(())
}

/// Inputs that need no key agreement are still handled, and the budget recovers.
fn outside_the_budget(sheet: &mut Sheet) -> Result<()> {
    sheet.at("session.md#opening", &["SES-6", "SES-9"]);
    sheet.begin(Leaf)?;
    let seal = sheet.message(PAD, SOON)?;
    exhaust(sheet, 0, [7; 32]);
    sheet.arrives(&seal.bytes);
    let comment = "a one-shot once more while the budget is used up";
    sheet.ends_dropped(comment, "Order", ALREADY_OPENED)?;

    sheet.at("session.md#opening", &["SES-9"]);
    let session = sheet.begin_in_session()?;
    exhaust(sheet, 0, [7; 32]);
    sheet.data(&session, 0, PAD)?;
    let comment = "a DATA while the budget for one-shots is used up";
    sheet.ends_used(comment, "Budget", &[])?;

    sheet.begin(Leaf)?;
    exhaust(sheet, 0, [7; 32]);
    sheet.story.now += 60_000;
    sheet.message(PAD, SOON)?;
    let comment = format!("a one-shot a minute after {MANY} that do not open");
    sheet.ends_used(&comment, "Budget", &[])
}

/// One datagram brings `count` DATA whose counters are `step` apart. Then the counter `n` arrives.
fn late(sheet: &mut Sheet, count: u32, step: u32, n: u32, comment: &str) -> Result<()> {
    let session = sheet.begin_in_session()?;
    let first = (0..count).map(|at| session.data(&sheet.story.me, at * step, PAD, SOON));
    sheet.together(&first.collect::<Result<Vec<_>>>()?);
    sheet.data(&session, n, PAD)?;
    sheet.ends_dropped(comment, "Window", TOO_OLD)
}

fn epochs(sheet: &mut Sheet) -> Result<()> {
    sheet.node("gone epochs", Leaf);
    sheet.at("session.md#receiving-window", &["SES-23", "SES-25"]);
    for n in [1, 64 + 1, 2 * 64 + 63] {
        // More epochs with gaps than any profile keeps besides the newest two.
        let comment = format!("the DATA of n = {n} after one of each of 24 epochs");
        late(sheet, 24, 64, n, &comment)?;
    }
    for epochs in [1, 2] {
        let session = sheet.begin_in_session()?;
        for epoch in 0..=epochs {
            sheet.data(&session, 64 * epoch, PAD)?;
        }
        sheet.tick_after(86_400_000);
        sheet.arrives(&session.data(&sheet.story.me, 1, PAD, SOON + 86_400)?);
        let comment = format!("the DATA of n = 1 a day after its epoch was left, {epochs} behind");
        sheet.ends_dropped(&comment, "Window", TOO_OLD)?;
    }
    sheet.at("session.md#receiving-window", &["SES-22", "SES-23"]);
    let comment = "the DATA of n = 1 after that of n = 32,768: 512 epochs behind";
    late(sheet, 33, 16 * 64, 1, comment)
}

/// After a pause the node sends another message, and the neighbour answers NO_KEY.
fn no_key(sheet: &mut Sheet, pause: u64, kind: u8) -> Result<()> {
    sheet.story.now += pause;
    let sent = sheet.send(5, kind)?;
    sheet.arrives(&nack(expiry(&sent)?, &reference_of(&sent)?, NO_KEY));
    Ok(())
}

fn renewals(sheet: &mut Sheet) -> Result<()> {
    sheet.node("renewals", Leaf);
    sheet.at("session.md#no_key", &["SES-32"]);
    for (number, pause) in [(1, 0), (2, 3_000), (3, 9_000)] {
        let seal = sheet.begin_sending(Leaf)?;
        sheet.arrives(&seal.nack(NO_KEY));
        no_key(sheet, pause, SEAL)?;
        let comment = format!("a second NO_KEY for a one-shot within ten seconds, {number}");
        sheet.ends_dropped(&comment, "TooSoon", NACK_LIMITED)?;
    }
    for pause in [0, 9_000] {
        let seal = sheet.begin_sending(Leaf)?;
        sheet.respond(&seal)?;
        no_key(sheet, 0, DATA)?;
        // A tick with the same time and entropy: a port may seal again in either step.
        let mut tick = sheet.story.steps.last().context("no step")?.clone();
        tick["in"] = input::tick();
        sheet.story.steps.push(tick);
        sheet.respond(&sheet.story.peer.decrypt(sheet.story.sent(SEAL)?)?)?;
        no_key(sheet, pause, DATA)?;
        let comment = format!("a NO_KEY for the session now used, {pause} ms after a renewal");
        sheet.ends_dropped(&comment, "TooSoon", NACK_LIMITED)?;
    }
    Ok(())
}
