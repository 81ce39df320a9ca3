//! DATA: sealing and decrypting, with valid and tampered input.

use anyhow::Result;
use serde_json::{Value, json};

use super::sheet::{PLAIN, Sheet};
use crate::craft::*;

/// The offset of the ciphertext in a DATA that has a commitment.
const TEXT_AT: usize = 29;

/// Draws the keys of a session, and a DATA with the counter `n`.
fn made(sheet: &mut Sheet, n: u32, proves: bool) -> Result<Sealed> {
    let (to, key, root) = (sheet.peer()?.pk, sheet.hex(32), sheet.hex(32));
    let mut ask = json!({ "key": key, "ackRoot": root, "dir": sheet.below(2), "to": to, "n": n, "bound": true });
    let content = hex(&sheet.some_bytes(1, 60));
    ask["sid"] = sheet.hex(4).into();
    let ask = with(ask, super::oneshot::any_header(sheet, proves));
    Sealed::make("data", with(ask, json!({ "content": content })))
}

/// The request to decrypt `bytes` with the keys of `data`. `top` is the highest counter seen.
pub(super) fn receiving(data: &Sealed, top: Option<u32>, bytes: &[u8]) -> Value {
    let ask = &data.fields;
    json!({
        "key": ask["key"], "ackRoot": ask["ackRoot"], "dir": ask["dir"], "to": ask["to"],
        "bound": true, "top": top, "bytes": hex(bytes),
    })
}

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    sheet.group("data");
    let counters = [
        0, 1, 2, 62, 63, 64, 65, 127, 128, 191, 192, 1_000, 1_023, 1_024, 4_095, 4_096, 10_000,
        32_768, 65_534, 65_535, 65_536, 65_599, 65_600, 70_000, 100_000,
    ];
    for (number, n) in counters.into_iter().enumerate() {
        let made = made(sheet, n, number % 3 != 1)?;
        sheet.at("session.md#transport", &["SES-18", "SES-19"]);
        let flag = if matches!(n % 64, 0 | 63) {
            "Edge"
        } else {
            PLAIN
        };
        sheet.computed(&format!("n = {n}"), flag, made.fields)?;
    }
    good(sheet)?;
    for round in 1..=5 {
        bad(sheet, round)?;
    }
    Ok(())
}

fn good(sheet: &mut Sheet) -> Result<()> {
    sheet.basic_group("openData");
    let seen: [(u32, Option<u32>); 22] = [
        (0, None),
        (1, None),
        (63, None),
        (64, None),
        (1_087, None),
        (1, Some(0)),
        (0, Some(5)),
        (64, Some(63)),
        (63, Some(64)),
        (1_000, Some(100)),
        (100, Some(1_000)),
        (1_151, Some(127)),
        (65_535, Some(65_000)),
        (65_536, Some(65_535)),
        (65_537, Some(65_000)),
        (65_000, Some(65_540)),
        (65_536, Some(66_000)),
        (70_000, Some(69_000)),
        (69_000, Some(70_000)),
        (100_000, Some(99_999)),
        (99_000, Some(100_000)),
        (131_072, Some(131_071)),
    ];
    for (number, (n, top)) in seen.into_iter().enumerate() {
        let made = made(sheet, n, number % 3 != 1)?;
        sheet.at("session.md#receiving-window", &["SES-22"]);
        let comment = format!("n = {n}, the highest so far {top:?}");
        let is = sheet.computed(&comment, "Rebuilt", receiving(&made, top, &made.bytes))?;
        anyhow::ensure!(is["n"] == n, "{comment}: {is}");
    }
    Ok(())
}

fn bad(sheet: &mut Sheet, round: u32) -> Result<()> {
    let n = sheet.below(500);
    let made = made(sheet, n, true)?;
    let bits = 1_u8 << sheet.below(8);
    let len = made.bytes.len();
    let content = TEXT_AT + sheet.below((len - 16 - TEXT_AT) as u32) as usize;
    let tag = len - 16 + sheet.below(16) as usize;
    let [expiry, sid, commit] =
        [(3, 4), (15, 4), (21, 8)].map(|(at, len)| at + sheet.below(len) as usize);
    let places = [
        ("the expiry", "TamperedHeader", expiry, bits),
        ("the class", "TamperedHeader", 1, 0x20),
        ("the sid", "OtherEnd", sid, bits),
        ("the counter", "OtherCounter", 19, bits),
        ("the content", "TamperedContent", content, bits),
        ("the tag", "TamperedTag", tag, bits),
    ];
    sheet.at("session.md#transport", &["SES-19", "ENV-3"]);
    for (what, flag, place, bits) in places {
        let ask = receiving(&made, Some(n), &flipped(&made.bytes, place, bits));
        let comment = format!("{what} changed in byte {place}, {round}");
        sheet.dropped(&comment, flag, ask, BAD_TAG)?;
    }
    let changed = |fields| with(receiving(&made, Some(n), &made.bytes), fields);
    let ask = changed(json!({ "to": sheet.peer()?.pk }));
    let comment = format!("for somebody else, {round}");
    sheet.dropped(&comment, "OtherEnd", ask, BAD_TAG)?;
    sheet.at("envelope.md#commitment", &["ENV-20"]);
    let ask = receiving(&made, Some(n), &flipped(&made.bytes, commit, bits));
    let comment = format!("the commitment changed in byte {commit}, {round}");
    sheet.dropped(&comment, "BadCommit", ask, BAD_COMMIT)?;
    let ask = changed(json!({ "ackRoot": sheet.hex(32) }));
    let comment = format!("another root, {round}");
    sheet.dropped(&comment, "BadCommit", ask, BAD_COMMIT)?;
    let ask = changed(json!({ "dir": u8::from(made.fields["dir"] == 0) }));
    let comment = format!("the other direction, {round}");
    sheet.dropped(&comment, "BadCommit", ask, BAD_COMMIT)?;
    too_far(sheet, round)?;
    sheet.at("envelope.md#data", &["ENV-14"]);
    for cut in [TEXT_AT + 16, TEXT_AT, 20] {
        let ask = receiving(&made, Some(n), &made.bytes[..cut]);
        let comment = format!("{cut} bytes of it, {round}");
        sheet.dropped(&comment, "Cut", ask, TRUNCATED)?;
    }
    sheet.at("envelope.md#header", &["ENV-9"]);
    let ask = receiving(&made, Some(n), &flipped(&made.bytes, 0, 0x20));
    let comment = format!("another version, {round}");
    sheet.dropped(&comment, "BadHeader", ask, BAD_VERSION)?;
    let ask = receiving(&made, Some(n), &flipped(&made.bytes, 1, 0x40));
    let comment = format!("a reserved flag, {round}");
    sheet.dropped(&comment, "BadHeader", ask, BAD_FLAGS)
}

/// The first counter of the 17th epoch ahead, and the last one before it.
fn too_far(sheet: &mut Sheet, round: u32) -> Result<()> {
    let top = 64 * round + sheet.below(64);
    let first = (top / 64 + 17) * 64;
    let far = made(sheet, first, true)?;
    let near = made(sheet, first - 1, true)?;
    sheet.at("session.md#receiving-window", &["SES-23"]);
    let comment = format!("n = {first} after {top}");
    let ask = receiving(&far, Some(top), &far.bytes);
    sheet.dropped(&comment, "TooFarAhead", ask, TOO_FAR_AHEAD)?;
    let comment = format!("n = {} after {top}", first - 1);
    sheet.computed(&comment, "Edge", receiving(&near, Some(top), &near.bytes))?;
    Ok(())
}
